package curves

import (
	"fmt"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
)

// maxFinalValues is how many values at the end of a series can be final values.
const maxFinalValues = 3

// compareReadings warns if the winner of a sweep that a released version started owes its place to a final value.
func (w *winnerCheck) compareReadings() (sweeps.Warnings, error) {
	objective := w.file.Objective.Name
	if !w.file.Counting(objective).Best() {
		return nil, nil
	}
	own, err := w.currentReading(w.best)
	if err != nil || (own.series == nil && own.isChecked) {
		return nil, err
	}
	fix := fmt.Sprintf("`swath reread %s` ranks by the curve without final test scores", command.Quoted(w.sweep.Name))
	if !own.isChecked {
		return sweeps.Warnings{{
			Kind: sweeps.WarnUnchecked, Trial: sweeps.WholeSweep, Fix: fix,
			Problem: fmt.Sprintf("an older version of swath started this sweep, and may have read a final test score as the winner's %s; "+
				"this was not checked, because the log is too long", objective),
		}}, nil
	}
	allChecked := true
	other, err := w.otherWinner(func(t *sweeps.Trial) (_ sweeps.Summary, err error) {
		reading := own
		if t.Index != w.best.Index {
			reading, err = w.currentReading(t)
		}
		allChecked = allChecked && reading.isChecked
		if reading.series == nil {
			return t.Metrics[objective], err
		}
		return summarize(reading.series), nil
	})
	if other == nil {
		return nil, err
	}
	consequence := fmt.Sprintf("trial %d would win otherwise", other.Index)
	if !allChecked {
		consequence = "another trial may win otherwise, but some were not checked, because their logs are too long"
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnOldReading, Trial: sweeps.WholeSweep, Fix: fix,
		Problem: fmt.Sprintf("an older version of swath started this sweep, and misreads the end of the %s curve; %s", objective, consequence),
	}}, nil
}

// reading is the objective of a trial as this version would read it.
type reading struct {
	series    []sweeps.Point // nil if it equals the recorded one, or is unknown
	isChecked bool           // false if the excerpt cannot show whether the result is a final value
}

// currentReading reads the end of a trial's objective again from an excerpt.
func (w *winnerCheck) currentReading(t *sweeps.Trial) (reading, error) {
	ref, objective := t.Latest(), w.file.Objective
	recorded, err := w.c.recordedSeries(ref, objective.Name)
	if err != nil || len(recorded) == 0 {
		return reading{isChecked: true}, err
	}
	result, _ := t.Metrics[objective.Name].Best(objective.Goal)
	firstPlace := slices.IndexFunc(recorded, func(p sweeps.Point) bool { return p.Value == result })
	mayBeFinal := firstPlace >= len(recorded)-maxFinalValues
	if !mayBeFinal && t.Index != w.best.Index {
		return reading{isChecked: true}, nil
	}
	o, err := w.parser.read(ref, parsedExcerpt)
	if err != nil {
		return reading{}, err
	}
	var old []sweeps.Point
	corrected, _, err := w.c.correctedSeries(ref, func(withFinalValues bool) (parsedOutput, error) {
		found, err := w.c.parseExcerpt(w.sweep, objective.Name, o, sweeps.WithFinalValues(w.rules[:1], withFinalValues))
		if !withFinalValues {
			old = found.series[objective.Name]
		}
		return found, err
	})
	if o.isCut() && !showsEndOfCurve(old, recorded) {
		return reading{isChecked: !mayBeFinal}, err
	}
	return reading{series: corrected[objective.Name], isChecked: true}, err
}

// showsEndOfCurve reports whether the values of an excerpt include the end of a recorded series, from a point on that is no final value.
func showsEndOfCurve(excerpt, recorded []sweeps.Point) bool {
	for n := 1; n <= min(len(excerpt), len(recorded)); n++ {
		i := len(recorded) - n
		shown := excerpt[len(excerpt)-n]
		if !sameValue(shown, recorded[i]) {
			return false
		}
		if i == 0 || n > maxFinalValues {
			return true
		}
		// Steps that only count values are lower in an excerpt. So this step was printed, and the training has advanced to it.
		if shown.Step == recorded[i].Step && recorded[i].Step > recorded[i-1].Step {
			return true
		}
	}
	return false
}
