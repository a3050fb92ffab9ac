package coordinator

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"swath/internal/shell"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// rankTrials returns the ranking of a sweep's trials by a file. Of a large sweep, it has only the leading configurations and those of the
// trials in include.
func (c *Coordinator) rankTrials(sw *sweeps.Sweep, file *spec.Spec, include ...int64) (analysis.Ranking, error) {
	batches, err := c.Columns(string(sw.ID))
	if err != nil {
		return analysis.Ranking{}, err
	}
	return analysis.RankDataset(results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, c.cfg.Now()), include...)
}

// findBestTrial returns the trial that SWEEP/best names: the best trial of the winning configuration. A selector, as in
// SWEEP/best:dataset=mnist, chooses among the values of the separate parameters. If there is no such trial, the error says why.
func (c *Coordinator) findBestTrial(sw *sweeps.Sweep, selector string) (*sweeps.Trial, error) {
	parsed, err := c.specs.get(sw)
	if err != nil {
		return nil, err
	}
	scope := "" // names the selector in errors, once it has matched a winner
	noBestError := func(why, hint string) error {
		return fmt.Errorf("%w: sweep %q has no best trial%s, because %s\nhint: %s", sweeps.ErrNotFound, sw.Name, scope, why, hint)
	}
	objective := parsed.spec.Objective.Name
	switch {
	case parsed.spec.ParetoObjectives() != nil:
		return nil, noBestError("it has several objectives", fmt.Sprintf("choose a trial from `swath results %s --pareto`", sw.Name))
	case objective == "" && sw.Next == 1 && sw.State.Terminal() && sw.Counts.Finished == 1:
		// The only trial is the best, as in a sweep that trains a final model.
	case objective == "":
		return nil, noBestError("it has no objective", "add `metric` to the sweep file, or name a trial by its index")
	case c.checks.ObjectiveCandidates(sw, parsed.spec).WithholdWinner():
		return nil, noBestError(fmt.Sprintf("the metric %q is ambiguous", objective), fmt.Sprintf("`swath status %s` lists the candidates", sw.Name))
	}
	if err := c.recordedWarnings(sw).MixedResultsError(sw.Name); err != nil {
		return nil, err
	}
	best := noBest
	if objective == "" {
		best = 0
	} else if selector == "" {
		winners, err := c.winners.get(sw, parsed.spec, c.rankTrials)
		if err != nil {
			return nil, err
		}
		best = winners.best
	} else {
		ranking, err := c.rankTrials(sw, parsed.spec)
		if err != nil {
			return nil, err
		}
		if ranking.Winner().Trial != nil {
			winner, err := selectWinner(sw, ranking, selector)
			if err != nil {
				return nil, err
			}
			best = bestTrialOf(winner)
			scope = fmt.Sprintf(" for %q", selector)
		}
	}
	if best == noBest {
		why := fmt.Sprintf("no trial has a valid value of %q", objective)
		if len(parsed.spec.MetricConstraints) > 0 {
			why = fmt.Sprintf("no configuration has a valid value of %q and satisfies the metric constraints", objective)
		}
		if scope != "" {
			why = "with that value, " + why
		}
		return nil, noBestError(why, fmt.Sprintf("`swath results %s` lists the trials", sw.Name))
	}
	found, err := c.TrialsAt(sw.ID, []int64{best})
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: sweep %q was removed", sweeps.ErrNotFound, sw.Name)
	}
	return found[0], nil
}

// selectWinner returns the only winner that a selector names.
func selectWinner(sw *sweeps.Sweep, ranking analysis.Ranking, selector string) (analysis.Winner, error) {
	found, winners := ranking.SelectWinners(selector), ranking.Winners()
	if len(found) == 1 {
		return found[0], nil
	}
	problem, class := "no winner", sweeps.ErrNotFound
	if len(found) > 1 {
		problem = "several winners"
		class = sweeps.ErrInvalid
		winners = found
	}
	var names []string
	for _, w := range winners[:min(len(winners), 8)] {
		names = append(names, shell.Quote(sw.Name+"/"+sweeps.BestTrial+w.Selector()))
	}
	return analysis.Winner{}, fmt.Errorf("%w: sweep %q has %s for %q\nhint: use %s", class, sw.Name, problem, selector, strings.Join(names, " or "))
}

