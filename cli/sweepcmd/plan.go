package sweepcmd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/sweepfile"
	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// planOptions are the flags of `swath plan`.
type planOptions struct {
	file         sweepfile.Options
	limit        int64
	trialTime    time.Duration
	asJSON       bool
	strict       bool
	reuse        sweepfile.ReuseOptions
	hasLimit     bool // --limit was given
	hasTrialTime bool // --trial-time was given
}

func (a *commands) planCommand() *cobra.Command {
	var opt planOptions
	cmd := &cobra.Command{
		Use:   "plan FILE",
		Short: "Check a sweep file and preview its trials",
		Long: `Check a sweep file and list its trials, without running anything. For an adaptive search, only the first trials
are known. What swath run would reject, such as a missing script, gets a warning.

It also estimates the sweep's duration, if it knows that of a trial.`,
		Example: `  swath plan @vit-heads
  swath plan --vary lr=1e-5..1e-2 -- python train.py
  swath plan sweep.yaml --trial-time 12m --slots 8`,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.hasLimit = cmd.Flags().Changed("limit")
			opt.hasTrialTime = cmd.Flags().Changed("trial-time")
			opt.strict, _ = cmd.Flags().GetBool("strict") // the flag exists
			file, err := a.files.SweepFileOfArgs(cmd, args, &opt.file)
			if err != nil {
				return err
			}
			return a.plan(cmd.Context(), file, opt)
		},
	}
	opt.file.AcceptCommand(cmd)
	cmd.Flags().BoolVar(&opt.file.NoCheck, "no-check", false, "list the trials even if the script seems not to take the parameters")
	opt.file.AddFromFlag(cmd.Flags())
	opt.reuse.AddFlags(cmd.Flags())
	opt.file.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print each trial as a line of JSON, with index, id, params and argv")
	cmd.Flags().Int64Var(&opt.limit, "limit", 0, "maximum number of trials to list (default 50, with --json all)")
	cmd.Flags().DurationVar(&opt.trialTime, "trial-time", 0, "duration of one trial, such as 12m, for the estimate (default from an earlier sweep with this name)")
	cmd.Flags().Int("slots", config.DefaultSlots(), "number of concurrent trials, for the estimate")
	return cmd
}

// plan prints the trials of a sweep file and estimates their cost, without running anything.
func (a *commands) plan(ctx context.Context, file string, opt planOptions) error {
	if opt.hasLimit && opt.limit < 0 {
		return fmt.Errorf("--limit must be 0 or more, not %d", opt.limit)
	}
	if opt.hasTrialTime && opt.trialTime <= 0 {
		return fmt.Errorf("--trial-time must be a positive duration such as 90s or 12m, not %s", opt.trialTime)
	}
	f, reuse, err := a.files.ReadNew(ctx, file, opt.file, opt.reuse)
	if err != nil {
		return err
	}
	a.warnOfErrors(f.Spec.SubmitErrors)
	if opt.strict && len(f.Mistakes()) > 0 {
		return f.Mistakes()
	}
	if len(f.Mistakes()) > 0 {
		a.warnOfErrors(f.Mistakes())
		a.Note("note: run and submit refuse a new sweep for %s above", plural.Count(len(f.Mistakes()), "mistake"))
	}
	if err := f.Spec.CheckGoal(); err != nil {
		return err
	}

	if !opt.hasLimit {
		opt.limit = math.MaxInt64
		if !opt.asJSON {
			opt.limit = min(50, f.Plan.TrialsKnownInAdvance())
		} else if !f.Count.Bounded {
			return fmt.Errorf("%s has no run_cap, so its trials cannot all be listed\nhint: add --limit 50", file)
		}
	}

	rejection := a.reportRejections(ctx, f, opt.strict)
	if rejection != nil && !opt.asJSON {
		return rejection
	}
	if err := a.printPlan(ctx, f, opt); err != nil {
		return err
	}
	if !opt.asJSON {
		a.printPlanNotes(ctx, f, opt)
	}
	if f.Spec.Resources.Machines > 1 && !opt.asJSON {
		if err := a.planMultiNode(ctx, f); err != nil {
			return err
		}
	}
	if reuse == nil {
		reuse = &f.Spec.Reuse
	}
	if *reuse {
		if err := a.files.PrintReusePreview(ctx, f); err != nil {
			return err
		}
	}
	return rejection
}

// printPlanNotes prints the estimated duration, and notes on the GPUs, the data, the command and the outputs.
func (a *commands) printPlanNotes(ctx context.Context, f *sweepfile.File, opt planOptions) {
	if each := cmp.Or(opt.trialTime, f.Spec.TrainTime); each > 0 {
		a.Note("%s", f.DescribeCost(each, a.Config.Slots))
	} else if times, sweep := a.progress.EarlierTrialTimes(ctx, f); times.MeanDuration() > 0 {
		a.Note("%s, if the others are like the %s of %s", f.DescribeCost(times.MeanDuration(), a.Config.Slots), console.TrialCount(times.Trials), sweep)
	}
	if m, err := a.host.ThisMachine(ctx); err == nil {
		if idle := f.IdleGPUsNote(len(m.GPUs.Devices)); idle != "" {
			a.Warn("%s", idle)
		}
	}
	if least, b := f.Plan.FullLengthRunCap(), f.Spec.Budget; least > 0 && f.Spec.RunCap >= least {
		a.Note("unless a trial gets there sooner, the last trials of run_cap promote the leader to %s=%s", b.Parameter, sweeps.FormatValue(b.Rungs[len(b.Rungs)-1]))
	}
	a.reportGuard(f.Spec)
	data, _ := f.ScanData() // reportRejections has the error
	for _, d := range data {
		a.Note("%s", d.Summary())
	}
	for _, note := range []string{f.CommandNote(), f.OutputsNote(a.Config.Home), largeGridAdvice(f)} {
		if note != "" {
			a.Note("%s", note)
		}
	}
}

