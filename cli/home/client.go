package home

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"swath/proto/wire"
	"swath/sweeps"
)

// Client is a connection to a coordinator; close it.
type Client struct {
	*wire.Client
	Addr    string // HOST:PORT or ssh://HOST; empty for the files of a home on this machine
	Offline bool   // reads the home's files, because no coordinator runs there
	Member  bool   // the coordinator answers members only
	// AdvertisedAddr is the address to give to other machines instead of Addr. It is set only for the home's own coordinator, and over SSH.
	AdvertisedAddr string
	Link           *Link // nil unless the coordinator is reached through ssh

	home             string                   // of this user, with the backups of projects; empty if the client does not read them
	isRenewing       bool                     // a request is being prepared, so its queries must not drop the renewed copies
	identity         *wire.Identity           // of a member
	identityFile     string                   // of the identity
	embeddedListener *bufconn.Listener        // of the home's files
	isDormant        func(*sweeps.Sweep) bool // nil unless the coordinator runs in this process
	closers          []func()
}

// Close ends the connection, and what this process started for it.
func (c *Client) Close() {
	for _, closer := range slices.Backward(c.closers) {
		closer()
	}
	c.closers = nil
}

// Borrow returns a client of the same connection. Closing it has no effect.
func (c *Client) Borrow() *Client {
	borrowed := *c
	borrowed.closers = nil
	return &borrowed
}

// User returns the name under which the coordinator knows the user: that of the member, or else the system's.
func (c *Client) User() string {
	if c.OverSSH() {
		return c.Link.Greeting().User
	}
	if c.identity != nil && c.identity.Role() != sweeps.RoleOwner {
		return c.identity.Name()
	}
	return UserName()
}

// Role returns the role of the client's certificate; empty if it has none.
func (c *Client) Role() sweeps.Role {
	if c.identity == nil {
		return ""
	}
	return c.identity.Role().Canonical()
}

func dial(addr string, opts ...grpc.DialOption) (*Client, error) {
	if !isAddress(addr) {
		return nil, fmt.Errorf("invalid coordinator address %q: expected HOST:PORT", addr)
	}
	c, err := wire.Dial(addr, append(opts, wire.WithUserName(UserName()))...)
	if err != nil {
		return nil, err
	}
	return &Client{Client: c, Addr: addr, closers: []func(){func() { _ = c.Close() }}}, nil
}

// isAddress reports whether a coordinator can be at an address: HOST:PORT, or unix:PATH for a socket.
func isAddress(addr string) bool {
	if path, ok := strings.CutPrefix(addr, "unix:"); ok {
		return path != ""
	}
	_, _, err := net.SplitHostPort(addr)
	return err == nil
}

// Ping reports whether a coordinator answers. refusal is the error if it answers, but refuses the caller, or the caller cannot trust it.
func (c *Client) Ping(ctx context.Context) (answers bool, refusal error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // a busy machine takes its time; one without a coordinator refuses at once
	defer cancel()
	_, err := c.Workers(ctx)
	if errors.Is(err, sweeps.ErrUnauthenticated) || errors.Is(err, sweeps.ErrForbidden) || errors.Is(err, wire.ErrClockSkew) {
		return true, err
	}
	return err == nil, nil
}

// PeerTLSConfig returns the configuration of connections to the coordinator's other workers; nil if they are not encrypted.
func (c *Client) PeerTLSConfig() *tls.Config {
	if c.identity == nil {
		return nil
	}
	return c.identity.WorkerPeerTLS()
}

// DashboardTLSConfig returns the configuration of connections to the dashboard. The client must be a member.
func (c *Client) DashboardTLSConfig() *tls.Config { return c.identity.DashboardTLS() }

// RenewCertificateIfDue renews the member's certificate if it is due. An error does not matter yet, because the next call tries
// again.
func (c *Client) RenewCertificateIfDue(ctx context.Context) error {
	if c.identity == nil || !c.identity.NeedsRenewal(time.Now()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ShortWait)
	defer cancel()
	if err := c.Renew(ctx, c.identity); err != nil {
		return err
	}
	return saveIdentity(c.identityFile, c.identity)
}

// hasSweeps reports whether all the sweeps exist.
func (c *Client) hasSweeps(ctx context.Context, names []string) bool {
	for _, name := range names {
		if _, err := c.Sweep(ctx, name); errors.Is(err, sweeps.ErrNotFound) {
			return false
		}
	}
	return true
}
