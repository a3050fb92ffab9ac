package access

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// clock is a clock that the test sets.
type clock struct{ time.Time }

func (c *clock) now() time.Time { return c.Time }

func open(t *testing.T, dir string, c *clock) *Authority {
	t.Helper()
	a, err := Open(dir, c.now)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func request(t *testing.T) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	return csr
}

func create(t *testing.T, a *Authority, tok sweeps.JoinToken) (sweeps.JoinToken, string) {
	t.Helper()
	tok, secret, err := a.CreateToken(tok, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return tok, secret
}

func join(t *testing.T, a *Authority, secret, name string) *x509.Certificate {
	t.Helper()
	der, err := a.Join(secret, name, request(t))
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

func refused(t *testing.T, err, class error, phrase string) {
	t.Helper()
	if !errors.Is(err, class) || !strings.Contains(err.Error(), phrase) {
		t.Errorf("got %v, want %v that says %q", err, class, phrase)
	}
}

func TestOnlySingleUseTokensAreDiscarded(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	_, single := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker, MaxUses: 1})
	_, shared := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker})
	for _, secret := range []string{single, shared} {
		if err := a.DiscardToken(secret); err != nil {
			t.Fatal(err)
		}
	}
	_, err := a.Join(single, "anna", request(t))
	refused(t, err, sweeps.ErrUnauthenticated, "revoked")
	join(t, a, shared, "ben")
}

func TestTokens(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	twice, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin, MaxUses: 2})
	join(t, a, secret, "anna")
	a = open(t, dir, c) // uses are counted across restarts
	join(t, a, secret, "ben")
	_, err := a.Join(secret, "cleo", request(t))
	refused(t, err, sweeps.ErrUnauthenticated, "used up")

	_, other := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin})
	_, err = a.Join("x"+other, "anna", request(t))
	refused(t, err, sweeps.ErrUnauthenticated, "no such token")
	_, err = a.Join(other, " ", request(t))
	refused(t, err, sweeps.ErrInvalid, "name")
	_, err = a.Join(other, "anna", []byte("no request"))
	refused(t, err, sweeps.ErrInvalid, "request")
	c.Time = c.Add(2 * time.Hour)
	_, err = a.Join(other, "anna", request(t))
	refused(t, err, sweeps.ErrUnauthenticated, "expired on")

	if tokens, _ := open(t, dir, c).List(); len(tokens) != 0 {
		t.Errorf("tokens that ended are kept: %v", tokens)
	}
	_, _, err = a.Revoke(twice.ID + "0")
	refused(t, err, sweeps.ErrNotFound, "token ls")
	for _, bad := range []sweeps.JoinToken{{Role: "root"}, {Role: sweeps.RoleOwner}, {Role: sweeps.RoleAdmin, MaxUses: -1}} {
		if _, _, err := a.CreateToken(bad, time.Hour); !errors.Is(err, sweeps.ErrInvalid) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

func TestMembers(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	_, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleViewer, Name: "the lab"})
	cert := join(t, a, secret, "anna")
	who, err := a.AuthenticateCertificate([]*x509.Certificate{cert})
	if err != nil || who.Name != "the lab" || who.Role != sweeps.RoleViewer {
		t.Fatalf("the caller is %+v, %v", who, err)
	}

	// A home from a backup that is older than the member.
	if err := os.RemoveAll(filepath.Join(dir, "members")); err != nil {
		t.Fatal(err)
	}
	a = open(t, dir, c)
	if again, err := a.AuthenticateCertificate([]*x509.Certificate{cert}); err != nil || again.ID != who.ID || again.Role != who.Role {
		t.Errorf("after a restore the caller is %+v, %v", again, err)
	}

	c.Time = c.Add(80 * 24 * time.Hour)
	der, err := a.Renew(who.ID, request(t))
	if err != nil {
		t.Fatal(err)
	}
	renewed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	c.Time = c.Add(20 * 24 * time.Hour)
	_, err = a.AuthenticateCertificate([]*x509.Certificate{cert})
	refused(t, err, sweeps.ErrUnauthenticated, "expired on")
	if _, err := a.AuthenticateCertificate([]*x509.Certificate{renewed}); err != nil {
		t.Errorf("the renewed certificate: %v", err)
	}

	if _, _, err := a.Revoke("the lab"); err != nil {
		t.Fatal(err)
	}
	for _, a := range []*Authority{a, open(t, dir, c)} {
		_, err = a.AuthenticateCertificate([]*x509.Certificate{renewed})
		refused(t, err, sweeps.ErrUnauthenticated, "revoked")
		refused(t, a.CheckMembership(who), sweeps.ErrUnauthenticated, "revoked")
	}
	_, err = open(t, t.TempDir(), c).AuthenticateCertificate([]*x509.Certificate{renewed})
	refused(t, err, sweeps.ErrUnauthenticated, "another coordinator")
}

