package access

import (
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
	t, err := a.findValidToken(secret)
	if err != nil {
		return sweeps.Member{}, "", err
	}
	if t.Role == sweeps.RoleWorker {
		return sweeps.Member{}, "", fmt.Errorf("%w: the token is for workers\nhint: create a user token with `swath token create --role researcher --name NAME`", sweeps.ErrForbidden)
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
