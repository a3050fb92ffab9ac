package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/plural"
	"swath/internal/retry"
	"swath/launch"
	"swath/sweeps"
	"swath/worker"
)

func (a *commands) workerCommand() *cobra.Command {
	var opt workerOptions
	cmd := &cobra.Command{
		Use:         "worker",
		Short:       "Run trials on this machine for a coordinator",
		Annotations: app.LongLivedAnnotation,
		Long: `Run a coordinator's trials, --slots at a time, until the worker is stopped. If the connection is lost, trials
keep running, their metrics are buffered on disk, and the worker reconnects. A worker that was killed adopts its
trials when it is restarted with the same swath home. SIGTERM or Ctrl-C stops and requeues the trials, which
does not count as a retry. The worker then waits for their checkpoints, unless you press Ctrl-C again.

A new machine needs --join only once. The token is hidden from the process list, and may stay in a service's
command line.

By default, the worker offers all CPUs and memory within its container, Slurm and systemd limits, and the GPUs
that nvidia-smi, rocm-smi or amd-smi lists and CUDA_VISIBLE_DEVICES or ROCR_VISIBLE_DEVICES allows. A GPU gets
no trials while another program or worker needs it. Each trial sees only its assigned GPUs.`,
		Example: `  swath worker --coordinator 127.0.0.1:7420
  swath worker --gpus device=0,2 --label zone=lab
  swath worker --join gpu-box:7420/` + exampleToken,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runWorker(cmd.Context(), opt) },
	}
	config.AddWorkerFlags(cmd.Flags())
	config.AddDiskFlags(cmd.Flags())
	cmd.Flags().String("join", "", "authenticate with the `HOST:PORT/TOKEN` from swath token create; needed once (SWATH_JOIN)")
	cmd.Flags().String("name", "", "`NAME` of the worker (default the host name)")
	cmd.Flags().Duration("time-left", 0, "time until this machine's allocation ends, such as 8h; longer trials are not started (default from Slurm, else unlimited)")
	opt.addFlags(cmd.Flags())
	return a.WithJSONFlag("one object when the worker is ready", cmd)
}

