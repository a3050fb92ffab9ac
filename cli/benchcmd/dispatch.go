package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"swath/bench/load"
	"swath/cli/app"
	"swath/sweeps"
)

// dispatchOptions are the flags of `swath bench dispatch`.
type dispatchOptions struct {
	hasSlots                         bool // --slots was given
	trials, workers, slots, prefetch int
	users, output                    int
	noSpawn, simulate                bool
	noSync, restart                  bool
	profile                          string
	encrypted                        bool
	identity                         string // the file that agents identify themselves with; empty for none
	asJSON                           bool
}

// dispatchResult is the result; --json prints it as one line.
type dispatchResult struct {
	Trials          int     `json:"trials"`
	TrialsPerSecond float64 `json:"trials_per_second"`
	Durable         bool    `json:"durable"`
	Spawn           bool    `json:"spawn"`
	Workers         int     `json:"workers"`
	Slots           int     `json:"slots"` // of each worker
	Users           int     `json:"people"`
	// BarePerSecond is how many processes per second a loop without swath starts and awaits, as
	// many at a time as there are slots. The loop discards their output. Ratio is swath's trials
	// per second, divided by this figure. LoggedPerSecond and LoggedRatio are the same for a loop
	// that keeps the output in files, as swath does. All four are missing if the trials started
	// no processes.
	BarePerSecond   float64 `json:"bare_per_second,omitempty"`
	Ratio           float64 `json:"ratio,omitempty"`
	LoggedPerSecond float64 `json:"logged_per_second,omitempty"`
	LoggedRatio     float64 `json:"logged_ratio,omitempty"`
	// ShellPerSecond and ShellRatio are the same for xargs -P, if the machine has it.
	ShellPerSecond float64 `json:"shell_per_second,omitempty"`
	ShellRatio     float64 `json:"shell_ratio,omitempty"`
	// The refills are measured in a second, short sweep. Its trials take long enough for the
	// next one to be prefetched.
	RefillP50  float64 `json:"refill_p50_ms"`
	RefillP99  float64 `json:"refill_p99_ms"`
	Refills    int     `json:"refills"`
	Submit     float64 `json:"submit_ms"`
	Restart    float64 `json:"restart_ms,omitempty"` // from a kill to the answer to a submission
	RSS        float64 `json:"rss_mb"`               // of the coordinator at its highest, in 10⁶ bytes
	HalfRSS    float64 `json:"rss_half_mb"`          // the same, when half of the trials had ended
	CPUPer1000 float64 `json:"coordinator_cpu_ms_per_1000"`
	// WorkersCPU is the CPU time of the workers' process, without that of their keepers
	// and of the trials.
	WorkersCPU float64 `json:"workers_cpu_ms_per_1000"`
	BytesTrial float64 `json:"bytes_per_trial"`
	LogFiles   int     `json:"log_files,omitempty"` // used by the trials' output, including directories
}

func (a *commands) dispatchCommand() *cobra.Command {
	var opt dispatchOptions
	cmd := &cobra.Command{
		Use:   "dispatch",
		Short: "Measure how many trials per second a coordinator dispatches",
		Long: `Measure how many no-op trials (the command true) a temporary coordinator runs per second, from submission to the
last result.

For comparison, two bare loops and xargs -P start the same processes without swath. --no-spawn measures swath's
own overhead, and with --simulate, only the coordinator's.

A second, short sweep of 50 ms trials measures how long a slot is idle before a prefetched trial starts.`,
		Example: `  swath bench dispatch
  swath bench dispatch --no-spawn --restart`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			opt.hasSlots = cmd.Flags().Changed("slots")
			return a.runDispatch(cmd.Context(), opt)
		},
	}
	f := cmd.Flags()
	f.IntVar(&opt.trials, "trials", 20_000, "number of trials")
	f.IntVar(&opt.workers, "workers", 1, "number of workers")
	f.IntVar(&opt.users, "people", 1, "number of users who share the workers")
	f.IntVar(&opt.output, "output", 0, "with --simulate: bytes that each trial prints")
	f.IntVar(&opt.slots, "slots", 2*cpuCount(), "slots per worker (with --no-spawn, default 256 in total)")
	f.IntVar(&opt.prefetch, "prefetch", 0, "trials that a worker prefetches (default the same as swath worker)")
	f.BoolVar(&opt.noSpawn, "no-spawn", false, "start no processes; every trial succeeds immediately")
	f.BoolVar(&opt.simulate, "simulate", false, "with --no-spawn: simulate the workers' protocol instead of running agents")
	f.BoolVar(&opt.noSync, "no-sync", false, "do not sync to disk, to measure the cost of syncing")
	f.BoolVar(&opt.restart, "restart", false, "kill the coordinator after half of the trials, and measure its recovery time")
	f.BoolVar(&opt.encrypted, "encrypted", false, "enable TLS and authentication, as on a non-loopback address")
	f.StringVar(&opt.profile, "profile", "", "write a CPU profile of the coordinator to this file")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runDispatch runs the benchmark and prints its results.
