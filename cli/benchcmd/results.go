package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"swath/bench/load"
	"swath/cli/app"
	"swath/sweeps"
)

// resultsOptions are the flags of `swath bench results`.
type resultsOptions struct {
	trials int
	keep   string
	asJSON bool // also limits the measurements to those in the JSON
}

// queryBenchResult is the result; --json prints its exported fields as one line.
type queryBenchResult struct {
	Trials int     `json:"trials"`
	Top    float64 `json:"top_ms"`
	Filter float64 `json:"filter_ms"`
	Group  float64 `json:"group_ms"`
	Cold   float64 `json:"cold_ms"`
	RSS    float64 `json:"rss_mb"` // of coordinator and client, beyond what they take without a question, in 10⁶ bytes

	top, filter, group, cold, csv, series queryTime
	csvRSS                                float64
	ingestRate, ingestRateWithQueries     float64 // points recorded a second, without questions and with them
}

// queryTime is how long a question took.
type queryTime struct {
	wall float64 // ms, from the start of the command to its end
	cpu  float64 // ms of CPU, of command and coordinator together
}

func (a queryTime) String() string {
	return fmt.Sprintf("%6.0f ms, %5.0f ms of CPU", a.wall, a.cpu)
}

func (a *commands) resultsCommand() *cobra.Command {
	var opt resultsOptions
	cmd := &cobra.Command{
		Use:   "results",
		Short: "Measure the latency of queries over finished trials",
		Long: `Measure the latency of typical queries over a finished sweep: the 10 best trials, a filter with two conditions,
and a grouping by two parameters. Each time covers a whole swath process, and is the median of several runs.
Memory is the peak of the coordinator plus that of the command, minus the coordinator's memory before the first
query.

Without --json, it also measures a CSV export of all trials, the series of one trial, and how much one
query per second slows metric ingestion.`,
		Example: `  swath bench results --trials 100000`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.runResults(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.IntVar(&opt.trials, "trials", 1_000_000, "number of finished trials")
	f.StringVar(&opt.keep, "keep", "", "create the home in this directory and keep it, for other queries or another measurement")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runResults runs the benchmark and prints its results.
func (a *commands) runResults(ctx context.Context, opt resultsOptions) error {
	if opt.trials < 1 {
		return fmt.Errorf("--trials %d: must be at least 1", opt.trials)
	}
	r, err := a.benchResults(ctx, opt)
	if err != nil && r.csv.wall == 0 { // otherwise only the last measurements are missing
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(r)
	}
	fmt.Fprintf(a.Stdout, "%d finished trials\n", r.Trials)
	fmt.Fprintf(a.Stdout, "  first query          %s\n", r.cold)
	fmt.Fprintf(a.Stdout, "  the best 10          %s\n", r.top)
	fmt.Fprintf(a.Stdout, "  two conditions       %s\n", r.filter)
	fmt.Fprintf(a.Stdout, "  groups by two        %s\n", r.group)
	fmt.Fprintf(a.Stdout, "  series of a trial    %s\n", r.series)
	fmt.Fprintf(a.Stdout, "  csv of all           %s\n", r.csv)
	fmt.Fprintf(a.Stdout, "  memory               %6.0f MB, %.0f MB with the csv\n", r.RSS, r.csvRSS)
	fmt.Fprintf(a.Stdout, "  recording meanwhile  %.0f points per second, %.0f without queries\n", r.ingestRateWithQueries, r.ingestRate)
	return err
}

func (a *commands) benchResults(ctx context.Context, opt resultsOptions) (r queryBenchResult, err error) {
	home := opt.keep
	if home == "" {
		dir, remove, err := a.createBenchHome()
		if err != nil {
			return r, err
		}
		defer func() { err = errors.Join(err, remove()) }()
		home = filepath.Join(dir, "home")
	}
	made, err := startBenchProcess("the process that records finished trials", "finished", "--home", home, "--trials", fmt.Sprint(opt.trials))
	if err == nil {
		err = made.stop()
	}
	if err != nil {
		return r, err
	}
	c, err := startCoordinator(ctx, loadOptions{home: home})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	idle, err := c.usage()
	if err != nil {
		return r, err
	}
	r.Trials = opt.trials
	q := querier{ctx: ctx, c: c, wait: time.Second / 2}
	top := []string{"results", finishedSweep, "--limit", "10"}
	filter := []string{"results", finishedSweep, "--where", "learning_rate < 0.001 && patch_size == 4", "--sort", "-test_accuracy", "--limit", "20"}
	group := []string{"results", finishedSweep, "--group-by", "patch_size,depth", "--agg", "mean(test_accuracy), count()"}
	r.cold = q.timeQuery(1, top...)
	r.top, r.filter, r.group = q.timeQuery(9, top...), q.timeQuery(9, filter...), q.timeQuery(9, group...)
	r.Cold = r.cold.wall
	r.Top = r.top.wall
	r.Filter = r.filter.wall
	r.Group = r.group.wall
	memory := func() (float64, error) {
		used, err := c.usage()
		return megabytes(used.PeakRSS - idle.RSS + q.memory), err
	}
	if r.RSS, err = memory(); err != nil || q.err != nil || opt.asJSON {
		return r, errors.Join(err, q.err)
	}
	r.series = q.timeQuery(9, "series", finishedSweep, "--metric", "test_accuracy", "--trial", fmt.Sprint(min(opt.trials, defaultTrialsWithSeries)-1))
	r.csv = q.timeQuery(1, "results", finishedSweep, "--format", "csv")
	if r.csvRSS, err = memory(); err != nil || q.err != nil {
		return r, errors.Join(err, q.err)
	}
	// Alternate, so that other load on the machine slows both.
	const turns = 5
	var alone, questioned time.Duration
	for i := range turns {
		took, err := timeIngestion(ctx, c, fmt.Sprint("alone-", i))
		if err != nil {
			return r, err
		}
		alone += took
		stop := q.startPeriodicQueries(top, filter, group)
		took, err = timeIngestion(ctx, c, fmt.Sprint("questioned-", i))
		if err = errors.Join(err, stop()); err != nil {
			return r, err
		}
		questioned += took
	}
	r.ingestRate = turns * recordedPoints / alone.Seconds()
	r.ingestRateWithQueries = turns * recordedPoints / questioned.Seconds()
	return r, nil
}

// recordedPoints is how many points each measurement of recording sends.
const recordedPoints = 1_000_000

// timeIngestion measures how long it takes to record points.
func timeIngestion(ctx context.Context, c *coordinatorProcess, name string) (time.Duration, error) {
	const attempts = 10
	name = fmt.Sprintf("%s-%d", name, os.Getpid()) // a kept home has the sweeps and the workers of earlier runs
	if _, err := c.Submit(ctx, load.NewSubmission(name, attempts, "true")); err != nil {
		return 0, err
	}
	s, err := c.Session(ctx)
	if err != nil {
		return 0, err
	}
	g := load.Ingest{Points: recordedPoints, Attempts: attempts}
	return g.Send(ctx, s, sweeps.WorkerID("bench-"+name))
}

// querier asks with the command line, as users do.
type querier struct {
	ctx    context.Context
	c      *coordinatorProcess
	memory int64 // of the largest command so far, in bytes
	err    error // the first error
	// For startPeriodicQueries: how many questions were asked, and how long after it begins the next one is due.
	queryCount int
	wait       time.Duration
}

// timeQuery returns the median times of a command.
func (q *querier) timeQuery(times int, args ...string) queryTime {
	var wall, cpu []float64
	for range times {
		before, err := q.c.usage()
		var took time.Duration
		var command *os.ProcessState
		if err == nil {
			took, command, err = q.runCommand(q.ctx, args)
		}
		after, usageErr := q.c.usage()
		q.err = errors.Join(q.err, err, usageErr)
		if q.err != nil {
			return queryTime{}
		}
		wall = append(wall, milliseconds(took))
		cpu = append(cpu, milliseconds(after.CPU-before.CPU+command.UserTime()+command.SystemTime()))
		q.memory = max(q.memory, peakMemory(command))
	}
	slices.Sort(wall)
	slices.Sort(cpu)
	return queryTime{wall[len(wall)/2], cpu[len(cpu)/2]}
}

// runCommand runs a command, and returns how long it took.
func (q *querier) runCommand(ctx context.Context, args []string) (time.Duration, *os.ProcessState, error) {
	self, err := os.Executable()
	if err != nil {
		return 0, nil, err
	}
	cmd := exec.CommandContext(ctx, self, append(slices.Clone(args), "--coordinator", q.c.addr)...)
	cmd.Stdout, cmd.Stderr = io.Discard, os.Stderr
	begin := time.Now()
	if err := cmd.Run(); err != nil {
		return 0, nil, fmt.Errorf("%v: %w", args, err)
	}
	return time.Since(begin), cmd.ProcessState, nil
}

// startPeriodicQueries asks one of the questions every second until stop is called. The next call continues the schedule of this one.
// So there is a question for every second, however short the calls are.
func (q *querier) startPeriodicQueries(questions ...[]string) (stop func() error) {
	ctx, cancel := context.WithCancel(q.ctx)
	ended := make(chan error)
	go func() {
		next := time.Now().Add(q.wait)
		var err error
		for err == nil && ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(time.Until(next)):
				next = next.Add(time.Second)
				_, _, err = q.runCommand(ctx, questions[q.queryCount%len(questions)])
				q.queryCount++
			}
		}
		if ctx.Err() != nil { // it was stopped in the middle of a question
			err = nil
		}
		q.wait = time.Until(next)
		ended <- err
	}()
	return func() error {
		cancel()
		return <-ended
	}
}