func (a *commands) runAgent(ctx context.Context) error {
	defer console.SurviveBrokenPipe()()
	app.GCBallast()
	if user := os.Getenv("HOME"); user == "" || user == "/" { // containers run under numbers without an account, and trials keep caches there
		if err := os.Setenv("HOME", a.Config.Home); err != nil {
			return err
		}
	}
	if launch.IsLaunchedWorker() {
		var end context.CancelFunc
		ctx, end = a.cancelAtJobEnd(ctx)
		defer end()
	}

	// The address is the first of: the token's, the configured one, the home's, the SSH login and the default.
	addr := a.Config.Coordinator
	if a.Config.Join != "" {
		var err error
		if addr, _, err = a.Config.JoinWithToken(ctx, a.Config.Join, sweeps.RoleWorker, a.memberName(sweeps.RoleWorker)); err != nil {
			return err
		}
		a.Config.Token = true
		if launch.IsLaunchedWorker() { // other users may be able to read the job's token
			_ = a.Config.DiscardToken(ctx, a.Config.Join) // it is used up already, or the launcher revokes it
		}
	}
	if addr == "" && home.InUse(a.Config.Home) {
		var err error
		if addr, err = home.ReachableAddress(a.Config.Home); err != nil {
			return err
		}
	}
	if addr == "" {
		addr = a.Config.SSHLoginAddress() // the error says how to join that coordinator
	}
	if addr == "" {
		var err error
		if addr, err = a.Config.CheckedDefaultAddress(); err != nil {
			return err
		}
	}
	cl, err := a.Config.DialAsWorker(addr)
	if err != nil {
		return err
	}
	defer cl.Close()
	// The worker tries the first connection before anything else, so that a wrong address is reported as an error at
	// once. Later it retries for as long as it takes. A worker that takes over trials of an earlier one also retries
	// from the start, because the trainers wait for it.
	answers, refusal := cl.Ping(ctx)
	switch leftovers := worker.CountLeftoverAttempts(a.Config.Home); {
	case refusal != nil:
		return refusal
	case answers: // connected
	case leftovers > 0:
		a.Warn("cannot reach the coordinator at %s; the worker adopts %s of an earlier worker, and keeps trying to connect", addr, console.TrialCount(int64(leftovers)))
	default:
		return fmt.Errorf("%w: cannot reach the coordinator at %s\nhint: start one with `swath coordinator`, or give its address with --coordinator HOST:PORT",
			sweeps.ErrUnavailable, addr)
	}
	if err := home.CheckSpace(a.Config.Home); err != nil {
		return err
	}
	if cl.Member && answers {
		a.warnIfTrialsRunAsAdmin(ctx, addr)
	}

	m, err := a.host.ThisMachine(ctx)
	if err != nil {
		return err
	}
	m.Address = cmp.Or(a.Config.Address, server.TrialAddress(addr))
	if gpus, isWarning := m.DefaultGPUNote(); isWarning {
		a.Warn("%s", gpus)
	} else if gpus != "" {
		a.Note("%s", gpus)
	}
	limits := a.host.AllocationLimits(ctx)
	limits.IdleExit = a.Config.IdleExit
	// Two leases are long enough to show that another agent of this worker is alive.
	limits.RefusalTimeout = 2 * a.Config.Lease

	run := func() error {
		agent, err := a.host.NewAgent(cl, m, a.Logger(a.Stderr, slog.LevelInfo), limits, func(id sweeps.WorkerID) {
			launch.MarkReady()
			_ = a.PrintResult(jsonObject{"event": "ready", "worker": id, "slots": a.Config.Slots, "coordinator": addr}, // keep working if nobody reads it
				"worker %s ready: %s for the coordinator at %s", id, plural.Count(a.Config.Slots, "slot"), addr)
		})
		if err != nil {
			return err
		}
		defer a.HoldTrials()()
		return agent.Run(ctx)
	}
	renewing, stop := context.WithCancel(ctx)
	defer stop()
	go a.keepCertificateRenewed(renewing, cl)
	if err = run(); errors.Is(err, sweeps.ErrForbidden) {
		err = run() // with a new identity
	}
	return err
}

// cancelAtJobEnd returns a context that ends when a launcher's job must stop although no signal has come: when only the time for checkpoints
// is left, or when the scheduler has lost the job.
func (a *commands) cancelAtJobEnd(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := context.WithCancel(ctx)
	if a.Config.TimeLeft > 0 {
		time.AfterFunc(a.Config.TimeLeft, stop)
	}
	go func() {
		if launch.AwaitOrphaned(ctx) {
			a.Warn("the scheduler's supervisor of this job has died, so the worker stops")
			stop()
		}
	}()
	return ctx, stop
}

// warnIfTrialsRunAsAdmin warns if trials run as an account that manages the coordinator's members, and other users may submit sweeps.
func (a *commands) warnIfTrialsRunAsAdmin(ctx context.Context, addr string) {
	cl, err := a.Config.Dial(addr)
	if err != nil {
		return // the worker itself has connected
	}
	defer cl.Close()
	_, members, err := cl.TokensAndMembers(ctx) // fails if this account is no admin
	submits := func(m sweeps.Member) bool {
		return m.Role.Canonical() == sweeps.RoleResearcher && m.RevokedAt.IsZero()
	}
	if err == nil && slices.ContainsFunc(members, submits) {
		a.Warn("trials run as your account, which is an admin of the coordinator, so anyone who can submit sweeps can become admin\nhint: start the worker as another account")
	}
}

// keepCertificateRenewed keeps the worker's certificate from ending, for as long as the worker runs.
func (a *commands) keepCertificateRenewed(ctx context.Context, cl *home.Client) {
	for retry.Wait(ctx, time.Hour) {
		if err := cl.RenewCertificateIfDue(ctx); err != nil {
			a.Logger(a.Stderr, slog.LevelInfo).Warn("cannot renew the certificate of this worker; retrying every hour", "err", err)
		}
	}
}
