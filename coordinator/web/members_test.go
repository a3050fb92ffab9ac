package web_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"
	"time"

	"swath/coordinator/access"
	"swath/coordinator/web"
	"swath/sweeps"
)

// Where other machines reach the dashboard, it answers members, and each as its role allows.
func TestDashboardEnforcesRoles(t *testing.T) {
	members, err := access.Open(t.TempDir(), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	opt := optionsFor(sixTrials(t))
	opt.Access = members
	pages := web.New(opt)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := pages.HTTPServer()
	server.TLSConfig = members.DashboardTLS([]string{"127.0.0.1"})
	go func() { _ = server.ServeTLS(l, "", "") }() // it ends with the test
	t.Cleanup(func() {
		pages.Close()
		_ = server.Close() // nobody asks any more
	})

	// A browser that has the authority's certificate trusts the page.
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(members.Certificate())
	browser := func() func(method, path, body string, want int, says string) http.Header {
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		client := &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS13}}}
		t.Cleanup(client.CloseIdleConnections)
		return func(method, path, body string, want int, says string) http.Header {
			t.Helper()
			r, err := http.NewRequestWithContext(t.Context(), method, "https://"+l.Addr().String()+path, strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			answer, err := client.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = answer.Body.Close() }() // it was read
			if b, err := io.ReadAll(answer.Body); err != nil || answer.StatusCode != want || !strings.Contains(string(b), says) {
				t.Errorf("%s %s: %d %s %v, want %d and %q", method, path, answer.StatusCode, b, err, want, says)
			}
			return answer.Header
		}
	}
	login := func(role sweeps.Role, name string) string {
		t.Helper()
		_, secret, err := members.CreateToken(sweeps.JoinToken{Role: role, Name: name, MaxUses: 1}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(`{"key": %q}`, secret)
	}

	guest := browser()
	guest("GET", "/", "", 200, "swath")
	guest("GET", "/api/home", "", 401, "swath ui")
	guest("POST", "/api/login", `{"key": "wrong"}`, 401, "no such token")
	guest("POST", "/api/login", login(sweeps.RoleWorker, ""), 403, "for workers")
	guest("POST", "/api/login", login(sweeps.RoleViewer, "anna"), 200, "viewer")
	guest("GET", "/api/sweeps/shapes", "", 200, "shapes")
	guest("GET", "/api/sweeps/shapes/changes", "", 403, "anna joined as viewer")
	guest("POST", "/api/sweeps/shapes/resume", "", 403, "anna joined as viewer")
	guest("POST", "/api/plan", `{"source": ""}`, 403, "requires the role researcher")

	user := browser()
	bens := login(sweeps.RoleResearcher, "ben")
	user("POST", "/api/login", bens, 200, "ben")
	if h := user("GET", "/api/alive", "", 200, "running"); h.Get("Swath-Person") != "ben" || h.Get("Swath-Login") != "browser" {
		t.Errorf("the page is told %v", h)
	}
	user("POST", "/api/sweeps/shapes/resume", "", 403, "ben")
	user("POST", "/api/workers/box/drain", "", 403, "requires the role admin")

	// A working login is replaced only on request, and only by a valid token.
	carls := login(sweeps.RoleAdmin, "carl")
	user("POST", "/api/login", bens, 200, "ben")
	user("POST", "/api/login", carls, 409, "carl (admin)")
	user("POST", "/api/login", `{"key": "wrong", "replace": true}`, 401, "no such token")
	user("POST", "/api/workers/box/drain", "", 403, "ben joined as researcher")
	user("POST", "/api/login", strings.Replace(carls, "{", `{"replace": true, `, 1), 200, "carl")
	user("POST", "/api/sweeps/shapes/resume", "", 200, "running")

	if _, _, err := members.Revoke("anna"); err != nil {
		t.Fatal(err)
	}
	guest("GET", "/api/home", "", 401, "revoked")
	guest("POST", "/api/login", login(sweeps.RoleViewer, "dora"), 200, "dora") // a revoked login is no reason to ask
	user("DELETE", "/api/login", "", 200, "carl")
	user("GET", "/api/home", "", 401, "requires authentication")
}
