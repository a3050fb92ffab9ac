package upload

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// An attempt that resumes should end like a plain run: one with the same parameters that was never interrupted.
// This file reports what the attempt's output shows to the
// contrary. It does not guess at what the output cannot show, such as a schedule; the coordinator flags every continued trial for that.
// The coordinator also adds the command that reruns the trial.

const continueCountingHint = "make the script load its checkpoint, continue counting from its step, and stop at the total length"

// resumedCurve is a metric's curve before and after a resume.
type resumedCurve struct {
	inheritedPoints []exec.PlacedPoint // inherited with the checkpoint
	newPoints       []exec.PlacedPoint // reported by the attempt
}

// resumedCurveOf returns the curve of a metric of the attempt, which has ended. It is empty if it cannot be read.
func (at *Attempt) resumedCurveOf(metric string, r restoreRecord, read exec.Position) resumedCurve {
	end := at.currentMoment()
	end.Step, end.Finished = noStep, true
	before, err := at.Output.CurveAt(metric, exec.Moment{Report: r.Report, Step: math.MinInt64}, time.Time{})
	var all []exec.PlacedPoint
	if err == nil {
		all, err = at.Output.CurveAt(metric, end, time.Now())
	}
	if err != nil {
		at.Log.Warn("cannot read the attempt's metrics", "err", err)
		return resumedCurve{}
	}
	kept := 0
	if _, replaced := read.Resumed.Restarted[metric]; !replaced {
		for kept < min(len(before), len(all)) && before[kept].Place == all[kept].Place && cmp.Compare(before[kept].Value, all[kept].Value) == 0 {
			kept++
		}
	}
	return resumedCurve{before, all[kept:]}
}

// changeAtCheckpoint is how far the training had moved the metric at the checkpoint. If there was only one value, the attempt's first step stands in.
func (c resumedCurve) changeAtCheckpoint() float64 {
	switch {
	case len(c.inheritedPoints) > 1:
		return c.inheritedPoints[len(c.inheritedPoints)-1].Value - c.inheritedPoints[0].Value
	case len(c.newPoints) > 1:
		return c.newPoints[1].Value - c.newPoints[0].Value
	}
	return 0
}

// repeatsInheritedValues reports whether the attempt reproduced the earlier values, up to the noise of a run that is not deterministic.
func (c resumedCurve) repeatsInheritedValues() bool {
	const tolerance = 0.1
	n := min(len(c.inheritedPoints), len(c.newPoints))
	for i := range n {
		if deviation := math.Abs(c.newPoints[i].Value - c.inheritedPoints[i].Value); !(deviation <= tolerance*math.Abs(c.changeAtCheckpoint())) {
			return false
		}
	}
	// A constant curve is the same with and without the checkpoint.
	return n > 0 && (len(c.inheritedPoints) == 1 || slices.ContainsFunc(c.inheritedPoints, func(p exec.PlacedPoint) bool { return p.Value != c.inheritedPoints[0].Value }))
}

// startsFromTrainedModel reports whether the attempt's first values are all closer to those of a trained model than to those of a new one.
func (c resumedCurve) startsFromTrainedModel() bool {
	const first = 5 // a single one may be noise, and later ones may overfit
	if len(c.inheritedPoints) == 0 || len(c.newPoints) == 0 || c.changeAtCheckpoint() == 0 {
		return false
	}
	return !slices.ContainsFunc(c.newPoints[:min(first, len(c.newPoints))], func(p exec.PlacedPoint) bool {
		return !((p.Value-c.inheritedPoints[0].Value)/c.changeAtCheckpoint() > 0.5)
	})
}

// mayHaveLoadedCheckpoint reports whether a script that counted from the beginning may have trained on top of its checkpoint. One that was given
// the checkpoint must show that it did not. Most others ignore their directory, so they must show that they did.
func (at *Attempt) mayHaveLoadedCheckpoint(r restoreRecord, curves ...resumedCurve) bool {
	if at.Task.Trainer != "" || r.Largest == 0 {
		return false
	}
	return slices.ContainsFunc(curves, func(c resumedCurve) bool {
		return !c.repeatsInheritedValues() && (r.Passed || c.startsFromTrainedModel())
	})
}

