// Package bench measures how fast the built-in trainers train on this machine.
//
// # Vocabulary
//
//   - A step is what a trainer does for one batch: forward, backward, update (for a GAN, of both networks).
//   - The work of a step is the floating-point operations of its matrix products and convolutions. A multiplication with an
//     addition counts as two operations. Everything else in a step counts as time, not as work.
//     Work is counted by the definition of each layer, so it is the same for every implementation.
//   - The executed operations are those that the CPU kernels count. Winograd convolutions execute fewer than their work.
//   - The peak is the rate of fused multiply-adds that the CPU reaches when it does nothing else. The share of the peak is
//     that of the executed operations, so it cannot exceed 1.
//
// # Rules
//
// The trainers' own code is measured, on images of noise. So no dataset is needed, and reading one is not part
// of the figure. The whole process, its garbage collector included, is limited to the threads asked for. So a
// figure for one thread is that of one core. Only the work is deterministic.
package bench

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"swath/trainer"
	"swath/trainer/nn/kernel"
)

// warmup is the number of steps before the measured ones. They allocate memory and fill the caches.
const warmup = 2

// Options say what to measure.
type Options struct {
	Model   string         // a name of [Models]
	Params  map[string]any // the trainer's parameters, as in a trial; the others have their defaults
	Threads int            // to compute with; 0: all CPUs
	Device  string         // a value of the trainers' parameter device; empty: cpu
	Steps   int            // to measure, at least 1

	// AllTokens makes the vit compute the last encoder layer for every token, as its equations say. The trainer
	// computes it for the class token only.
	AllTokens bool
}

// Result is what was measured. The PyTorch programs in bench/torch print the same JSON.
type Result struct {
	Model        string  `json:"model"`
	Threads      int     `json:"threads"`
	StepMS       float64 `json:"step_ms"`          // median time of a step, in milliseconds
	GFLOPS       float64 `json:"gflops"`           // work of a step divided by that time, in 10⁹ operations a second
	PeakFraction float64 `json:"peak_fraction"`    // executed operations per second, over the peak of as many threads; 0 if kernel.PeakGFLOPS knows none
	RSSMB        float64 `json:"rss_mb"`           // the process's highest resident memory, in 10⁶ bytes
	Steps        int     `json:"steps"`            // measured
	StepGFLOP    float64 `json:"step_gflop"`       // work of a step, in 10⁹ operations
	Kernel       string  `json:"kernel"`           // kernel set in use
	Device       string  `json:"device,omitempty"` // the GPU that computed the steps, if one did

	ExecutedGFLOP float64 `json:"executed_gflop,omitempty"` // operations executed in a step on the CPU, in 10⁹
}

// Run builds the model and measures its steps. If the context ended the run, the error is the context's. Any
// other error names an option or parameter that cannot work.
//
// While it runs, it sets the number of threads of the whole process. The precision of products stays set
// afterwards.
func Run(ctx context.Context, o Options) (Result, error) {
	if o.Threads < 0 || o.Threads > 4096 {
		return Result{}, fmt.Errorf("%d threads: expected 1 to 4096, or 0 for all CPUs", o.Threads)
	}
	if o.Steps < 1 {
		return Result{}, fmt.Errorf("%d steps: want at least 1 to measure", o.Steps)
	}
	build, ok := models[o.Model]
	if !ok {
		return Result{}, fmt.Errorf("model %q has no benchmark; hint: choose one of %s", o.Model, strings.Join(Models(), ", "))
	}
	if err := kernel.InstallBLAS(); err != nil {
		return Result{}, fmt.Errorf("choosing numeric kernels: %w", err)
	}
	threads := trainer.Threads(o.Threads, 0)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(threads))
	kernel.SetThreads(threads)
	defer kernel.SetThreads(0)

	trainerOptions := &trainer.Options{Log: slog.New(slog.DiscardHandler)}
	defer trainerOptions.CloseDevice()
	m, err := build(o, trainerOptions)
	if err != nil {
		return Result{}, fmt.Errorf("model %s: %w", o.Model, err)
	}
	// Other programs on the machine may lower the peak as well as the step's speed. Of the peaks before and
	// after, the higher is nearer to the truth.
	peak := kernel.PeakGFLOPS(threads)
	operations := kernel.FLOPCount()
	median, err := medianStepTime(ctx, m.step, o.Steps)
	if err != nil {
		return Result{}, fmt.Errorf("model %s: %w", o.Model, err)
	}
	executed := float64(kernel.FLOPCount()-operations) / float64(warmup+o.Steps)
	peak = max(peak, kernel.PeakGFLOPS(threads))

	r := Result{
		Model: o.Model, Threads: threads, Steps: o.Steps, Kernel: kernel.Kernel(),
		StepMS:    round(float64(median)/1e6, 3),
		GFLOPS:    round(m.flops/float64(median), 2), // ns: operations per nanosecond are GFLOPS
		StepGFLOP: round(m.flops/1e9, 6),

		ExecutedGFLOP: round(executed/1e9, 6),
	}
	if trainerOptions.Device != nil {
		r.Device, r.Kernel = trainerOptions.Device.String(), "device"
	} else if peak > 0 {
		r.PeakFraction = round(executed/float64(median)/peak, 4)
	}
	rss, err := peakMemory()
	if err != nil {
		return Result{}, err
	}
	r.RSSMB = round(float64(rss)/1e6, 1)
	return r, nil
}

// medianStepTime returns the median time of n steps, after the warm-up.
func medianStepTime(ctx context.Context, step func() (loss float64, err error), n int) (time.Duration, error) {
	var times []time.Duration
	for i := range warmup + n {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		start := time.Now()
		loss, err := step()
		took := time.Since(start)
		if err != nil {
			return 0, fmt.Errorf("step %d: %w", i+1, err)
		}
		if math.IsNaN(loss) || math.IsInf(loss, 0) {
			// Arithmetic with NaN may be faster or slower, so the figure would mean nothing.
			return 0, fmt.Errorf("the loss is %v at step %d; hint: measure with a smaller learning rate", loss, i+1)
		}
		if i >= warmup {
			times = append(times, took)
		}
	}
	return median(times), nil
}

// median returns the middle time, or the mean of the two middle ones.
func median(times []time.Duration) time.Duration {
	times = slices.Clone(times)
	slices.Sort(times)
	n := len(times)
	return (times[(n-1)/2] + times[n/2]) / 2
}

// round rounds to a number of decimals.
func round(x float64, decimals int) float64 {
	f := math.Pow10(decimals)
	return math.Round(x*f) / f
}
