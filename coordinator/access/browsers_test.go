package access

import (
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