// hasReplacedCurves reports whether the attempt's values have replaced the inherited curves.
func (at *Attempt) hasReplacedCurves(r restoreRecord, read exec.Position) bool {
	if r.Inherited {
		return read.Resumed.ProvesRestart(at.Task.Objective)
	}
	return read.Resumed.StartedOver(at.Task.Objective)
}

// replacedCurves returns the curves that show that.
func (at *Attempt) replacedCurves(r restoreRecord, read exec.Position) (curves []resumedCurve) {
	metrics := []string{at.Task.Objective}
	if _, restarted := read.Resumed.Restarted[at.Task.Objective]; !restarted {
		metrics = slices.DeleteFunc(slices.Sorted(maps.Keys(read.Resumed.Restarted)), func(m string) bool { return read.Resumed.Restarted[m] < 2 })
	}
	for _, metric := range metrics {
		curves = append(curves, at.resumedCurveOf(metric, r, read))
	}
	return curves
}

// warnOfRestart warns about an attempt whose values have replaced the inherited curves.
func (at *Attempt) warnOfRestart(r restoreRecord, out sweeps.Outcome, read exec.Position) {
	curves := at.replacedCurves(r, read)
	epochs := trainingLength(numericParams(at.Params), "epoch")
	isRemainder := func(c resumedCurve) bool {
		return out.OK() && float64(len(c.inheritedPoints)+len(c.newPoints)) == epochs
	}
	loaded := at.mayHaveLoadedCheckpoint(r, curves...)
	if r.Inherited {
		at.warn(sweeps.WarnNotContinued,
			"counted its steps from the beginning instead of continuing another trial: the script ignored the checkpoint, or trained for the full length again", r.resumeHint(loaded))
	}
	switch {
	case r.Inherited && (loaded || at.Task.AdjustsParameters): // WarnNotContinued suffices; a population cannot do without its checkpoints
	case !loaded: // beside WarnNotContinued, this tells the coordinator that the trial is a plain run
		at.warn(sweeps.WarnRestarted, "did not resume from its checkpoint: it trained from the beginning, and its earlier values were replaced", r.resumeHint(false))
	case slices.ContainsFunc(curves, isRemainder):
		at.warn(sweeps.WarnRestarted, "counted its remaining epochs from the beginning after it resumed, so its earlier values were replaced", continueCountingHint)
	default:
		at.warnOfLongerTraining("it got its checkpoint, and then counted its steps from the beginning", slices.ContainsFunc(curves, resumedCurve.startsFromTrainedModel))
	}
}

// warnOfLongerTraining reports what was observed, and whether the output shows that the script has loaded its checkpoint.
func (at *Attempt) warnOfLongerTraining(observed string, hasLoaded bool) {
	at.warn(sweeps.WarnDiscontinuous, "may have trained longer than a plain run: "+observed, continueCountingHint)
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	at.hasLoadedCheckpoint = hasLoaded
}

// resumeHint says how to make a script resume that counted from the beginning.
func (r restoreRecord) resumeHint(loaded bool) string {
	switch {
	case loaded || r.Passed:
		return continueCountingHint
	case r.Asked:
		return "none of the restored files was recognized as the checkpoint; name it in the report file, or give the macro a pattern that matches it"
	}
	return "pass the checkpoint to the script if it has an option for that, as in `resume_from_checkpoint: {value: \"${resume}\"}`"
}