func (a *commands) runDispatch(ctx context.Context, opt dispatchOptions) error {
	if opt.simulate && !opt.noSpawn {
		return errors.New("--simulate: simulated workers start no processes\nhint: add --no-spawn")
	}
	if opt.output > 0 && !opt.simulate {
		return errors.New("--output: only simulated workers print output\nhint: add --no-spawn --simulate")
	}
	if opt.users > 1 && opt.restart {
		return errors.New("--restart cannot be combined with --people")
	}
	if !opt.hasSlots && opt.noSpawn {
		opt.slots = 256 / max(1, min(opt.workers, 256))
	}
	if opt.simulate && opt.prefetch == 0 {
		opt.prefetch = opt.slots
	}
	for name, n := range map[string]int{"trials": opt.trials, "workers": opt.workers, "slots": opt.slots, "people": opt.users} {
		if n < 1 {
			return fmt.Errorf("--%s %d: must be at least 1", name, n)
		}
	}
	r, err := a.benchDispatch(ctx, opt)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(r)
	}
	a.printDispatch(r)
	return nil
}

func (a *commands) benchDispatch(ctx context.Context, opt dispatchOptions) (r dispatchResult, err error) {
	dir, remove, err := a.createBenchHome()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r = dispatchResult{
		Trials: opt.trials, Durable: !opt.noSync, Spawn: !opt.noSpawn, Workers: opt.workers, Slots: opt.slots, Users: opt.users,
	}
	loops := baselineLoops{dir: filepath.Join(dir, "bare"), n: min(opt.trials, 5000) / 2, parallel: opt.workers * opt.slots}
	if !opt.noSpawn {
		if err := loops.run(ctx); err != nil {
			return r, err
		}
	}
	if err := a.measureThroughput(ctx, opt, filepath.Join(dir, "trials"), &r); err != nil {
		return r, err
	}
	if !opt.noSpawn {
		if err := loops.run(ctx); err != nil {
			return r, err
		}
		r.BarePerSecond, r.LoggedPerSecond = round3(loops.bare.perSecond()), round3(loops.withLogFiles.perSecond())
		r.Ratio, r.LoggedRatio = round3(r.TrialsPerSecond/r.BarePerSecond), round3(r.TrialsPerSecond/r.LoggedPerSecond)
		if loops.shell.n > 0 {
			r.ShellPerSecond = round3(loops.shell.perSecond())
			r.ShellRatio = round3(r.TrialsPerSecond / r.ShellPerSecond)
		}
	}
	if err := a.measureSlotRefills(ctx, opt, filepath.Join(dir, "refills"), &r); err != nil {
		return r, err
	}
	return r, nil
}

