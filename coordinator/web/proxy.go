package web

import (
	"context"
	"crypto/subtle"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"

	"swath/sweeps"
)

// This file is for proxies in front of a dashboard.

// HomeKeyHeader has a secret from the coordinator's home. With it, swath's own proxies pass on the requests of a user whom they have
// authenticated.
const HomeKeyHeader = "Swath-Home-Key"

// IgnoreAccounts keeps the account behind a connection from giving access, unless the request has homeKey. A reverse proxy may run in the
// owner's account and replace the Host header, and then nothing else tells its requests from the owner's.
func IgnoreAccounts(homeKey string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get(HomeKeyHeader)), []byte(homeKey)) != 1 {
			r = r.WithContext(context.WithValue(r.Context(), accountKey{}, nil))
		}
		next.ServeHTTP(w, r)
	})
}

// RequireKey passes on only the requests of browsers that have logged in with the key, and those for the files of the login page. addr is
// the address of the listener.
func RequireKey(key, addr string, next http.Handler) http.Handler {
	_, port, _ := net.SplitHostPort(addr)
	cookie := "swath-ui-" + port // browsers do not keep the cookies of ports apart
	isKey := func(presented string) bool { return subtle.ConstantTimeCompare([]byte(presented), []byte(key)) == 1 }
	const refusal = "this dashboard requires the key at the end of the address that swath ui printed"
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set(AtRootHeader, "true")
		presented, err := r.Cookie(cookie)
		switch {
		case r.Method == http.MethodPost && r.URL.Path == "/api/login":
			var in loginRequest
			r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
			if decodeBody(r, &in) != nil || !isKey(in.Key) {
				writeError(w, http.StatusUnauthorized, refusal)
				return
			}
			http.SetCookie(w, &http.Cookie{Name: cookie, Value: key, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode})
			_ = writeJSON(w, member{Role: sweeps.RoleOwner}) // a struct of strings always encodes
		case err == nil && isKey(presented.Value):
			next.ServeHTTP(w, r)
		case r.Method != http.MethodGet, strings.HasPrefix(r.URL.Path, "/api/"), r.URL.Path == "/metrics":
			writeError(w, http.StatusUnauthorized, refusal)
		default: // no path of the caller's choice reaches the dashboard, whatever routes its version has
			page := r.Clone(r.Context())
			page.URL = &url.URL{Path: "/"}
			if _, err := fs.Stat(static, "static"+r.URL.Path); err == nil {
				page.URL.Path = r.URL.Path
			}
			next.ServeHTTP(w, page)
		}
	})
}

// WriteUnavailable responds to a request that a proxy could not pass on. A browser that opens a page gets text, and tries again.
func WriteUnavailable(w http.ResponseWriter, r *http.Request, err error) {
	if r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html") {
		w.Header().Set("Refresh", "3")
		http.Error(w, "The coordinator is not responding. This page reloads automatically.\n\n"+messageWithoutClass(err), http.StatusServiceUnavailable)
		return
	}
	writeError(w, http.StatusServiceUnavailable, messageWithoutClass(err))
}
