package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"

	"swath/cli/home"
	"swath/coordinator/access"
	"swath/coordinator/web"
)

// ServeOfflineDashboard serves the dashboard of a home directory without a coordinator until ctx is done. It calls show with the
// address and the token. configFile is the value of --config.
func (a *Host) ServeOfflineDashboard(ctx context.Context, configFile string, show func(url, key string)) error {
	p := a.newDashboard(a.Logger(a.Stderr, slog.LevelWarn))
	if p.usesTLS() {
		return fmt.Errorf("--http %s: swath ui serves only this machine\nhint: "+
			"for other machines, `swath coordinator --http %s` serves a dashboard with authentication", a.Config.HTTP, a.Config.HTTP)
	}
	records := home.NewRecords(a.Config.Home)
	defer records.Close()
	if err := p.Listen(); err != nil {
		return err
	}
	defer p.Close()
	var members *access.Authority
	if p.RequiresAuthentication() || !access.CanIdentifyAccounts(p.listener) {
		var err error
		if members, err = home.OpenAuthority(a.Config.Home); err != nil {
			return err
		}
	}
	ctx, stop := context.WithCancel(ctx)
	idle := &idleHome{Records: records, host: a, configFile: configFile, ctx: ctx}
	defer idle.runs.Wait()
	defer stop()
	p.idleHome = idle
	p.buildServers(members, records.Open)
	key, err := p.createKeyFragment(true) // the user asked for the key
	if err != nil {
		return err
	}
	p.http.Handler = forwardIfCoordinatorRuns(a.Config.Home, p.server)
	p.start()
	a.Note("no coordinator is running on the home %s; the dashboard shows its stored sweeps until you press Ctrl-C", a.Config.Home)
	show(p.baseURL(), key)
	<-ctx.Done()
	return nil
}

// forwardIfCoordinatorRuns forwards requests to the dashboard of a coordinator that has started on the home meanwhile. The coordinator takes them for
// this user's, so those of others are not forwarded.
func forwardIfCoordinatorRuns(dir string, records *web.Server) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		base := home.DashboardAddress(dir)
		if base == "" || !records.IsAdminRequest(r) {
			records.ServeHTTP(w, r)
			return
		}
		if strings.HasPrefix(base, "https:") { // its dashboard has members, and this process cannot authenticate for them
			http.Redirect(w, r, base+r.URL.RequestURI(), http.StatusTemporaryRedirect)
			return
		}
		to, err := url.Parse(base)
		if err != nil {
			records.ServeHTTP(w, r)
			return
		}
		proxy := newReverseProxy(to, http.DefaultTransport)
		proxy.Rewrite = func(p *httputil.ProxyRequest) {
			p.SetURL(to) // with its Host, because the coordinator may not know that of a reverse proxy
			p.Out.Header.Set(web.HomeKeyHeader, home.DashboardKey(dir))
			if p.In.Header.Get("Origin") == "http://"+p.In.Host {
				p.Out.Header.Set("Origin", base)
			}
		}
		proxy.ErrorHandler = func(w http.ResponseWriter, r *http.Request, err error) {
			var op *net.OpError
			if errors.As(err, &op) && op.Op == "dial" { // the coordinator was killed, and left its address behind
				records.ServeHTTP(w, r)
				return
			}
			web.WriteUnavailable(w, r, err)
		}
		proxy.ServeHTTP(w, r)
	})
}
