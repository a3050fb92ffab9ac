package sweepcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/sweeps"
)

// extendOptions are the flags of `swath extend`.
type extendOptions struct {
	best   int
	seeds  int
	where  string
	asJSON bool
}

func (a *commands) extendCommand() *cobra.Command {
	var opt extendOptions
	cmd := &cobra.Command{
		Use:         "extend (SWEEP --best N | SWEEP/INDEX...) NAME=VALUE...",
		Short:       "Train trials of a sweep on, or repeat them with other seeds",
		Annotations: app.ServingAnnotation,
		Long: `Extend trains trials that have ended on, with other values of some parameters. Each gets a new trial of
the sweep, with the parameters of the earlier one but for the changes. The new trial begins with the last
checkpoint that is kept of the earlier one, and without a checkpoint from the beginning. To keep
the checkpoints of more than the best trial,
write checkpoints: {keep_last: 1} or {keep_best: 3} into the sweep file before the sweep
runs.

--seeds N repeats the settings of the trials with other seeds, until each has N trials. Repetitions train
from the beginning.

--best N selects the N best trials; with repeats, all seeds of the N points with the best mean. --where
selects among the trials that match.

If no coordinator runs on the home, this process works on the sweep to its end, as swath run does.
The flags for slots, resources, disk and dashboard have an effect only then.`,
		Example: `  swath extend vit-heads --best 3 epochs=100
  swath extend vit-heads/4 vit-heads/9 epochs=100 lr=1e-4
  swath extend vit-heads --best 3 --seeds 5`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return a.extendTrials(cmd.Context(), args, opt) },
	}
	cmd.Flags().IntVar(&opt.best, "best", 0, "select the N best trials")
	cmd.Flags().IntVar(&opt.seeds, "seeds", 0, "repeat the settings of the trials with other seeds, until each has N trials")
	cmd.Flags().StringVar(&opt.where, "where", "", "with --best: consider only the trials that match this expression (as for swath results)")
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print the events of the trials that this process runs as JSON, one per line")
	a.local.AddFlags(cmd.Flags())
	a.AddYesFlag(cmd.Flags())
	return cmd
}

// extendTrials continues training the selected trials, or repeats them with more seeds.
func (a *commands) extendTrials(ctx context.Context, args []string, opt extendOptions) error {
	split := slices.IndexFunc(args, func(arg string) bool { return strings.Contains(arg, "=") })
	if split < 0 {
		split = len(args)
	}
	changes := args[split:]
	if split == 0 || len(changes) > 0 == (opt.seeds > 0) {
		return errors.New("extend: say what changes, either as in `swath extend SWEEP --best 3 epochs=100`, or as in `swath extend SWEEP --best 3 --seeds 5`")
	}
	sweep, indices, err := a.namedTrials(ctx, "extend", args[:split])
	if err != nil {
		return err
	}
	if len(indices) > 0 == (opt.best > 0) || opt.best == 0 && opt.where != "" {
		return errors.New("extend: select trials with --best N, or name them as SWEEP/INDEX")
	}
	told := a.Stdout
	if opt.asJSON { // which has the events only
		told = a.Stderr
	}
	return a.local.OnSweep(ctx, sweep, opt.asJSON, func(ctx context.Context, cl *home.Client) (*sweeps.SweepStatus, error) {
		if opt.best > 0 {
			if indices, err = a.bestOf(ctx, cl, sweep, opt.where, opt.best); err != nil {
				return nil, err
			}
		}
		before, err := cl.Sweep(ctx, sweep)
		if err != nil {
			return nil, err
		}
		f, err := sweepfile.ParseRecorded(before)
		if err != nil {
			return nil, err
		}
		if opt.seeds > 0 {
			return a.repeat(ctx, cl, told, f, before, indices, opt.seeds)
		}
		var options []string
		for _, change := range changes {
			name, _, _ := strings.Cut(change, "=")
			if _, has := f.ParameterDefault(name); has {
				options = append(options, name)
			}
		}
		return a.extend(ctx, cl, told, before, indices, changes, options)
	})
}

