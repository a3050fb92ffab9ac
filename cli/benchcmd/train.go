package benchcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/trainer"
	"swath/trainer/bench"
	"swath/trainer/builtin"
)

// trainOptions are the flags of `swath bench train`.
type trainOptions struct {
	bench  bench.Options
	params []string
	asJSON bool
}

func (a *commands) trainCommand() *cobra.Command {
	var opt trainOptions
	cmd := &cobra.Command{
		Use:   "train --model NAME",
		Short: "Measure the training speed of a built-in trainer",
		Long: `Train the model of a built-in trainer on random images, and print the median time per step (forward, backward
and update), the FLOPS, their share of this machine's peak, and the peak memory.

bench/torch has the equivalent PyTorch scripts.`,
		Example: `  swath bench train --model vit --threads 2
  swath bench train --model vit --param patch_size=8`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runTrain(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.StringVar(&opt.bench.Model, "model", "", "model to train: "+strings.Join(bench.Models(), ", "))
	f.IntVar(&opt.bench.Threads, "threads", 0, "number of threads (default one per CPU)")
	f.StringVar(&opt.bench.Device, "device", "cpu", "device to compute on: "+strings.Join(trainer.Devices(), ", "))
	f.IntVar(&opt.bench.Steps, "steps", 10, "steps to measure, after 2 to warm up")
	f.BoolVar(&opt.bench.AllTokens, "all-tokens", false, "vit: compute the last encoder layer for every token; the trainer computes it only for the class token")
	f.StringArrayVar(&opt.params, "param", nil, "a parameter of the trainer, as `name=value`; repeatable (swath trainer NAME lists them)")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runTrain runs the benchmark and prints its results.
func (a *commands) runTrain(ctx context.Context, opt trainOptions) error {
	t, ok := builtin.Lookup(opt.bench.Model)
	if !ok || !slices.Contains(bench.Models(), opt.bench.Model) {
		return fmt.Errorf("--model %q has no benchmark; choose one of %s", opt.bench.Model, strings.Join(bench.Models(), ", "))
	}
	var err error
	if opt.bench.Params, err = bench.ParseParams(t.Params, opt.params); err != nil {
		return err
	}
	r, err := bench.Run(ctx, opt.bench)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(r)
	}
	a.printTrainResult(r)
	return nil
}

func (a *commands) printTrainResult(r bench.Result) {
	on := fmt.Sprintf("%d threads, %s kernels", r.Threads, r.Kernel)
	if r.Device != "" {
		on = r.Device
	}
	fmt.Fprintf(a.Stdout, "%s, %s, median of %d steps\n", r.Model, on, r.Steps)
	fmt.Fprintf(a.Stdout, "  step    %.1f ms (%.1f GFLOP)\n", r.StepMS, r.StepGFLOP)
	fmt.Fprintf(a.Stdout, "  speed   %.1f GFLOP/s", r.GFLOPS)
	if r.PeakFraction > 0 {
		fmt.Fprintf(a.Stdout, "; %.1f GFLOP/s executed, %.0f %% of this machine's peak", 1e3*r.ExecutedGFLOP/r.StepMS, 100*r.PeakFraction)
	}
	fmt.Fprintf(a.Stdout, "\n  memory  %.0f MB peak\n", r.RSSMB)
}
