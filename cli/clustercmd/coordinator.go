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
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/cli/sshhosts"
	"swath/internal/plural"
)

// coordinatorOptions are the flags of `swath coordinator`.
type coordinatorOptions struct {
	restore string
	flags   *pflag.FlagSet
}

func (a *commands) coordinatorCommand() *cobra.Command {
	var opt coordinatorOptions
	cmd := &cobra.Command{
		Use:         "coordinator",
		Short:       "Run the server that schedules trials and stores results",
		Annotations: app.LongLivedAnnotation,
		Long: `Run a coordinator (server), which schedules trials and stores results. When it is ready, it prints its address,
and the dashboard's address on standard error. You can restart it at any time: running trials continue, and no
results are lost.

On a loopback address, it accepts only your account and root. On any other address, it requires TLS and
authentication, and prints the command with which workers join. For swath ui on other machines, add --http
0.0.0.0:7421. Repeat --listen and --http at every start.

It prints tokens only to a terminal, to a file that only its owner can read, or inside JSON.`,
		Example: `  swath coordinator
  swath coordinator --listen 0.0.0.0:7420 --http 0.0.0.0:7421
  swath coordinator --listen 0.0.0.0:7420 --launch slurm -- -p gpu`,
		Args: func(cmd *cobra.Command, args []string) error {
			return app.ExactArgs(0, "no arguments")(cmd, sshhosts.TakeLauncherArgs(cmd, args))
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runCoordinator(cmd.Context(), opt) },
	}
	sshhosts.AddCoordinatorFlags(cmd.Flags(), home.DefaultAddress)
	cmd.Flags().BoolVar(&a.host.HideTokens, "hide-tokens", false, "print no join token or dashboard key, not even to a terminal or inside JSON")
	a.host.AddInsecureFlag(cmd.Flags())
	cmd.Flags().StringVar(&opt.restore, "restore", "", "restore this `BACKUP` first, if the swath home has no sweeps yet")
	opt.flags = cmd.Flags()
	return a.WithJSONFlag("one object when the coordinator is ready", cmd)
}

// runCoordinator restores the home directory if requested, and serves it.
func (a *commands) runCoordinator(ctx context.Context, opt coordinatorOptions) error {
	isExposed, err := server.IsExposed(a.Config.Listen)
	if err != nil {
		return err
	}
	a.host.Advertise = a.Config.Advertise
	if a.host.Advertise != "" {
		if err := home.CheckAdvertised(a.host.Advertise); err != nil {
			return err
		}
		isExposed = true // a router on this machine may forward to a loopback address
	}
	if opt.restore != "" && !home.Exists(a.Config.Home) {
		if err := a.restoreHome(home.TakeOverFromBackup, opt.restore); err != nil {
			return err
		}
	}
	a.host.RestoreSource = opt.restore
	return a.serveCoordinator(ctx, isExposed && !a.host.Insecure, opt.flags)
}

