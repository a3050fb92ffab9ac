package analysis

import (
	"maps"
	"slices"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// findBestTrials ranks the trials as they ran, and as they would have ended. stopPoints has the last point of each trial that the rule stops.
func (r *Replay) findBestTrials(file *spec.Spec, curves []TrialCurve, stopPoints map[int64]sweeps.Point) {
	metric := file.Objective.Name
	objectives := results.ObjectivesOf(file)
	var actualRows, rowsWithRule []results.Row
	for _, c := range curves {
		row := results.FromTrial(c.Trial, objectives, c.Trial.Ended)
		actualRows = append(actualRows, row)
		if last, isCut := stopPoints[row.Index]; isCut {
			row = results.FromTrial(c.trialStoppedAt(file, last), objectives, c.Trial.Ended)
		}
		rowsWithRule = append(rowsWithRule, row)
	}
	scored := func(row *results.Row) *Scored {
		return &Scored{Index: row.Index, Trial: row.Trial, Value: NullFloat(row.Best[metric])}
	}
	for i := range r.Stops {
		s := &r.Stops[i]
		s.Scored = *scored(rowAt(actualRows, s.Index))
		if !isFinite(float64(s.Value)) { // it has no result
			s.Value = NullFloat(stopPoints[s.Index].Value)
		}
	}

	// Of several parts, report one whose winner the rule would have stopped.
	isStopped := func(w Winner) bool { _, is := stopPoints[w.Trial.Index]; return is && w.Feasible }
	ranking := Rank(file, actualRows)
	winner, winners := ranking.Winner(), ranking.Winners()
	if at := slices.IndexFunc(winners, isStopped); at >= 0 {
		winner = winners[at]
	}
	if !winner.Feasible {
		return
	}
	r.Best = scored(winner.Trial)
	r.BestStopped = isStopped(winner)
	r.BestWithRule = r.Best
	for _, w := range Rank(file, rowsWithRule).Winners() {
		if w.PartName == winner.PartName {
			r.BestWithRule = scored(w.Trial)
		}
	}
}

// trialStoppedAt returns the record that the trial would have if it had been stopped at a point of the objective.
func (c TrialCurve) trialStoppedAt(file *spec.Spec, last sweeps.Point) *sweeps.Trial {
	t, metric := *c.Trial, file.Objective.Name
	at := slices.IndexFunc(c.Points, func(p sweeps.Point) bool { return p.Step == last.Step && p.Time.Equal(last.Time) && !p.Partial })
	points := c.Points[:at+1]
	var summary sweeps.Summary
	for _, p := range points {
		if !p.Partial {
			summary = summary.Add(p)
		}
	}
	t.State = sweeps.TrialFinished
	t.Outcome = sweeps.Outcome{Class: sweeps.ClassStopped}
	t.Metrics = map[string]sweeps.Summary{}
	maps.Copy(t.Metrics, c.Trial.Metrics)
	t.Metrics[metric] = file.Aggregation(metric).Apply(summary, points)
	return &t
}