// winningTrials returns the best trial of each winner of a sweep, and of each configuration on its Pareto front.
func (c *Coordinator) winningTrials(sw *sweeps.Sweep) ([]int64, error) {
	parsed, err := c.specs.get(sw)
	if err != nil {
		return nil, err
	}
	winners, err := c.winners.get(sw, parsed.spec, c.rankTrials)
	return slices.Clone(winners.all), err
}

// missingModelWarnings warns about the winners of an ended sweep whose models were deleted. That happens if more configurations could
// win than are kept, and if an edit or a discarded trial changes the ranking.
func (c *Coordinator) missingModelWarnings(st *sweeps.SweepStatus, file *spec.Spec, others sweeps.Warnings) (list sweeps.Warnings) {
	if !st.State.Terminal() || file.DiscardFinalModel || st.MayBe.WithholdWinner() || c.HasMixedResults(st.Sweep) {
		return nil
	}
	if len(st.AddedOutputs) == 0 && !c.savesModels(st.Sweep) {
		return nil
	}
	indices, err := c.winningTrials(st.Sweep)
	var trials []*sweeps.Trial
	if err == nil {
		trials, err = c.TrialsAt(st.ID, indices)
	}
	files, readErr := c.Files.Records.Get(st.ID)
	if err = errors.Join(err, readErr); err != nil {
		c.cfg.Log.Warn("cannot check whether the best models are kept", "sweep", st.Name, "err", err)
		return nil
	}
	for _, t := range trials {
		wasEvicted := slices.ContainsFunc(files.Evictions, func(e sweeps.Eviction) bool { return e.Index == t.Index })
		isReported := wasEvicted && others.Has(sweeps.WarnEvicted)
		if len(st.AddedOutputs) > 0 && t.Assigned.Before(st.ModelWatch.Since) && t.ResumePoint() < 0 {
			list.Add(sweeps.Warning{
				Kind: sweeps.WarnShared, Trial: t.Index, Problem: "is the best trial, but its model is not stored, and later trials may have overwritten it",
				Fix: fmt.Sprintf("`swath rerun %s` trains it again, with the current code", shell.Quote(fmt.Sprintf("%s/%d", st.Name, t.Index))),
			})
		} else if c.lacksModel(t, file) && !isReported {
			list.Add(sweeps.Warning{
				Kind: sweeps.WarnNoModel, Trial: t.Index, Problem: "is the best trial of a winning configuration, but its model has been deleted",
				Fix: fmt.Sprintf("`swath rerun %s` trains it again", shell.Quote(fmt.Sprintf("%s/%d", st.Name, t.Index))),
			})
		}
	}
	return list
}

// lacksModel reports whether it is certain that no model can be fetched for the best trial of a winning configuration.
func (c *Coordinator) lacksModel(t *sweeps.Trial, file *spec.Spec) bool {
	if gone, err := c.isModelGone(t); err != nil || !gone {
		return false
	}
	if file.ParetoObjectives() != nil { // users name these trials by index, so no other seed stands in
		return true
	}
	other, err := c.bestSeedWithStoredModel(t)
	return err == nil && other.Index == t.Index
}

// storesWinningModels reports whether the trials of a sweep have checkpoints, and its winners are no exception. A worker stores only some of the
// models that are saved in the project.
func (c *Coordinator) storesWinningModels(sw *sweeps.Sweep) bool {
	if !c.savesModels(sw) {
		return false
	}
	indices, _ := c.winningTrials(sw) // after an error, no winner is known to lack one
	trials, _ := c.TrialsAt(sw.ID, indices)
	return !slices.ContainsFunc(trials, func(t *sweeps.Trial) bool { return len(t.Checkpoints) == 0 })
}

// savesModels reports whether one of a sweep's first trials has saved a checkpoint. It spares other sweeps a ranking for each status.
func (c *Coordinator) savesModels(sw *sweeps.Sweep) (saves bool) {
	finished := 0
	err := c.store.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
		if t.State == sweeps.TrialFinished {
			finished++
		}
		saves = len(t.Checkpoints) > 0
		return !saves && finished < sweeps.SampledTrials && t.Index < 100*sweeps.SampledTrials
	})
	return saves && err == nil
}
