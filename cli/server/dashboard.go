package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/coordinator"
	"swath/coordinator/access"
	"swath/coordinator/web"
	"swath/sweeps"
)

// DefaultDashboardAddress is the default address of the dashboard. If the port is taken, any free port is used.
const DefaultDashboardAddress = "127.0.0.1:7421"

// NoDashboard is the value of --http that disables the dashboard.
const NoDashboard = "off"

// ErrNoDashboard is the error of `swath ui --http off`.
var ErrNoDashboard = errors.New("swath ui cannot serve the dashboard with --http off\nhint: add --http 127.0.0.1:7421")

// AddDashboardFlag adds --http and --http-url, the addresses of the dashboard.
func AddDashboardFlag(f *pflag.FlagSet) {
	f.String("http", "", "serve the dashboard at `HOST:PORT`, or off (SWATH_HTTP; default "+DefaultDashboardAddress+", or any free port)")
	f.String("http-url", "", "the `URL` at which a reverse proxy shows the dashboard; every request then needs a key (SWATH_HTTP_URL)")
}

// AddInsecureFlag adds --insecure, which disables TLS and authentication.
func (a *Host) AddInsecureFlag(f *pflag.FlagSet) {
	f.BoolVar(&a.Insecure, "insecure", false, "disable TLS and authentication; anyone who can reach the address can connect, including other local users")
}

// Dashboard is the HTTP server of the dashboard.
type Dashboard struct {
	*Host
	log                *slog.Logger
	listenAt           string            // as in --http
	proxyURL           string            // as in --http-url
	listener           net.Listener      // since Listen
	publicURL          *url.URL          // since Listen; nil without a reverse proxy
	homeKey            string            // since Listen; empty unless a reverse proxy makes every request need a key
	idleHome           web.IdleHome      // nil if a coordinator runs in this process
	url                string            // since buildServers, like the fields below
	authority          *access.Authority // nil if there are no members
	server             *web.Server
	http               *http.Server
	loginNodeDashboard *Dashboard // its encrypted twin for other login nodes; nil if there is none
}

func (a *Host) newDashboard(log *slog.Logger) *Dashboard {
	return &Dashboard{Host: a, log: log, listenAt: a.Config.HTTP, proxyURL: a.Config.HTTPURL}
}

// Listen opens the port of the dashboard. If the port is taken, another one is used, and the user is told if the first
// was set explicitly. Only a malformed address is an error.
func (p *Dashboard) Listen() error {
	wanted := cmp.Or(p.listenAt, DefaultDashboardAddress)
	host, port, err := net.SplitHostPort(wanted)
	if err != nil {
		return fmt.Errorf("--http %s: expected HOST:PORT or off", wanted)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return fmt.Errorf("--http %s: the port must be a number up to 65535", wanted)
	}
	if err := p.parseProxyURL(host); err != nil {
		return err
	}
	if p.listener, err = net.Listen("tcp", wanted); err == nil {
		return nil
	}
	var op *net.OpError
	if errors.As(err, &op) {
		err = op.Err
	}
	var fallbackErr error
	if p.listener, fallbackErr = net.Listen("tcp", net.JoinHostPort(host, "0")); fallbackErr != nil {
		return fmt.Errorf("cannot serve the dashboard on %s: %w\nhint: choose another address with --http HOST:PORT, or turn the dashboard off with --http off", wanted, err)
	}
	if p.listenAt != "" {
		p.Warn("cannot serve the dashboard on %s (%v); using another port", wanted, err)
	}
	return nil
}

// parseProxyURL checks --http-url. host is that of --http.
func (p *Dashboard) parseProxyURL(host string) error {
	if p.proxyURL == "" {
		return nil
	}
	u, err := url.Parse(strings.TrimSuffix(p.proxyURL, "/"))
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" || u.RawQuery+u.Fragment != "" {
		return fmt.Errorf("--http-url %s: expected an address such as https://hub.example/user/anna/proxy/7421", p.proxyURL)
	}
	p.publicURL = u
	if !p.Insecure {
		p.homeKey = rand.Text()
	}
	if !isLoopback(host) {
		p.Note("note: the connection between the reverse proxy and the dashboard is not encrypted")
	}
	return nil
}

// RequiresAuthentication reports whether other machines can reach the dashboard, directly or through a reverse proxy. Their browsers need a key.
func (p *Dashboard) RequiresAuthentication() bool {
	return p.usesTLS() || (p.proxyURL != "" && !p.Insecure)
}

// usesTLS reports whether the dashboard uses TLS. It leaves that to a reverse proxy, because proxies would not trust its certificate.
func (p *Dashboard) usesTLS() bool {
	host, _, _ := net.SplitHostPort(cmp.Or(p.listenAt, DefaultDashboardAddress)) // Listen reports a malformed address
	return !isLoopback(host) && !p.Insecure && p.proxyURL == ""
}

// Serve serves the dashboard of a coordinator in this process, and returns its address.
func (p *Dashboard) Serve(c *coordinator.Coordinator, members *access.Authority) string {
	if err := home.SaveDashboardKey(p.Config.Home, p.homeKey); err != nil {
		p.Warn("swath ui may be unable to open the dashboard: %v", err)
	}
	p.serve(c, members)
	if p.ServesLoginNodes && !p.usesTLS() {
		if err := p.serveLoginNodes(c, members); err != nil {
			p.Warn("swath ui will not work on other machines that share the home: %v", err)
		}
	}
	return p.url
}

func (p *Dashboard) serve(c *coordinator.Coordinator, members *access.Authority) {
	p.buildServers(members, func(context.Context) (*coordinator.Coordinator, func(), error) { return c, func() {}, nil })
	p.start()
}

