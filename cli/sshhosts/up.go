package sshhosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/plural"
	"swath/sweeps"
)

// This file starts workers on machines that the user reaches with ssh. The command that runs on those machines is in
// hostcommand.go, and the list of machines is in hosts.go.

// upOptions are the flags of `swath up`.
type upOptions struct {
	status      bool
	on          string
	binary      string
	remoteHome  string
	ssh         sshFlags
	workerFlags []string // the flags that are passed on to the workers

	coordinatorFlags flagValues
}

// UpCommand returns `swath up`.
func UpCommand(invocation *app.App) *cobra.Command {
	a := &commands{invocation}
	var opt upOptions
	cmd := &cobra.Command{
		Use:   "up [HOST...]",
		Short: "Start workers on other machines, over SSH or as Slurm jobs",
		Long: `Start a worker on each host, using your ssh command and its configuration. swath copies its binary to
the hosts, and starts a coordinator on this machine if none is running. The workers keep running after
the command exits. If they cannot reach the coordinator directly, they use an SSH tunnel.

With --on, all commands reach the coordinator on that host over SSH, and --home selects this machine.
All workers connect to it directly with TLS, on port 7420 if that is free.

With --launch slurm, the coordinator submits a job for each worker that waiting trials need. Name the
cluster's login node with --on, or run the command there. Arguments after -- go to sbatch. Without HOST,
--slots, --idle-exit, --label, --data and --workdir apply to the jobs.

Repeat the command to restart or upgrade the coordinator and the workers; trials keep running. Without HOST, it
applies to all known hosts. While this machine is up, workers on rebooted hosts restart automatically.

HOST may be the ssh command that a GPU provider prints. Its options apply to that host only. On a
container with a small root disk, put --remote-home on the volume; containers may share it.

The coordinator keeps its flags until you pass new values or ''. A host keeps its ssh options, --remote-home,
--idle-exit, --on-idle-exit and --shared-checkpoints until you pass new ones (0 or '' to clear them) or run
swath down HOST --forget. With HOST, all other worker flags return to their defaults.`,
		Example: `  swath up gpu1 gpu2 --on gpu1
  swath up gpu1 gpu2
  swath up --on login.cluster --launch slurm --max 20 -- -p gpu
  swath up anna@gpu5 --gpus device=0,1
  swath up ssh root@203.0.113.7 -p 22041 -i ~/.ssh/id_ed25519 --remote-home /workspace/swath
  swath up --status
  swath down`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			args = TakeLauncherArgs(cmd, args)
			if len(args) > 0 && strings.HasPrefix(args[0], "-") {
				return fmt.Errorf("%s is not a host\nhint: to pass options to sbatch, add --launch slurm before --", args[0])
			}
			a.reportUnusedFlags(cmd.Flags(), opt.status)
			opt.workerFlags = workerArgs(cmd.Flags())
			opt.coordinatorFlags = givenFlags(cmd.Flags(), coordinatorFlagSet())
			if opt.on == "" {
				delete(opt.coordinatorFlags, "shared-checkpoints") // it is only for the named hosts
				if cmd.Flags().Changed("on") {
					return errors.New("--on needs a HOST")
				}
			}
			return a.runUp(cmd.Context(), args, opt)
		},
	}
	addWorkerFlags(cmd.Flags())
	opt.ssh.addFlags(cmd.Flags())
	cmd.Flags().StringVar(&opt.remoteHome, "remote-home", "", "keep the binary, data, environments, checkpoints and temporary files in `DIR` on the hosts (default ~/.swath)")
	cmd.Flags().BoolVar(&opt.status, "status", false, "show the state of the workers instead of starting them")
	addBinaryFlag(cmd.Flags(), &opt.binary)
	cmd.Flags().StringVar(&opt.on, "on", "", "run the coordinator on the SSH `HOST`, so that sweeps continue while this machine is off")
	cmd.Flags().AddFlagSet(coordinatorFlagSet())
	return a.WithJSONFlag("one line per host", cmd)
}

