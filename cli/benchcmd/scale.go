package benchcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"swath/bench/load"
	"swath/cli/app"
)

// scaleOptions are the flags of `swath bench scale`.
type scaleOptions struct {
	workers, connections int
	seconds              int
	trial                time.Duration
	encrypted            bool
	profile              string
	asJSON               bool
}

// duration returns the duration of the measurement.
func (opt scaleOptions) duration() time.Duration { return time.Duration(opt.seconds) * time.Second }

// scaleResult is the result; --json prints it as one line.
type scaleResult struct {
	Workers     int     `json:"workers"`
	Connections int     `json:"connections"` // the sessions of the workers share them
	Seconds     float64 `json:"seconds"`
	Connect     float64 `json:"connect_s"` // until all workers were accepted
	Trials      float64 `json:"trials_per_second"`
	Cores       float64 `json:"coordinator_cores"`
	RSS         float64 `json:"rss_mb"` // of the coordinator at its highest, in 10⁶ bytes
}

func (a *commands) scaleCommand() *cobra.Command {
	var opt scaleOptions
	cmd := &cobra.Command{
		Use:   "scale",
		Short: "Measure a coordinator's CPU and memory use with many workers",
		Long: `Measure a coordinator's CPU and memory use once many simulated workers have connected. They share TCP
connections, but each has its own session and heartbeats.`,
		Example: `  swath bench scale
  swath bench scale --trial 30s`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runScale(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.IntVar(&opt.workers, "workers", 10_000, "number of workers")
	f.IntVar(&opt.connections, "connections", 100, "TCP connections that the workers' sessions share")
	f.IntVar(&opt.seconds, "seconds", 20, "seconds to measure")
	f.DurationVar(&opt.trial, "trial", 0, "duration of each trial (default workers are idle)")
	f.BoolVar(&opt.encrypted, "encrypted", false, "enable TLS and authentication, as on a non-loopback address")
	f.StringVar(&opt.profile, "profile", "", "write a CPU profile of the coordinator to this file")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runScale runs the benchmark and prints its results.
func (a *commands) runScale(ctx context.Context, opt scaleOptions) error {
	if opt.workers < 1 || opt.connections < 1 {
		return fmt.Errorf("--workers %d, --connections %d: must be at least 1", opt.workers, opt.connections)
	}
	if opt.duration() < time.Second {
		return fmt.Errorf("--seconds %s: must be at least 1s", opt.duration())
	}
	r, err := a.benchScale(ctx, opt)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(r)
	}
	fmt.Fprintf(a.Stdout, "%d workers on %d connections, for %.0f s\n", r.Workers, r.Connections, r.Seconds)
	fmt.Fprintf(a.Stdout, "  coordinator  %.2f cores, %.0f MB peak\n", r.Cores, r.RSS)
	fmt.Fprintf(a.Stdout, "  connecting   %.1f s until all were accepted\n", r.Connect)
	fmt.Fprintf(a.Stdout, "  dispatch     %.0f trials per second\n", r.Trials)
	return nil
}

func (a *commands) benchScale(ctx context.Context, opt scaleOptions) (r scaleResult, err error) {
	dir, remove, err := a.createBenchHome()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	c, err := startCoordinator(ctx, loadOptions{home: filepath.Join(dir, "home"), profile: opt.profile, encrypted: opt.encrypted})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, c.stop()) }()
	if opt.trial > 0 {
		// Enough trials to outlast the measurement by a minute, and to fill every slot and prefetch.
		n := int(float64(opt.workers)*(opt.duration().Seconds()+60)/opt.trial.Seconds()) + 2*opt.workers
		if _, err := c.Submit(ctx, load.NewSubmission("bench", n, "true")); err != nil {
			return r, err
		}
	}
	begun := time.Now()
	stop, err := load.Fleet{
		Addr: c.addr, Identity: c.owner, Workers: opt.workers, Connections: opt.connections, Slots: 1, Prefetch: 1, AttemptDuration: opt.trial, Heartbeat: true,
	}.Start(ctx)
	if err != nil {
		return r, err
	}
	r = scaleResult{Workers: opt.workers, Connections: min(opt.connections, opt.workers), Connect: round3(time.Since(begun).Seconds())}
	err = a.measureScale(ctx, opt, c, &r)
	return r, errors.Join(err, stop())
}

// measureScale measures while the workers are connected.
func (a *commands) measureScale(ctx context.Context, opt scaleOptions, c *coordinatorProcess, r *scaleResult) error {
	ended := func() (int64, error) {
		if opt.trial == 0 {
			return 0, nil
		}
		st, err := load.SweepStatus(ctx, c, "bench")
		if err != nil {
			return 0, err
		}
		return st.Counts.Ended(), nil
	}
	endedBefore, err := ended()
	if err != nil {
		return err
	}
	before, err := c.usage()
	if err != nil {
		return err
	}
	begun := time.Now()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(opt.duration()):
	}
	after, err := c.usage()
	if err != nil {
		return err
	}
	elapsed := time.Since(begun).Seconds()
	endedAfter, err := ended()
	if err != nil {
		return err
	}
	workers, err := c.Workers(ctx)
	if err != nil {
		return err
	}
	connected := 0
	for _, w := range workers {
		if w.Connected {
			connected++
		}
	}
	if connected != opt.workers {
		return fmt.Errorf("%d of %d workers are connected at the end: the coordinator lost the others", connected, opt.workers)
	}
	r.Seconds = round3(elapsed)
	r.Cores = round3((after.CPU - before.CPU).Seconds() / elapsed)
	r.RSS = megabytes(after.PeakRSS)
	r.Trials = round3(float64(endedAfter-endedBefore) / elapsed)
	return nil
}