// warnOfWrongLength warns if a successful attempt that kept the inherited curves trained for another length than a plain run.
func (at *Attempt) warnOfWrongLength(r restoreRecord, read exec.Position) {
	objective := at.Task.Objective
	params := numericParams(at.Params)
	if r.Inherited && at.Task.ContinuesTrials && read.Resumed.Line > 0 && read.Has(objective) && !read.Resumed.Joined[objective] {
		at.warn(sweeps.WarnDiscontinuous, "has only the result of the shorter trial that it continued, because it reported no new "+objective, continueCountingHint)
	}
	c := at.resumedCurveOf(objective, r, read)
	if length, end := c.extraTrainingLength(params); length != "" {
		at.warnOfLongerTraining(fmt.Sprintf("after it resumed, it counted up to %.10g, although %s=%.10g", end, length, params[length]), true)
		return
	}
	var observed string
	if name, length := at.restartedCounter(r, params); name != "" {
		observed = fmt.Sprintf("it got its checkpoint at about %s %d, and then counted from the beginning up to %s=%.10g", name, r.Counters[name].Last, length, params[length])
	} else if c.hasFullLength(trainingLength(params, "epoch")) {
		observed = fmt.Sprintf("it got its checkpoint after %d values of %s, and then reported %d more, one for every epoch", len(c.inheritedPoints), objective, len(c.newPoints))
	}
	switch {
	case observed == "": // the length looks right
	case at.mayHaveLoadedCheckpoint(r, c):
		at.warnOfLongerTraining(observed, c.startsFromTrainedModel())
	default:
		at.warn(sweeps.WarnRestarted, "did not resume from its checkpoint: "+observed, r.resumeHint(false))
	}
}

// hasFullLength reports whether an attempt without steps reported a value for every epoch of the whole training. Extra evaluations at
// the start and the end, or several values in each epoch, must not explain that.
func (c resumedCurve) hasFullLength(epochs float64) bool {
	const extra = 3
	return len(c.inheritedPoints) > extra && len(c.inheritedPoints) < len(c.newPoints) && float64(len(c.newPoints)) == epochs && c.newPoints[0].Place == protocol.Nowhere
}

// extraTrainingLength returns the length parameter that the script trained for on top of its checkpoint, and where it ended; empty for none.
// For example, with epochs=10, a script resumes after epoch 4 and reports epochs 5 to 14.
func (c resumedCurve) extraTrainingLength(params map[string]float64) (name string, end float64) {
	if len(c.inheritedPoints) == 0 || len(c.newPoints) == 0 {
		return "", 0
	}
	// Positions are epochs if both the parameters and the output have them, and otherwise steps.
	name = lengthParameter(params, "epoch")
	position := func(p exec.PlacedPoint) float64 { return p.Place.Epoch }
	if name == "" || position(c.newPoints[0]) < 0 {
		position = func(p exec.PlacedPoint) float64 { return p.Place.Step }
		for _, unit := range unitPattern().FindAllString(counterUnits, -1) {
			if other := lengthParameter(params, unit); params[other] > params[name] {
				name = other
			}
		}
	}

	length := params[name]
	start := position(c.newPoints[0])
	end = position(c.newPoints[len(c.newPoints)-1])
	gap := 0.0 // between two reports
	for _, p := range slices.Backward(c.newPoints) {
		gap = end - position(p)
		if gap != 0 {
			break
		}
	}
	isUnknown := name == "" || gap <= 0 || start < 0
	trainedLength := end - start + gap
	if isUnknown || end <= length || math.Abs(trainedLength-length) >= gap {
		return "", 0
	}
	// A plain run ends at a multiple of the length if it counts in a smaller unit, from one or from zero.
	if math.Mod(end, length) < gap || math.Mod(end-position(c.inheritedPoints[0])+gap, length) < gap {
		return "", 0
	}
	return name, end
}

func numericParams(params sweeps.Params) map[string]float64 {
	numbers := map[string]float64{}
	for _, leaf := range params.Leaves() {
		switch v := leaf.Value.(type) {
		case int64:
			numbers[leaf.Path] = float64(v)
		case float64:
			if !math.IsNaN(v) && !math.IsInf(v, 0) {
				numbers[leaf.Path] = v
			}
		}
	}
	return numbers
}

// trainingLength returns the length of the training in a unit; 0 if no parameter gives it.
func trainingLength(params map[string]float64, unit string) float64 {
	return params[lengthParameter(params, unit)]
}