// runUp starts workers on the hosts in args, or on the recorded hosts, or prints their status.
func (a *commands) runUp(ctx context.Context, args []string, opt upOptions) error {
	named, err := opt.ssh.parseHosts(args)
	if err != nil {
		return err
	}
	if opt.status {
		return a.printHostStatuses(ctx, hostNames(named))
	}
	if err := opt.applyLauncher(len(named) > 0); err != nil {
		return err
	}
	if err := opt.check(len(named) > 0); err != nil {
		return err
	}
	if len(named) == 0 {
		a.warnOfUnusedWorkerFlags(opt)
	}
	if opt.remoteHome, err = cleanRemoteHome(opt.remoteHome); err != nil {
		return err
	}

	known, stopped, err := a.listedAndStoppedHosts()
	if err != nil {
		return err
	}
	notes := hostGroups{}
	for i, h := range named {
		h.Binary = opt.binary
		h.Args = opt.workerFlags
		h.RemoteHome = opt.remoteHome
		h, dropped := h.withSavedSettings(slices.Concat(known, stopped))
		if !exitsWhenIdle(h.Args) && flagValue(h.Args, "on-idle-exit") != "" {
			return ErrNoIdleExit
		}
		if len(dropped) > 0 {
			notes.add(h, "no longer using "+quoteArgs(dropped))
		}
		named[i] = h
	}
	for _, line := range notes.lines() {
		a.Note("note: %s", line)
	}

	server, err := a.chooseServer(opt, named, known)
	if err != nil {
		return err
	}
	hosts := named
	for _, h := range known {
		movesToServer := server != nil && !h.ForServer
		affected := movesToServer || len(opt.coordinatorFlags) > 0 // its coordinator may get another address
		if len(named) == 0 || (affected && !slices.Contains(hostNames(named), h.Host)) {
			h.Binary = cmp.Or(opt.binary, h.Binary)
			hosts = append(hosts, h)
		}
	}
	switch {
	case len(hosts) > 0, server != nil, opt.coordinatorFlags.hasLauncher(), home.ConfiguredScheduler(a.Config.Home) != "":
		return a.startCluster(ctx, hosts, server, opt)
	case len(stopped) > 0:
		return fmt.Errorf("swath up needs at least one SSH host\nhint: name the hosts again; these were stopped: %s", quoteArgs(hostNames(stopped)))
	}
	return errors.New("swath up needs at least one SSH host\nhint: see `swath up --help`")
}

// check returns an error for flags that would have no effect, or cannot work.
func (opt upOptions) check(hasHosts bool) error {
	needsHost := exitsWhenIdle(opt.workerFlags) || (opt.remoteHome != "" && opt.on == "")
	switch {
	case !hasHosts && needsHost:
		return errors.New("--remote-home and --idle-exit need a HOST")
	case !hasHosts && flagValue(opt.workerFlags, "on-idle-exit") != "":
		return ErrNoIdleExit
	}
	return nil
}

// addWorkerFlags adds the flags that up passes on to the workers.
func addWorkerFlags(f *pflag.FlagSet) {
	config.AddWorkerFlags(f)
	AddIdleFlags(f)
}

// flagValue returns the value of a flag in arguments such as those of workerArgs, or "".
func flagValue(args []string, name string) string {
	if i := slices.Index(args, "--"+name); i >= 0 && i+1 < len(args) {
		return args[i+1]
	}
	return ""
}

// workerArgs returns the worker flags of the command line. Settings from other sources are left out, because they are
// for this machine.
func workerArgs(f *pflag.FlagSet) (args []string) {
	own := pflag.NewFlagSet("worker", pflag.ContinueOnError)
	addWorkerFlags(own)
	own.String("data", "", "") // a global flag
	for _, arg := range givenFlags(f, own).args() {
		flag, value, _ := strings.Cut(arg, "=")
		args = append(args, flag, value)
	}
	return args
}

// startCluster starts the coordinator, on a server unless on is nil, and then the workers.
func (a *commands) startCluster(ctx context.Context, hosts []hostRecord, on *home.Remote, opt upOptions) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	if err := os.MkdirAll(a.upDir(), 0o700); err != nil {
		return fmt.Errorf("%w: create the directory for the list of hosts: %w", sweeps.ErrStorage, err)
	}
	// The repairer would compete for the hosts, and may be a version that knows no server.
	if hadRepairProcess, err := a.repairProcess().Stop(ctx, syscall.SIGTERM); err == nil && hadRepairProcess {
		defer func() { _ = a.ensureRepairProcess(context.WithoutCancel(ctx), program) }() // after a success, it is running already
	}

	var cl *home.Client
	var coordinator coordinatorReply
	if on != nil {
		cl, coordinator, err = a.ensureServerCoordinator(ctx, *on, opt)
	} else {
		cl, coordinator, err = a.ensureLocalCoordinator(ctx, opt.coordinatorFlags)
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	if coordinator.Change == coordinatorStarted {
		server.NewHost(a.App).ReportResumedSweeps(ctx, cl)
	}

	name, err := home.LoadOrCreateName(a.homeNameFile())
	if err != nil {
		return err
	}
	known, err := a.listedHosts()
	if err != nil {
		return err
	}
	s := &upSession{
		commands: a, cl: cl, name: name, program: program, hosts: slices.Concat(known, hosts),
		replace: coordinator.Change == coordinatorReconfigured,
	}
	workers := make([]startedWorker, len(hosts))
	startErrs := make([]error, len(hosts))
	promptLock := passwordPromptLock{hosts: len(hosts)}
	forEachHost(hosts, func(i int, host hostRecord) {
		release := promptLock.acquire(ctx, host)
		defer release()
		began := console.Now()
		started, err := s.startWorker(ctx, host, false)
		startErrs[i] = err
		if err != nil {
			a.reportHostError(host, "cannot start a worker", err)
			return
		}
		workers[i] = started
		a.printWorkerReady(host, started, began)
	})
	a.reportHostSetup(hosts, workers)
	if err := ctx.Err(); err != nil {
		return app.ErrInterrupted
	}

	if on != nil {
		if err := a.retireLocalCoordinator(ctx, cl.Link.Greeting()); err != nil {
			return err
		}
	}
	if len(hosts) == 0 && coordinator.Launches {
		a.Note("sweeps continue after you log out; swath down cancels their jobs")
		return nil
	}
	if len(hosts) == 0 {
		a.Note("no host has a worker from swath up\nhint: start workers with `swath up HOST...`")
	}
	anyStarted := slices.Contains(startErrs, nil)
	if len(hosts) == 0 || anyStarted {
		listed, err := a.listedHosts()
		if err != nil {
			return err
		}
		a.reportPythonVersions(listed)
		s.reportWorkerDependencies(listed)
	}
	if anyStarted {
		if slices.ContainsFunc(hosts, func(h hostRecord) bool { return exitsWhenIdle(h.Args) && flagValue(h.Args, "on-idle-exit") == "" }) {
			a.Note("note: --idle-exit stops only the worker; a rented machine is billed until you stop it\nhint: pass the provider's stop command with --on-idle-exit")
		}
		if err := a.ensureRepairProcess(ctx, program); err != nil {
			return err
		}
	}
	if errors.Join(startErrs...) != nil {
		return app.ExitCode(app.ExitFailed)
	}
	return nil
}

