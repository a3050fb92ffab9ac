package sweepcmd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/sweeps"
)

// planOptions are the flags of `swath plan`.
type planOptions struct {
	file         sweepfile.Options
	limit        int64
	trialTime    time.Duration
	asJSON       bool
	reuse        sweepfile.ReuseOptions
	hasLimit     bool // --limit was given
	hasTrialTime bool // --trial-time was given
}

func (a *commands) planCommand() *cobra.Command {
	var opt planOptions
	cmd := &cobra.Command{
		Use:   "plan FILE",
		Short: "Show the trials of a sweep file, and run nothing",
		Long: `Plan lists the trials of a sweep file. The first trials of a huge grid appear at once. For a method
that learns from results, only the first trials are known. A summary, with the number of points that
constraints exclude, goes to standard error.

With --trial-time, or if the home has a sweep of this name, plan estimates how long the sweep takes.
For a sweep that reuses results, plan counts the results that exist, on this home or at the
coordinator.`,
		Example: `  swath plan @vit-heads
  swath plan sweep.yaml --json --limit 5
  swath plan sweep.yaml --trial-time 12m --slots 8`,
		Args: sweepfile.OneFileArg,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.hasLimit = cmd.Flags().Changed("limit")
			opt.hasTrialTime = cmd.Flags().Changed("trial-time")
			return a.plan(cmd.Context(), args[0], opt)
		},
	}
	opt.reuse.AddFlags(cmd.Flags())
	opt.file.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print JSON, one line per trial: index, id, params, argv")
	cmd.Flags().Int64Var(&opt.limit, "limit", 0, "maximum number of trials to list (default 50, with --json all)")
	cmd.Flags().DurationVar(&opt.trialTime, "trial-time", 0, "how long a trial takes, such as 12m, to estimate the time of the sweep (default from an earlier sweep of this name)")
	cmd.Flags().Int("slots", config.DefaultSlots(), "how many trials run at a time, for --trial-time")
	return cmd
}

// plan prints the trials of a sweep file and estimates their cost, without running anything.
func (a *commands) plan(ctx context.Context, file string, opt planOptions) error {
	if opt.hasLimit && opt.limit < 0 {
		return fmt.Errorf("--limit %d: want 0 or more", opt.limit)
	}
	if opt.hasTrialTime && opt.trialTime <= 0 {
		return fmt.Errorf("--trial-time %s: want a time above 0, such as 90s or 12m", opt.trialTime)
	}
	reuse, err := opt.reuse.Override()
	if err != nil {
		return err
	}
	f, err := a.files.Read(file, opt.file)
	if err != nil {
		return err
	}
	for _, e := range f.Spec.Refused {
		a.Note("%s", e)
	}
	if err := f.CheckReuse(reuse); err != nil {
		return err
	}
	if !opt.hasLimit {
		opt.limit = math.MaxInt64
		if !opt.asJSON {
			opt.limit = min(50, f.Plan.Known())
		} else if !f.Count.Bounded {
			return fmt.Errorf("%s: the sweep has no end without run_cap: choose how many trials to list with --limit N", file)
		}
	}
	if err := a.printPlan(ctx, f, opt); err != nil {
		return err
	}
	if !opt.asJSON {
		if each := cmp.Or(opt.trialTime, f.Spec.TrainTime); each > 0 {
			a.Note("%s", f.Budget(each, a.Config.Slots))
		} else if so, sweep := a.progress.EarlierTrialTimes(ctx, f); so.MeanTrial() > 0 {
			a.Note("%s, if the others are like the %s of %s", f.Budget(so.MeanTrial(), a.Config.Slots), console.TrialCount(so.Trials), sweep)
		}
		if m, err := a.host.ThisMachine(ctx); err == nil {
			if idle := f.IdleGPUsNote(len(m.GPUs.Devices)); idle != "" {
				a.Note("%s", idle)
			}
		}
	}
	if !opt.asJSON {
		data, err := f.ScanData()
		if err != nil { // as with the program, the data may be where the sweep is submitted
			a.Note("%s", err)
		}
		for _, d := range data {
			a.Note("%s", d.Summary())
		}
	}
	if f.Spec.Resources.Machines > 1 && !opt.asJSON {
		if err := a.planMachines(ctx, f); err != nil {
			return err
		}
	}
	if reuse == nil && f.Spec.Reuse || reuse != nil && *reuse {
		if err := a.files.PlanReuse(ctx, f); err != nil {
			return err
		}
	}
	if f.Spec.Trainer != "" {
		return f.CheckTrainer() // reports the mistakes that run would report
	}
	return nil
}

