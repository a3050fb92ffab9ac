package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/sweeps"
)

// coordinatorOptions are the flags of `swath coordinator`.
type coordinatorOptions struct {
	restore string
}

func (a *commands) coordinatorCommand() *cobra.Command {
	var opt coordinatorOptions
	cmd := &cobra.Command{
		Use:         "coordinator",
		Short:       "Dispatch the trials of sweeps to workers, and record the results",
		Annotations: app.ServingAnnotation,
		Long: `Coordinator serves until it is stopped. When it is ready, it prints a line with its address, and on
standard error the address of the dashboard. Sweeps that had not ended go on. Workers may connect and
disconnect at any time. The coordinator may be restarted at any time, too: trainers go on without it,
and nothing is lost.

On loopback, only your account and root are answered. If other machines can reach the address,
connections are encrypted, and only members are answered. The coordinator then prints the command with
which workers join; swath token create prints more.`,
		Example: `  swath coordinator
  swath coordinator --listen 127.0.0.1:7420 --home /srv/swath
  swath coordinator --listen 0.0.0.0:7420`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runCoordinator(cmd.Context(), opt) },
	}
	cmd.Flags().String("listen", home.DefaultAddress, "address HOST:PORT to listen on (port 0: any free port)")
	a.host.AddInsecureFlag(cmd.Flags())
	cmd.Flags().String("backup-to", "", "folder for regular backups, on another disk or machine; only changes are written")
	cmd.Flags().Duration("backup-every", home.DefaultBackupEvery, "time between two regular backups")
	cmd.Flags().StringVar(&opt.restore, "restore", "", "if the home has no sweeps yet, create it from this backup, as swath restore does")
	server.AddDashboardFlag(cmd.Flags())
	config.AddServerFlags(cmd.Flags())
	config.AddDiskFlags(cmd.Flags())
	return cmd
}

// runCoordinator restores the home directory if requested, and serves it.
func (a *commands) runCoordinator(ctx context.Context, opt coordinatorOptions) error {
	reach, err := server.IsExposed(a.Config.Listen)
	if err != nil {
		return err
	}
	if opt.restore != "" && !home.Exists(a.Config.Home) {
		if err := a.restore(home.TakeOver, opt.restore); err != nil {
			return err
		}
	}
	a.host.Restored = opt.restore
	return a.coordinate(ctx, reach && !a.host.Insecure)
}

func (a *commands) coordinate(ctx context.Context, members bool) error {
	defer console.SurviveBrokenPipe()()
	s, page, err := a.host.Serve(a.Config.Listen, members, a.Logger(a.Stderr, slog.LevelInfo), nil)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Stdout, "coordinator ready at %s (home %s)\n", s.Addr, a.Config.Home)
	page.PrintAddress("")
	switch {
	case s.Members != nil && server.InJournal():
		fmt.Fprintln(a.Stdout, "other machines join with the command that `swath token create` prints")
	case s.Members != nil:
		t, secret, err := s.Members.CreateToken(sweeps.JoinToken{Role: sweeps.RoleWorker}, server.TokenLifetime)
		if err != nil {
			return errors.Join(err, s.Stop())
		}
		fmt.Fprintf(a.Stdout, "other machines join until %s with: %s\n", t.Expires.Local().Format(time.DateTime), joinLine(t.Role, server.ReachableAddress(s.Addr), secret))
	}
	if err := tellSystemd("READY=1"); err != nil {
		a.Note("cannot tell systemd that the coordinator is ready: %s", err)
	}
	return s.Wait(ctx)
}

// tellSystemd sends a message to systemd, if it started this process as a service of Type=notify.
func tellSystemd(message string) error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	_, err = c.Write([]byte(message))
	return errors.Join(err, c.Close())
}
