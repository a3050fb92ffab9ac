package sshhosts

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/sweeps"
)

// This file adapts a request for a worker, on its host, to a coordinator that runs on a server.

// probeTimeout limits the wait for a port behind a firewall that drops packets.
const probeTimeout = 5 * time.Second

// withReachableServer returns the request with an address at which this machine reaches the server. On the server itself, it removes the command
// that would stop the machine. That is decided here, because one machine may have several names in the user's ssh configuration.
func (r workerRequest) withReachableServer(ctx context.Context) (workerRequest, error) {
	addresses := r.Server.Addresses
	_, port, _ := net.SplitHostPort(r.Coordinator) // the coordinator has reported it
	if isThisMachine(*r.Server) {
		addresses = append(slices.Clone(addresses), net.JoinHostPort("127.0.0.1", port))
		r.Worker = withoutStopCommand(r.Worker)
	}
	addr := firstReachable(ctx, addresses)
	if addr == "" {
		return r, fmt.Errorf("%w: it cannot connect to port %s of %s (tried %s)\n"+
			"hint: open that TCP port for this host, choose an open one with --listen 0.0.0.0:PORT, or give another address with --advertise HOST:PORT",
			sweeps.ErrUnavailable, port, r.Server.Machine, strings.Join(addresses, ", "))
	}
	r.Coordinator, r.Join = addr, addr+strings.TrimPrefix(r.Join, r.Coordinator)
	return r, nil
}

func isThisMachine(g home.Greeting) bool {
	return g.Machine == fileio.MachineName() && (g.Boot == "" || g.Boot == fileio.BootID())
}

// firstReachable returns the first of the addresses that accepts a connection, or "". It tries them concurrently.
func firstReachable(ctx context.Context, addresses []string) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	results := make([]chan error, len(addresses))
	for i, addr := range addresses {
		results[i] = make(chan error, 1)
		go func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			if err == nil {
				err = conn.Close()
			}
			results[i] <- err
		}()
	}
	for i, result := range results {
		if <-result == nil {
			return addresses[i]
		}
	}
	return ""
}
