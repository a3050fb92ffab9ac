package sshhosts

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/retry"
	"swath/launch"
	"swath/sweeps"
)

func (a *commands) linkCommand() *cobra.Command {
	var ssh launch.SSH
	cmd := &cobra.Command{
		Use: "link HOST SOCKET", Short: "Keep an ssh connection through which a worker reaches the coordinator", Hidden: true, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			ssh.Host = args[0]
			return a.keepTunnelOpen(cmd.Context(), ssh, args[1])
		},
	}
	cmd.Flags().StringArrayVar(&ssh.Options, "ssh-arg", nil, "pass `ARG` to ssh; repeatable")
	return cmd
}

// keepTunnelOpen keeps the worker on a host connected to the coordinator until it is stopped. The coordinator is the one that
// --coordinator names, or else the one on this home. If the first attempt fails, keepTunnelOpen returns the error, so that
// swath up can report it.
func (a *commands) keepTunnelOpen(ctx context.Context, ssh launch.SSH, socket string) error {
	log := a.Logger(a.Stderr, slog.LevelInfo)
	const shortest, longest = time.Second, 30 * time.Second
	wait := shortest
	connected := false
	for {
		addr := a.Config.Coordinator
		if addr == "" {
			addr = home.Address(a.Config.Home)
		}
		if addr != "" {
			err := a.runTunnel(ctx, ssh, socket, addr, func() {
				wait, connected = shortest, true
				_ = a.PrintJSON(jsonObject{"event": launch.EventReady, "coordinator": addr}) // the tunnel works without its log
			})
			switch {
			case ctx.Err() != nil:
				return nil //nolint:nilerr // it was stopped, which is how it ends
			case !connected:
				return err
			}
			_ = a.PrintJSON(jsonObject{"event": launch.EventNotReady}) // swath up then replaces this process instead of waiting for it
			log.Warn("the SSH connection closed; reconnecting", "host", ssh.Host, "err", err)
		}
		if !retry.Wait(ctx, wait) {
			return nil
		}
		wait = min(2*wait, longest)
	}
}

// runTunnel is a connection for as long as the coordinator stays at its address.
func (a *commands) runTunnel(ctx context.Context, ssh launch.SSH, socket, addr string, onConnected func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if a.Config.Coordinator == "" {
		go func() {
			for ctx.Err() == nil {
				if now := home.Address(a.Config.Home); now != "" && now != addr {
					cancel(fmt.Errorf("%w: the coordinator has moved to %s", sweeps.ErrUnavailable, now))
				}
				retry.Wait(ctx, time.Second)
			}
		}()
	}
	return ssh.Tunnel(ctx, socket, server.DialableAddress(addr), onConnected)
}
