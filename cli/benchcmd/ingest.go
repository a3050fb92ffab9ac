package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"swath/bench/load"
	"swath/cli/app"
	"swath/sweeps"
)

// ingestOptions are the flags of `swath bench ingest`.
type ingestOptions struct {
	points, attempts, workers int
	noSync                    bool
	profile                   string
	asJSON                    bool
}

// ingestResult is the result; --json prints it as one line.
type ingestResult struct {
	Points          int     `json:"points"`
	Attempts        int     `json:"attempts"`
	Workers         int     `json:"workers"`
	PointsPerSecond float64 `json:"points_per_second"`
	BytesPerPoint   float64 `json:"bytes_per_point"`
	Durable         bool    `json:"durable"`
	RSS             float64 `json:"rss_mb"` // of the coordinator at its highest, in 10⁶ bytes
	CPUPerMillion   float64 `json:"coordinator_cpu_ms_per_million"`
}

func (a *commands) ingestCommand() *cobra.Command {
	var opt ingestOptions
	cmd := &cobra.Command{
		Use:   "ingest",
		Short: "Measure how many metric values per second a coordinator records",
		Long: `Measure how many metric values per second a coordinator writes to disk. They arrive in batches of 1000, as from
typical training runs. Bytes per point count metrics.db up to its last used page.`,
		Example: `  swath bench ingest`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.runIngest(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.IntVar(&opt.points, "points", 5_000_000, "total points to send")
	f.IntVar(&opt.attempts, "attempts", 20, "attempts that report concurrently")
	f.IntVar(&opt.workers, "workers", 2, "workers that run the attempts")
	f.BoolVar(&opt.noSync, "no-sync", false, "do not sync to disk, to measure the cost of syncing")
	f.StringVar(&opt.profile, "profile", "", "write a CPU profile of the coordinator to this file")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runIngest runs the benchmark and prints its results.
func (a *commands) runIngest(ctx context.Context, opt ingestOptions) error {
	switch {
	case opt.workers < 1 || opt.attempts < opt.workers:
		return fmt.Errorf("--attempts %d, --workers %d: expected at least one worker, and an attempt for each", opt.attempts, opt.workers)
	case opt.points < opt.attempts:
		return fmt.Errorf("--points %d: expected at least one for each of %d attempts", opt.points, opt.attempts)
	}
	r, err := a.benchIngest(ctx, opt)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(r)
	}
	how := "synced to disk"
	if !r.Durable {
		how = "not synced"
	}
	fmt.Fprintf(a.Stdout, "%d points of %d attempts on %d workers, every commit %s\n", r.Points, r.Attempts, r.Workers, how)
	fmt.Fprintf(a.Stdout, "  ingest       %.0f points per second, %.2f bytes per point on disk\n", r.PointsPerSecond, r.BytesPerPoint)
	fmt.Fprintf(a.Stdout, "  coordinator  %.0f MB peak, %.0f ms of CPU per million points\n", r.RSS, r.CPUPerMillion)
	return nil
}

func (a *commands) benchIngest(ctx context.Context, opt ingestOptions) (r ingestResult, err error) {
	dir, remove, err := a.createBenchHome()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	c, err := startCoordinator(ctx, loadOptions{home: filepath.Join(dir, "home"), noSync: opt.noSync, profile: opt.profile})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, c.stop()) }()

	perWorker := opt.attempts / opt.workers
	r = ingestResult{Points: opt.points, Attempts: perWorker * opt.workers, Workers: opt.workers, Durable: !opt.noSync}
	sweep := load.NewSubmission("bench", r.Attempts, "true")
	if _, err := c.Submit(ctx, sweep); err != nil {
		return r, err
	}
	before, err := c.usage()
	if err != nil {
		return r, err
	}
	r.Points = 0
	times := make([]time.Duration, opt.workers)
	sending, fail := context.WithCancelCause(ctx) // the first error cancels the other workers
	defer fail(nil)
	var wg sync.WaitGroup
	for i := range opt.workers {
		sender := load.Ingest{Points: opt.points / opt.workers, Attempts: perWorker}
		r.Points += sender.Points / perWorker * perWorker
		wg.Go(func() {
			s, err := c.Session(sending)
			if err == nil {
				times[i], err = sender.Send(sending, s, sweeps.WorkerID(fmt.Sprintf("bench-%d", i)))
			}
			if err != nil {
				fail(err)
			}
		})
	}
	wg.Wait()
	if err := context.Cause(sending); err != nil {
		return r, err
	}
	used, err := c.usage()
	if err != nil {
		return r, err
	}
	if err := load.WaitForSweep(ctx, c, sweep, r.Attempts, nil); err != nil {
		return r, err
	}
	longest := slices.Max(times)
	r.PointsPerSecond = round3(float64(r.Points) / longest.Seconds())
	r.BytesPerPoint = round3(float64(used.Files["metrics.db"]) / float64(r.Points))
	r.RSS = megabytes(used.PeakRSS)
	r.CPUPerMillion = round3((used.CPU - before.CPU).Seconds() * 1e3 / float64(r.Points) * 1e6)
	return r, nil
}
