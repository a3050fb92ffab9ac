package home

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"swath/internal/retry"
	"swath/internal/shell"
	"swath/launch"
	"swath/proto/wire"
	"swath/sweeps"
)

// This file connects to a coordinator through ssh. The other end is in relay.go.

// The intervals between attempts to log in again. Firewalls commonly ban a client after six connections in 30 seconds.
const (
	minRedialDelay = 2 * time.Second
	maxRedialDelay = 30 * time.Second
)

// slowLoginThreshold is the time after which the user is told what a command is waiting for.
const slowLoginThreshold = 10 * time.Second

// Link opens connections to a relay. Only the first may prompt the user. Later ones are opened with backoff, and not at all after a
// rejected login, because repeating that gets users banned.
type Link struct {
	remote  Remote
	service Service
	onDead  func(runScript func() error) // see Route.OnDeadCoordinator; nil for the first connection

	dialMu    sync.Mutex // one login at a time; it guards the next three fields
	firstConn net.Conn   // the first connection
	delay     time.Duration
	notBefore time.Time

	mu       sync.Mutex
	greeting Greeting
	err      error // of the last attempt
}

// OpenLink logs in to the machine of a remote home, and starts a relay to a service there. The login has no deadline of its own, because
// ssh may prompt the user.
func (r Route) OpenLink(ctx context.Context, m Remote, service Service) (*Link, error) {
	slow := time.AfterFunc(slowLoginThreshold, func() { r.printNote("waiting for the SSH login to %s", m.Host) })
	defer slow.Stop()
	l := &Link{remote: m, service: service}
	conn, err := l.open(ctx, r.Unattended)
	if err != nil {
		return nil, err
	}
	l.firstConn, l.onDead = conn, r.OnDeadCoordinator
	if service == ServiceAPIOrFiles && !l.greeting.Offline {
		l.service = ServiceAPI // the files of a coordinator that is restarting must stay free
	}
	return l, nil
}

func (l *Link) open(ctx context.Context, unattended bool) (net.Conn, error) {
	ssh := l.remote.SSH()
	g := Greeting{}
	ssh.Unattended = unattended
	conn, err := ssh.DialCommand(ctx, l.remote.Program, &g, l.remote.Args("launch", "relay", string(l.service))...)
	switch addr := l.remote.Address(); {
	case err == nil && g.Stopped:
		_ = conn.Close() // the relay has ended
		err = stoppedError(l.remote, g.Home)
		if l.onDead != nil && g.RestartScript != "" {
			l.onDead(func() error {
				_, err := ssh.Run(ctx, "/bin/sh", nil, g.RestartScript)
				return err
			})
		}
	case err == nil, ctx.Err() != nil: // there is nothing to explain
	case errors.Is(err, launch.ErrNoProgram):
		err = fmt.Errorf("%w: cannot reach the coordinator at %s: %w\nhint: copy it again with `swath login %[2]s`", sweeps.ErrUnavailable, addr, err)
	case errors.Is(err, launch.ErrUnreachable):
		err = fmt.Errorf("%w: cannot reach the coordinator at %s: %w\nhint: check that `ssh %s` works", sweeps.ErrUnavailable, addr, err, l.remote.SSHArgs())
	default:
		err = fmt.Errorf("%w: %s: %w", sweeps.ErrUnavailable, addr, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	if err != nil {
		return nil, err
	}
	l.greeting = g
	return conn, nil
}

// ErrStopped says that no coordinator is running on a remote home.
var ErrStopped = errors.New("no coordinator is running")

func stoppedError(m Remote, dir string) error {
	place := []string{m.Host}
	if m.RemoteHome != "" {
		place = append(place, "--remote-home", m.RemoteHome)
	}
	return fmt.Errorf("%w: %w on %s (home %s)\nhint: start it with `swath up --on %s`", sweeps.ErrUnavailable, ErrStopped, m.Host, dir, shell.Quote(place...))
}

// Dial returns a connection to the relay. If it is too early for another login, it returns the error of the last one.
func (l *Link) Dial(ctx context.Context) (net.Conn, error) {
	l.dialMu.Lock()
	defer l.dialMu.Unlock()
	if conn := l.firstConn; conn != nil {
		l.firstConn = nil
		return conn, nil
	}
	untilNextLogin := time.Until(l.notBefore) // negative once a login is allowed
	if err := l.Err(); errors.Is(err, launch.ErrRejected) || (err != nil && untilNextLogin > 0) {
		return nil, err
	}
	if !retry.Wait(ctx, untilNextLogin) { // the last connection may have ended right after its login
		return nil, ctx.Err()
	}
	if untilNextLogin < -maxRedialDelay { // this is a new outage
		l.delay = 0
	}
	conn, err := l.open(ctx, true)
	l.delay = min(max(2*l.delay, minRedialDelay), maxRedialDelay)
	l.notBefore = time.Now().Add(l.delay)
	return conn, err
}

// Err returns the error of the last attempt to connect, or nil.
func (l *Link) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Greeting returns what the relay reported when the last connection was opened.
func (l *Link) Greeting() Greeting {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.greeting
}

// Close ends the first connection, unless Dial has handed it out.
func (l *Link) Close() {
	l.dialMu.Lock()
	defer l.dialMu.Unlock()
	if l.firstConn != nil {
		_ = l.firstConn.Close() // nothing was sent
	}
}

// DialSSH returns a client of the coordinator of a remote home. The client logs in again if its connection is lost.
func (r Route) DialSSH(ctx context.Context, m Remote, service Service) (*Client, error) {
	link, err := r.OpenLink(ctx, m, service)
	if err != nil {
		return nil, err
	}
	g := link.Greeting()
	c, err := wire.Dial(m.Address(), wire.WithUserName(g.User), grpc.WithAuthority("localhost"), grpc.WithIdleTimeout(0),
		// The link has the backoff, so gRPC only needs to poll it.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: time.Second, Multiplier: 1, MaxDelay: time.Second}, MinConnectTimeout: 3 * time.Minute,
		}),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return link.Dial(ctx) }))
	if err != nil {
		link.Close()
		return nil, err
	}
	cl := &Client{Client: c, Addr: m.Address(), Offline: g.Offline, Member: g.Member, Link: link, closers: []func(){link.Close, func() { _ = c.Close() }}}
	if len(g.Addresses) > 0 {
		cl.AdvertisedAddr = g.Addresses[0]
	}
	return cl, nil
}

