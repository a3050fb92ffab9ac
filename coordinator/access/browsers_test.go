package access

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestBrowserNeedsAUserTokenAndItsOwnUnexpiredSecret(t *testing.T) {
	c := &clock{time.Now()}
	a := open(t, t.TempDir(), c)
	_, forWorkers := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker, Uses: 1})
	_, _, err := a.Visit(forWorkers, "anna")
	refused(t, err, sweeps.ErrForbidden, "for workers")

	_, forUsers := create(t, a, sweeps.JoinToken{Role: sweeps.RoleUser, Uses: 1})
	member, cookie, err := a.Visit(forUsers, "anna")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := a.Visitor(cookie); err != nil || got.ID != member.ID {
		t.Errorf("the visitor is %+v, %v", got, err)
	}
	for _, wrong := range []string{"", member.ID, cookie + "x"} {
		_, err = a.Visitor(wrong)
		refused(t, err, sweeps.ErrUnknown, "requires authentication")
	}
	c.Time = c.Add(certificateLifetime + time.Hour)
	_, err = a.Visitor(cookie)
	refused(t, err, sweeps.ErrUnknown, "expired")
}

func TestCallerNeedsACertificateAndRenewalAMember(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	_, err := a.Caller(nil)
	refused(t, err, sweeps.ErrUnknown, "requires authentication")
	_, err = a.Renew("unknown", request(t))
	refused(t, err, sweeps.ErrInvalid, "no certificate")
}