func (a *commands) serveCoordinator(ctx context.Context, membersOnly bool, flags *pflag.FlagSet) error {
	defer console.SurviveBrokenPipe()()
	launcher, err := a.launcherOptions(flags)
	if err != nil {
		return err
	}
	start, startErr := sshhosts.ThisStart(a.App, flags)
	var outdated sshhosts.OutdatedJobs
	if launcher != nil { // before serving, or a reconnecting worker could take a trial
		outdated = sshhosts.FindOutdatedJobs(ctx, a.Config.Home, start)
		a.host.DrainReason = outdated.DrainReason
	}
	for _, problem := range outdated.Problems {
		a.Warn("%s", problem)
	}
	log := a.Logger(a.Stderr, slog.LevelInfo)
	a.host.ServesLoginNodes = launcher != nil && membersOnly
	s, dashboard, err := a.host.Serve(a.Config.Listen, membersOnly, log, nil)
	if err != nil {
		return err
	}
	if err := outdated.Save(a.Config.Home); err != nil {
		a.Warn("cannot record the outdated jobs, so they would take trials after a restart: %v", err)
	}
	start.Address, start.ID = s.Addr, s.Coordinator.HomeID()
	if err := errors.Join(startErr, home.SaveStartRecord(a.Config.Home, start)); err != nil {
		a.Warn("cannot record the coordinator's flags, so swath up would start it without them: %v", err)
	}
	ctx, err = s.WatchStopFile(ctx)
	if err != nil {
		a.Warn("other machines that share the home cannot stop this coordinator: %v", err)
	}

	ready := jsonObject{"event": "ready", "address": s.Addr, "home": a.Config.Home}
	if url := home.DashboardAddress(a.Config.Home); url != "" {
		ready["page"] = url
	}
	token, join, err := a.host.CreateWorkerInvitation(s, a.JSON || a.PrivateStdout)
	if err != nil {
		return errors.Join(err, s.Stop())
	}
	if token != "" {
		ready["join"] = token
	}
	cl, err := s.Client()
	if err != nil {
		return errors.Join(err, s.Stop())
	}
	listCtx, cancel := context.WithTimeout(ctx, 10*time.Second) // a firewall may hide the coordinator's own address
	a.host.ReportResumedSweeps(listCtx, cl)                     // before users learn that they can submit others
	cancel()
	cl.Close()
	if err := a.warnOfStrandedMembers(s, flags.Changed("listen")); err != nil {
		a.Warn("cannot check whether all workers and users can connect: %v", err)
	}
	_ = a.PrintResult(ready, "coordinator ready at %s (home %s)", s.Addr, a.Config.Home) // keep serving if nobody reads the output
	dashboard.PrintAddress("")
	if join != "" && !a.JSON {
		fmt.Fprintln(a.Stdout, join)
		fmt.Fprintln(a.Stdout, "to submit and query from another machine, log in there with the command that `swath token create --role researcher --name NAME` prints")
		fmt.Fprintln(a.Stdout, dashboard.RemoteAccessAdvice())
	}
	if err := notifySystemd("READY=1"); err != nil {
		a.Warn("cannot notify systemd that the coordinator is ready: %s", err)
	}

	stopCollecting := a.host.CollectHandovers(ctx, s, log)
	stopLauncher := a.startLauncher(ctx, s, launcher)
	serveCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	context.AfterFunc(ctx, func() { // both need the coordinator until they have ended
		stopLauncher()
		stopCollecting()
		stop()
	})
	return s.Wait(serveCtx)
}

// warnOfStrandedMembers warns if the coordinator listens on loopback, although members last reached it at another address. If the
// user chose loopback with the flag, later starts do not warn again.
func (a *commands) warnOfStrandedMembers(s *home.Server, hasListenFlag bool) (err error) {
	if !server.IsLoopbackAddress(s.Addr) || a.host.Advertise != "" || !home.HasAuthority(a.Config.Home) {
		return nil
	}
	authority := s.Authority
	if authority == nil {
		if authority, err = home.OpenAuthority(a.Config.Home); err != nil {
			return err
		}
	}
	names, dialed := authority.StrandedMembers(s.Addr)
	if len(names) == 0 {
		return nil
	}
	const maxListed = 4
	_, port, _ := net.SplitHostPort(dialed) // it was a connection's address
	a.Warn("the coordinator accepts only local connections, but %s last connected to it at %s\n"+
		"hint: restart it with its earlier flags, such as --listen 0.0.0.0:%s --http 0.0.0.0:7421, or confirm local use with --listen %s",
		plural.JoinAtMost(names, maxListed), dialed, port, s.Addr)
	if hasListenFlag {
		return authority.ForgetDialedAddresses()
	}
	return nil
}

// notifySystemd sends a message to systemd, if it started this process as a service of Type=notify.
func notifySystemd(message string) error {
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