func TestAuthorizeWorker(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	_, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker})
	member := func() string { return join(t, a, secret, "box").Subject.SerialNumber }
	first, second := member(), member()
	if err := a.AuthorizeWorker(first, "w1"); err != nil {
		t.Fatal(err)
	}
	a = open(t, dir, c)
	refused(t, a.AuthorizeWorker(second, "w1"), sweeps.ErrForbidden, "revoke "+first)
	if err := errors.Join(a.AuthorizeWorker(first, "w1"), a.AuthorizeWorker(second, "w2")); err != nil {
		t.Error(err)
	}
	if _, _, err := a.Revoke(first); err != nil {
		t.Fatal(err)
	}
	if err := a.AuthorizeWorker(second, "w1"); err != nil {
		t.Errorf("the worker of a revoked member belongs to nobody, and yet: %v", err)
	}
}

func TestDamagedFiles(t *testing.T) {
	for _, name := range []string{"authority.pem", "tokens/t-0.json"} {
		dir := t.TempDir()
		open(t, dir, &clock{time.Now()})
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.WriteFile(file, []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, time.Now); !errors.Is(err, sweeps.ErrStorage) || !strings.Contains(err.Error(), file) {
			t.Errorf("with a damaged %s: %v", name, err)
		}
	}
}

// A revoked user cannot rejoin with a token they hold. Tokens of machines and other users stay valid.
func TestRevokedUsersCannotRejoin(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	_, came := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin})
	_, unused := create(t, a, sweeps.JoinToken{Role: sweeps.RoleViewer, Name: "carl"})
	_, machines := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker})
	_, others := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin})
	carl := join(t, a, came, "carl").Subject.SerialNumber
	_, made := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker, CreatedBy: carl})
	join(t, a, machines, "box")
	anna, _, err := a.LogInBrowser(came, "anna")
	if err != nil {
		t.Fatal(err)
	}
	if err := a.EndMembership(anna.ID); err != nil {
		t.Fatal(err)
	}
	again := join(t, a, came, "anna") // who leaves may come back
	for _, name := range []string{"carl", "box"} {
		if _, _, err := a.Revoke(name); err != nil {
			t.Fatal(err)
		}
	}
	for _, secret := range []string{came, unused, made} {
		_, err := a.Join(secret, "carl", request(t))
		refused(t, err, sweeps.ErrUnauthenticated, "revoked")
	}
	join(t, a, machines, "box2")
	join(t, a, others, "ben")
	if _, err := a.AuthenticateCertificate([]*x509.Certificate{again}); err != nil {
		t.Errorf("another person who joined with the token: %v", err)
	}
}

// Users who choose their own names get unique names.
func TestBrowsersAreDifferentUsers(t *testing.T) {
	a := open(t, t.TempDir(), &clock{time.Now()})
	_, shared := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin})
	_, bens := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin, Name: "ben"})
	join(t, a, bens, "")
	for _, x := range []struct{ secret, says, is string }{
		{shared, "browser", "browser"}, {shared, "browser", "browser-2"}, {shared, "browser", "browser-3"}, {shared, "ben", "ben-2"}, {bens, "browser", "ben"},
	} {
		if m, _, err := a.LogInBrowser(x.secret, x.says); err != nil || m.Name != x.is {
			t.Errorf("a browser that says %s is %s, not %s (%v)", x.says, m.Name, x.is, err)
		}
	}
}

// A clock that was wrong for a while gives nobody access again.
func TestRevocationsOutliveAWrongClock(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	_, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleAdmin})
	cert := join(t, a, secret, "anna")
	if _, _, err := a.Revoke("anna"); err != nil {
		t.Fatal(err)
	}
	open(t, dir, &clock{c.Add(300 * 24 * time.Hour)})
	_, err := open(t, dir, c).AuthenticateCertificate([]*x509.Certificate{cert})
	refused(t, err, sweeps.ErrUnauthenticated, "revoked")
}

// Earlier releases wrote the role user into tokens, records and certificates, and did not add a suffix to its names.
func TestUserIsAnotherNameOfResearcher(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	stored, secret := create(t, a, sweeps.JoinToken{Role: "user"})
	if stored.Role != sweeps.RoleResearcher {
		t.Errorf("a new token has the role %s", stored.Role)
	}
	old := *a.tokens.byID[stored.ID]
	old.Role = "user"
	if err := a.tokens.put(old.ID, &old); err != nil {
		t.Fatal(err)
	}
	csr, err := parseCertificateRequest(request(t))
	if err != nil {
		t.Fatal(err)
	}
	der, err := a.issueCertificate(member{Member: sweeps.Member{ID: "m-01", Name: "anna@laptop", Role: "user"}}, csr, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	for _, source := range []string{"record", "certificate"} {
		a = open(t, dir, c)
		if m, err := a.AuthenticateCertificate([]*x509.Certificate{cert}); err != nil || m.Name != "anna@laptop" || m.Role != sweeps.RoleResearcher {
			t.Errorf("by its %s, the member is %+v, %v", source, m, err)
		}
		if err := a.members.remove("m-01"); err != nil { // as in a backup that is older than the member
			t.Fatal(err)
		}
	}
	m, err := a.AuthenticateCertificate([]*x509.Certificate{join(t, a, secret, "anna@laptop")})
	if err != nil || m.Name == "anna@laptop" || m.Role != sweeps.RoleResearcher {
		t.Errorf("a stored token gives %+v, %v; want a researcher who is another owner", m, err)
	}
}
