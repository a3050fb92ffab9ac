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
