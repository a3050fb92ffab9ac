package progress

import (
	"context"
	"fmt"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// TrialTimes holds the durations of a sweep's finished trials. Trials with several attempts are excluded, because the
// last attempt may have resumed from a checkpoint.
type TrialTimes struct {
	Trials int64
	time   time.Duration // of all of them
}

// add adds a trial that has ended.
func (p *TrialTimes) add(t *sweeps.Trial) {
	if t.State == sweeps.TrialFinished && !t.Reused() && t.Attempts() == 1 {
		p.Trials++
		p.time += t.Duration(t.Ended)
	}
}

// MeanTrial returns the mean time of a trial; 0 if none has finished.
func (p *TrialTimes) MeanTrial() time.Duration {
	if p.Trials == 0 {
		return 0
	}
	return p.time / time.Duration(p.Trials)
}

// TrialTimesOf asks the coordinator for the durations of a sweep's trials. Errors are ignored, because the result is
// only used for an estimate.
func TrialTimesOf(ctx context.Context, cl *home.Client, id sweeps.SweepID) TrialTimes {
	found, _, err := cl.QueryGroups(ctx, wire.Question{
		Sweeps: []string{string(id)}, Where: `state == "finished" && attempts == 1`, Agg: "count(), mean(duration_s)",
	})
	if err != nil || len(found.Groups) != 1 || len(found.Groups[0].Aggregates) != 2 {
		return TrialTimes{}
	}
	count, mean := found.Groups[0].Aggregates[0], found.Groups[0].Aggregates[1]
	if !(count > 0 && mean >= 0) { // NaN if no trial has finished
		return TrialTimes{}
	}
	return TrialTimes{Trials: int64(count), time: sweepfile.SecondsToDuration(count * mean)}
}

// ETA is an estimate of a sweep's remaining time and GPU hours.
type ETA struct {
	left     time.Duration
	gpuHours float64 // 0 if no GPU is used, or the number is unknown
	guess    bool    // it rests on one trial
}

// ETA extrapolates from the ended trials, or else from the running ones. It returns false if no estimate is possible.
func (p TrialTimes) ETA(st *sweeps.SweepStatus, f *sweepfile.File, at time.Time) (ETA, bool) {
	guess := p.Trials == 0
	for _, t := range st.Running {
		if takes := f.ExpectedDuration(t, at); guess && takes > 0 {
			p.Trials++
			p.time += takes
		}
	}
	trial := p.MeanTrial().Seconds()
	if trial == 0 || st.Total < 0 || st.State != sweeps.SweepRunning {
		return ETA{}, false
	}
	work := trial * float64(st.Total-st.Counts.Ended()-st.Begun)
	for _, t := range st.Running {
		if !t.Started.IsZero() {
			work += max(0, trial-t.Duration(at).Seconds())
		}
	}
	if more := st.Begun - int64(len(st.Running)); more > 0 { // half done, on the average
		work += trial * float64(more) / 2
	}
	o := ETA{left: sweepfile.SecondsToDuration(work / float64(max(st.Begun, 1))), gpuHours: work / 3600 * gpusOf(f.Spec, st.Running), guess: guess || p.Trials == 1}
	return o, o.left >= time.Second
}

// String formats the estimate, as in "about 1h30m left, 6.0 GPU hours".
func (o ETA) String() string {
	s := fmt.Sprintf("about %s left", console.Duration(o.left.Round(time.Second)))
	if o.gpuHours >= 0.05 {
		s += fmt.Sprintf(", %.1f GPU hours", o.gpuHours)
	}
	if o.guess {
		s += ", if the others are like this trial"
	}
	return s
}

// gpusOf returns how many GPUs a trial uses. If the file does not mention GPUs, the number comes from a running trial.
func gpusOf(file *spec.Spec, running []*sweeps.Trial) float64 {
	if file.Resources.WantsGPU() {
		return file.Resources.GPUs
	}
	for _, t := range running {
		if t.Run != nil {
			return float64(len(t.Run.GPUs))
		}
	}
	return 0
}

// maxAsked is how many trials of an earlier sweep tell how long a trial takes.
const maxAsked = 1000

// EarlierTrialTimes returns the trial durations and the name of this file's last sweep in the home directory, if any.
// Only comparable trials count: shorter training runs and other versions of the program are excluded.
func (a *Follower) EarlierTrialTimes(ctx context.Context, f *sweepfile.File) (so TrialTimes, sweep string) {
	cl, err := a.Config.OnHome(ctx, home.ToRead)
	if err != nil || cl == nil {
		return so, ""
	}
	defer cl.Close()
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return so, ""
	}
	for _, sw := range all { // the latest first
		if !sweepfile.IsNumberedName(sw.Name, f.Spec.Name) || !f.OwnsSweep(sw.Sweep) || f.ChangedSince(sw.Sweep) != "" {
			continue
		}
		asked := 0
		err := cl.Trials(ctx, string(sw.ID), func(t *sweeps.Trial) bool {
			if f.Spec.Like(t.Params) {
				so.add(t)
			}
			asked++
			return asked < maxAsked
		})
		if err == nil && so.Trials > 0 {
			return so, sw.Name
		}
	}
	return so, ""
}
