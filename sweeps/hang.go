package sweeps

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// A trial that hangs looks like one that works: its process lives. This file judges it by its own pace and by the finished trials. To stop an
// honest trial is worse than to wait for a hung one, so a report needs less evidence than a stop.

// HangMinute is the unit of the times in these rules. Black-box tests shorten it.
var HangMinute = time.Minute

const (
	minMinutesToReport = 5
	minMinutesToStop   = 30 // also to report a trial whose interval is unknown
	minValuesToStop    = 3
	hangFactor         = 10 // of the trial's own interval, and of the longest finished trial
)

// Activity is what a worker measures of a running attempt. Its times count only while the machine is awake.
type Activity struct {
	Ref     AttemptRef
	Age     time.Duration // since the agent started or adopted the attempt
	Silence time.Duration // since the attempt last printed or reported something
}

// ActivityInterval is how often a worker measures the activity.
func ActivityInterval() time.Duration { return HangMinute / 2 }

// FinishedTrials summarizes the finished trials of a sweep.
type FinishedTrials struct {
	longest  time.Duration             // of all lengths, because any of them may have had a long quiet phase
	complete map[string]completeTrials // by their printed length
}

// completeTrials are the finished trials of one planned length that were not stopped early.
type completeTrials struct {
	length       PlannedLength
	fewestValues valueCounts
}

// valueCounts has a number of values by metric.
type valueCounts map[string]int64

// lowerTo returns the lower count of each metric, and may change the receiver. A nil receiver stands for no trial.
func (c valueCounts) lowerTo(other valueCounts) valueCounts {
	if c == nil {
		return maps.Clone(other)
	}
	for name, count := range c {
		c[name] = min(count, other[name])
	}
	return c
}

// Add counts a trial if it has finished.
func (f *FinishedTrials) Add(t *Trial, length PlannedLength) {
	if t.State != TrialFinished {
		return
	}
	f.longest = max(f.longest, t.Duration(t.Ended))
	if !t.Outcome.OK() {
		return
	}
	if f.complete == nil {
		f.complete = map[string]completeTrials{}
	}
	counts := valueCounts{}
	for name, m := range t.Metrics {
		counts[name] = m.Count
	}
	key := fmt.Sprint(length)
	f.complete[key] = completeTrials{length, f.complete[key].fewestValues.lowerTo(counts)}
}

// expectedValues returns how many values a complete training of a length has at least; nil if no trial shows that. In a search over the
// length, few trials share one, so the next shorter length stands in. Longer trials can only lower the result: if one has fewer values, the
// script has its own early stopping.
func (f FinishedTrials) expectedValues(length PlannedLength) valueCounts {
	var nearest *completeTrials
	for _, key := range slices.Sorted(maps.Keys(f.complete)) {
		c := f.complete[key]
		if c.length.IsAtMost(length) && (nearest == nil || nearest.length.IsAtMost(c.length)) {
			nearest = &c
		}
	}
	if nearest == nil {
		return nil
	}
	return f.fewestValuesFrom(nearest.length)
}

// fewestValuesFrom returns the fewest values of the complete trials that have at least a length; nil if there is none.
func (f FinishedTrials) fewestValuesFrom(length PlannedLength) (fewest valueCounts) {
	for _, c := range f.complete {
		if length.IsAtMost(c.length) {
			fewest = fewest.lowerTo(c.fewestValues)
		}
	}
	return fewest
}

// Pace describes how a running attempt has advanced. Its maps are immutable.
type Pace struct {
	Activity
	metrics map[string]Summary
	// updates counts, by metric, the measurements that found new values. A script that buffers its output prints many values at once.
	updates     map[string]int64
	lastAdvance time.Duration // the age at which a step last changed
}

