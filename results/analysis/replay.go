package analysis

import (
	"cmp"
	"io"
	"slices"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// TrialCurve is a trial with its points of the objective.
type TrialCurve struct {
	Trial       *sweeps.Trial
	Points      []sweeps.Point
	OtherPoints []sweeps.Point // of the metrics of [spec.Spec.SecondaryPruningCriteria]
}

// Replay shows what an early-stopping rule would have done to trials that ran without it.
type Replay struct {
	Trials int            `json:"trials"`  // that reported the objective
	Stops  []ReplayedStop `json:"stopped"` // by index
	// Seconds is the total running time of the trials, and SavedSeconds is how much of it the rule would have saved.
	Seconds      float64 `json:"seconds"`
	SavedSeconds float64 `json:"saved_seconds"`
	// Best is the sweep's best trial, and BestWithRule the best trial if the rule had applied. With separate parameters, they are of a part whose
	// winner the rule affects, if there is one.
	Best         *Scored `json:"best,omitempty"`
	BestStopped  bool    `json:"best_stopped"`
	BestWithRule *Scored `json:"best_left,omitempty"`
	// AlreadyStopped is how many trials had been stopped early when they ran: their later values are unknown.
	AlreadyStopped int `json:"cut"`
}

// Scored is a trial with its best value of the objective.
type Scored struct {
	Index int64          `json:"index"`
	Trial sweeps.TrialID `json:"trial"`
	Value NullFloat      `json:"value"` // null if it diverged
}

// ReplayedStop is a trial that the rule would have stopped.
type ReplayedStop struct {
	Scored               // with the best value of the whole trial
	Values       int     `json:"values"` // reported until the rule would have stopped it
	Step         int64   `json:"step"`   // of the last of these values
	SavedSeconds float64 `json:"saved_seconds"`
	Reason       string  `json:"why"`
}

// ReplayStops applies a rule to recorded curves, in the order in which their points were reported. It cannot
// know which other trials would have started in the time that is saved.
func ReplayStops(rule spec.EarlyStop, file *spec.Spec, curves []TrialCurve) Replay {
	type report struct {
		curve, value int  // value is the number of the objective's point; -1 for another metric
		ends         bool // it is no point, but the end of the trial
		sweeps.Point
	}
	var reports []report
	r := Replay{Stops: []ReplayedStop{}}
	objective := file.Objective
	pruner := search.NewPruners(rule, file.SecondaryPruningCriteria())
	for i, c := range curves {
		n := 0
		for _, p := range c.Points {
			if !p.Partial {
				reports = append(reports, report{curve: i, value: n, Point: p})
				n++
			}
		}
		if n == 0 {
			continue
		}
		for _, p := range c.OtherPoints { // before the objective's values of the same time, as in a running sweep
			reports = append(reports, report{curve: i, value: -1, Point: p})
		}
		reports = append(reports, report{curve: i, value: n, ends: true, Point: sweeps.Point{Time: c.endTime()}})
		r.Trials++
		r.Seconds += c.endTime().Sub(c.startTime()).Seconds()
		if c.Trial.Outcome.Class == sweeps.ClassStopped {
			r.AlreadyStopped++
		}
	}
	slices.SortStableFunc(reports, func(a, b report) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.value, b.value))
	})

	// Give the reports to the pruner, as the coordinator would have.
	begun, stopped := make([]bool, len(curves)), make([]bool, len(curves))
	stopPoints := map[int64]sweeps.Point{}
	for _, p := range reports {
		t := curves[p.curve].Trial
		if p.ends {
			pruner.End(t.Index, t.Outcome.OK())
			continue
		}
		if !begun[p.curve] {
			begun[p.curve] = true
			pruner.Begin(t.Index, file.PrunerTrialInfo(t.Index, t.Params, t.Origin.Kind))
		}
		if p.value < 0 {
			if !stopped[p.curve] {
				pruner.ReportSecondary(t.Index, p.Point)
			}
			continue
		}
		if stopped[p.curve] {
			continue
		}
		reported := p.Point
		p.Value = objective.Goal.Cost(p.Value)
		verdict := pruner.Report(t.Index, p.Point)
		if !verdict.Stop {
			continue
		}
		pruner.End(t.Index, false)
		saved := max(curves[p.curve].endTime().Sub(p.Time).Seconds(), 0)
		stopped[p.curve] = true
		stopPoints[t.Index] = reported
		r.SavedSeconds += saved
		r.Stops = append(r.Stops, ReplayedStop{Scored: Scored{Index: t.Index}, Values: pruner.ValueCount(t.Index), Step: p.Step, SavedSeconds: saved, Reason: verdict.Reason(objective.Goal)})
	}
	slices.SortFunc(r.Stops, func(a, b ReplayedStop) int { return cmp.Compare(a.Index, b.Index) })
	r.findBestTrials(file, curves, stopPoints)
	return r
}

// startTime and endTime return when the trial ran, as far as it is known. Its first points may be older: they belong to
// the trial that it continues.
func (c TrialCurve) startTime() time.Time {
	if c.Trial.Started.IsZero() {
		return c.Points[0].Time
	}
	return c.Trial.Started
}

func (c TrialCurve) endTime() time.Time {
	if last := c.Points[len(c.Points)-1].Time; last.After(c.Trial.Ended) {
		return last
	}
	return c.Trial.Ended
}

// formatSeconds formats seconds for display.
func formatSeconds(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < 10*time.Second {
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// WriteReplay prints the trials that would have been stopped. resultHeading is that of the objective's column.
func WriteReplay(w io.Writer, resultHeading string, r Replay, layout results.Layout) error {
	headings := []results.Heading{
		{Name: "trial"}, {Name: "values"}, {Name: "step"}, {Name: resultHeading, Metric: true},
		{Name: "saved"}, {Name: "why", Long: true},
	}
	rows := make([][]any, len(r.Stops))
	for i, s := range r.Stops {
		rows[i] = []any{s.Index, s.Values, s.Step, float64(s.Value), formatSeconds(s.SavedSeconds), s.Reason}
	}
	layout.Empty = cmp.Or(layout.Empty, "the rule would have stopped no trial")
	return results.WriteTable(w, results.Table, headings, rows, layout)
}
