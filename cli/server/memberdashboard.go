package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"swath/cli/home"
	"swath/coordinator/web"
	"swath/sweeps"
)

// IsLoopbackURL reports whether an address works only on the machine that serves it.
func IsLoopbackURL(address string) bool {
	u, err := url.Parse(address)
	return err == nil && isLoopback(u.Hostname())
}

// RemoteAccessAdvice says how a user opens the dashboard after a token login, or which flag that needs. p is nil if there is no dashboard.
func (p *Dashboard) RemoteAccessAdvice() string {
	if p == nil || IsLoopbackURL(p.baseURL()) {
		return "to let `swath ui` open the dashboard there, restart the coordinator and add --http 0.0.0.0:7421"
	}
	return "after that login, `swath ui` opens the dashboard there"
}

// ShowMemberDashboard serves the dashboard of a client's coordinator on a local port until ctx is done. Requests carry the client's
// certificate, so the browser has the same role, and loses access with it. If the dashboard takes no certificate, only its address is shown.
func (a *Host) ShowMemberDashboard(ctx context.Context, cl *home.Client, show func(url, key string)) error {
	host, _, _ := net.SplitHostPort(cl.Addr) // without a host, the coordinator detects one
	address, acceptsCertificates, err := cl.Dashboard(ctx, host)
	const hint = "hint: ask its owner to restart it with --http 0.0.0.0:7421 added to its flags"
	switch {
	case err != nil:
		return err
	case address == "":
		return fmt.Errorf("%w: the coordinator at %s serves no dashboard\n"+hint, sweeps.ErrUnavailable, cl.Addr)
	case acceptsCertificates && cl.Member:
		return a.proxyAsMember(ctx, cl, address, show)
	case IsLoopbackURL(address) && (cl.Member || !isLoopback(host)):
		return fmt.Errorf("%w: the coordinator at %s serves its dashboard only on its own machine, at %s\n"+hint, sweeps.ErrUnavailable, cl.Addr, address)
	case acceptsCertificates || cl.Member:
		a.Note("note: a new browser needs a key for this dashboard\nhint: ask an admin for the link from `swath token create --role viewer`")
	}
	show(address, "")
	return nil
}

func (a *Host) proxyAsMember(ctx context.Context, cl *home.Client, address string, show func(url, key string)) error {
	to, err := url.Parse(address)
	if err != nil {
		return err
	}
	conn, err := net.DialTimeout("tcp", to.Host, 10*time.Second)
	if err != nil {
		return fmt.Errorf("%w: cannot reach the dashboard at %s (%w)\nhint: open or forward its port, like that of the coordinator", sweeps.ErrUnavailable, address, err)
	}
	_ = conn.Close() // nothing was sent
	p, err := a.listenLocally()
	if err != nil {
		return err
	}
	defer p.Close()
	mux := http.NewServeMux()
	proxy := newReverseProxy(to, &http.Transport{TLSClientConfig: cl.DashboardTLSConfig()})
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.StatusCode == http.StatusUnauthorized { // no token in the page could replace this command's certificate
			r.Header.Set("Swath-Login", "command")
		}
		return nil
	}
	mux.Handle("/", proxy)
	mux.HandleFunc("DELETE /api/login", func(w http.ResponseWriter, r *http.Request) { // it would revoke the command line's certificate
		web.WriteUnavailable(w, r, errors.New("this page uses the login of `swath ui`\nhint: stop that command with Ctrl-C"))
	})
	p.serveProxy(ctx, address, mux, show)
	return nil
}