// serveLoginNodes serves the dashboard on a free port of the coordinator's own address too, with TLS and for members only.
func (p *Dashboard) serveLoginNodes(c *coordinator.Coordinator, members *access.Authority) error {
	host, _, _ := net.SplitHostPort(p.Config.Listen) // the coordinator listens there
	peers := &Dashboard{Host: p.Host, log: p.log, listenAt: net.JoinHostPort(host, "0")}
	if err := peers.Listen(); err != nil {
		return err
	}
	peers.serve(c, members)
	p.loginNodeDashboard = peers
	return home.SavePeerDashboardAddress(p.Config.Home, peers.listener.Addr().String())
}

// buildServers makes the servers of the dashboard. open returns the coordinator to ask, and a function that releases it.
func (p *Dashboard) buildServers(members *access.Authority, open func(context.Context) (*coordinator.Coordinator, func(), error)) {
	host, _, _ := net.SplitHostPort(p.listenAt) // Listen has checked the address
	at := p.listener.Addr().String()
	hosts := append(web.Hostname(), strings.ToLower(host))
	if name, _, err := net.SplitHostPort(p.Advertise); err == nil {
		hosts = append(hosts, strings.ToLower(name))
	}
	p.authority = members
	p.url = "http://" + at
	p.server = web.New(web.Options{
		Open: open, IdleHome: p.idleHome, Public: p.publicURL, Prepare: sweepfile.PrepareRequest, BackUp: sweepfile.BackUpRequest,
		Home: p.Config.Home, WorkDir: p.Config.WorkDir, Version: p.Version, Log: p.log, Hosts: hosts, Access: members,
		OwnAccount: !p.usesTLS() && !p.Insecure, TimeLeft: new(progress.Estimator).TimeLeft,
	})
	p.http = p.server.HTTPServer()
	if p.usesTLS() {
		at = ReachableAddress(at)
		p.url = "https://" + at
		name, _, _ := net.SplitHostPort(at)
		p.http.TLSConfig = members.DashboardTLS(append(hosts, name, "localhost", "127.0.0.1"))
	}
}

// start answers requests, encrypted if other machines can send them.
func (p *Dashboard) start() {
	p.http.Handler = web.StripPublicPrefix(p.publicURL, p.http.Handler)
	if p.homeKey != "" {
		p.http.Handler = web.IgnoreAccounts(p.homeKey, p.http.Handler)
	}
	serve := p.http.Serve
	if p.usesTLS() {
		serve = func(l net.Listener) error { return p.http.ServeTLS(l, "", "") }
	}
	go func() {
		if err := serve(p.listener); !errors.Is(err, http.ErrServerClosed) {
			p.log.Warn("the dashboard server stopped", "err", err)
		}
	}()
}

// PrintAddress prints the address of a page of the dashboard.
func (p *Dashboard) PrintAddress(path string) {
	if p == nil {
		return
	}
	if address := p.address(path, p.PrivateStderr); address != "" {
		p.Note("dashboard: %s", address)
	}
}

// AddressForJSON returns the address of a page of the dashboard; empty if there is none.
func (p *Dashboard) AddressForJSON(path string) string {
	if p == nil {
		return ""
	}
	return p.address(path, true)
}

func (p *Dashboard) address(path string, isPrivate bool) string {
	key, err := p.createKeyFragment(isPrivate)
	if err != nil {
		p.Warn("cannot create a token for the dashboard, so only browsers that are already authenticated can open it: %v", err)
		return ""
	}
	if strings.HasPrefix(key, TokenFragment) {
		path = cmp.Or(path, "/")
	}
	return p.baseURL() + path + key
}

// Locate implements [home.Dashboard]. It may be called as soon as Listen has returned.
func (p *Dashboard) Locate(host string) (address string, acceptsCertificates bool) {
	if p.publicURL != nil {
		return p.publicURL.String(), false
	}
	at := p.listener.Addr().String()
	ip, port, _ := net.SplitHostPort(at) // a listener's address is valid
	if host != "" && net.ParseIP(ip).IsUnspecified() {
		at = net.JoinHostPort(host, port)
	}
	if p.usesTLS() {
		return "https://" + ReachableAddress(at), true
	}
	return "http://" + ReachableAddress(at), false
}

// baseURL is the address at which the user's browser reaches the dashboard.
func (p *Dashboard) baseURL() string {
	if p.publicURL != nil {
		return p.publicURL.String()
	}
	return p.url
}

// createKeyFragment returns the end of the dashboard's address: a token, with which a browser joins. It is empty if the dashboard knows its owner by
// the account. isPrivate is as in printsTokens.
func (p *Dashboard) createKeyFragment(isPrivate bool) (string, error) {
	switch {
	case p.authority == nil || (!p.RequiresAuthentication() && access.CanIdentifyAccounts(p.listener)):
		return "", nil
	case !p.printsTokens(isPrivate):
		return keyWithheld, nil
	}
	_, secret, err := p.authority.CreateToken(sweeps.JoinToken{Role: sweeps.RoleAdmin}, TokenLifetime)
	return TokenFragment + secret, err
}

// TokenFragment precedes a token in the address of the dashboard. Browsers do not send the part after #, so no server logs
// the token.
const TokenFragment = "#key="

// Close stops the dashboard, once the open pages have the final state. They retry, and connect to the next dashboard at the same address.
func (p *Dashboard) Close() {
	if p.loginNodeDashboard != nil {
		p.loginNodeDashboard.Close()
	}
	if p.http == nil {
		_ = p.listener.Close() // nobody was served
		return
	}
	p.server.DrainOpenPages()
	p.server.Close()
	_ = p.http.Close() // nothing is lost with an answer that was not read
}
