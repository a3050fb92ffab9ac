package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"runtime"
	"runtime/pprof"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/coordinator"
	"swath/coordinator/access"
	"swath/coordinator/api"
	"swath/coordinator/boltstore"
	"swath/coordinator/dispatch"
	"swath/coordinator/web"
	"swath/proto/wire"
	"swath/sweeps"
)

// coordinatorOptions are the flags of `swath bench coordinator`.
type coordinatorOptions struct {
	noSync    bool
	encrypted bool
	listen    string
	http      string
	profile   string
}

func (a *commands) coordinatorCommand() *cobra.Command {
	var opt coordinatorOptions
	cmd := &cobra.Command{
		Use:   "coordinator",
		Short: "Run the coordinator of a benchmark",
		Args:  app.ExactArgs(0, "no arguments"),
		RunE:  func(cmd *cobra.Command, _ []string) error { return a.runCoordinator(cmd.Context(), opt) },
	}
	cmd.Flags().BoolVar(&opt.noSync, "no-sync", false, "do not sync commits to the disk")
	cmd.Flags().BoolVar(&opt.encrypted, "encrypted", false, "enable TLS and authentication")
	cmd.Flags().StringVar(&opt.listen, "listen", "127.0.0.1:0", "address HOST:PORT to listen on")
	cmd.Flags().StringVar(&opt.http, "http", "", "address HOST:PORT to serve the dashboard on; none if empty")
	cmd.Flags().StringVar(&opt.profile, "profile", "", "write a CPU profile to this file")
	return cmd
}

// runCoordinator runs the coordinator of a benchmark, with a CPU profile if requested.
func (a *commands) runCoordinator(ctx context.Context, opt coordinatorOptions) (err error) {
	if opt.profile != "" {
		f, err := os.Create(opt.profile)
		if err != nil {
			return fmt.Errorf("write the profile: %w", err)
		}
		if err := pprof.StartCPUProfile(f); err != nil {
			return fmt.Errorf("write the profile: %w", err)
		}
		defer func() { pprof.StopCPUProfile(); _ = f.Close() }() // a profile that is cut short does not open
	}
	return a.serveCoordinator(ctx, opt)
}

// serveCoordinator runs a coordinator on the home until the input of the process ends.
func (a *commands) serveCoordinator(ctx context.Context, opt coordinatorOptions) (err error) {
	stores, err := boltstore.Open(a.Config.Home, boltstore.Options{NoSync: opt.noSync})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	listener, err := net.Listen("tcp", opt.listen)
	if err != nil {
		return fmt.Errorf("listen for the benchmark's workers: %w", err)
	}
	log := slog.New(slog.DiscardHandler)
	if a.Config.Verbose {
		log = slog.New(slog.NewTextHandler(a.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	c := coordinator.New(stores.State, stores.Metrics, stores.Logs, coordinator.Config{Dispatch: dispatch.DefaultConfig(), Log: log, MaxCommitDelay: coordinator.DefaultMaxCommitDelay})
	var members *access.Authority
	if opt.encrypted {
		if members, err = home.OpenAuthorityAsOwner(a.Config.Home); err != nil {
			return err
		}
	}
	server := api.NewServer(c, log, api.Options{Access: members})
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 2)
	go func() { ended <- c.Run(ctx) }()
	go func() { ended <- server.Serve(listener) }()
	defer func() {
		cancel()
		server.Stop()
		_, _ = <-ended, <-ended // both end because they were stopped
	}()
	select {
	case <-c.Ready(): // workers are accepted from now on
	case err := <-ended:
		ended <- err // the deferred function waits for both
		return err
	}
	if opt.http != "" {
		if err := a.serveDashboard(opt.http, c); err != nil {
			return err
		}
	}
	return a.serveUsageRequests(listener.Addr().String(), stores.DatabaseSizes)
}

// serveDashboard serves the dashboard until the process ends.
func (a *commands) serveDashboard(address string, c *coordinator.Coordinator) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("serve the dashboard: %w", err)
	}
	open := func(context.Context) (*coordinator.Coordinator, func(), error) { return c, func() {}, nil }
	go func() { _ = web.New(web.Options{Open: open, Home: a.Config.Home}).HTTPServer().Serve(l) }()
	fmt.Fprintln(a.Stderr, "dashboard: http://"+l.Addr().String())
	return nil
}

