package home

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"swath/coordinator"
	"swath/coordinator/api"
	"swath/proto/wire"
	"swath/sweeps"
)

// OpenReadOnly returns a client that reads the home's files. The error is sweeps.ErrConflict if another process works on them.
func OpenReadOnly(dir string) (*Client, error) { return openEmbedded(dir, false, nil) }

// openEmbedded serves the home's files to this process alone, over the usual protocol in memory. Without write the files are
// only read. With write a coordinator runs in this process, which leaves all sweeps alone except those in sweepsToEnd. The
// trials that workers hold of these sweeps are given up at once, because no worker can connect. The workers learn of it
// from the next coordinator.
func openEmbedded(dir string, write bool, sweepsToEnd []string) (*Client, error) {
	stores, err := openStores(dir, openOptions{readOnly: !write, lockTimeout: noLockWait})
	if err != nil {
		return nil, err
	}
	cfg := embeddedConfig(stores, dir, sweepsToEnd)
	if write {
		cfg.Dispatch.Lease = time.Millisecond
	}
	c := newCoordinator(stores, dir, "", cfg)
	stop := func() {}
	if write {
		if stop, err = runEmbedded(c); err != nil {
			return nil, errors.Join(err, stores.Close())
		}
	}
	listener := bufconn.Listen(1 << 20)
	server := api.NewServer(c, cfg.Log, api.Options{})
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener) // ends with Stop
	}()
	cl, err := wire.Dial("home", wire.WithUserName(UserName()), grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return listener.DialContext(ctx)
	}))
	if err != nil {
		server.Stop()
		stop()
		return nil, errors.Join(err, stores.Close())
	}
	return &Client{Client: cl, Offline: true, embeddedListener: listener, closers: []func(){
		func() { _ = stores.Close() },
		stop,
		func() { server.Stop(); <-served },
		func() { _ = cl.Close() },
	}}, nil
}

// embeddedConfig configures a coordinator that runs no trials, and leaves all sweeps alone except those in sweepsToEnd. It adds no
// models, so it has no quota.
func embeddedConfig(s *stores, dir string, sweepsToEnd []string) coordinator.Config {
	return coordinator.Config{
		Dispatch: coordinator.DefaultDispatch(), Log: slog.New(slog.DiscardHandler), Home: s.Identity, SharedMount: readLine(sharedCheckpointsFile(dir)),
		IsDormant: func(sw *sweeps.Sweep) bool {
			return !slices.Contains(sweepsToEnd, sw.Name) && !slices.Contains(sweepsToEnd, string(sw.ID))
		},
	}
}

// runEmbedded runs a coordinator that no other process can reach, until stop is called.
func runEmbedded(c *coordinator.Coordinator) (stop func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	select {
	case <-c.Ready():
		return func() { cancel(); <-ended }, nil // each request has reported its own error
	case err := <-ended:
		cancel()
		return nil, err
	}
}
