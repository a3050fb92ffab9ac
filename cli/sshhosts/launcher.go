package sshhosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/launch"
	"swath/sweeps"
)

// This file has the launcher as a recorded setting of the coordinator, in whose process it runs.

const (
	launchFlag = "launch"
	maxFlag    = "max"
	// These hidden flags record the arguments after --, and the flags for the jobs' workers.
	launchArgFlag    = "launch-arg"
	launchWorkerFlag = "launch-worker"

	slurm = "slurm" // also the launcher's directory in the home
)

func addLauncherFlags(f *pflag.FlagSet) {
	f.String(launchFlag, "", "start workers as jobs of the `SCHEDULER` slurm while trials are waiting; arguments after -- go to sbatch")
	f.Int(maxFlag, 10, "maximum number of concurrent jobs of --launch")
	for _, name := range []string{launchArgFlag, launchWorkerFlag} {
		f.StringArray(name, nil, "")
		f.Lookup(name).Hidden = true
	}
}

// TakeLauncherArgs records the arguments after -- as flags if the command has --launch, and returns the other arguments.
func TakeLauncherArgs(cmd *cobra.Command, args []string) []string {
	dash := cmd.ArgsLenAtDash()
	if dash < 0 || !cmd.Flags().Changed(launchFlag) {
		return args
	}
	own := args[dash:]
	if len(own) == 0 {
		own = []string{""} // removes the recorded ones
	}
	for _, arg := range own {
		_ = cmd.Flags().Set(launchArgFlag, arg) // any text is valid
	}
	return args[:dash]
}

// Launcher has the flags and the arguments of an equivalent `swath launch slurm`.
type Launcher struct{ Flags, Args []string }

// LauncherOf returns the launcher that a coordinator's flags request, or nil.
func LauncherOf(line *pflag.FlagSet) (*Launcher, error) {
	v := flagValues{}.withOverrides(givenFlags(line, coordinatorFlagSet()))
	if v.value(maxFlag) != "" && !v.hasLauncher() {
		return nil, fmt.Errorf("%w: --max needs --launch slurm", sweeps.ErrInvalid)
	}
	if err := v.checkLauncher(); err != nil || !v.hasLauncher() {
		return nil, err
	}
	return &Launcher{slices.Concat(v[launchWorkerFlag], flagValues{maxFlag: v[maxFlag]}.args()), v[launchArgFlag]}, nil
}

func (v flagValues) hasLauncher() bool { return v.value(launchFlag) != "" }

func (v flagValues) checkLauncher() error {
	if v.hasLauncher() && v.value(launchFlag) != slurm {
		return fmt.Errorf("%w: --launch %s: only slurm is supported\nhint: `swath launch --help` lists the other schedulers", sweeps.ErrInvalid, v.value(launchFlag))
	}
	return nil
}

// applyLauncher completes the coordinator's flags. Without hosts, the worker flags are for the jobs.
func (opt *upOptions) applyLauncher(hasHosts bool) error {
	v := opt.coordinatorFlags
	switch _, given := v[launchFlag]; {
	case given && !v.hasLauncher(): // an empty --launch removes the launcher and its settings
		v[maxFlag], v[launchArgFlag], v[launchWorkerFlag], v["data"] = nil, nil, nil, nil
	case given && !hasHosts:
		for pair := range slices.Chunk(opt.workerFlags, 2) {
			switch pair[0] {
			case "--slots", "--idle-exit", "--label", "--workdir":
				v[launchWorkerFlag] = append(v[launchWorkerFlag], pair[0]+"="+pair[1])
			case "--shared-checkpoints", "--data": // jobs get these from the coordinator
				v[strings.TrimPrefix(pair[0], "--")] = pair[1:]
			default:
				return fmt.Errorf("%s needs a HOST\nhint: jobs get the resources in the sweep file, and the sbatch options after --", pair[0])
			}
		}
		opt.workerFlags = nil
	}
	return v.checkLauncher()
}

// LauncherMark is a file through which the launcher and the commands up and down inform each other.
type LauncherMark string

// The marks.
const (
	LauncherFailed   LauncherMark = "failed"   // it has given up, so swath up restarts it
	LauncherStopping LauncherMark = "stopping" // it must submit no jobs
)

func (m LauncherMark) file(home string) string { return filepath.Join(home, slurm, string(m)) }

// IsSet reports whether a home has the mark.
func (m LauncherMark) IsSet(home string) bool {
	return fileio.Exists(m.file(home))
}

// Set adds or removes the mark. A failure only delays a restart, or lets a job start that soon exits.
func (m LauncherMark) Set(home string, on bool) {
	if on {
		_ = os.WriteFile(m.file(home), nil, 0o600)
	} else {
		_ = os.Remove(m.file(home))
	}
}

// suspendLauncher cancels the launcher's jobs, and keeps it from submitting others until done is called.
func (a *commands) suspendLauncher(ctx context.Context, r coordinatorRequest, reply *coordinatorReply) (done func()) {
	LauncherStopping.Set(a.Config.Home, true)
	if r.remote {
		adoptLoginEnv(ctx)
	}
	var err error
	if reply.CanceledJobs, err = a.cancelSlurmJobs(ctx); err != nil {
		reply.Problems = append(reply.Problems, fmt.Sprintf("cannot cancel the Slurm jobs, so they finish their trials: %v", err))
	}
	return func() { LauncherStopping.Set(a.Config.Home, false) }
}

// lastSlurmQueue returns the queue that has the jobs of a home's last coordinator.
func lastSlurmQueue(dir string) (launch.Slurm, error) {
	name, err := home.LoadOrCreateName(filepath.Join(dir, slurm, "name"))
	return launch.Slurm{Name: name, Args: home.LastStart(dir).Flags[launchArgFlag]}, err
}

// cancelSlurmJobs cancels the launcher's jobs, and waits while their trials upload their checkpoints. It returns how many there were.
func (a *commands) cancelSlurmJobs(ctx context.Context) (count int, _ error) {
	const timeout = 3 * time.Minute // Slurm kills a job after KillWait, but may list it for much longer
	queue, err := lastSlurmQueue(a.Config.Home)
	if err != nil {
		return 0, err
	}
	canceled := map[string]bool{}
	for began := time.Now(); ; time.Sleep(time.Second) {
		jobs, err := queue.Jobs(ctx)
		for _, j := range slices.Backward(jobs) { // pending jobs first, or they would start on the freed nodes
			if !canceled[j.ID] {
				canceled[j.ID] = true
				err = errors.Join(err, queue.Cancel(ctx, j.ID))
			}
		}
		if err != nil || len(jobs) == 0 || time.Since(began) > timeout {
			return len(canceled), err
		}
	}
}

// reportCanceledJobs reports the canceled jobs of a reply, and its problems.
func (a *commands) reportCanceledJobs(reply coordinatorReply) {
	if reply.CanceledJobs > 0 {
		a.Note("cancelled %s; any trials in them are requeued", plural.Count(reply.CanceledJobs, "Slurm job"))
	}
	for _, problem := range reply.Problems {
		a.Warn("%s", problem)
	}
}

// restartCommand returns the command that resumes the sweeps of a stopped coordinator.
func (r coordinatorReply) restartCommand() string {
	if r.Launches {
		return "swath up"
	}
	return "swath up HOST"
}