// printWorkerReady reports a started worker.
func (a *commands) printWorkerReady(host hostRecord, started startedWorker, began time.Time) {
	through, python := "", ""
	if started.Python != "" {
		python = "; Python: " + started.Python
	}
	if started.through == throughSSH {
		through = ", through ssh"
	}
	_ = a.PrintResult(jsonObject{"host": host.Host, "worker": started.Worker, "state": "ready", "python": started.Python}, // the exit code is about the workers
		"%s: worker %s ready: %s%s (%s)%s", host.Host, started.Worker, plural.Count(started.Slots, "slot"),
		through, console.Now().Sub(began).Round(100*time.Millisecond), python)
	if started.OnServer && flagValue(host.Args, "on-idle-exit") != "" {
		a.Warn("%s: --on-idle-exit does not apply to this host, because it runs the coordinator; a rented machine is billed until you stop it", host.Host)
	}
}

// reportHostSetup says which hosts got the binary, and which settings they keep. workers[i] is empty if hosts[i] has failed.
func (a *commands) reportHostSetup(hosts []hostRecord, workers []startedWorker) {
	notes := hostGroups{}
	for i, h := range hosts {
		if workers[i].copiedBinary {
			notes.add(h, "copied the swath binary")
		}
		if workers[i].OnServer {
			h.Args = withoutStopCommand(h.Args)
		}
		if kept := h.keptSettings(); len(kept) > 0 && workers[i].Worker != "" {
			notes.add(h, "using "+quoteArgs(kept))
		}
	}
	for _, line := range notes.lines() {
		a.Note("%s", line)
	}
}

// reportWorkerDependencies says what the new workers depend on.
func (s *upSession) reportWorkerDependencies(hosts []hostRecord) {
	tunneled := slices.ContainsFunc(hosts, func(h hostRecord) bool { return h.Through == throughSSH })
	switch {
	case s.cl.OverSSH():
		s.Note("sweeps continue while this machine is off. For reboots, add this line to `crontab -e` on each host:\n  %s", crontabLine)
	case tunneled || s.cl.Addr == home.Address(s.Config.Home):
		s.Note("note: this machine must stay connected, or the workers get no new trials; --on HOST runs the coordinator on a server instead")
	}
}

// ensureLocalCoordinator returns a client of the coordinator when there is no server. If that is the home's own, ensureLocalCoordinator starts or upgrades it.
func (a *commands) ensureLocalCoordinator(ctx context.Context, flags flagValues) (cl *home.Client, reply coordinatorReply, err error) {
	cl, err = a.connect(ctx)
	missing := errors.Is(err, sweeps.ErrUnavailable)
	own := err == nil && home.IsOwnAddress(a.Config.Home, cl.Addr)
	if a.Config.Coordinator != "" || (!missing && !own) {
		if err == nil && len(flags) > 0 {
			a.Warn("%s has no effect, because swath up does not manage the coordinator at %s", flags, cl.Addr)
		}
		return cl, reply, err
	}
	if own {
		cl.Close()
	}
	if reply, err = a.ensureCoordinator(ctx, coordinatorRequest{Flags: flags}); err != nil {
		return nil, reply, err
	}
	a.reportCoordinatorChange(reply, home.Address(a.Config.Home), a.Config.Home)
	if url := home.DashboardAddress(a.Config.Home); url != "" && reply.Change != "" {
		a.Note("dashboard: %s", server.DashboardLink(ctx, a.App, url))
	}
	cl, err = a.Config.SingleTarget(false).Connect(ctx, home.ToChange)
	return cl, reply, err
}
