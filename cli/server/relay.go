package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/coordinator/web"
	"swath/launch"
	"swath/sweeps"
)

// Relay connects the standard streams of this process to a service of the home, until either side ends the connection.
func (a *Host) Relay(ctx context.Context, service home.Service) error {
	ctx, done := context.WithCancel(ctx)
	defer done()
	if service == home.ServiceDashboard {
		return a.relayDashboard(ctx)
	}
	conn, g, err := a.Config.OpenAPI(ctx, service)
	if err != nil {
		return err
	}
	if g.Stopped {
		return launch.WriteGreeting(a.Stdout, g)
	}
	defer func() { _ = conn.Close() }() // the client sees the end of the stream
	if len(g.Addresses) > 0 {
		g.Addresses = reachableAddresses(g.Addresses[0])
	}
	if err := launch.WriteGreeting(a.Stdout, g); err != nil {
		return err
	}
	go func() { defer done(); _, _ = io.Copy(conn, a.Stdin) }()
	go func() { defer done(); _, _ = io.Copy(a.Stdout, conn) }()
	<-ctx.Done()
	return nil
}

// plainHTTP2 is the protocol inside the SSH session of a dashboard.
func plainHTTP2() *http.Protocols {
	var p http.Protocols
	p.SetUnencryptedHTTP2(true)
	return &p
}

// relayDashboard passes requests to the dashboard of the home's coordinator. While none is running, it shows the stored sweeps.
func (a *Host) relayDashboard(ctx context.Context) error {
	dir := a.Config.Home
	g := a.Config.Greeting()
	g.Stopped = !home.Exists(dir)
	if g.Stopped {
		return launch.WriteGreeting(a.Stdout, g)
	}
	if home.InUse(dir) {
		if _, _, err := home.OwnDashboard(dir); err != nil {
			return err
		}
	}
	records := home.NewRecords(dir)
	defer records.Close()
	stored := web.New(web.Options{Open: records.Open, Prepare: sweepfile.PrepareRequest, Home: dir, WorkDir: a.Config.WorkDir, Version: a.Version})
	defer stored.Close()
	if err := launch.WriteGreeting(a.Stdout, g); err != nil {
		return err
	}
	ctx, done := context.WithCancel(ctx)
	defer done()
	server := stored.HTTPServer()
	server.Protocols, server.ConnContext = plainHTTP2(), nil // ssh has authenticated the caller
	server.ReadHeaderTimeout = 0                             // the user may open the address much later
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set(web.AtRootHeader, "true")
		if !home.InUse(dir) {
			stored.ServeHTTP(w, r)
			return
		}
		forwardToOwnDashboard(dir, w, r)
	})
	_ = server.Serve(&singleConnListener{conn: launch.StreamConn(a.Stdin, a.Stdout, done)}) // it returns once it has accepted the connection
	<-ctx.Done()
	return nil
}

func forwardToOwnDashboard(dir string, w http.ResponseWriter, r *http.Request) {
	to, config, err := home.OwnDashboard(dir) // a restart may change both
	if err != nil {
		web.WriteUnavailable(w, r, err)
		return
	}
	r.Header.Set(web.HomeKeyHeader, home.DashboardKey(dir))
	newReverseProxy(to, &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).ServeHTTP(w, r)
}

// singleConnListener is a listener that has a single connection.
type singleConnListener struct {
	conn     net.Conn
	accepted bool
}

// Accept implements [net.Listener].
func (l *singleConnListener) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

// Close implements [net.Listener].
func (l *singleConnListener) Close() error { return nil }

// Addr implements [net.Listener].
func (l *singleConnListener) Addr() net.Addr { return l.conn.LocalAddr() }

// newReverseProxy returns a proxy to a dashboard. It keeps the Host header, which the dashboard compares with the origin of a request.
func newReverseProxy(to *url.URL, transport http.RoundTripper) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{
		Rewrite:       func(p *httputil.ProxyRequest) { p.SetURL(to); p.Out.Host = p.In.Host },
		Transport:     transport,
		FlushInterval: -1, // events are sent as they come
		ErrorHandler:  web.WriteUnavailable,
		ErrorLog:      slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug), // the page reports a lost connection
	}
}

// listenLocally opens the port at which swath ui shows the dashboard of another machine.
func (a *Host) listenLocally() (*Dashboard, error) {
	if a.Config.HTTP == NoDashboard {
		return nil, ErrNoDashboard
	}
	p := a.newDashboard(a.Logger(a.Stderr, slog.LevelWarn))
	if a.Config.HTTPURL != "" {
		return nil, fmt.Errorf("%w: --http-url does not apply to the dashboard of another machine\nhint: start the coordinator with it instead", sweeps.ErrInvalid)
	}
	if p.RequiresAuthentication() {
		return nil, fmt.Errorf("%w: --http %s: swath ui serves only this machine\nhint: use a loopback address, such as %s",
			sweeps.ErrInvalid, a.Config.HTTP, DefaultDashboardAddress)
	}
	return p, p.Listen()
}

// serveProxy shows the dashboard of a place until ctx is done. It calls show with the address and a secret. Without the secret, every
// account of this machine would have the user's rights there.
func (p *Dashboard) serveProxy(ctx context.Context, place string, proxy http.Handler, show func(url, key string)) {
	key := rand.Text()
	addr := p.listener.Addr().String()
	server := &http.Server{Handler: web.RequireKey(key, addr, proxy), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(p.listener) }() // it ends with Close
	defer func() { _ = server.Close() }()
	p.Note("showing the dashboard of %s until you press Ctrl-C", place)
	show("http://"+addr, TokenFragment+key)
	<-ctx.Done()
}

// ProxyPeerDashboard serves the dashboard of the home's coordinator, which runs on another machine, on a local port until ctx is done.
func (a *Host) ProxyPeerDashboard(ctx context.Context, show func(url, key string)) error {
	dir := a.Config.Home
	if _, _, err := home.OwnDashboard(dir); err != nil {
		return err
	}
	p, err := a.listenLocally()
	if err != nil {
		return err
	}
	defer p.Close()
	p.serveProxy(ctx, home.CoordinatorMachine(dir), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		forwardToOwnDashboard(dir, w, r)
	}), show)
	return nil
}

// ProxyRemoteDashboard serves the dashboard of a remote home on a local port, until ctx is done or a login is rejected.
func (a *Host) ProxyRemoteDashboard(ctx context.Context, m home.Remote, show func(url, key string)) error {
	p, err := a.listenLocally()
	if err != nil {
		return err
	}
	defer p.Close()
	link, err := a.Config.OpenLink(ctx, m, home.ServiceDashboard)
	if err != nil {
		return a.Config.WithLocalHint(err)
	}
	defer link.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	transport := &http.Transport{Protocols: plainHTTP2(), MaxConnsPerHost: 1, DialContext: func(context.Context, string, string) (net.Conn, error) {
		conn, err := link.Dial(ctx)
		if errors.Is(err, launch.ErrRejected) {
			stop()
		}
		return conn, err
	}}
	defer transport.CloseIdleConnections()
	p.serveProxy(ctx, m.Address(), newReverseProxy(&url.URL{Scheme: "http", Host: "relay"}, transport), show)
	if err := link.Err(); errors.Is(err, launch.ErrRejected) {
		return err
	}
	return nil
}
