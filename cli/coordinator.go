package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/home"
	"swath/coordinator"
	"swath/internal/fileio"
	"swath/sweeps"
)

var defaultLease = coordinator.DefaultDispatch().Lease

func (a *app) coordinatorCommand() *cobra.Command {
	var restore string
	cmd := &cobra.Command{
		Use:         "coordinator",
		Short:       "Dispatch the trials of sweeps to workers, and record the results",
		Annotations: serving,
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
		Args: exactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			reach, err := isExposed(a.Config.Listen)
			if err != nil {
				return err
			}
			if restore != "" && !home.Exists(a.Config.Home) {
				if err := a.restore(home.TakeOver, restore); err != nil {
					return err
				}
			}
			a.restored = restore
			return a.coordinate(cmd.Context(), reach && !a.insecure)
		},
	}
	cmd.Flags().String("listen", home.DefaultAddress, "address HOST:PORT to listen on (port 0: any free port)")
	a.addInsecureFlag(cmd.Flags())
	cmd.Flags().String("backup-to", "", "folder for regular backups, on another disk or machine; only changes are written")
	cmd.Flags().Duration("backup-every", home.DefaultBackupEvery, "time between two regular backups")
	cmd.Flags().StringVar(&restore, "restore", "", "if the home has no sweeps yet, create it from this backup, as swath restore does")
	addDashboardFlag(cmd.Flags())
	addServerFlags(cmd.Flags())
	addDiskFlags(cmd.Flags())
	return cmd
}

func (a *app) coordinate(ctx context.Context, members bool) error {
	defer surviveBrokenPipe()()
	s, page, err := a.serve(a.Config.Listen, members, a.logger(a.stderr, slog.LevelInfo), nil)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.stdout, "coordinator ready at %s (home %s)\n", s.Addr, a.Config.Home)
	page.printAddress("")
	switch {
	case s.Members != nil && inJournal():
		fmt.Fprintln(a.stdout, "other machines join with the command that `swath token create` prints")
	case s.Members != nil:
		t, secret, err := s.Members.CreateToken(sweeps.JoinToken{Role: sweeps.RoleWorker}, tokenLifetime)
		if err != nil {
			return errors.Join(err, s.Stop())
		}
		fmt.Fprintf(a.stdout, "other machines join until %s with: %s\n", t.Expires.Local().Format(time.DateTime), joinLine(t.Role, reachableAddress(s.Addr), secret))
	}
	if err := tellSystemd("READY=1"); err != nil {
		a.note("cannot tell systemd that the coordinator is ready: %s", err)
	}
	return s.Wait(ctx)
}

// inJournal reports whether systemd keeps what this process prints. Many people may read that, so it has no tokens.
func inJournal() bool {
	_, inode, _ := strings.Cut(os.Getenv("JOURNAL_STREAM"), ":")
	to, _ := os.Readlink("/proc/self/fd/2") // empty on other systems
	return os.Getenv("NOTIFY_SOCKET") != "" || inode != "" && to == "socket:["+inode+"]"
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

// closeHome closes a home of an earlier version to other accounts, unless people work in the folder itself.
func (a *app) closeHome() {
	if dir, _ := os.Getwd(); dir == a.Config.Home {
		return
	}
	wasOpen, err := fileio.ClosePrivate(a.Config.Home)
	switch {
	case wasOpen && err == nil:
		a.note("other accounts of this machine could read the home %[1]s: it is closed to them, once (`chmod 755 %[1]s` opens it again)", a.Config.Home)
	case wasOpen:
		a.note("other accounts of this machine can read the home %s, and it cannot be closed to them: %v", a.Config.Home, err)
	}
}

// serve starts a coordinator on the home, with a dashboard unless the user turned it off. With members it encrypts
// connections, and answers only members. dormant selects the sweeps that it leaves alone; nil for none.
func (a *app) serve(listen string, members bool, log *slog.Logger, dormant func(*sweeps.Sweep) bool) (*home.Server, *dashboard, error) {
	GCBallast()
	o := home.Options{
		Listen: listen, Members: members, Everybody: a.insecure, Lease: a.Config.Lease, Log: log, Dormant: dormant, DiskFull: a.diskReserveCheck(),
		BackupTo: a.Config.BackupTo, BackupEvery: a.Config.BackupEvery, Restored: a.restored,
		Channels: a.Config.Channels, Quotas: a.Config.Quotas, SharedPriorities: a.Config.SharedPriorities, CheckpointQuota: a.Config.CheckpointQuota, ArtifactQuota: a.Config.ArtifactQuota, LogQuota: a.Config.LogQuota,
	}
	var p *dashboard
	if a.Config.HTTP != noDashboard {
		p = a.newDashboard(log)
		o.Dashboard = p
	}
	s, err := home.Serve(a.Config.Home, o)
	if err == nil {
		a.closeHome()
	}
	return s, p, err
}
