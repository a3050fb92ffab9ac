package progress

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/proto/wire"
	"swath/sweeps"
)

// TrialTimes holds the durations of a sweep's finished trials. Trials with several attempts are excluded, because the
// last attempt may have resumed from a checkpoint.
type TrialTimes struct {
	Trials int64
	total  time.Duration // of all of them
	// valueCounts is, by metric, how many values a complete trial reports; 0 if the trials differ. It turns the values of a running
	// trial into a fraction of its work.
	valueCounts map[string]int64
	curves      map[sweeps.AttemptRef]curveTiming // of running trials; see FetchCurveTimings
}

// add adds a trial that has ended.
func (p *TrialTimes) add(t *sweeps.Trial) {
	if t.State == sweeps.TrialFinished && !t.IsReused() && t.Attempts() == 1 {
		p.Trials++
		p.total += t.Duration(t.Ended)
		p.addValueCounts(t)
	}
}

func (p *TrialTimes) addValueCounts(t *sweeps.Trial) {
	if t.Outcome.Class == sweeps.ClassStopped {
		return
	}
	if p.valueCounts == nil {
		p.valueCounts = map[string]int64{}
	}
	for name, s := range t.Metrics {
		if n, seen := p.valueCounts[name]; !seen {
			p.valueCounts[name] = s.Count
		} else if n != s.Count {
			p.valueCounts[name] = 0
		}
	}
}

// MeanDuration returns the mean time of a trial; 0 if none has finished.
func (p *TrialTimes) MeanDuration() time.Duration {
	if p.Trials == 0 {
		return 0
	}
	return p.total / time.Duration(p.Trials)
}

// TrialTimesOf asks the coordinator for the durations of a sweep's trials. Errors are ignored, because the result is
// only used for an estimate.
func TrialTimesOf(ctx context.Context, cl *home.Client, id sweeps.SweepID) TrialTimes {
	const where, sample = `state == "finished" && attempts == 1`, 20
	found, _, err := cl.QueryGroups(ctx, wire.Question{Sweeps: []string{string(id)}, Where: where, Agg: "count(), mean(duration_s)"})
	if err != nil || len(found.Groups) != 1 || len(found.Groups[0].Aggregates) != 2 {
		return TrialTimes{}
	}
	count, mean := found.Groups[0].Aggregates[0], found.Groups[0].Aggregates[1]
	if !(count > 0 && mean >= 0) { // NaN if no trial has finished
		return TrialTimes{}
	}
	times := TrialTimes{Trials: int64(count), total: sweepfile.SecondsToDuration(count * mean)}
	_, _, _ = cl.QueryTrials(ctx, string(id), where, "-index", sample, func(t *sweeps.Trial) bool {
		times.addValueCounts(t)
		return true
	})
	return times
}

// ETA is an estimate of a sweep's remaining time and GPU hours.
type ETA struct {
	timeLeft time.Duration
	gpuHours float64 // 0 if no GPU is used, or the number is unknown
	isRough  bool    // it rests on at most one finished trial
}

