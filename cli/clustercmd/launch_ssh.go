package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/fileio"
	"swath/launch"
	"swath/sweeps"
)

// launchCommand starts workers on clusters. It also has the hidden commands that swath up runs on both sides of a
// connection.
func (a *commands) launchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "launch", Short: "Start workers on Slurm, Kubernetes, Ray or another scheduler while trials are waiting",
		Example: `  swath launch slurm --max 20 -- --partition=gpu`,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		Args:    app.ExactArgs(0, "a subcommand (slurm, kubernetes, ray or with)"),
	}
	cmd.AddCommand(a.launchers()...)
	cmd.AddCommand(&cobra.Command{
		Use: "here", Short: "Start or stop a worker in the background, as requested on standard input", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.launchHere(cmd.Context()) },
	}, &cobra.Command{
		Use: "link HOST SOCKET", Short: "Keep an ssh connection through which a worker reaches the coordinator", Hidden: true, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return a.keepLink(cmd.Context(), args[0], args[1]) },
	}, a.repairCommand())
	return cmd
}

// repairOptions are the flags of `swath repair`.
type repairOptions struct {
	every time.Duration
}

func (a *commands) repairCommand() *cobra.Command {
	var opt repairOptions
	cmd := &cobra.Command{
		Use: "repair", Short: "Restart lost workers of swath up", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.repair(cmd.Context(), opt) },
	}
	cmd.Flags().DurationVar(&opt.every, "every", 15*time.Second, "interval between checks")
	return cmd
}

// hereRequest is what swath up asks of a machine. It is sent over standard input, so that no shell parses it, and no
// list of processes shows the token.
type hereRequest struct {
	Name        string   `json:"name"` // of the home that the worker is for
	Stop        bool     `json:"stop,omitempty"`
	Worker      []string `json:"worker,omitempty"` // flags
	Coordinator string   `json:"coordinator,omitempty"`
	Join        string   `json:"join,omitempty"` // address and token; empty if no token is needed
}

// workerReady is in the line of a worker that the coordinator has accepted.
const workerReady = " ready: "

func (a *commands) launchHere(ctx context.Context) error {
	var r hereRequest
	if err := json.NewDecoder(a.Stdin).Decode(&r); err != nil {
		return fmt.Errorf("read which worker to start: %w", err)
	}
	user, err := os.UserHomeDir()
	if err != nil {
		return fmt.Errorf("find the directory for the worker: %w", err)
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	b, err := workerHere(filepath.Join(user, ".swath", "up", filepath.Base(r.Name)))
	if err != nil {
		return err
	}
	if r.Stop {
		_, err := b.Stop(ctx, syscall.SIGTERM)
		return err
	}
	command := append([]string{program, "worker", "--home", b.Dir, "--coordinator", r.Coordinator}, r.Worker...)
	if os.Getenv("SWATH_DATA") == "" && !slices.Contains(r.Worker, "--data") {
		command = append(command, "--data", filepath.Join(user, ".swath", "data")) // the workers of all versions share it
	}
	p, ok, err := b.Running()
	if err != nil {
		return err
	}
	if ok {
		if said := b.Said(workerReady); said != "" && slices.Equal(p.Command, command) {
			fmt.Fprintln(a.Stdout, said)
			return nil
		}
		// Its trials keep running, and the next worker takes them over.
		if _, err := b.Stop(ctx, syscall.SIGKILL); err != nil {
			return err
		}
	}
	var env []string
	if r.Join != "" {
		env = append(env, "SWATH_JOIN="+r.Join)
	}
	said, err := b.Start(ctx, asLogin(command), env, workerReady)
	if ended := (*launch.EndedError)(nil); errors.As(err, &ended) {
		a.Note("%s", ended.Text)
		return app.ExitCode(ended.Code)
	}
	if err != nil {
		return fmt.Errorf("start a worker: %w", err)
	}
	fmt.Fprintln(a.Stdout, said)
	return nil
}

// workerHere returns the worker of this machine. Machines may share the user's home directory, so each has a home of its own there. A
// worker of an earlier version that runs on this machine keeps the directory that it has.
func workerHere(dir string) (launch.Background, error) {
	earlier := launch.Background{Dir: dir, Name: "worker"}
	_, ok, err := earlier.Running()
	if elsewhere := (*launch.ElsewhereError)(nil); err != nil && !errors.As(err, &elsewhere) {
		return earlier, err
	}
	if ok {
		return earlier, nil
	}
	return launch.Background{Dir: filepath.Join(dir, "on", fileio.Machine()), Name: "worker"}, nil
}

// asLogin runs a command in the user's login shell, so that trainers find the same programs as the user. Shells that do
// not support such arguments are not used.
func asLogin(command []string) []string {
	shell := os.Getenv("SHELL")
	if !slices.Contains([]string{"sh", "bash", "dash", "ksh", "zsh"}, filepath.Base(shell)) {
		return command
	}
	return append([]string{shell, "-l", "-c", `exec "$0" "$@"`}, command...)
}

// linkUp is in the line of a link that works.
const linkUp = "connected"

// keepLink keeps the worker on a host connected to the coordinator until it is stopped. The coordinator is the one that
// --coordinator names, or else the one on this home. If the first attempt fails, keepLink returns the error, so that
// swath up can report it.
func (a *commands) keepLink(ctx context.Context, host, socket string) error {
	log := a.Logger(a.Stderr, slog.LevelInfo)
	const shortest, longest = time.Second, 30 * time.Second
	wait, connected := shortest, false
	for {
		addr := a.Config.Coordinator
		if addr == "" {
			addr = home.Address(a.Config.Home)
		}
		if addr != "" {
			err := a.tunnel(ctx, host, socket, addr, func() {
				wait, connected = shortest, true
				fmt.Fprintf(a.Stdout, "%s: the coordinator at %s\n", linkUp, addr)
			})
			switch {
			case ctx.Err() != nil:
				return nil //nolint:nilerr // it was stopped, which is how it ends
			case !connected:
				return err
			}
			log.Warn("the SSH connection closed; reconnecting", "host", host, "err", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
		wait = min(2*wait, longest)
	}
}

// tunnel is a connection for as long as the coordinator stays at its address.
func (a *commands) tunnel(ctx context.Context, host, socket, addr string, up func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if a.Config.Coordinator == "" {
		go func() {
			for ctx.Err() == nil {
				if now := home.Address(a.Config.Home); now != "" && now != addr {
					cancel(fmt.Errorf("%w: the coordinator has moved to %s", sweeps.ErrUnavailable, now))
				}
				select {
				case <-ctx.Done():
				case <-time.After(time.Second):
				}
			}
		}()
	}
	return launch.SSH{}.Tunnel(ctx, host, socket, server.DialableAddress(addr), up)
}
