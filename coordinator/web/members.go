package web

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	"swath/coordinator"
	"swath/coordinator/access"
	"swath/sweeps"
)

// On an address that other machines can reach, the dashboard answers only members. A user opens the address that swath
// prints, which contains a token, and gets a cookie for it. A program authenticates with a member's certificate.

// roleOrder are the roles that may use the dashboard. Each role includes the rights of the roles before it.
var roleOrder = []sweeps.Role{sweeps.RoleViewer, sweeps.RoleResearcher, sweeps.RoleAdmin, sweeps.RoleOwner}

// These response headers have the role and the name of the user, so that the page knows what the user may do, and whose sweeps are
// another user's. The name is escaped as in a URL.
const (
	roleHeader = "Swath-Role"
	userHeader = "Swath-Person"
)

// loginHeader is "browser" if the user is known by a cookie. A page can neither end nor replace a login by an account or a certificate.
const loginHeader = "Swath-Login"

// anyAccount is in place of a role: on loopback, every account of the machine may send the request.
const anyAccount sweeps.Role = ""

// accountKey is the context key of a function that returns the operating system account behind the connection.
type accountKey struct{}

// authenticate returns the member who sent a request. The owner is whoever has this process's account; without members and accounts, it is
// every caller.
func (s *Server) authenticate(r *http.Request) (sweeps.Member, error) {
	var account access.Account
	usesAccount := (s.opt.OwnAccount && s.bypassesProxy(r)) || s.opt.Access == nil
	if lookUpAccount, ok := r.Context().Value(accountKey{}).(func() access.Account); ok && usesAccount {
		account = lookUpAccount()
	}
	isOpenToAll := !s.opt.OwnAccount && s.opt.Access == nil
	switch {
	case s.opt.OwnAccount && account.IsOwnOrRoot(), isOpenToAll:
		return sweeps.Member{Role: sweeps.RoleOwner, Name: account.Name()}, nil
	case s.opt.Access == nil:
		return sweeps.Member{}, account.CheckOwnOrRoot()
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		return s.opt.Access.AuthenticateCertificate(r.TLS.PeerCertificates)
	}
	return s.authenticateBrowser(r)
}

// authenticateBrowser returns the member whose cookie a request has.
func (s *Server) authenticateBrowser(r *http.Request) (sweeps.Member, error) {
	cookie := ""
	if c, err := r.Cookie(s.cookieName); err == nil {
		cookie = c.Value
	}
	return s.opt.Access.AuthenticateCookie(cookie)
}

// bypassesProxy reports whether a request comes from this machine, and not through the reverse proxy. The proxy's account says nothing about its user.
func (s *Server) bypassesProxy(r *http.Request) bool {
	if s.opt.Public == nil {
		return true
	}
	return !s.isPublicHost(r.Host) && net.ParseIP(hostName(r.RemoteAddr)).IsLoopback()
}

// IsAdminRequest reports whether a request may be passed on with the rights of this process's account.
func (s *Server) IsAdminRequest(r *http.Request) bool {
	m, err := s.authenticate(r)
	return err == nil && s.acceptsHost(r.Host) && slices.Index(roleOrder, m.Role) >= slices.Index(roleOrder, sweeps.RoleAdmin)
}

type callerKey struct{}

// callerOf returns the member who sent a request that a handler answers.
func callerOf(r *http.Request) sweeps.Member {
	m, _ := r.Context().Value(callerKey{}).(sweeps.Member)
	return m
}

// requestCanceler cancels a request when its member is revoked.
type requestCanceler struct{ cancel context.CancelFunc }

// Close implements io.Closer.
func (a *requestCanceler) Close() error {
	a.cancel()
	return nil
}

// requireRole passes a request on if its caller has at least minRole.
func (s *Server) requireRole(minRole sweeps.Role, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m, err := s.authenticate(r)
		if minRole == anyAccount && s.opt.OwnAccount && s.bypassesProxy(r) {
			err = nil
		}
		if err == nil && slices.Index(roleOrder, m.Role) < slices.Index(roleOrder, minRole) {
			err = access.RoleError(m, minRole)
		}
		if err != nil {
			writeError(w, httpStatusOf(err), messageWithoutClass(err))
			return
		}
		w.Header().Set(roleHeader, string(m.Role))
		w.Header().Set(userHeader, url.PathEscape(m.Name))
		ctx, cancel := context.WithCancel(context.WithValue(coordinator.WithUser(r.Context(), m.Name, m.Role), callerKey{}, m))
		defer cancel()
		if s.opt.Access != nil {
			defer s.opt.Access.RegisterConnection(m.ID, &requestCanceler{cancel})()
			if browser, err := s.authenticateBrowser(r); err == nil && browser.ID == m.ID {
				w.Header().Set(loginHeader, "browser")
			}
		}
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// loginRequest is the body of the first request from a new browser.
type loginRequest struct {
	Key     string `json:"key"`     // a token
	Name    string `json:"name"`    // of the user, unless the token has one
	Replace bool   `json:"replace"` // whether the user agreed to give up a working login
}

// member is the name and the role of a caller.
type member struct {
	Name string      `json:"name"`
	Role sweeps.Role `json:"role"`
}

// cookieLife is how long a browser keeps the cookie. The member's access may end earlier.
const cookieLife = 90 * 24 * time.Hour

// sessionCookie returns the cookie of a member. Its path keeps it from the servers of other users behind the same reverse proxy.
func (s *Server) sessionCookie(secret string, maxAge int) *http.Cookie {
	proxyUsesTLS := s.opt.Public != nil && s.opt.Public.Scheme == "https"
	secure := !s.opt.OwnAccount || proxyUsesTLS
	return &http.Cookie{Name: s.cookieName, Value: secret, Path: publicPathPrefix(s.opt.Public) + "/", MaxAge: maxAge, Secure: secure, HttpOnly: true, SameSite: http.SameSiteStrictMode}
}

func (s *Server) handleLogin(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
	m, err := s.logIn(w, r)
	if err != nil {
		writeError(w, httpStatusOf(err), messageWithoutClass(err))
		return
	}
	_ = writeJSON(w, member{m.Name, m.Role}) // a struct of texts always encodes
}

// logIn gives a browser a cookie for its token, unless the browser keeps a working login. It returns who is logged in afterward.
func (s *Server) logIn(w http.ResponseWriter, r *http.Request) (sweeps.Member, error) {
	var in loginRequest
	if err := decodeBody(r, &in); err != nil {
		return sweeps.Member{}, err
	}
	if s.opt.Access == nil {
		return sweeps.Member{}, fmt.Errorf("%w: this dashboard is local and does not use authentication", sweeps.ErrConflict)
	}
	if current, err := s.authenticateBrowser(r); err == nil && !in.Replace {
		return current, s.opt.Access.CheckSecondLogin(current, in.Key)
	}
	m, secret, err := s.opt.Access.LogInBrowser(in.Key, cmp.Or(in.Name, "browser"))
	if err == nil {
		http.SetCookie(w, s.sessionCookie(secret, int(cookieLife.Seconds())))
	}
	return m, err
}

// handleLogout ends the access of the member that asks.
func (s *Server) handleLogout(w http.ResponseWriter, r *http.Request, _ *coordinator.Coordinator) error {
	m := callerOf(r)
	if s.opt.Access != nil {
		if err := s.opt.Access.EndMembership(m.ID); err != nil {
			return err
		}
	}
	http.SetCookie(w, s.sessionCookie("", -1))
	return writeJSON(w, member{m.Name, m.Role})
}
