package home

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"swath/coordinator/access"
	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/launch"
	"swath/proto/wire"
	"swath/sweeps"
)

// DefaultAddress is the address where a coordinator listens, and where commands look for one, by default. Only tests change it.
var DefaultAddress = "127.0.0.1:7420"

// Route says where a command looks for a coordinator.
type Route struct {
	Home        string // the swath home directory; absolute
	Coordinator string // HOST:PORT or ssh://HOST that the user named; may be empty
	HomeFirst   bool   // the command line names the home, and no coordinator
	Proxy       bool   // whether the coordinator is reached through the proxy of the environment
	Token       bool   // the address of the coordinator comes with a token, which a service keeps
	Unattended  bool   // ssh must not prompt

	Subject string                           // the sweep or trial that the command names; may be empty
	Notef   func(format string, args ...any) // tells the user which coordinator or home is meant; may be nil
	Warnf   func(format string, args ...any) // like Notef, for warnings
	// OnConnect is called with each client that Connect returns, and may refuse it. It may be nil.
	OnConnect func(context.Context, *Client) error
	// OnDeadCoordinator is called when a client over SSH logs in again, and finds that a coordinator with a [RestartScript] has died.
	// It may be nil.
	OnDeadCoordinator func(runScript func() error)
}

// Purpose says what a command needs from a coordinator, and what may stand in if none runs on the home.
type Purpose int

// The purposes of commands.
const (
	ToRead     Purpose = iota // if none runs, the home's files are read
	ToReadHome                // like ToRead, and the home comes before the coordinator of a login with a token
	ToChange                  // a coordinator must run
	ToMaintain                // if none runs, a coordinator in this process changes the home's files, and starts no trials
	ToAdd                     // like ToMaintain, and the home is created if there is none
	ToEnd                     // like ToMaintain, for a given sweep of the home, which may be ended
	ToWork                    // if none runs, the home's files are read: this process may then run the given sweep itself
	ToRun                     // like ToChange, but if none runs, this process then starts one
)

