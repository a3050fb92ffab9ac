package curves

import (
	"fmt"
	"slices"

	"swath/internal/shell"
	"swath/sweeps"
)

// A final value, such as a test score, is printed after the end of a curve. Older releases recorded it as the curve's last point (the old
// reading), so it may have chosen the winner. This check parses the ends of the logs with the current reading, and ranks the trials again.
// It begins with the winner, and reads the other trials (rivals) only if the winner's curve changes.

// maxFinalValues is how many values at the end of a series can be final values.
const maxFinalValues = 3

// oldReadingWarnings warns if the winner of a sweep that a released version started owes its place to a final value.
//
// Compatibility: needed for releases up to 59b84696.
func (w *winnerCheck) oldReadingWarnings() (sweeps.Warnings, error) {
	objective := w.file.Objective.Name
	if !w.file.Aggregation(objective).UsesBestValue() {
		return nil, nil
	}
	own, err := w.winnerReading()
	if err != nil || (own.series == nil && own.isChecked) {
		return nil, err
	}
	fix := fmt.Sprintf("`swath reread %s` ranks by the curve without final test scores", shell.Quote(w.sweep.Name))
	if !own.isChecked {
		if other, err := w.alternativeWinner(w.withoutLastValue); other == nil {
			return nil, err
		}
		return sweeps.Warnings{{
			Kind: sweeps.WarnUnchecked, Trial: sweeps.WholeSweep, Fix: fix,
			Problem: fmt.Sprintf("an older version of swath started this sweep, and may have read a final test score as the winner's %s; "+
				"this was not checked, because the log is too long", objective),
		}}, nil
	}
	allChecked := true
	other, err := w.alternativeWinner(func(t *sweeps.Trial) (_ sweeps.Summary, err error) {
		reading := own
		if t.Index != w.best.Index {
			reading, err = w.rivalReading(t)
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

// objectiveReading is the objective of a trial as this version would read it.
type objectiveReading struct {
	series    []sweeps.Point // nil if it equals the recorded one, or is unknown
	isChecked bool           // false if the excerpt cannot show whether the result is a final value
}

// recordedCurve returns the recorded series of a trial's objective, and how many values follow its result.
func (w *winnerCheck) recordedCurve(t *sweeps.Trial) (series []sweeps.Point, valuesAfterResult int, err error) {
	objective := w.file.Objective
	series, err = w.c.recordedSeries(t.LatestAttempt(), objective.Name)
	result, _ := t.Metrics[objective.Name].Best(objective.Goal)
	resultIndex := slices.IndexFunc(series, func(p sweeps.Point) bool { return p.Value == result })
	return series, len(series) - 1 - resultIndex, err
}

// winnerReading reads the end of the winner's curve again. If a short excerpt does not show it, a survey of a longer one may.
func (w *winnerCheck) winnerReading() (objectiveReading, error) {
	recorded, valuesAfterResult, err := w.recordedCurve(w.best)
	if err != nil || len(recorded) == 0 {
		return objectiveReading{isChecked: true}, err
	}
	found, err := w.readingFromShortExcerpt(w.best, recorded)
	if err != nil || found.isChecked {
		return found, err
	}
	survey, err := w.surveyOnce(w.best.LatestAttempt())
	if err != nil {
		return found, err
	}
	isSample := len(curveOf(survey.curves, w.file.Objective.Name).Points) >= longCurve // a sample has no final values
	if !isSample {
		found, err = w.compareOldAndCurrentReading(w.best, recorded, survey.output, func(o *recordedOutput, rules []sweeps.MetricRule) (parsedOutput, error) {
			curves, err := w.surveyExcerpt(w.sweep.ID, rules, o, 0)
			name := w.file.Objective.Name
			curve := curveOf(curves, name)
			return parsedOutput{series: curveSet{name: curve.Points}, forms: map[string]sweeps.PrintedForm{name: {Counted: curve.Counted}}}, err
		})
	}
	found.isChecked = found.isChecked || valuesAfterResult > 0
	return found, err
}

// rivalReading reads the end of another trial's curve again, if its result lies there.
func (w *winnerCheck) rivalReading(t *sweeps.Trial) (objectiveReading, error) {
	recorded, valuesAfterResult, err := w.recordedCurve(t)
	if err != nil || len(recorded) == 0 || valuesAfterResult >= maxFinalValues {
		return objectiveReading{isChecked: true}, err
	}
	return w.readingFromShortExcerpt(t, recorded)
}

func (w *winnerCheck) readingFromShortExcerpt(t *sweeps.Trial, recorded []sweeps.Point) (objectiveReading, error) {
	o, err := w.parser.read(t.LatestAttempt(), parsedExcerptBytes)
	if err != nil {
		return objectiveReading{}, err
	}
	return w.compareOldAndCurrentReading(t, recorded, o, func(o *recordedOutput, rules []sweeps.MetricRule) (parsedOutput, error) {
		return w.c.parseExcerpt(w.sweep, w.file.Objective.Name, o, rules)
	})
}

// compareOldAndCurrentReading applies the old and the current reading to the end of a trial's output, with a function that parses it.
func (w *winnerCheck) compareOldAndCurrentReading(t *sweeps.Trial, recorded []sweeps.Point, o *recordedOutput,
	parse func(*recordedOutput, []sweeps.MetricRule) (parsedOutput, error),
) (objectiveReading, error) {
	objective, end := w.file.Objective.Name, o.tails()
	old, err := parse(end, sweeps.WithFinalValues(w.rules[:1], false))
	if err != nil {
		return objectiveReading{}, err
	}
	current, err := parse(end, sweeps.WithFinalValues(w.rules[:1], true))
	if err != nil {
		return objectiveReading{}, err
	}
	corrected, _, err := w.c.correctedSeries(t.LatestAttempt(), old, current)
	found := objectiveReading{series: corrected[objective], isChecked: true}
	if o.isTruncated() && !showsEndOfCurve(old.series[objective], recorded, old.forms[objective].Counted, found.series != nil) {
		return objectiveReading{}, err
	}
	return found, err
}

// showsEndOfCurve reports whether the values at the end of an output include enough of a recorded series to tell its final values.
// isCounted says that the last value has no step of its own, and hasFinalValues that the parser has found some.
func showsEndOfCurve(shown, recorded []sweeps.Point, isCounted, hasFinalValues bool) bool {
	for n := 1; n <= min(len(shown), len(recorded)); n++ {
		i, p := len(recorded)-n, shown[len(shown)-n]
		if !sameValue(p, recorded[i]) {
			return false
		}
		if i == 0 || n > maxFinalValues {
			return true
		}
		// Steps that only count values are lower in an excerpt, so an equal step stems from a printed one.
		hasAdvanced := p.Step == recorded[i].Step && recorded[i].Step > recorded[i-1].Step
		endsOnCurve := n == 1 && !isCounted // otherwise, a parser that has seen only one step may take final values for points
		if hasAdvanced && (endsOnCurve || hasFinalValues) {
			return true
		}
	}
	return false
}