// dialSSHLogin returns a client of the coordinator at [Route.SSHLoginAddress].
func (r Route) dialSSHLogin(ctx context.Context, service Service) (*Client, error) {
	m, err := r.LoadRemote(r.SSHLoginAddress())
	if err != nil {
		return nil, err
	}
	c, err := r.DialSSH(ctx, m, service)
	return c, r.WithLocalHint(err)
}

// WithLocalHint tells the user of an unavailable SSH login how to work without it.
func (r Route) WithLocalHint(err error) error {
	if !errors.Is(err, sweeps.ErrUnavailable) || r.Coordinator != "" {
		return err
	}
	return fmt.Errorf("%w\nhint: to use this machine instead, add --home %s", err, shell.Quote(r.Home))
}

// connectSSH is Connect after an SSH login. The home is used only for a sweep that the server is known not to have. It never stands in for
// an unreachable server, whose sweeps may have the same names.
func (r Route) connectSSH(ctx context.Context, purpose Purpose, sweep []string) (*Client, error) {
	onlyReads := purpose == ToRead || purpose == ToReadHome
	inHome := r.Coordinator == "" && r.homeHasSubject(ctx)
	service := ServiceAPI
	if onlyReads || inHome {
		service = ServiceAPIOrFiles
	}
	c, err := r.dialSSHLogin(ctx, service)
	if err != nil {
		return nil, err
	}
	if inHome && c.findSweepID(ctx, r.Subject) == "" {
		_, err := c.Workers(ctx) // findSweepID does not tell a missing sweep from a lost connection
		c.Close()
		if err != nil {
			return nil, err
		}
		r.printNote("using %s in the home %s on this machine, because it is not at %s", r.Subject, r.Home, c.Addr)
		return r.SingleTarget(false).connect(ctx, purpose, sweep)
	}
	if c.Offline && !onlyReads {
		c.Close()
		return nil, r.WithLocalHint(c.StoppedError())
	}
	switch mayMeanHome := r.Subject == "" && r.Coordinator == "" && Exists(r.Home); {
	case inHome:
		r.printNote("using %s at %s. For the one on this machine, add --home %s", r.Subject, c.Addr, shell.Quote(r.Home))
	case mayMeanHome && purpose != ToReadHome: // those callers name the place themselves
		r.printNote("using %s. For the sweeps on this machine, add --home %s", c.Addr, shell.Quote(r.Home))
	}
	return c, nil
}

func (r Route) homeHasSubject(ctx context.Context) bool {
	if r.Subject == "" {
		return false
	}
	own, err := r.ConnectToHome(ctx, ToRead)
	if own == nil || err != nil {
		return false
	}
	defer own.Close()
	return own.findSweepID(ctx, r.Subject) != ""
}

// OverSSH reports whether the client reaches its coordinator through ssh.
func (c *Client) OverSSH() bool { return c.Link != nil }

// StoppedError is the error of a command that needs a coordinator, but has an offline client over SSH.
func (c *Client) StoppedError() error { return stoppedError(c.Link.remote, c.Link.Greeting().Home) }
