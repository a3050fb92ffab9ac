package home

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"

	"swath/coordinator/access"
	"swath/internal/fileio"
	"swath/sweeps"
)

// A relay is a swath process that ssh starts on the coordinator's machine. It authenticates there, as any local command does, so no key
// leaves that machine. Then it copies bytes. The client and the relay may be different versions.

// Service is what a relay connects to.
type Service string

// The services of a relay.
const (
	ServiceAPI        Service = "api"          // the running coordinator
	ServiceAPIOrFiles Service = "api-or-files" // or else the home's files, read-only
	ServiceDashboard  Service = "dashboard"    // HTTP/2, so that all requests of a browser share one SSH session
)

// Greeting is the first message of a relay.
type Greeting struct {
	Stopped bool   `json:"stopped,omitempty"` // there is nothing to connect to
	Offline bool   `json:"offline,omitempty"` // as in Client
	Member  bool   `json:"member,omitempty"`  // as in Client
	User    string `json:"user"`
	Home    string `json:"home"`

	Machine   string   `json:"machine"`             // the coordinator's host name
	Boot      string   `json:"boot,omitempty"`      // tells containers with equal host names apart; empty if unknown
	Addresses []string `json:"addresses,omitempty"` // at which workers may reach the coordinator, the most likely first
	Build     Build    `json:"build,omitzero"`      // of the running coordinator
	ID        string   `json:"id,omitempty"`        // as in StartRecord

	RestartScript string `json:"restart_script,omitempty"` // see [RestartScript]; only if Stopped
}

// Greeting returns the part of a greeting that does not depend on a coordinator.
func (r Route) Greeting() Greeting {
	return Greeting{User: UserName(), Home: r.Home, Machine: fileio.MachineName(), Boot: fileio.BootID()}
}

// OpenAPI returns an authenticated connection for a relay to the home's coordinator, or nil if the greeting is Stopped. The greeting's
// address may be a wildcard.
func (r Route) OpenAPI(ctx context.Context, service Service) (net.Conn, Greeting, error) {
	g := r.Greeting()
	to := ToRun
	if service == ServiceAPIOrFiles && !r.JustStopped() {
		to = ToRead
	}
	c, err := r.ConnectToHome(ctx, to)
	if c == nil && err == nil && service == ServiceAPIOrFiles {
		c, err = r.ConnectToHome(ctx, ToRead)
	}
	g.Stopped = c == nil
	if g.Stopped {
		g.RestartScript = RestartScript(r.Home)
		return nil, g, err
	}
	conn, err := c.dialRaw(ctx)
	if err != nil {
		c.Close()
		return nil, g, fmt.Errorf("%w: connect to the coordinator: %w", sweeps.ErrUnavailable, err)
	}
	g.Offline, g.Member = c.Offline, c.Member
	if !c.Offline {
		running := CurrentStart(r.Home)
		g.Addresses = []string{cmp.Or(c.AdvertisedAddr, c.Addr)}
		g.Build = running.Build
		g.ID = running.ID
		if machine := CoordinatorMachine(r.Home); machine != "" && machine != g.Machine { // another login node
			g.Machine, g.Boot = machine, ""
		}
	}
	return clientConn{conn, c}, g, nil
}

// OwnDashboard returns the address of the running coordinator's dashboard, and the TLS configuration with which its owner is let in.
func OwnDashboard(dir string) (*url.URL, *tls.Config, error) {
	dashboard, err := url.Parse(DashboardAddress(dir))
	if err != nil || dashboard.Host == "" {
		return nil, nil, fmt.Errorf("%w: the coordinator serves no dashboard\nhint: restart it with --http 127.0.0.1:7421", sweeps.ErrUnavailable)
	}
	_, unreachableErr := addressFromThisMachine(dashboard.Host, CoordinatorMachine(dir))
	if peers := readLine(peerDashboardAddressFile(dir)); unreachableErr != nil && peers != "" {
		if addr, err := addressFromThisMachine(peers, CoordinatorMachine(dir)); err == nil {
			dashboard = &url.URL{Scheme: "https", Host: addr}
		}
	}
	owner, _, _ := loadIdentity(dir, Address(dir), sweeps.RoleResearcher) // nil if the coordinator has no TLS
	switch {
	case dashboard.Scheme == "https" && owner != nil:
		return dashboard, owner.DashboardTLS(), nil
	case dashboard.Scheme == "http" && unreachableErr == nil && (owner == nil || access.ListenerAccount(dashboard.Host).Known):
		return dashboard, nil, nil
	}
	return nil, nil, fmt.Errorf("%w: the dashboard on %s cannot authenticate this login\nhint: restart the coordinator with --listen 0.0.0.0:7420 --http 0.0.0.0:7421",
		sweeps.ErrUnavailable, CoordinatorMachine(dir))
}

func dashboardKeyFile(dir string) string { return filepath.Join(dir, "page.key") }

// SaveDashboardKey stores the secret with which the home's processes enter a dashboard behind a reverse proxy. An empty key removes it.
func SaveDashboardKey(dir, key string) error {
	if key == "" {
		return os.RemoveAll(dashboardKeyFile(dir))
	}
	return fileio.ReplacePrivateDurably(dashboardKeyFile(dir), []byte(key+"\n"))
}

// DashboardKey returns the secret of [SaveDashboardKey]; empty if there is none.
func DashboardKey(dir string) string { return readLine(dashboardKeyFile(dir)) }

// IsDashboardElsewhere reports whether the home's dashboard is meant for another address: it is behind a reverse proxy, or accepts only
// connections from another machine.
func IsDashboardElsewhere(dir string) bool {
	if DashboardKey(dir) != "" {
		return true
	}
	page, err := url.Parse(DashboardAddress(dir))
	if err != nil {
		return false
	}
	_, err = addressFromThisMachine(page.Host, CoordinatorMachine(dir))
	return err != nil
}

// dialRaw opens another connection to what the client is connected to.
func (c *Client) dialRaw(ctx context.Context) (net.Conn, error) {
	switch {
	case c.embeddedListener != nil:
		return c.embeddedListener.DialContext(ctx)
	case c.identity == nil:
		return new(net.Dialer).DialContext(ctx, "tcp", c.Addr)
	}
	config := c.identity.TLS()
	config.NextProtos = []string{"h2"}
	return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", c.Addr)
}

// clientConn keeps a client open for as long as a connection, because the client may have the home's files.
type clientConn struct {
	net.Conn
	client *Client
}

// Close implements [net.Conn].
func (c clientConn) Close() error {
	defer c.client.Close()
	return c.Conn.Close()
}
