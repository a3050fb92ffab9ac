package coordinator

import (
	"maps"
	"slices"

	"swath/coordinator/files"
	"swath/results/analysis"
	"swath/sweeps"
)

// A script that loads its weights, but counts its epochs from the beginning, trains longer after an interruption, and tends to win for
// that. The worker sees it in the output. This file decides whether that voids the result, and the dispatcher discards or repeats the trial.

// markIfOvertrained sets [sweeps.Outcome.Overtrained] and [sweeps.Outcome.NeedsPlainRun]. A suspicion suffices to train a trial again, which
// costs only time, but not to take its result. A trial with neither mark keeps the worker's warning.
func (c *Coordinator) markIfOvertrained(ref sweeps.AttemptRef, out *sweeps.Outcome, metrics map[string]sweeps.Summary) error {
	if !out.Class.FinishesTrial() || out.Resumption == nil || !out.Resumption.Warnings.Has(sweeps.WarnDiscontinuous) {
		return nil
	}
	sw, stored, err := files.ReadRecords(c.store, ref.TrialKey)
	if err != nil {
		return err
	}
	parsed, err := c.specs.get(sw)
	if err != nil {
		return err
	}
	file, t := parsed.spec, new(*stored)
	t.State, t.Outcome, t.Metrics = sweeps.TrialFinished, *out, metrics
	objectives := file.Objectives()
	isContinuation := t.BuildsOnParent() || file.Continue != "" || file.ChangesParametersDuringTraining()
	hasResult := len(objectives) > 0 && metrics[objectives[0].Name].Count > 0
	if isContinuation || !hasResult || file.TrainTime > 0 { // with train_time, all trials train equally long
		return nil
	}
	indices, err := c.winningTrials(sw)
	if err != nil {
		return err
	}
	winners, err := c.TrialsAt(sw.ID, indices)
	if err != nil {
		return err
	}

	// The worker cannot know the full length unless a parameter has it. Another trial shows it, unless the script stops itself.
	count := func(t *sweeps.Trial) int64 { return t.Metrics[objectives[0].Name].Count }
	plain := slices.IndexFunc(winners, func(w *sweeps.Trial) bool {
		return w.Outcome.OK() && maps.Equal(file.PlannedLength(w.Params), file.PlannedLength(t.Params))
	})
	mayHaveTrainedOnlyTheRest := plain >= 0 && out.OK() && count(t) < count(winners[plain])
	out.Overtrained = out.Resumption.Loaded && out.OK() && plain >= 0 && !mayHaveTrainedOnlyTheRest

	// The winner also depends on a trial that counts toward a mean, a promotion or the comparison with the baseline.
	standsAlone := file.TrialsPerConfiguration() <= 1 && !t.Origin.Kind.AddsSeed() && !file.Method.Promotes() && !file.IsBaseline(t.Params)
	ranking := analysis.Rank(file, c.toResultRows(file, append(winners, t)))
	out.NeedsPlainRun = (!standsAlone && !mayHaveTrainedOnlyTheRest) || slices.Contains(winnersOf(ranking, file).all, t.Index)
	return nil
}
