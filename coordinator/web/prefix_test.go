package web_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"swath/coordinator/access"
	"swath/coordinator/web"
	"swath/sweeps"
)

// The host of a reverse proxy needs a key, although the proxy runs in the owner's account. Other hosts are refused.
func TestUnderAPrefix(t *testing.T) {
	members, err := access.Open(t.TempDir(), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	opt := optionsFor(sixTrials(t))
	opt.Access, opt.OwnAccount, opt.Public = members, true, &url.URL{Scheme: "https", Host: "hub.example", Path: "/user/anna"}
	pages := web.New(opt)
	server := httptest.NewUnstartedServer(nil)
	server.Config = pages.HTTPServer()
	server.Config.Handler = web.StripPublicPrefix(opt.Public, pages)
	server.Start()
	t.Cleanup(server.Close)

	cookieOf := func(role sweeps.Role) string {
		_, key, err := members.CreateToken(sweeps.JoinToken{Role: role}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		w := httptest.NewRecorder()
		pages.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://hub.example/api/login", strings.NewReader(fmt.Sprintf(`{"key": %q}`, key))))
		cookie, attributes, _ := strings.Cut(w.Header().Get("Set-Cookie"), ";")
		if !strings.Contains(attributes, "Path=/user/anna/;") || !strings.Contains(attributes, "Secure") {
			t.Errorf("the cookie has %s", attributes)
		}
		return cookie
	}
	viewer, admin := cookieOf(sweeps.RoleViewer), cookieOf(sweeps.RoleAdmin)
	for _, x := range []struct {
		host, path, cookie string
		status             int
		has                string
	}{
		{"hub.example", "/user/anna/api/home", "", 401, ""},
		{"hub.example", "/metrics", "", 401, ""},
		{"hub.example", "/user/anna/api/home", viewer, 200, "shapes"},
		{"hub.example", "/api/home", viewer, 200, "shapes"},
		{"other.example", "/api/home", admin, 421, "--http-url"},
		{"hub.example", "/user/anna/", "", 200, `src="./app.js"`},
		{"hub.example", "/user/anna/sweep/shapes/3", "", 200, `src="./../../app.js"`},
	} {
		status, body := call(t, server, http.MethodGet, x.path, "", func(r *http.Request) { r.Host = x.host; r.Header.Set("Cookie", x.cookie) })
		if status != x.status || !strings.Contains(string(body), x.has) {
			t.Errorf("%s%s: %d %s", x.host, x.path, status, body)
		}
	}
	// `swath ui` passes trusted requests on as its own account, so a viewer's must not be among them.
	for cookie, want := range map[string]bool{"": false, viewer: false, admin: true} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://hub.example/api/home", nil)
		if r.Header.Set("Cookie", cookie); pages.IsAdminRequest(r) != want {
			t.Errorf("with the cookie %q, trusted is %v", cookie, !want)
		}
	}
}
