package coordinator

import (
	"slices"

	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A script that loads its weights, but counts its epochs from the beginning, trains longer after an interruption, and tends to win for
// that. The worker sees it in the output. This file decides whether that voids the result, and the dispatcher discards or repeats the trial.

// markIfOvertrained sets [sweeps.Outcome.Overtrained] and [sweeps.Outcome.Beaten]. If the trial cannot be read, it keeps the worker's warning.
func (c *Coordinator) markIfOvertrained(ref sweeps.AttemptRef, out *sweeps.Outcome, metrics map[string]sweeps.Summary) {
	if !out.Class.FinishesTrial() || out.Resumption == nil || !out.Resumption.Warnings.Has(sweeps.WarnDiscontinuous) {
		return
	}
	file, _ := c.currentSpec(ref.Sweep)
	stored, _ := c.TrialsAt(ref.Sweep, []int64{ref.Index})
	if file == nil || len(stored) == 0 {
		return
	}
	t := *stored[0]
	t.State, t.Outcome, t.Metrics = sweeps.TrialFinished, *out, metrics
	isContinuation := t.BuildsOnParent() || file.Continue != "" || file.ChangesParametersDuringTraining()
	_, isRanked := metrics[file.Objective.Name]
	if isContinuation || !isRanked || file.TrainTime > 0 { // with train_time, all trials train equally long
		return
	}
	out.Overtrained, out.Beaten = true, c.isBeaten(file, &t)
}

// isBeaten reports whether a trial loses against the present winners. One that counts toward a mean, a promotion or the comparison with the
// baseline never does, because the winner depends on it in any case.
func (c *Coordinator) isBeaten(file *spec.Spec, t *sweeps.Trial) bool {
	standsAlone := file.TrialsPerConfiguration() <= 1 && !t.Origin.Kind.AddsSeed() && !file.Method.Promotes() && !file.IsBaseline(t.Params)
	sw, err := c.store.Sweep(string(t.Sweep))
	if err != nil || !standsAlone {
		return false
	}
	indices, err := c.winningTrials(sw)
	if err != nil {
		return false
	}
	winners, err := c.TrialsAt(sw.ID, indices)
	ranking := analysis.Rank(file, c.toResultRows(file, append(winners, t)))
	return err == nil && !slices.Contains(winnersOf(ranking, file).all, t.Index)
}
