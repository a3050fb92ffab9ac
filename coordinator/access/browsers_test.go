package access

import (
	"errors"
	"testing"
	"time"

	"swath/sweeps"
)

func TestBrowserNeedsAUserTokenAndItsOwnUnexpiredSecret(t *testing.T) {
	c := &clock{time.Now()}
	a := open(t, t.TempDir(), c)
	_, forWorkers := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker, MaxUses: 1})
	_, _, err := a.LogInBrowser(forWorkers, "anna")
	refused(t, err, sweeps.ErrForbidden, "for workers")

	_, forUsers := create(t, a, sweeps.JoinToken{Role: sweeps.RoleUser, MaxUses: 1})
	member, cookie, err := a.LogInBrowser(forUsers, "anna")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := a.AuthenticateCookie(cookie); err != nil || got.ID != member.ID {
		t.Errorf("the visitor is %+v, %v", got, err)
	}
	for _, wrong := range []string{"", member.ID, cookie + "x"} {
		_, err = a.AuthenticateCookie(wrong)
		refused(t, err, sweeps.ErrUnauthenticated, "requires authentication")
	}
	c.Time = c.Add(certificateLifetime + time.Hour)
	_, err = a.AuthenticateCookie(cookie)
	refused(t, err, sweeps.ErrUnauthenticated, "expired")
}

func TestASecondLoginAsksAndLeavesTheTokenUnused(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	link := func(role sweeps.Role, name string) string {
		_, secret := create(t, a, sweeps.JoinToken{Role: role, Name: name, MaxUses: 1})
		return secret
	}
	logIn := func(secret string) sweeps.Member {
		t.Helper()
		m, _, err := a.LogInBrowser(secret, "browser")
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	own, viewers, admins := link(sweeps.RoleResearcher, ""), link(sweeps.RoleViewer, "ben"), link(sweeps.RoleAdmin, "")
	researcher, admin := logIn(own), logIn(link(sweeps.RoleAdmin, ""))

	refused(t, a.CheckSecondLogin(researcher, viewers), sweeps.ErrConflict, "ben (viewer)")
	refused(t, a.CheckSecondLogin(admin, viewers), sweeps.ErrConflict, "ben (viewer)")
	refused(t, a.CheckSecondLogin(researcher, admins), sweeps.ErrConflict, "a new user (admin)")
	refused(t, a.CheckSecondLogin(researcher, link(sweeps.RoleWorker, "")), sweeps.ErrForbidden, "for workers")
	if err := errors.Join(a.CheckSecondLogin(admin, admins), a.CheckSecondLogin(admin, "stale")); err != nil {
		t.Errorf("an admin opens the link of another run: %v", err)
	}
	logIn(admins)
	logIn(viewers)
	refused(t, a.CheckSecondLogin(researcher, viewers), sweeps.ErrUnauthenticated, "used up")

	if _, _, err := a.Revoke(researcher.Token); err != nil {
		t.Fatal(err)
	}
	if err := a.CheckSecondLogin(researcher, own); err != nil {
		t.Errorf("a researcher opens its own link, whose token is gone: %v", err)
	}
}

func TestCallerNeedsACertificateAndRenewalAMember(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	_, err := a.AuthenticateCertificate(nil)
	refused(t, err, sweeps.ErrUnauthenticated, "requires authentication")
	_, err = a.Renew("unknown", request(t))
	refused(t, err, sweeps.ErrInvalid, "no certificate")
}

func TestResearchersShareAnOwnerOnlyByTheNameInTheirToken(t *testing.T) {
	a, err := Open(t.TempDir(), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"", "ben"} {
		_, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleResearcher, Name: name})
		_, _, browserErr := a.LogInBrowser(secret, "anna")
		_, firstErr := a.Join(secret, "anna", request(t))
		_, secondErr := a.Join(secret, "anna", request(t))
		if err := errors.Join(browserErr, firstErr, secondErr); err != nil {
			t.Fatal(err)
		}
	}
	logins := map[string]int{}
	_, members := a.List()
	for _, m := range members {
		logins[m.Name]++
	}
	if len(logins) != 4 || logins["ben"] != 3 || logins["anna"] != 0 { // anna may own sweeps without being a member
		t.Errorf("the logins by name are %v", logins)
	}
}