// identityFileOf returns the identity file of a coordinator with these options; empty if it needs none.
func identityFileOf(o loadOptions) string {
	if !o.encrypted {
		return ""
	}
	return home.OwnerIdentityFile(o.home)
}

// readIdentity reads the identity file. For an empty name it returns nil.
func readIdentity(file string) (*wire.Identity, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return wire.ParseIdentity(text)
}

// coordinatorProcess is a coordinator in a process of its own, with a client of it.
type coordinatorProcess struct {
	*benchProcess
	*wire.Client
	addr  string
	owner *wire.Identity // nil without encryption
}

// loadOptions say how to start a coordinator for a benchmark.
type loadOptions struct {
	home    string
	listen  string // any free port if empty
	noSync  bool
	profile string

	encrypted bool
}

// startCoordinator starts the process and returns when it listens.
func startCoordinator(ctx context.Context, o loadOptions) (*coordinatorProcess, error) {
	if o.listen == "" {
		o.listen = "127.0.0.1:0"
	}
	p, err := startBenchProcess("the coordinator under load", "coordinator", "--home", o.home, "--listen", o.listen,
		fmt.Sprintf("--no-sync=%t", o.noSync), fmt.Sprintf("--encrypted=%t", o.encrypted), "--profile", o.profile)
	if err != nil {
		return nil, err
	}
	u := &coordinatorProcess{benchProcess: p, addr: p.readyLine}
	if u.owner, err = readIdentity(identityFileOf(o)); err != nil {
		return nil, errors.Join(err, p.stop())
	}
	if u.Client, err = wire.DialAs(u.owner, u.addr); err != nil {
		return nil, errors.Join(err, p.stop())
	}
	for {
		if _, err := u.Workers(ctx); err == nil {
			return u, nil
		}
		if ctx.Err() != nil {
			return nil, errors.Join(ctx.Err(), u.stop())
		}
	}
}

// stop shuts the coordinator down, unless it was killed.
func (u *coordinatorProcess) stop() error {
	if u == nil {
		return nil
	}
	_ = u.Close() // nobody uses it any more
	return u.benchProcess.stop()
}

// kill ends the coordinator as a crash would.
func (u *coordinatorProcess) kill() {
	_ = u.Close()
	u.benchProcess.kill()
}

// createBenchHome makes a directory for a benchmark's files inside the home, so that they are on the
// same disk as those of real sweeps. The system's directory for temporary files may be in memory,
// where a sync costs nothing. remove deletes the directory.
func (a *commands) createBenchHome() (dir string, remove func() error, err error) {
	_, err = os.Stat(a.Config.Home)
	fresh := errors.Is(err, fs.ErrNotExist)
	if err := os.MkdirAll(a.Config.Home, 0o755); err != nil {
		return "", nil, fmt.Errorf("%w: create the home: %w", sweeps.ErrStorage, err)
	}
	dir, err = os.MkdirTemp(a.Config.Home, "bench-")
	if err != nil {
		return "", nil, fmt.Errorf("%w: create a directory for the benchmark's files: %w", sweeps.ErrStorage, err)
	}
	return dir, func() error {
		if err := os.RemoveAll(dir); err != nil {
			return fmt.Errorf("remove the benchmark's files: %w", err)
		}
		if fresh {
			_ = os.Remove(a.Config.Home) // fails if anybody else uses it by now
		}
		return nil
	}, nil
}

// cpuCount returns how many CPUs this process may use.
func cpuCount() int { return runtime.GOMAXPROCS(0) }
