package search

import (
	"regexp"
	"strings"

	"swath/sweeps"
)

var lengthName = regexp.MustCompile(`(?i)(^|[.+])((n|num|max|total|train|training)[_-]?)*(epochs?|steps|iters?|iterations|rounds)$`)

// LengthParameters returns the integer parameters whose names say that they set the training length, such as epochs or trainer.max_steps.
func LengthParameters(params sweeps.Params) map[string]int64 {
	lengths := map[string]int64{}
	for _, leaf := range params.Leaves() {
		if n, ok := sweeps.IntIfIntegral(leaf.Value).(int64); ok && lengthName.MatchString(leaf.Path) {
			lengths[leaf.Path] = n
		}
	}
	return lengths
}

// ReportsOncePerEpoch reports whether a complete trial with these length parameters has reported one value per epoch.
func ReportsOncePerEpoch(lengths map[string]int64, values int64) bool {
	for name, length := range lengths {
		if length == values && strings.Contains(strings.ToLower(name), "epoch") {
			return true
		}
	}
	return false
}

// curveLengths describes the curves of the complete trials.
type curveLengths struct {
	complete map[int]bool // the numbers of values after which a trial ended on its own
	step     float64      // the last step of the first complete trial
	// somePerEpoch and someNotPerEpoch record whether a trial did, or did not, report once per epoch. lastStepsDiffer records different last steps.
	somePerEpoch, someNotPerEpoch, lastStepsDiffer bool
	lacksEpochs                                    bool // a trial's lines had no epoch beside their step
}

func (l *curveLengths) add(t *trialCurve) {
	if l.complete == nil {
		l.complete = map[int]bool{}
		l.step = t.latest.step
	}
	l.complete[t.valueCount] = true
	l.lacksEpochs = l.lacksEpochs || t.latest.epochPosition.epoch == 0
	l.lastStepsDiffer = l.lastStepsDiffer || l.step != t.latest.step
	if !ReportsOncePerEpoch(t.Lengths, int64(t.latest.n)) {
		l.someNotPerEpoch = true
	} else if t.latest.step > float64(t.latest.n) {
		l.somePerEpoch = true
	}
}

// reportsOncePerEpoch reports whether trials report once per epoch, with a step that counts batches. The n-th values are then at equal
// progress, even if the batch size gives them different steps. The evidence is a parameter for the epochs, or complete trials
// that all have the same number of values but end at different steps. Printed epochs need no inference; see epochs.go.
func (l *curveLengths) reportsOncePerEpoch() bool {
	isInferred := (l.somePerEpoch && !l.someNotPerEpoch) || (l.lastStepsDiffer && len(l.complete) == 1)
	return isInferred && l.lacksEpochs
}

// HasProbablyFinished reports whether a trial has probably finished its training. No rule stops such a trial: that saves nothing, and loses
// what follows the last epoch, such as the test evaluation. A wrong guess is cheap, because the trial is checked again at its
// next value.
func (p *Pruner) HasProbablyFinished(trial int64) bool {
	t := p.trials[trial]
	if t == nil {
		return false
	}
	for _, length := range t.Lengths {
		if length > 0 && (length == int64(t.valueCount) || float64(length) == t.lastPoint.Progress()) {
			return true
		}
	}
	// Scripts with their own early stopping end after any number of values. If all of these lengths counted, no trial could be stopped.
	complete, n := p.lengths.complete, t.valueCount
	isUsualLength := complete[n] && !(complete[n-1] && complete[n+1])
	return t.hasResult || isUsualLength
}