// Connect returns a client of the first of these that is there:
//
//  1. the coordinator that the user named, unless HomeFirst is set,
//  2. the coordinator that runs on the home, unless a `swath run` has it,
//  3. the coordinator of the last login,
//  4. that of a `swath run` on the home, or the home's files, if the purpose allows that,
//  5. the coordinator at the default address.
//
// If the command names a sweep or a trial, a place that has it comes before one that lacks it. With HomeFirst, the home's files come
// before the coordinator of the last login.
//
// A login over SSH comes before the home, and is ignored with HomeFirst.
//
// For ToEnd and ToWork, sweep is the sweep that the command works on.
func (r Route) Connect(ctx context.Context, purpose Purpose, sweep ...string) (c *Client, err error) {
	if r.SSHLoginAddress() != "" {
		c, err = r.connectSSH(ctx, purpose, sweep)
	} else {
		c, err = r.connectWithRetry(ctx, func() (*Client, error) { return r.connect(ctx, purpose, sweep) })
	}
	if err != nil {
		return c, err
	}
	c.home = r.Home
	if r.OnConnect != nil {
		if err := r.OnConnect(ctx, c); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// ConnectToSweep is [Route.Connect], and also returns the status of a sweep. It is not for ToEnd and ToWork.
func (r Route) ConnectToSweep(ctx context.Context, to Purpose, sweep string) (*Client, *sweeps.SweepStatus, error) {
	c, err := r.Connect(ctx, to)
	if err != nil {
		return nil, nil, err
	}
	st, err := c.Sweep(ctx, sweep)
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	return c, st, nil
}

func (r Route) connect(ctx context.Context, purpose Purpose, sweep []string) (*Client, error) {
	if r.Coordinator != "" && !r.HomeFirst {
		return r.dialWithRetry(r.Coordinator)
	}
	if c, err := r.connectToLoginIfPreferred(ctx, purpose); c != nil || err != nil {
		return c, err
	}
	if c, err := r.ConnectToHome(ctx, purpose, sweep...); c != nil || err != nil {
		return c, err
	}
	if purpose == ToAdd && r.HomeFirst {
		return openEmbedded(r.Home, true, nil)
	}
	if r.Coordinator != "" && !IsSSH(r.Coordinator) {
		return r.dialWithRetry(r.Coordinator)
	}

	// What remains is the last login, or else the default address.
	login := r.TokenLoginAddress()
	addr := login
	if addr == "" {
		var err error
		if addr, err = r.CheckedDefaultAddress(); err != nil && purpose == ToAdd {
			return openEmbedded(r.Home, true, nil)
		} else if err != nil {
			return nil, err
		}
	}
	c, err := r.dialWithRetry(addr)
	if err != nil {
		return nil, err
	}
	if answers, _ := c.Ping(WithoutRetry(ctx)); !answers {
		c.Close()
		if purpose == ToAdd {
			return openEmbedded(r.Home, true, nil)
		}
		if login != "" {
			return nil, loginNoResponseError(login)
		}
		return nil, noResponseError{fmt.Errorf("%w: no coordinator is running on the home %s or at %s\nhint: start one with `swath coordinator`, or give its address with --coordinator HOST:PORT",
			sweeps.ErrUnavailable, r.Home, addr)}
	}
	return c, nil
}

// firstUserUID is the first number of a user's account. Lower ones belong to services, which are meant to be shared.
const firstUserUID = 1000

// CheckedDefaultAddress returns the default address. The error says that the coordinator there belongs to another user: on a machine with
// several users, nobody should run programs in another account by accident.
func (r Route) CheckedDefaultAddress() (string, error) {
	account := access.ListenerAccount(DefaultAddress)
	if !account.Known || account.IsOwnOrRoot() || account.ID < firstUserUID {
		return DefaultAddress, nil
	}
	return "", fmt.Errorf("%w: no coordinator is running on the home %s, and the one at %s belongs to %s\nhint: start your own with `swath coordinator --listen 127.0.0.1:0`, or use that one with --coordinator %s",
		sweeps.ErrUnavailable, r.Home, DefaultAddress, account, DefaultAddress)
}

// ConnectToHome returns a client of the coordinator that runs on the home. If none runs, it returns a client of the home's
// files, or nil if there are none or the purpose does not allow that. The lock on the files shows whether a coordinator
// runs. The address file does not: a killed coordinator leaves it behind, and another program may use the port by now.
func (r Route) ConnectToHome(ctx context.Context, purpose Purpose, sweep ...string) (*Client, error) {
	if !Exists(r.Home) {
		return nil, nil
	}
	if purpose == ToWork || purpose == ToEnd || purpose == ToRun {
		r.awaitRestart(ctx)
	}
	needsCoordinator := purpose == ToChange || purpose == ToRun
	needsSweep := purpose == ToEnd || purpose == ToWork
	for began := time.Now(); ; {
		c, err := openEmbedded(r.Home, purpose == ToMaintain || purpose == ToAdd || purpose == ToEnd, sweep)
		switch {
		case err == nil && needsCoordinator, err == nil && needsSweep && !c.hasSweeps(ctx, sweep):
			c.Close()
			return nil, nil
		case err == nil:
			return c, nil
		case !errors.Is(err, sweeps.ErrConflict):
			return nil, err
		}

		// Another process has the files, so look for its coordinator.
		timeout := 3 * time.Second
		var held *fileio.HeldError
		if errors.As(err, &held) && held.MaybeDead {
			timeout += fileio.StaleAfter()
		}
		timedOut := time.Since(began) > timeout
		addr, err := ReachableAddress(r.Home)
		if err != nil && (timedOut || held == nil || !held.MaybeDead) {
			return nil, err
		}
		if addr != "" {
			if c, err := r.dial(addr, sweeps.RoleResearcher); err == nil {
				if answers, _ := c.Ping(ctx); answers {
					return c, nil
				}
				c.Close()
			}
		}
		if timedOut {
			return nil, fmt.Errorf("%w: another swath process is using the home %s, but no coordinator responds there\nhint: try again, or give its address with --coordinator HOST:PORT",
				sweeps.ErrUnavailable, r.Home)
		}
		if !retry.Wait(ctx, 100*time.Millisecond) { // the coordinator may be starting or ending
			return nil, ctx.Err()
		}
	}
}

// Dial returns a client of the coordinator at an address, which may be on another machine. If this home has joined that
// coordinator, the client is its member.
func (r Route) Dial(addr string) (*Client, error) {
	return r.dial(addr, sweeps.RoleResearcher, r.dialOptions()...)
}

// DialAsWorker is Dial for a worker, which prefers the home's identity as a worker. The worker finds its coordinator again at a new
// address.
func (r Route) DialAsWorker(addr string) (*Client, error) {
	return r.dial(addr, sweeps.RoleWorker, r.dialOptions()...)
}

func (r Route) dialOptions() []grpc.DialOption {
	if r.Proxy {
		return []grpc.DialOption{wire.ThroughProxy}
	}
	return nil
}

func (r Route) dial(addr string, role sweeps.Role, opts ...grpc.DialOption) (*Client, error) {
	if IsSSH(addr) {
		return nil, fmt.Errorf("%w: a worker cannot connect through %s\nhint: use the join command that `swath token create` prints, or start workers on servers with `swath up HOST...`", sweeps.ErrInvalid, addr)
	}
	identity, file, err := loadIdentity(r.Home, addr, role)
	if err != nil {
		return nil, err
	}
	if identity != nil {
		opts = append(opts, wire.WithIdentity(identity))
	}
	if role == sweeps.RoleWorker && !r.Proxy && !strings.HasPrefix(addr, "unix:") {
		opts = append(opts, wire.WithFailover(r.candidateAddresses(addr, identity)))
	}
	c, err := dial(addr, opts...)
	if err != nil {
		return nil, err
	}
	c.Member = identity != nil
	c.identity, c.identityFile = identity, file
	if file == OwnerIdentityFile(r.Home) || IsOwnAddress(r.Home, addr) {
		c.AdvertisedAddr = advertisedAddress(r.Home, addr)
	}
	_ = c.RenewCertificateIfDue(context.Background()) // there is a month left to try again
	return c, nil
}

// candidateAddresses returns a function with the addresses at which the coordinator at addr may be by now: that of the last login, if it was to the
// same coordinator, and that of the coordinator of this home or of a job's launcher, if it is that one.
// The last login may also be to another coordinator, which only a
// member can tell. The address in a service's token is older than a login.
func (r Route) candidateAddresses(addr string, identity *wire.Identity) func() []string {
	initialAddress := map[string]string{} // by home
	homes := slices.DeleteFunc([]string{r.Home, launch.LauncherHome()}, func(dir string) bool { return dir == "" })
	for _, dir := range homes {
		initialAddress[dir], _ = ReachableAddress(dir)
	}
	return func() []string {
		list := []string{addr}
		for _, dir := range homes {
			current, _ := ReachableAddress(dir) // empty if this machine cannot reach it
			mayBeOurs := identity != nil || initialAddress[dir] == addr
			if current != "" && mayBeOurs && !slices.Contains(list, current) {
				list = append(list, current)
			}
		}
		switch login := r.TokenLoginAddress(); {
		case identity == nil || login == "" || slices.Contains(list, login): // the login adds no usable address
		case r.Token && r.hasJoined(login, identity.Fingerprint()):
			list = slices.Insert(list, 0, login)
		default:
			list = append(list, login)
		}
		return list
	}
}

// hasJoined reports whether the home has joined the coordinator with this fingerprint at an address.
func (r Route) hasJoined(addr, fingerprint string) bool {
	return slices.ContainsFunc([]sweeps.Role{sweeps.RoleWorker, sweeps.RoleResearcher}, func(role sweeps.Role) bool {
		return slices.ContainsFunc(storedIdentities(r.Home, role), func(m storedIdentity) bool {
			return m.file == identityFile(r.Home, addr, role) && m.Fingerprint() == fingerprint
		})
	})
}
