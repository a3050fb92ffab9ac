package search

import (
	"cmp"
	"math"
	"slices"

	"swath/sweeps"
)

// A line may have an epoch beside its step. As long as the trials of a sweep take equally many steps for an epoch, the steps are the finer
// measure of progress. Once they disagree, as with different batch sizes, trials are compared by epoch.

// epochSteps is the range of the steps that trials have reported in an epoch.
type epochSteps struct{ epoch, first, last float64 }

// epochTable records whether steps and epochs order the values of all trials alike.
type epochTable struct {
	epochs   []epochSteps // sorted
	disagree bool
}

func (e *epochTable) add(epoch, step float64) {
	i, has := slices.BinarySearchFunc(e.epochs, epoch, func(s epochSteps, epoch float64) int { return cmp.Compare(s.epoch, epoch) })
	if !has {
		e.epochs = slices.Insert(e.epochs, i, epochSteps{epoch, step, step})
	}
	own := &e.epochs[i]
	own.first = min(own.first, step)
	own.last = max(own.last, step)
	// At equal steps, one script may already count the next epoch.
	overlapsEarlier := i > 0 && e.epochs[i-1].last > step
	overlapsLater := i+1 < len(e.epochs) && e.epochs[i+1].first < step
	e.disagree = e.disagree || overlapsEarlier || overlapsLater
}

// epochPosition is where a value lies among the epochs of its trial.
type epochPosition struct {
	epoch  float64 // plus one; 0 if no line has had one
	number int     // of the value in its epoch, from 1
	// perEpoch is how many values the trial has in an epoch. Its samples share it, because it is 0 until the first epoch has ended.
	perEpoch *int
}

// next returns the place of the point after this one.
func (e epochPosition) next(point sweeps.Point) epochPosition {
	if e.perEpoch == nil {
		e.perEpoch = new(int)
	}
	if point.LineEpoch == 0 || point.LineEpoch == e.epoch {
		e.number++
		return e
	}
	if *e.perEpoch == 0 && e.epoch > 0 {
		*e.perEpoch = e.number
		if math.Abs(point.LineEpoch-e.epoch) < 1 { // epochs with fractions need no subdivision
			*e.perEpoch = 1
		}
	}
	return epochPosition{point.LineEpoch, 1, e.perEpoch}
}

// progress returns the epoch, less the part of it that follows the value. It is negative infinity as long as that is unknown.
func (e epochPosition) progress() float64 {
	if e.perEpoch == nil || *e.perEpoch == 0 {
		return math.Inf(-1)
	}
	// One is subtracted for the offset in e.epoch, and one to get to the epoch's start.
	return e.epoch - 2 + min(float64(e.number)/float64(*e.perEpoch), 1)
}

// comparesByEpoch reports whether progress is the epoch instead of the step.
func (p *Pruner) comparesByEpoch() bool { return p.epochs.disagree && !p.comparesByCount() }

// recordEpoch records the epoch of a point.
func (p *Pruner) recordEpoch(point sweeps.Point) {
	if point.LineEpoch == 0 || p.epochs.disagree {
		return
	}
	p.epochs.add(point.LineEpoch, float64(point.Step))
	if p.epochs.disagree {
		p.clearValueCache()
	}
}