// Update returns the pace after another measurement.
func (p Pace) Update(a Activity, metrics map[string]Summary) Pace {
	if a.Age < p.Age { // another agent has adopted the attempt
		p = Pace{}
	}
	next := Pace{Activity: a, metrics: metrics, updates: map[string]int64{}, lastAdvance: p.lastAdvance}
	for name, m := range metrics {
		before := p.metrics[name]
		next.updates[name] = p.updates[name]
		switch {
		case p.Age == 0: // the values are from before the first measurement, as after a restart of the coordinator
			next.updates[name] = min(m.Count, int64(a.Age/ActivityInterval()))
		case m.Count != before.Count:
			next.updates[name]++
		}
		if before.Count == 0 || m.LastStep != before.LastStep {
			next.lastAdvance = a.Age - a.Silence
		}
	}
	return next
}

// SinceLastStep returns for how long no step has advanced.
func (p Pace) SinceLastStep() time.Duration { return p.Age - p.lastAdvance }

// MayHang reports whether the attempt has stood still for so long that the finished trials are worth reading.
func (p Pace) MayHang() bool { return p.SinceLastStep() >= minMinutesToReport*HangMinute }

// longestSeries returns the metric with the most values; "" if there is none.
func longestSeries(metrics map[string]Summary) (longest string) {
	for name, m := range metrics {
		most := metrics[longest].Count
		if m.Count > most || (m.Count == most && name < longest) {
			longest = name
		}
	}
	return longest
}

// overdueAfter returns the pause that is too long for the pace of a metric.
func (p Pace) overdueAfter(metric string) time.Duration {
	least := minMinutesToReport * HangMinute
	if p.updates[metric] < 2 { // the first value may precede the training
		least = minMinutesToStop * HangMinute
	}
	return max(least, hangFactor*p.lastAdvance/time.Duration(max(1, p.updates[metric])))
}

// IsSilent reports whether the attempt's silence is worth a report. Trials of its sweep have continued after a silence of longestPause.
func (p Pace) IsSilent(longestPause time.Duration) bool {
	return p.Silence >= max(p.overdueAfter(longestSeries(p.metrics)), 2*longestPause)
}

// IsStuck reports whether the attempt is worth a report although it may still print.
func (p Pace) IsStuck(f FinishedTrials) bool {
	isOverlong := f.longest > 0 && p.Age >= hangFactor*f.longest
	return isOverlong && p.SinceLastStep() >= p.overdueAfter(longestSeries(p.metrics))
}

// IsHung reports whether the attempt has broken off in the middle of its training. A script may also end its training early, and then evaluate,
// so the silence must also far exceed longestPause.
func (p Pace) IsHung(f FinishedTrials, length PlannedLength, longestPause time.Duration, objective string) bool {
	expected := f.expectedValues(length)
	// The objective is the best measure of progress, because the number of other values often depends on the batch size.
	curve := objective
	if expected[objective] <= minValuesToStop {
		curve = longestSeries(p.metrics)
	}
	isIncomplete := func(metric string) bool { return p.metrics[metric].Count < expected[metric] }
	brokeOff := p.metrics[curve].Count >= minValuesToStop && isIncomplete(curve) && isIncomplete(objective)
	return brokeOff && p.Silence > max(minMinutesToStop*HangMinute, p.overdueAfter(curve), 3*longestPause, f.longest)
}

// IsHungRetry reports whether the retry of a crash is worth a stop, although it may not be in mid-training. Its sweep would have ended without
// it, so a report is enough. But the trial may only have met an outage, and a restart of the coordinator forgets longestPause. So it must
// also have stood still for longer than any finished trial or past attempt of its own ran, quiet phases included. Silence alone proves
// nothing beside only shorter trials, or after a transient error, whose retry may come when few trials have finished.
func (p Pace) IsHungRetry(f FinishedTrials, length PlannedLength, longestPause time.Duration, past []PastAttempt) bool {
	longest := f.longest
	for _, a := range past {
		if !a.Started.IsZero() {
			longest = max(longest, a.Ended.Sub(a.Started))
		}
	}
	hasPeer := f.fewestValuesFrom(length) != nil
	metOutage := len(past) > 0 && past[len(past)-1].Outcome.IsTransient()
	isReported := (hasPeer && !metOutage && p.IsSilent(longestPause)) || p.IsStuck(f)
	return isReported && p.SinceLastStep() > longest
}