func (a *commands) extend(ctx context.Context, cl *home.Client, told io.Writer, sw *sweeps.SweepStatus, indices []int64, changes, options []string) (*sweeps.SweepStatus, error) {
	st, effects, err := cl.Extend(ctx, string(sw.ID), indices, changes, options)
	if err != nil {
		return nil, err
	}
	for i, e := range effects {
		fmt.Fprintf(told, "new trial %s/%d: %s\n", st.Name, st.Next-int64(len(effects)-i), e)
	}
	return st, nil
}

// repeat adds trials with other seeds to the settings of trials, until each setting has so many trials.
func (a *commands) repeat(ctx context.Context, cl *home.Client, told io.Writer, f *sweepfile.File, sw *sweeps.SweepStatus, indices []int64, want int) (*sweeps.SweepStatus, error) {
	own, _ := f.ParameterDefault(sweeps.SeedParam) // a trial without a seed had this one
	seeds, first, chosen := map[string][]string{}, map[string]int64{}, []string(nil)
	err := cl.Trials(ctx, string(sw.ID), func(t *sweeps.Trial) bool {
		key, seed := t.Params.Setting(), own
		if v, has := t.Params[sweeps.SeedParam]; has {
			seed = sweeps.FormatValue(v)
		}
		if seeds[key] = append(seeds[key], seed); slices.Contains(indices, t.Index) && !slices.Contains(chosen, key) {
			first[key], chosen = t.Index, append(chosen, key)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	st := sw
	for _, key := range chosen {
		for seed := 0; len(seeds[key]) < want; seed++ {
			text := strconv.Itoa(seed)
			if slices.Contains(seeds[key], text) {
				continue
			}
			if st, err = a.extend(ctx, cl, told, sw, []int64{first[key]}, []string{sweeps.SeedParam + "=" + text}, nil); err != nil {
				return nil, err
			}
			seeds[key] = append(seeds[key], text)
		}
	}
	if st == sw {
		return nil, fmt.Errorf("extend: each of these settings of %s has %d trials already", sw.Name, want)
	}
	return st, nil
}

// bestOf returns the indices of the best trials of a sweep that keep its limits and did not diverge. Trials that differ only in
// their seed count as one, with their mean.
func (a *commands) bestOf(ctx context.Context, cl *home.Client, sweep, where string, most int) (indices []int64, err error) {
	_, found, err := a.query.Ask(ctx, cl, sweep, results.Question{Where: where}, "", "")
	if err != nil {
		return nil, err
	}
	objective := found.Objective
	if objective.Name == "" {
		return nil, fmt.Errorf("extend: sweep %s has no metric that says which trials are the best: name the trials, as in %s/0", sweep, sweep)
	}
	type point struct {
		cost    float64 // the sum over its trials
		indices []int64
	}
	points := map[string]*point{}
	for _, r := range found.Rows {
		v, ok := r.Contends(objective.Name)
		if !ok {
			continue
		}
		key := r.Params.Setting()
		if points[key] == nil {
			points[key] = &point{}
		}
		points[key].cost += objective.Goal.Cost(v)
		points[key].indices = append(points[key].indices, r.Index)
	}
	ranked := slices.SortedFunc(maps.Values(points), func(a, b *point) int {
		return cmp.Or(cmp.Compare(a.cost/float64(len(a.indices)), b.cost/float64(len(b.indices))), cmp.Compare(a.indices[0], b.indices[0]))
	})
	if len(ranked) == 0 {
		return nil, fmt.Errorf("extend: no trial of sweep %s has finished with a value of %s", sweep, objective.Name)
	}
	for _, p := range ranked[:min(most, len(ranked))] {
		indices = append(indices, p.indices...)
	}
	return indices, nil
}