func (a *commands) printPlan(ctx context.Context, f *sweepfile.File, opt planOptions) error {
	a.Note("%s", f.Summary(f.Spec.Name))
	for _, note := range f.Spec.RoleNotes() {
		a.Note("%s", note)
	}
	out := bufio.NewWriter(a.Stdout)
	var trials []*sweeps.Trial
	listed := int64(0)
	for p, err := range f.Trials(ctx, opt.limit) {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		listed++
		if !opt.asJSON {
			trials = append(trials, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: p.Index}, ID: p.ID, Params: p.Params})
			continue
		}
		var argv []string
		if len(f.Spec.Refused) == 0 {
			if argv, err = f.Argv(p); err != nil {
				return errors.Join(err, out.Flush())
			}
		}
		line, err := json.Marshal(sweepfile.PlannedTrial{Index: p.Index, ID: p.ID, Params: p.Params.JSON(), Argv: argv})
		if err != nil {
			return fmt.Errorf("%s: trial %d: %w", f.Path, p.Index, err)
		}
		if _, err := out.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	if !opt.asJSON && listed > 0 {
		if err := a.planTable(out, f, trials); err != nil {
			return err
		}
	}
	if !opt.asJSON {
		a.noteMore(f, listed)
	}
	return out.Flush()
}

// noteMore describes the trials that were not listed.
func (a *commands) noteMore(f *sweepfile.File, listed int64) {
	more := f.Count.Trials - listed
	known := f.Plan.Known()
	switch {
	case f.Spec.DefineByRun:
		a.Note("the trials define their parameters while they run, so their values are not known in advance")
	case known == 0 && listed == 0 && f.Plan.Size() > 0 && len(f.Spec.WarmStart) > 0:
		a.Note("the trials depend on the results of %s, from the first one on: --limit N lists examples", strings.Join(f.Spec.WarmStart, ", "))
	case known < f.Plan.Size() && listed > known:
		a.Note("the trials from %d on are examples: the sweep chooses others, by its results", known)
	case known < f.Plan.Size() && !f.Count.Bounded:
		a.Note("… and then as the results suggest, without end; run_cap: 50 would end the search after 50 trials")
	case known < f.Plan.Size():
		a.Note("… and %s more, as the results suggest", console.Thousands(more))
	case !f.Count.Bounded:
		a.Note("… and so on without end")
	case more > 0:
		a.Note("… and %s more: --limit N lists them", console.Thousands(more))
	case !f.Count.Exact && listed > 0:
		a.Note("… and perhaps more: --limit N lists them")
	}
}

func (a *commands) planTable(out *bufio.Writer, f *sweepfile.File, trials []*sweeps.Trial) error {
	batches, err := results.TrialsOf(trials).ByColumn()
	if err != nil {
		return err
	}
	d := results.NewDataset(results.Source{File: f.Spec, Batches: batches}, console.Now())
	columns, same := d.PlanColumns()
	if len(same) > 0 {
		a.Note("all trials have %s", strings.Join(same, ", "))
	}
	s, err := d.Select(results.Question{Sort: "index"})
	if err != nil {
		return err
	}
	width, _ := console.TerminalWidth(a.Stdout)
	return s.Write(out, results.Table, results.Layout{Columns: columns, MaxWidth: width})
}