// reportGuard says whether the pruner has the guard.
func (a *commands) reportGuard(file *spec.Spec) {
	if applies, isOn := spec.Guard(file.EarlyTerminate); isOn {
		a.Note("early_terminate has the guard, so it stops only trials that cannot catch up")
	} else if applies {
		a.Note("early_terminate has no guard, so it also stops trials that would catch up")
	}
}

func (a *commands) reportScales(f *sweepfile.File) {
	if note := f.ScaleNote(); note != "" {
		a.Note("%s", note)
	}
}

func (a *commands) printPlan(ctx context.Context, f *sweepfile.File, opt planOptions) error {
	a.Note("%s", f.Summary(f.Spec.Name))
	a.reportScales(f)
	for _, note := range f.Spec.RoleNotes() {
		a.Note("%s", note)
	}

	// JSON is printed trial by trial. A table needs all of its trials first.
	out := bufio.NewWriter(a.Stdout)
	var trials []*sweeps.Trial
	requests := map[int64]*sweepfile.PlannedRequest{} // by index
	listed := int64(0)
	for p, err := range f.Trials(ctx, opt.limit) {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		request, err := f.RequestOf(p)
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		listed++
		if !opt.asJSON {
			requests[p.Index] = request
			trials = append(trials, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: p.Index}, ID: p.ID, Params: p.Params})
			continue
		}
		var argv []string
		if len(f.Spec.SubmitErrors) == 0 {
			if argv, err = f.Argv(p); err != nil {
				return errors.Join(err, out.Flush())
			}
		}
		trial := sweepfile.PlannedTrial{Index: p.Index, ID: p.ID, Params: p.Params.JSON(), Argv: argv, Resources: request}
		if listed == 1 { // the first line carries the warnings; the others are buffered, because there may be millions
			err = a.PrintJSON(trial)
		} else {
			err = json.NewEncoder(out).Encode(trial)
		}
		if err != nil {
			return err
		}
	}
	if !opt.asJSON && listed > 0 {
		if err := a.printPlanTable(out, f, trials, requests); err != nil {
			return err
		}
	}
	if !opt.asJSON {
		a.reportUnlistedTrials(f, listed)
	}
	return out.Flush()
}

// largeGridAdvice suggests a search for a grid whose only purpose is to find its best configuration.
func largeGridAdvice(f *sweepfile.File) string {
	const large = 25
	file := f.Spec
	configurations := f.Count.Trials / int64(max(file.Repeat, 1))
	hasRole := slices.ContainsFunc(file.Roles(), func(r spec.ParameterRole) bool {
		isRepetition := file.Repeat > 1 && r.Name == "seed"
		return !isRepetition && (r.Stated || r.Role != spec.Tune)
	})
	if file.Method != spec.Grid || configurations < large || file.Objective.Name == "" || hasRole {
		return ""
	}
	return fmt.Sprintf("note: this grid has %s configurations, and a search usually finds the best one in far fewer trials\n"+
		"hint: set `method: bayes` and a `run_cap`, and keep the lists of values", plural.Thousands(configurations))
}

// reportUnlistedTrials describes the trials that were not listed.
func (a *commands) reportUnlistedTrials(f *sweepfile.File, listed int64) {
	more := f.Count.Trials - listed
	knownInAdvance := f.Plan.TrialsKnownInAdvance()
	switch {
	case f.Spec.DefineByRun:
		a.Note("the trials define their parameters while they run, so their values are not known in advance")
	case knownInAdvance == 0 && listed == 0 && f.Plan.Size() > 0 && len(f.Spec.WarmStart) > 0:
		a.Note("all trials depend on the results of %s; --limit N lists examples", strings.Join(f.Spec.WarmStart, ", "))
	case knownInAdvance < f.Plan.Size() && listed > knownInAdvance:
		a.Note("the trials from %d on are examples; the search chooses the actual ones from its results", knownInAdvance)
	case knownInAdvance < f.Plan.Size() && !f.Count.Bounded:
		a.Note("… and more, chosen from the results, until you stop the sweep or set `run_cap`")
	case knownInAdvance < f.Plan.Size():
		a.Note("… and %s more, chosen from the results", plural.Thousands(more))
	case !f.Count.Bounded:
		a.Note("… and more, until you stop the sweep or set `run_cap`")
	case more > 0:
		a.Note("… and %s more: --limit N lists them", plural.Thousands(more))
	case !f.Count.Exact && listed > 0:
		a.Note("… and perhaps more: --limit N lists them")
	}
}

func (a *commands) printPlanTable(out *bufio.Writer, f *sweepfile.File, trials []*sweeps.Trial, requests map[int64]*sweepfile.PlannedRequest) error {
	batches, err := results.TrialsOf(trials).ByColumn()
	if err != nil {
		return err
	}
	d := results.NewDataset(results.Source{File: f.Spec, Batches: batches}, console.Now())
	columns, same := d.PlanColumns()
	for _, key := range f.Spec.ComputedResources() {
		columns = append(columns, results.CustomColumn("resources."+key, func(index int64) string { return requests[index].FormatResource(key) }))
	}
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
