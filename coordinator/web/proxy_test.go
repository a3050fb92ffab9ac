package web_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"swath/coordinator/web"
)

func TestAProxyRequiresItsKey(t *testing.T) {
	var reached string
	proxy := web.RequireKey("right", "127.0.0.1:7421", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		reached = r.URL.String()
		if r.Header.Get(web.AtRootHeader) == "" {
			t.Errorf("the page for %s would look for its script below the browser's path", reached)
		}
	}))
	send := func(method, path, body, cookie string) *httptest.ResponseRecorder {
		r, w := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Cookie", cookie)
		reached = ""
		proxy.ServeHTTP(w, r)
		return w
	}
	for _, body := range []string{`{"key": "wrong"}`, `{}`, ``} {
		if w := send("POST", "/api/login", body, ""); w.Code != http.StatusUnauthorized || w.Header().Get("Set-Cookie") != "" {
			t.Errorf("the login %s gets %d and %v", body, w.Code, w.Header())
		}
	}
	cookie, _, _ := strings.Cut(send("POST", "/api/login", `{"key": "right"}`, "").Header().Get("Set-Cookie"), ";")
	for _, c := range []struct{ method, path, cookie, want string }{
		{"POST", "/api/sweeps", cookie, "/api/sweeps"},
		{"POST", "/api/sweeps", cookie + "x", ""},
		{"GET", "/api/sweeps", "", ""},
		{"GET", "/metrics", "", ""},
		{"GET", "/app.js", "", "/app.js"},
		{"GET", "/sweep/s?tab=1", "", "/"},
		{"GET", "/x/../api/sweeps", "", "/"},
	} {
		if send(c.method, c.path, "", c.cookie); reached != c.want {
			t.Errorf("%+v reaches %q", c, reached)
		}
	}
}
