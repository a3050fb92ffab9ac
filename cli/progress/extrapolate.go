package progress

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/proto/wire"
	"swath/sweeps"
)

// extrapolation is what a running trial's own progress predicts. Times are in seconds.
type extrapolation struct {
	secondsLeft     float64 // until the trial and its followers have ended
	followers       int64   // the trials that will continue it
	secondsPerTrial float64 // the mean duration of a trial of its chain, without interruptions
}

// extrapolate returns false if the trial's progress or speed is unknown.
func (p *TrialTimes) extrapolate(t *sweeps.Trial, f *sweepfile.File, at time.Time) (extrapolation, bool) {
	age := t.Duration(at).Seconds()
	if fixed := f.Spec.TrainTime.Seconds(); fixed > 0 {
		return extrapolation{secondsLeft: fixed - age, secondsPerTrial: fixed}, true
	}
	metric, expectedValues := p.progressMetric(t, f)
	if expectedValues == 0 {
		return extrapolation{}, false
	}

	// Progress is counted in values of the metric. interval is the seconds per value.
	chain := f.ChainOf(t)
	doneValues := float64(t.Metrics[metric].Count)
	interval := age / doneValues
	if curve := p.curves[t.LatestAttempt()]; curve.interval > 0 && curve.metric == metric {
		interval = curve.interval.Seconds()
		sinceLast := min(age, at.Sub(curve.last).Seconds())
		// The limits keep the estimate within one value of the truth if the trial stalls, or if its worker's clock differs.
		doneValues = min(max(doneValues, float64(curve.values)+sinceLast/interval), doneValues+1)
	} else if t.Attempts() > 1 || continuesTraining(t, f) {
		return extrapolation{}, false // its values include those of earlier training, but its age does not
	}
	chainSeconds := float64(expectedValues) * chain.Growth * interval
	return extrapolation{secondsLeft: chainSeconds - doneValues*interval, followers: chain.Successors, secondsPerTrial: chainSeconds / float64(chain.Predecessors+1+chain.Successors)}, true
}

func continuesTraining(t *sweeps.Trial, f *sweepfile.File) bool {
	return t.BuildsOnParent() || f.ChainOf(t).Predecessors > 0
}

// progressMetric returns a metric that measures a running trial's progress, and how many values it will have; 0 if there is none.
func (p *TrialTimes) progressMetric(t *sweeps.Trial, f *sweepfile.File) (metric string, expectedValues int64) {
	// The objective is preferred, because the number of values per step of other metrics may depend on the batch size.
	metric = f.Spec.Objective.Name
	expectedValues = f.ExpectedValueCount(t)
	if expectedValues > 0 && t.Metrics[metric].Count > 0 {
		return metric, expectedValues
	}
	if p.valueCounts[metric] < 2 {
		for _, name := range slices.Sorted(maps.Keys(p.valueCounts)) {
			if p.valueCounts[name] > p.valueCounts[metric] {
				metric = name
			}
		}
	}
	done, expectedValues := t.Metrics[metric].Count, p.valueCounts[metric]
	if done == 0 || expectedValues < 2 || done > expectedValues || continuesTraining(t, f) {
		return "", 0
	}
	return metric, expectedValues
}

// curveTiming is the rate at which a trial reports a metric. Values keep their timestamps when a trial resumes or continues another one.
type curveTiming struct {
	metric    string
	values    int64
	interval  time.Duration // between two values; 0 if unknown
	last      time.Time     // of the last value
	fetchTime time.Time
}

const (
	// timingInterval is the minimum time between two requests for a trial's curve. A new trial waits that long for the first one, so that
	// sweeps of short trials make none.
	timingInterval = 10 * time.Second
	maxTimedTrials = 16
	maxTimedValues = 10_000 // per curve
)

// FetchCurveTimings fetches the timestamps of the running trials' values. Errors are ignored, because the result is only used for an estimate.
func (p *TrialTimes) FetchCurveTimings(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, f *sweepfile.File, at time.Time) {
	p.updateCurveTimings(st, f, at, func(t *sweeps.Trial, metric string) (points []sweeps.Point) {
		_ = cl.Series(home.WithoutRetry(ctx), string(st.ID), metric, strconv.FormatInt(t.Index, 10), func(piece wire.SeriesPiece) bool {
			points = append(points, piece.Points...)
			return true
		})
		return points
	})
}

// updateCurveTimings measures the curves that have grown.
func (p *TrialTimes) updateCurveTimings(st *sweeps.SweepStatus, f *sweepfile.File, at time.Time, readCurve func(t *sweeps.Trial, metric string) []sweeps.Point) {
	curves := map[sweeps.AttemptRef]curveTiming{}
	for _, t := range st.Running {
		if t.Duration(at) < timingInterval || len(curves) == maxTimedTrials {
			continue
		}
		curve := p.curves[t.LatestAttempt()]
		metric, expectedValues := p.progressMetric(t, f)
		isStale := t.Metrics[metric].Count != curve.values && at.Sub(curve.fetchTime) >= timingInterval
		if isStale && expectedValues > 0 && expectedValues <= maxTimedValues {
			var times []time.Time
			for _, point := range readCurve(t, metric) {
				times = append(times, point.Time)
			}
			curve = measureCurveTiming(t, metric, times, at)
		}
		curves[t.LatestAttempt()] = curve
	}
	p.curves = curves
}

// measureCurveTiming measures the interval between the values that were reported at times.
// It prefers the values of the running attempt, because earlier ones may be from another machine. It uses their mean interval,
// because buffered output arrives in bursts. For earlier values it uses the median, which ignores interruptions.
func measureCurveTiming(t *sweeps.Trial, metric string, times []time.Time, at time.Time) curveTiming {
	if len(times) == 0 {
		return curveTiming{fetchTime: at}
	}
	curve := curveTiming{metric: metric, values: int64(len(times)), last: times[len(times)-1], fetchTime: at}
	inherited := slices.IndexFunc(times, t.Started.Before)
	if inherited < 0 {
		inherited = len(times)
	}
	switch own := time.Duration(len(times) - inherited); { // a count, converted for the divisions
	case inherited == 0:
		curve.interval = min(curve.last.Sub(t.Started), t.Duration(at)) / own // the worker's clock may be ahead
	case own > 1: // the first one is excluded, because the attempt may have resumed within an epoch
		curve.interval = curve.last.Sub(times[inherited]) / (own - 1)
	case inherited > 2, inherited == 2 && t.Attempts() <= 2: // a single interval of several attempts may be an interruption
		var intervals []time.Duration
		for i := 1; i < inherited; i++ {
			intervals = append(intervals, times[i].Sub(times[i-1]))
		}
		slices.Sort(intervals)
		curve.interval = intervals[(len(intervals)-1)/2]
	}
	return curve
}
