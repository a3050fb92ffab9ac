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

// trialTimes is how long the finished trials of a sweep took. Trials with several attempts do not count: the last attempt may have trained only the rest.
type trialTimes struct {
	Trials int64
	time   time.Duration // of all of them
}

// add adds a trial that has ended.
func (p *trialTimes) add(t *sweeps.Trial) {
	if t.State == sweeps.TrialFinished && !t.Reused() && t.Attempts() == 1 {
		p.Trials++
		p.time += t.Duration(t.Ended)
	}
}

// MeanTrial returns the mean time of a trial; 0 if none has finished.
func (p *trialTimes) MeanTrial() time.Duration {
	if p.Trials == 0 {
		return 0
	}
	return p.time / time.Duration(p.Trials)
}

// TrialTimesOf asks the coordinator how long the trials of a sweep took. An error is ignored, because the pace is only for an
// estimate.
func TrialTimesOf(ctx context.Context, cl *home.Client, id sweeps.SweepID) trialTimes {
	found, _, err := cl.QueryGroups(ctx, wire.Question{
		Sweeps: []string{string(id)}, Where: `state == "finished" && attempts == 1`, Agg: "count(), mean(duration_s)",
	})
	if err != nil || len(found.Groups) != 1 || len(found.Groups[0].Aggregates) != 2 {
		return trialTimes{}
	}
	count, mean := found.Groups[0].Aggregates[0], found.Groups[0].Aggregates[1]
	if !(count > 0 && mean >= 0) { // NaN if no trial has finished
		return trialTimes{}
	}
	return trialTimes{Trials: int64(count), time: sweepfile.DurationOf(count * mean)}
}

// eta estimates the time and the GPU hours that a sweep still takes.
type eta struct {
	left     time.Duration
	gpuHours float64 // 0 if no GPU is used, or the number is unknown
	guess    bool    // it rests on one trial
}

// Eta extrapolates from the trials that have ended, or else from those that run. It returns false if the rest cannot be estimated.
func (p trialTimes) Eta(st *sweeps.SweepStatus, f *sweepfile.SweepFile, at time.Time) (eta, bool) {
	guess := p.Trials == 0
	for _, t := range st.Running {
		if takes := f.ExpectedDuration(t, at); guess && takes > 0 {
			p.Trials++
			p.time += takes
		}
	}
	trial := p.MeanTrial().Seconds()
	if trial == 0 || st.Total < 0 || st.State != sweeps.SweepRunning {
		return eta{}, false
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
	o := eta{left: sweepfile.DurationOf(work / float64(max(st.Begun, 1))), gpuHours: work / 3600 * gpusOf(f.Spec, st.Running), guess: guess || p.Trials == 1}
	return o, o.left >= time.Second
}

// String tells the outlook, as in "about 1h30m left, 6.0 GPU hours".
func (o eta) String() string {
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

// EarlierTrialTimes asks the home, if there is one, how long the trials of the last sweep of this file took, and returns its name. Only trials count
// that are like those of the file: a shorter training, or another version of the program, does not tell.
func (a *Follower) EarlierTrialTimes(ctx context.Context, f *sweepfile.SweepFile) (so trialTimes, sweep string) {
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
		if !sweepfile.IsNumberedName(sw.Name, f.Spec.Name) || !f.IsHere(sw.Sweep) || f.ChangedSince(sw.Sweep) != "" {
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
