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

func (a *commands) planCommand() *cobra.Command {
	var asJSON bool
	var loading sweepfile.FileOptions
	var limit int64
	var trialTime time.Duration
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
		Args: sweepfile.OneFile,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("limit") && limit < 0 {
				return fmt.Errorf("--limit %d: want 0 or more", limit)
			}
			if cmd.Flags().Changed("trial-time") && trialTime <= 0 {
				return fmt.Errorf("--trial-time %s: want a time above 0, such as 90s or 12m", trialTime)
			}
			reuse, err := sweepfile.ReuseOf(cmd.Flags())
			if err != nil {
				return err
			}
			f, err := a.files.Read(args[0], loading)
			if err != nil {
				return err
			}
			for _, e := range f.Spec.Refused {
				a.Note("%s", e)
			}
			if err := f.CheckReuse(reuse); err != nil {
				return err
			}
			if !cmd.Flags().Changed("limit") {
				limit = math.MaxInt64
				if !asJSON {
					limit = min(50, f.Plan.Known())
				} else if !f.Count.Bounded {
					return fmt.Errorf("%s: the sweep has no end without run_cap: choose how many trials to list with --limit N", args[0])
				}
			}
			if err := a.plan(cmd.Context(), f, asJSON, limit); err != nil {
				return err
			}
			if !asJSON {
				if each := cmp.Or(trialTime, f.Spec.TrainTime); each > 0 {
					a.Note("%s", f.Budget(each, a.Config.Slots))
				} else if so, sweep := a.progress.EarlierTrialTimes(cmd.Context(), f); so.MeanTrial() > 0 {
					a.Note("%s, if the others are like the %s of %s", f.Budget(so.MeanTrial(), a.Config.Slots), console.TrialCount(so.Trials), sweep)
				}
				if m, err := a.host.ThisMachine(cmd.Context()); err == nil {
					if idle := f.IdleGPUsNote(len(m.Gpus.Devices)); idle != "" {
						a.Note("%s", idle)
					}
				}
			}
			if !asJSON {
				data, err := f.ScanData()
				if err != nil { // as with the program, the data may be where the sweep is submitted
					a.Note("%s", err)
				}
				for _, d := range data {
					a.Note("%s", d.Summary())
				}
			}
			if f.Spec.Resources.Machines > 1 && !asJSON {
				if err := a.planMachines(cmd.Context(), f); err != nil {
					return err
				}
			}
			if reuse == nil && f.Spec.Reuse || reuse != nil && *reuse {
				if err := a.files.PlanReuse(cmd.Context(), f); err != nil {
					return err
				}
			}
			if f.Spec.Trainer != "" {
				return f.CheckTrainer() // reports the mistakes that run would report
			}
			return nil
		},
	}
	sweepfile.AddReuseFlags(cmd.Flags())
	loading.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one line per trial: index, id, params, argv")
	cmd.Flags().Int64Var(&limit, "limit", 0, "maximum number of trials to list (default 50, with --json all)")
	cmd.Flags().DurationVar(&trialTime, "trial-time", 0, "how long a trial takes, such as 12m, to estimate the time of the sweep (default from an earlier sweep of this name)")
	cmd.Flags().Int("slots", config.DefaultSlots(), "how many trials run at a time, for --trial-time")
	return cmd
}

func (a *commands) plan(ctx context.Context, f *sweepfile.SweepFile, asJSON bool, limit int64) error {
	a.Note("%s", f.Summary(f.Spec.Name))
	out := bufio.NewWriter(a.Stdout)
	var trials []*sweeps.Trial
	listed := int64(0)
	for p, err := range f.Trials(ctx, limit) {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		listed++
		if !asJSON {
			trials = append(trials, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: p.Index}, ID: p.ID, Params: p.Params})
			continue
		}
		var argv []string
		if len(f.Spec.Refused) == 0 {
			if argv, err = f.Argv(p); err != nil {
				return errors.Join(err, out.Flush())
			}
		}
		line, err := json.Marshal(sweepfile.PlannedTrial{p.Index, p.ID, p.Params.JSON(), argv})
		if err != nil {
			return fmt.Errorf("%s: trial %d: %w", f.Path, p.Index, err)
		}
		if _, err := out.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	if !asJSON && listed > 0 {
		if err := a.planTable(out, f, trials); err != nil {
			return err
		}
	}
	if !asJSON {
		a.noteMore(f, listed)
	}
	return out.Flush()
}

// noteMore describes the trials that were not listed.
func (a *commands) noteMore(f *sweepfile.SweepFile, listed int64) {
	more := f.Count.Trials - listed
	known := f.Plan.Known()
	switch {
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

func (a *commands) planTable(out *bufio.Writer, f *sweepfile.SweepFile, trials []*sweeps.Trial) error {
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
