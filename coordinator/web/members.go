package web

import (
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

// ranks are the roles that may use the dashboard. Each role includes the rights of the roles before it.
var ranks = []sweeps.Role{sweeps.RoleViewer, sweeps.RoleUser, sweeps.RoleAdmin, sweeps.RoleOwner}

// These response headers have the role and the name of the user, so that the page knows what the user may do, and whose sweeps are
// another user's. The name is escaped as in a URL.
const (
	roleHeader   = "Swath-Role"
	personHeader = "Swath-Person"
)

// anyAccount is in place of a role: on loopback, every account of the machine may send the request.
const anyAccount sweeps.Role = ""

type accountKey struct{}

// caller returns the member who sent a request. The owner is whoever has this process's account; without members and accounts, it is
// every caller.
func (s *Server) caller(r *http.Request) (sweeps.Member, error) {
	var account access.Account
	usesAccount := (s.opt.OwnAccount && s.direct(r)) || s.opt.Access == nil
	if look, ok := r.Context().Value(accountKey{}).(func() access.Account); ok && usesAccount {
		account = look()
	}
	switch {
	case s.opt.OwnAccount && account.Own(), !s.opt.OwnAccount && s.opt.Access == nil:
		return sweeps.Member{Role: sweeps.RoleOwner, Name: account.Name()}, nil
	case s.opt.Access == nil:
		return sweeps.Member{}, account.Refusal()
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		return s.opt.Access.Caller(r.TLS.PeerCertificates)
	}
	shown := ""
	if c, err := r.Cookie(s.cookie); err == nil {
		shown = c.Value
	}
	return s.opt.Access.Visitor(shown)
}

// direct reports whether a request comes from this machine, and not through the reverse proxy. The proxy's account says nothing about its user.
func (s *Server) direct(r *http.Request) bool {
	if s.opt.Public == nil {
		return true
	}
	return !s.publicHost(r.Host) && net.ParseIP(hostName(r.RemoteAddr)).IsLoopback()
}

// Trusts reports whether a request may be passed on with the rights of this process's account.
func (s *Server) Trusts(r *http.Request) bool {
	m, err := s.caller(r)
	return err == nil && s.acceptsHost(r.Host) && slices.Index(ranks, m.Role) >= slices.Index(ranks, sweeps.RoleAdmin)
}

type callerKey struct{}

// callerOf returns the member who sent a request that a handler answers.
func callerOf(r *http.Request) sweeps.Member {
	m, _ := r.Context().Value(callerKey{}).(sweeps.Member)
	return m
}

// asked is a request that is cancelled when its member is revoked.
type asked struct{ cancel context.CancelFunc }

// Close implements io.Closer.
func (a *asked) Close() error {
	a.cancel()
	return nil
}

// members passes a request on if its caller has at least the role least.
func (s *Server) members(least sweeps.Role, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m, err := s.caller(r)
		if least == anyAccount && s.opt.OwnAccount && s.direct(r) {
			err = nil
		}
		if err == nil && slices.Index(ranks, m.Role) < slices.Index(ranks, least) {
			err = fmt.Errorf("%w: %s joined as %s, but this action requires the role %s", sweeps.ErrForbidden, m.Name, m.Role, least)
		}
		if err != nil {
			fail(w, statusOf(err), plain(err))
			return
		}
		w.Header().Set(roleHeader, string(m.Role))
		w.Header().Set(personHeader, url.PathEscape(m.Name))
		ctx, cancel := context.WithCancel(context.WithValue(coordinator.As(r.Context(), m.Name), callerKey{}, m))
		defer cancel()
		if s.opt.Access != nil {
			defer s.opt.Access.Attach(m.ID, &asked{cancel})()
		}
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// login is the body of the first request from a new browser.
type login struct {
	Key  string `json:"key"`  // a token
	Name string `json:"name"` // of the user, unless the token has one
}

// member is the name and the role of a caller.
type member struct {
	Name string      `json:"name"`
	Role sweeps.Role `json:"role"`
}

// cookieLife is how long a browser keeps the cookie. The member's access may end earlier.
const cookieLife = 90 * 24 * time.Hour

// cookieWith returns the cookie of a member. Its path keeps it from the servers of other users behind the same reverse proxy.
func (s *Server) cookieWith(secret string, maxAge int) *http.Cookie {
	proxyUsesTLS := s.opt.Public != nil && s.opt.Public.Scheme == "https"
	secure := !s.opt.OwnAccount || proxyUsesTLS
	return &http.Cookie{Name: s.cookie, Value: secret, Path: prefixOf(s.opt.Public) + "/", MaxAge: maxAge, Secure: secure, HttpOnly: true, SameSite: http.SameSiteStrictMode}
}

func (s *Server) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
	var in login
	err := body(r, &in)
	if err == nil && s.opt.Access == nil {
		err = fmt.Errorf("%w: this dashboard is local and does not use authentication", sweeps.ErrConflict)
	}
	if in.Name == "" {
		in.Name = "browser"
	}
	var m sweeps.Member
	var secret string
	if err == nil {
		m, secret, err = s.opt.Access.Visit(in.Key, in.Name)
	}
	if err != nil {
		fail(w, statusOf(err), plain(err))
		return
	}
	http.SetCookie(w, s.cookieWith(secret, int(cookieLife.Seconds())))
	_ = answer(w, member{m.Name, m.Role}) // a struct of texts always encodes
}

// logout ends the access of the browser that asks.
func (s *Server) logout(w http.ResponseWriter, r *http.Request, _ *coordinator.Coordinator) error {
	m := callerOf(r)
	if s.opt.Access != nil {
		if err := s.opt.Access.Leave(m.ID); err != nil {
			return err
		}
	}
	http.SetCookie(w, s.cookieWith("", -1))
	return answer(w, member{m.Name, m.Role})
}
