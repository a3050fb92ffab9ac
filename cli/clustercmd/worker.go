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
	"swath/sweeps"
	"swath/worker"
)

func (a *commands) workerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:         "worker",
		Short:       "Run trials on this machine for a coordinator",
		Annotations: app.ServingAnnotation,
		Long: `Worker runs the trials that a coordinator gives it, --slots at a time, until it is stopped. It prints
one line when the coordinator has accepted it. If the coordinator goes away, trials go on, their
reports wait on disk, and the worker keeps trying to reconnect. A worker that was killed continues its
trials when it is started again on the same home. SIGTERM or Ctrl-C stops the trials and returns them
to the coordinator; they keep their retries. With --idle-exit the worker ends after that time without
a trial, and releases a cluster's allocation.

On a machine that never joined the coordinator, --join does that with a token, and encrypts the
connection. The token is needed once, and may stay in the command line of a service. The list of
processes does not show it.

The worker offers the cores and the memory that it may use (limits of containers, Slurm and systemd
count; --cpus and --memory override them). It offers the GPUs that nvidia-smi, rocm-smi or amd-smi
lists and that its own CUDA_VISIBLE_DEVICES (ROCR_VISIBLE_DEVICES) allows; --gpus narrows the choice.
A GPU that a program outside swath uses gets no trials until that program has ended. Each trial
sees only the GPUs that it was given.`,
		Example: `  swath worker --coordinator 127.0.0.1:7420 --slots 2
  swath worker --coordinator 127.0.0.1:7420 --gpus device=0,2 --label zone=lab
  SWATH_DATA=~/datasets swath worker --coordinator 127.0.0.1:7420
  swath worker --join gpu-box:7420/` + exampleToken,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.work(cmd.Context()) },
	}
	config.AddWorkerFlags(cmd.Flags())
	config.AddDiskFlags(cmd.Flags())
	cmd.Flags().String("join", "", "HOST:PORT/TOKEN as the coordinator or swath token create prints it, needed once (SWATH_JOIN)")
	cmd.Flags().String("name", "", "name of the worker (default the host's name)")
	cmd.Flags().Duration("time-left", 0, "time until this machine is taken away, such as 8h: begin no trial that takes longer (default what Slurm says, else unlimited)")
	cmd.Flags().Duration("idle-exit", 0, "end, with exit code 0, after this time without a trial, such as 10m (default never)")
	return cmd
}

func (a *commands) work(ctx context.Context) error {
	defer console.SurviveBrokenPipe()()
	app.GCBallast()
	if user := os.Getenv("HOME"); user == "" || user == "/" { // containers run under numbers without an account, and trials keep caches there
		if err := os.Setenv("HOME", a.Config.Home); err != nil {
			return err
		}
	}
	addr := a.Config.Coordinator
	if a.Config.Join != "" {
		var err error
		if addr, _, err = a.Config.JoinWith(ctx, a.Config.Join, sweeps.RoleWorker, a.memberName(sweeps.RoleWorker)); err != nil {
			return err
		}
		a.Config.Token = true
	}
	if addr == "" && home.InUse(a.Config.Home) {
		var err error
		if addr, err = home.Reach(a.Config.Home); err != nil {
			return err
		}
	}
	if addr == "" {
		var err error
		if addr, err = a.Config.Default(); err != nil {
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
	answers, refusal := cl.Answers(ctx)
	switch left := worker.LeftBehind(a.Config.Home); {
	case refusal != nil:
		return refusal
	case answers:
	case left > 0:
		a.Note("cannot reach the coordinator at %s: the worker takes over %s of an earlier worker, and keeps trying to connect", addr, console.TrialCount(int64(left)))
	default:
		return fmt.Errorf("%w: cannot reach the coordinator at %s: start one with `swath coordinator`, or give its address with --coordinator HOST:PORT",
			sweeps.ErrUnavailable, addr)
	}
	if err := home.CheckSpace(a.Config.Home); err != nil {
		return err
	}
	if cl.Member && answers {
		a.warnOfAdmins(ctx, addr)
	}
	m, err := a.host.ThisMachine(ctx)
	if err != nil {
		return err
	}
	m.Address = cmp.Or(a.Config.Address, server.TrialAddress(addr))
	if gpus := m.DefaultGPUs(); gpus != "" {
		a.Note("%s", gpus)
	}
	ends := a.host.Allocation(ctx)
	ends.Idle = a.Config.IdleExit
	// Two leases are long enough to show that another agent of this worker is alive.
	ends.Refused = 2 * a.Config.Lease
	run := func() error {
		agent, err := a.host.NewAgent(cl, m, a.Logger(a.Stderr, slog.LevelInfo), ends, func(id sweeps.WorkerID) {
			fmt.Fprintf(a.Stdout, "worker %s ready: %d slots for the coordinator at %s\n", id, a.Config.Slots, addr)
		})
		if err != nil {
			return err
		}
		return agent.Run(ctx)
	}
	renewing, stop := context.WithCancel(ctx)
	defer stop()
	go a.keepRenewed(renewing, cl)
	if err = run(); errors.Is(err, sweeps.ErrForbidden) {
		err = run() // with a new identity
	}
	return err
}

// warnOfAdmins warns if trials run as an account that manages the coordinator's members, and people submit sweeps who may not do that.
func (a *commands) warnOfAdmins(ctx context.Context, addr string) {
	cl, err := a.Config.Dial(addr)
	if err != nil {
		return // the worker itself has connected
	}
	defer cl.Close()
	_, members, err := cl.Access(ctx) // fails if this account is no admin
	if err == nil && slices.ContainsFunc(members, func(m sweeps.Member) bool { return m.Role == sweeps.RoleUser && m.Revoked.IsZero() }) {
		a.Note("warning: trials run as your account, which is an admin of the coordinator. So everybody who may submit sweeps can become admin: start the worker as another account")
	}
}

// keepRenewed keeps the worker's certificate from ending, for as long as the worker runs.
func (a *commands) keepRenewed(ctx context.Context, cl *home.Client) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Hour):
		}
		if err := cl.KeepMember(ctx); err != nil {
			a.Logger(a.Stderr, slog.LevelInfo).Warn("cannot renew the certificate of this worker: trying again every hour", "err", err)
		}
	}
}