// measureThroughput runs one sweep per user, and records the rate and the resource usage in r. With --restart, it kills
// the coordinator after half of the trials.
func (a *commands) measureThroughput(ctx context.Context, opt dispatchOptions, home string, r *dispatchResult) (err error) {
	options := loadOptions{home: home, noSync: opt.noSync, profile: opt.profile, encrypted: opt.encrypted}
	opt.identity = identityFileOf(options)
	c, err := startCoordinator(ctx, options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	workers, err := a.startWorkers(ctx, opt, c.addr, filepath.Join(home, "workers"), 0, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, workers.stop()) }()
	before, err := measureUsage(c, workers)
	if err != nil {
		return err
	}

	sweep := load.NewSubmission("bench", opt.trials/opt.users, "true")
	trialsPerUser := opt.trials / opt.users
	errHalf := errors.New("half of the trials have ended")
	var usageAtHalf usage // zero until half of the trials have ended
	begun := time.Now()
	var others []sweeps.Submission
	for i := 1; i < opt.users; i++ {
		s := load.NewSubmission(fmt.Sprintf("bench-%d", i), trialsPerUser, "true")
		s.By = fmt.Sprintf("person-%d", i)
		if _, err := c.Submit(ctx, s); err != nil {
			return err
		}
		others = append(others, s)
	}
	ran, err := load.RunSweep(ctx, c, sweep, trialsPerUser, func(ended int64) (err error) {
		if usageAtHalf.CPU == 0 && ended >= int64(trialsPerUser/2) {
			if usageAtHalf, err = c.usage(); err == nil && opt.restart {
				err = errHalf
			}
		}
		return err
	})
	for _, s := range others {
		err = errors.Join(err, load.WaitForSweep(ctx, c, s, trialsPerUser, nil))
	}
	ran.Elapsed = time.Since(begun)

	var usageBeforeKill usage // of the coordinator that was killed
	if errors.Is(err, errHalf) {
		usageBeforeKill = usageAtHalf
		options.listen = c.addr
		c.kill()
		if opt.simulate {
			_ = workers.stop() // its error is that the workers lost their coordinator
		}
		killedAt := time.Now()
		if c, err = restartCoordinator(ctx, options, sweep); err != nil {
			return err
		}
		r.Restart = milliseconds(time.Since(killedAt))
		if opt.simulate {
			if workers, err = a.startWorkers(ctx, opt, c.addr, filepath.Join(home, "workers"), 0, nil); err != nil {
				return err
			}
		}
		err = load.WaitForSweep(ctx, c, sweep, opt.trials, nil)
		ran.Elapsed = time.Since(begun)
	}
	if err != nil {
		return err
	}

	after, err := measureUsage(c, workers)
	if err != nil {
		return err
	}
	trials := float64(trialsPerUser * opt.users)
	r.TrialsPerSecond = round3(trials / ran.Elapsed.Seconds())
	r.Submit = milliseconds(ran.Submit)
	r.RSS = megabytes(max(usageBeforeKill.PeakRSS, after.coordinator.PeakRSS))
	r.HalfRSS = megabytes(usageAtHalf.PeakRSS)
	if r.LogFiles, err = countFiles(filepath.Join(home, "logs")); err != nil {
		return err
	}
	r.CPUPer1000 = round3((usageBeforeKill.CPU + after.coordinator.CPU - before.coordinator.CPU).Seconds() * 1e6 / trials)
	r.WorkersCPU = round3((after.workers.CPU - before.workers.CPU).Seconds() * 1e6 / trials)
	r.BytesTrial = round3(float64(after.coordinator.Files["state.db"]) / trials)
	return nil
}

// countFiles returns how many files and directories are in a directory, which may not exist.
func countFiles(dir string) (n int, err error) {
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if path == dir && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		n++
		return err
	})
	return n, err
}

// usages are what a coordinator under load and the workers' process have used.
type usages struct{ coordinator, workers usage }

func measureUsage(c *coordinatorProcess, w benchWorkers) (u usages, err error) {
	if u.coordinator, err = c.usage(); err != nil {
		return u, err
	}
	u.workers, err = w.usage()
	return u, err
}

// restartCoordinator starts a coordinator on the files of a killed one, and returns when it answers
// a repeated submission. The submission goes through the coordinator's loop, and changes nothing.
func restartCoordinator(ctx context.Context, o loadOptions, sweep sweeps.Submission) (*coordinatorProcess, error) {
	c, err := startCoordinator(ctx, o)
	if err != nil {
		return nil, err
	}
	for {
		_, err := c.Submit(ctx, sweep)
		if err == nil {
			return c, nil
		}
		if !errors.Is(err, sweeps.ErrUnavailable) || ctx.Err() != nil {
			return nil, errors.Join(err, c.stop())
		}
	}
}

// refillTime is how long each trial takes when refills are measured, and refillRounds is how
// many trials each slot runs.
const (
	refillTime   = 50 * time.Millisecond
	refillRounds = 40
)

