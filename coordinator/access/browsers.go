package access

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"strings"
	"time"

	"swath/sweeps"
)

// Browsers do not create certificates automatically. A user who opens the dashboard with a token becomes a member
// without a certificate. The browser keeps a secret instead.

// LogInBrowser grants membership to a user who opens the dashboard with a token's secret. It returns the string that the
// browser sends from then on. Only a digest of that string is stored.
func (a *Authority) LogInBrowser(secret, name string) (_ sweeps.Member, cookie string, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.findUserToken(secret)
	if err != nil {
		return sweeps.Member{}, "", err
	}
	m, err := a.newMember(t, name)
	if err != nil {
		return sweeps.Member{}, "", err
	}
	if t.Name == "" {
		m.Name = a.unusedName(m.Name)
	}
	if err := a.countTokenUse(t); err != nil {
		return sweeps.Member{}, "", err
	}
	var key [20]byte
	_, _ = rand.Read(key[:]) // it never fails: it ends the program itself
	text := sweeps.EncodeBase32(key[:])
	m.Browser = secretDigest(text)
	m.Expires = a.now().Add(certificateLifetime).UTC().Truncate(time.Second)
	return m.Member, m.ID + "." + text, a.members.put(m.ID, &m)
}

// findUserToken returns the token with this secret, if a browser may log in with it.
func (a *Authority) findUserToken(secret string) (token, error) {
	t, err := a.findValidToken(secret)
	if err == nil && t.Role == sweeps.RoleWorker {
		err = fmt.Errorf("%w: the token is for workers\nhint: create a user token with `swath token create --role researcher --name NAME`", sweeps.ErrForbidden)
	}
	return t, err
}

// CheckSecondLogin returns nil if a browser that is logged in as current has no need for a token. If the token would replace the login,
// the error is [sweeps.ErrConflict]. It never uses the token up.
func (a *Authority) CheckSecondLogin(current sweeps.Member, secret string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.findUserToken(secret)
	secret, _, _ = strings.Cut(strings.TrimSpace(secret), ".")
	switch {
	case current.Token == "t-"+secretDigest(secret)[:8]: // a bookmark outlives its token
		return nil
	case current.Role == sweeps.RoleAdmin && (err != nil || t.Role == sweeps.RoleAdmin): // each run prints another link for an admin
		return nil
	case err != nil:
		return err
	}
	return fmt.Errorf("%w: logging in again would make you %s (%s)\nhint: to replace the current login, send \"replace\": true",
		sweeps.ErrConflict, cmp.Or(t.Name, "a new user"), t.Role)
}

// unusedName returns a name that no other member has. A user who picks a name must not get the sweeps and quotas of another
// user.
func (a *Authority) unusedName(name string) string {
	names := map[string]bool{}
	for _, m := range a.members.byID {
		names[m.Name] = true
	}
	free := name
	for n := 2; names[free]; n++ {
		free = fmt.Sprintf("%s-%d", name, n)
	}
	return free
}

// AuthenticateCookie returns the member whose browser sent this text.
func (a *Authority) AuthenticateCookie(cookie string) (sweeps.Member, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	id, key, _ := strings.Cut(cookie, ".")
	m := a.members.byID[id]
	if m == nil || m.Browser == "" || subtle.ConstantTimeCompare([]byte(m.Browser), []byte(secretDigest(key))) != 1 {
		return sweeps.Member{}, fmt.Errorf("%w: the dashboard requires authentication\nhint: open the address that `swath ui` prints on the coordinator's machine", sweeps.ErrUnauthenticated)
	}
	return m.Member, a.checkNotRevokedOrExpired(m)
}

func secretDigest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// DashboardTLS is the server configuration of the dashboard. Browsers know the coordinator by the names and addresses of its
// machine. Programs may authenticate with the certificate of a member.
func (a *Authority) DashboardTLS(hosts []string) *tls.Config {
	c := a.ServerTLS()
	c.ClientCAs = x509.NewCertPool()
	c.ClientCAs.AddCert(a.cert) // so that browsers do not offer certificates of other authorities
	c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return a.serverCertificate(&a.dashboardCert, hosts)
	}
	return c
}

// Certificate is the authority's own certificate, in PEM. A browser that has it installed trusts the dashboard.
func (a *Authority) Certificate() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw})
}

// Fingerprint identifies this authority.
func (a *Authority) Fingerprint() string { return sweeps.Fingerprint(a.cert.Raw) }