// ETA estimates the remaining time. Each running trial is extrapolated from its own progress, and counts toward the mean time of the
// trials to come: the trials that finish first are the short ones. It returns false if no estimate is possible.
func (p TrialTimes) ETA(st *sweeps.SweepStatus, f *sweepfile.File, at time.Time) (ETA, bool) {
	isHeldUp := st.IsWaiting() || st.AllWarnings.Has(sweeps.WarnSetAside) || st.AllWarnings.Has(sweeps.WarnSilent)
	if st.Total < 0 || st.State != sweeps.SweepRunning || isHeldUp {
		return ETA{}, false
	}
	meanFinished := p.MeanDuration()
	timedTrials := float64(p.Trials)
	timedSeconds := p.total.Seconds()
	var remaining, unknownAges []float64 // in seconds: what is left of running trials, and the age of those without known progress
	unstarted := st.Total - st.Counts.Ended() - st.Begun
	for _, t := range st.Running {
		if t.Started.IsZero() {
			continue
		}
		age := t.Duration(at)
		e, ok := p.extrapolate(t, f, at)
		if !ok && p.Trials > 0 && age > meanFinished {
			e, ok = extrapolation{secondsPerTrial: age.Seconds()}, true // at least
		}
		if !ok {
			unknownAges = append(unknownAges, age.Seconds())
			continue
		}
		timedTrials++
		timedSeconds += e.secondsPerTrial
		unstarted -= e.followers
		remaining = append(remaining, max(0, e.secondsLeft))
	}
	// The trials of a chain differ in length, so only the progress of a running one tells what is left.
	if timedSeconds == 0 || (f.Spec.Continue != "" && len(remaining) == 0) {
		return ETA{}, false
	}

	// Add up the remaining work, and divide it among the slots.
	meanSeconds := timedSeconds / timedTrials
	for _, age := range unknownAges {
		remaining = append(remaining, max(0, meanSeconds-age))
	}
	slots := float64(max(st.Begun, 1))
	pending := float64(max(0, unstarted))
	work := meanSeconds * (pending + float64(max(0, st.Begun-int64(len(remaining))))/2) // unlisted running trials are half done on average
	for _, r := range remaining {
		work += r
	}
	left := work / slots
	if len(remaining) > 0 { // a trial cannot be split between slots
		left = max(left, slices.Max(remaining), slices.Min(remaining)+meanSeconds*math.Ceil(pending/slots))
	}
	eta := ETA{timeLeft: sweepfile.SecondsToDuration(left), gpuHours: work / 3600 * gpusPerTrial(f, st.Running), isRough: p.Trials < 2}
	return eta, eta.timeLeft >= time.Second
}

// String formats the estimate, as in "about 1h30m left, 6.0 GPU hours".
func (o ETA) String() string {
	s := fmt.Sprintf("about %s left", console.Duration(o.timeLeft.Round(time.Second)))
	if o.gpuHours >= 0.05 {
		s += fmt.Sprintf(", %.1f GPU hours", o.gpuHours)
	}
	if o.isRough {
		s += " (rough estimate)"
	}
	return s
}

// gpusPerTrial returns how many GPUs a trial uses on average. If the file does not mention GPUs, the number comes from a running trial.
func gpusPerTrial(f *sweepfile.File, running []*sweeps.Trial) float64 {
	if f.Spec.TrialResources().WantsGPU() {
		return f.MeanGPUs()
	}
	for _, t := range running {
		if t.Run != nil {
			return float64(len(t.Run.GPUs))
		}
	}
	return 0
}

// maxEarlierTrials is how many trials of an earlier sweep are used to estimate the trial time.
const maxEarlierTrials = 1000

// EarlierTrialTimes returns the trial durations and the name of this file's last sweep in the home directory, if any.
// Only comparable trials count: shorter training runs and other versions of the program are excluded.
func (a *Follower) EarlierTrialTimes(ctx context.Context, f *sweepfile.File) (times TrialTimes, sweep string) {
	cl, err := a.Config.ConnectToHome(ctx, home.ToRead)
	if err != nil || cl == nil {
		return times, ""
	}
	defer cl.Close()
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return times, ""
	}
	for _, sw := range all { // the latest first
		if !sweepfile.IsNumberedName(sw.Name, f.Spec.Name) || !f.OwnsSweep(sw.Sweep) || f.ChangesToContinue(ctx, cl, sw, false).ReasonToStartAnew(sweeps.ActionContinue) != "" {
			continue
		}
		asked := 0
		err := cl.Trials(ctx, string(sw.ID), func(t *sweeps.Trial) bool {
			if f.Spec.CoversParams(t.Params) {
				times.add(t)
			}
			asked++
			return asked < maxEarlierTrials
		})
		if err == nil && times.Trials > 0 {
			return times, sw.Name
		}
	}
	return times, ""
}