// measureSlotRefills measures how long slots are free.
func (a *commands) measureSlotRefills(ctx context.Context, opt dispatchOptions, home string, r *dispatchResult) (err error) {
	options := loadOptions{home: home, noSync: opt.noSync, encrypted: opt.encrypted}
	opt.identity = identityFileOf(options)
	c, err := startCoordinator(ctx, options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	var refills load.Refills
	// As many slots as CPUs, so that the trials themselves wait for nothing, and one
	// trial prefetched for each.
	opt.workers, opt.slots = 1, cpuCount()
	opt.prefetch = opt.slots
	opt.simulate = opt.noSpawn // an agent that starts no processes has no trials that take time
	workers, err := a.startWorkers(ctx, opt, c.addr, filepath.Join(home, "workers"), refillTime, &refills)
	if err != nil {
		return err
	}
	n := refillRounds * opt.slots
	_, err = load.RunSweep(ctx, c, load.NewSubmission("refill", n, "sleep", fmt.Sprint(refillTime.Seconds())), n, nil)
	if err = errors.Join(err, workers.stop()); err != nil {
		return err
	}
	r.RefillP50, r.RefillP99 = milliseconds(refills.Quantile(0.5)), milliseconds(refills.Quantile(0.99))
	r.Refills = refills.Count()
	return nil
}

// benchWorkers are the workers of a benchmark.
type benchWorkers interface {
	usage() (usage, error) // of the process in which they are
	stop() error
}

// inProcessWorkers are workers in this process.
type inProcessWorkers struct{ end func() error }

func (w inProcessWorkers) usage() (usage, error) { return processUsage() }
func (w inProcessWorkers) stop() error           { return w.end() }

// startWorkers starts workers. They are simulated ones in this process, or agents as `swath worker`
// runs them. Agents are in a process of their own, unless refills watches their sessions.
func (a *commands) startWorkers(ctx context.Context, opt dispatchOptions, addr, home string, attemptDuration time.Duration, refills *load.Refills) (w benchWorkers, err error) {
	var end func() error
	switch {
	case opt.simulate:
		owner, err := readIdentity(opt.identity)
		if err != nil {
			return nil, err
		}
		end, err = load.Fleet{
			Addr: addr, Identity: owner, Workers: opt.workers, Connections: min(opt.workers, 100), Slots: opt.slots, Prefetch: opt.prefetch, AttemptDuration: attemptDuration, OutputBytes: opt.output, Refills: refills,
		}.Start(ctx)
		return inProcessWorkers{end}, err
	case refills != nil:
		end, err = a.startInProcessAgents(ctx, opt, addr, home, refills)
	default:
		return startAgents(opt, addr, home)
	}
	return inProcessWorkers{end}, err
}

func (a *commands) printDispatch(r dispatchResult) {
	how, what := "synced to disk", "processes"
	if !r.Durable {
		how = "not synced"
	}
	if !r.Spawn {
		what = "not started"
	}
	fmt.Fprintf(a.Stdout, "%d trials (%s), %d workers of %d slots, every change %s\n", r.Trials, what, r.Workers, r.Slots, how)
	fmt.Fprintf(a.Stdout, "  dispatch     %.0f trials per second, submission %.1f ms\n", r.TrialsPerSecond, r.Submit)
	if r.Spawn {
		fmt.Fprintf(a.Stdout, "  bare loop    %.0f processes per second: dispatch reaches %.0f %% of it\n", r.BarePerSecond, 100*r.Ratio)
		fmt.Fprintf(a.Stdout, "  with output  %.0f processes per second, in a loop that keeps it: %.0f %%\n", r.LoggedPerSecond, 100*r.LoggedRatio)
		if r.ShellPerSecond > 0 {
			fmt.Fprintf(a.Stdout, "  xargs -P     %.0f processes per second, output discarded: %.0f %%\n", r.ShellPerSecond, 100*r.ShellRatio)
		}
	}
	fmt.Fprintf(a.Stdout, "  refill       %.1f ms at the median, %.1f ms at the 99th percentile of %d\n", r.RefillP50, r.RefillP99, r.Refills)
	fmt.Fprintf(a.Stdout, "  coordinator  %.0f MB peak (%.0f MB after half of the trials), %.0f ms of CPU per 1000 trials, "+
		"%.0f bytes per trial on disk\n", r.RSS, r.HalfRSS, r.CPUPer1000, r.BytesTrial)
	if r.LogFiles > 0 {
		fmt.Fprintf(a.Stdout, "  output       %d files and directories\n", r.LogFiles)
	}
	if r.Restart > 0 {
		fmt.Fprintf(a.Stdout, "  restart      %.0f ms from killing the coordinator until it accepted a submission\n", r.Restart)
	}
}
