package sweeps

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"swath/internal/bytesize"
	"swath/internal/plural"
)

// This file is the policy of `gpus: auto`. The first trial runs alone to its end. Each step then multiplies the trials on a GPU, as far as there is
// room for the largest trial so far, and is kept if they progress faster together. The evidence is the rate of one trial before and after the
// step. If trials report too few values for that, their durations stand in, although those also depend on the parameters.

const (
	maxTrialsPerGPU = 16
	minStepGain     = 1.2
	roomMargin      = 1.25 // a later trial may be larger
	// Processes take turns on a GPU, so they can fill only its idle time.
	maxUtilizationToTry = 100 / minStepGain
	durationsPerVerdict = 4
)

// Footprint is what an attempt has taken of its machine. A number is 0 if it is not known.
type Footprint struct {
	GPUMemory   float64 `json:"gpu_memory,omitempty"`  // the peak, in GiB
	Memory      float64 `json:"memory,omitempty"`      // likewise
	Cores       float64 `json:"cores,omitempty"`       // the mean
	Utilization float64 `json:"utilization,omitempty"` // the mean of its GPU, in percent
	// ReadBack has some models that it saved and then loaded, and that swath would repair a collision of. UnwatchedFile is any other file that
	// it has used in that way. If its reads are not recorded, ReadBack has all that it wrote.
	ReadBack      []string `json:"read_back,omitempty"`
	UnwatchedFile string   `json:"unwatched_file,omitempty"`
}

// GPURoom is what the trials on one GPU may take together.
type GPURoom struct {
	GPUMemory, Memory, Cores float64 // as in Footprint
	// Trials bounds their number for other reasons, and Reason names the one that applies.
	Trials int
	Reason string
}

// LimitTo lowers the number of trials.
func (r *GPURoom) LimitTo(trials int, reason string) {
	trials = max(trials, 1)
	if r.Trials == 0 || trials < r.Trials {
		r.Trials, r.Reason = trials, reason
	}
}

// GPUSharing is what a sweep has learned about one kind of GPU.
type GPUSharing struct {
	Kind string `json:"kind"`
	// Largest has the maxima of all trials, the least utilization of one that ran alone, and the files of the latest.
	Largest Footprint `json:"largest,omitzero"`
	// SharedFile is a file that the latest of FullRuns has read back, and that its neighbors might write.
	SharedFile string `json:"shared_file,omitempty"`
	FullRuns   int    `json:"full_runs,omitempty"`
	// Trials is the number that is known to pay off; 0 until a trial has finished. Together, they are Gain times as fast as one.
	Trials int     `json:"trials,omitempty"`
	Gain   float64 `json:"gain,omitempty"`
	// IsTrying says that the next step awaits its verdict.
	IsTrying bool `json:"trying,omitempty"`
	// Ceiling is the most trials that have not failed; 0 if none has. CeilingReason says how more have failed.
	Ceiling       int    `json:"ceiling,omitempty"`
	CeilingReason string `json:"ceiling_reason,omitempty"`
	// Suspect is the number of trials of which one ran out of memory, until that one succeeds alone.
	Suspect int `json:"suspect,omitempty"`
	// AloneTime is the time for each value of a trial alone. StepTimes are those of the trials that ran in the present step.
	AloneTime time.Duration   `json:"alone_time,omitempty"`
	StepTimes []time.Duration `json:"step_times,omitempty"`
	// Summary is the latest result of Describe.
	Summary string `json:"summary,omitempty"`
}

// KindOfGPU names the devices on which trials have the same speed and room.
func KindOfGPU(g GPU) string { return cmp.Or(g.Model, "GPU") }

// capacity returns the most trials that may share a GPU, and why no more.
func (s GPUSharing) capacity(room GPURoom) (trials int, reason string) {
	fit := func(total, each float64, what string) {
		if total > 0 && each > 0 {
			room.LimitTo(int(total/(roomMargin*each)), what)
		}
	}
	formatMemory := func(gibibytes float64) string { return bytesize.Format(int64(gibibytes * GiB)) }
	switch {
	case s.Trials == 0:
		room.LimitTo(1, "the first trial runs alone to its end, to show how much it needs")
	case s.SharedFile != "":
		room.LimitTo(1, fmt.Sprintf("a trial writes %s and may read it back; hint: list that file under `outputs`, or save it in `$SWATH_CHECKPOINT_DIR`", s.SharedFile))
	case s.FullRuns == 1 && (s.Largest.ReadBack != nil || s.Largest.UnwatchedFile != ""):
		room.LimitTo(1, "the next trial must show whether it also reads back a file of its own")
	case s.Largest.GPUMemory == 0:
		room.LimitTo(1, "the driver has shown none of a trial's GPU memory")
	case s.Trials == 1 && s.Largest.Utilization > maxUtilizationToTry:
		room.LimitTo(1, fmt.Sprintf("one keeps it busy %.0f%% of the time", s.Largest.Utilization))
	}
	if s.Ceiling > 0 {
		room.LimitTo(s.Ceiling, s.CeilingReason)
	}
	fit(room.GPUMemory, s.Largest.GPUMemory, "a trial needs up to "+formatMemory(s.Largest.GPUMemory)+" of its memory")
	fit(room.Memory, s.Largest.Memory, "a trial needs up to "+formatMemory(s.Largest.Memory)+" of the worker's memory")
	fit(room.Cores, s.Largest.Cores, fmt.Sprintf("a trial needs up to %.1f of the worker's cores", s.Largest.Cores))
	room.LimitTo(maxTrialsPerGPU, "swath tries no more")
	return room.Trials, room.Reason
}

// nextStep returns the number to try; that of Trials if even a perfect step would gain too little.
func (s GPUSharing) nextStep(room GPURoom) int {
	capacity, _ := s.capacity(room)
	if float64(capacity) < minStepGain*float64(s.Trials) {
		return s.Trials
	}
	if hasBarelySlowed := s.Trials > 1 && s.Gain >= 0.9*float64(s.Trials); hasBarelySlowed {
		return min(4*s.Trials, capacity)
	}
	return min(2*s.Trials, capacity)
}

// Target returns how many trials a GPU should run now.
func (s GPUSharing) Target(room GPURoom) int {
	capacity, _ := s.capacity(room)
	if s.IsTrying {
		return max(1, min(s.nextStep(room), capacity))
	}
	return max(1, min(s.Trials, capacity))
}

// Rate is how fast a trial has reported the objective while the trials on its GPU stayed the same.
type Rate struct {
	Values int
	Time   time.Duration
}

func (r Rate) perSecond() float64 { return float64(r.Values) / r.Time.Seconds() }

// WithRates returns the state after a running trial has been measured among some number of trials. rates has all its measurements, by that number.
func (s GPUSharing) WithRates(room GPURoom, trials int, rates map[int]Rate) GPUSharing {
	before, hasBefore := rates[s.Trials]
	if hasBefore && s.IsTrying && trials > s.Trials && trials == s.nextStep(room) {
		gain := float64(trials) * rates[trials].perSecond() / (float64(s.Trials) * before.perSecond())
		if gain >= minStepGain || rates[trials].Values > 1 { // one slow epoch must not end the search
			s = s.withVerdict(trials, gain)
		}
	}
	if trials == s.Trials && s.nextStep(room) > s.Trials {
		s.IsTrying = true
	}
	return s
}

func (s GPUSharing) withVerdict(trials int, gain float64) GPUSharing {
	s.IsTrying, s.StepTimes = false, nil
	if gain >= minStepGain {
		s.Trials, s.Gain = trials, s.Gain*gain
	} else {
		s.Ceiling, s.CeilingReason = s.Trials, fmt.Sprintf("%d were less than 20%% faster", trials)
	}
	return s
}

// WithFootprint returns the state after any attempt.
func (s GPUSharing) WithFootprint(f Footprint) GPUSharing {
	l := &s.Largest
	l.GPUMemory, l.Memory, l.Cores = max(l.GPUMemory, f.GPUMemory), max(l.Memory, f.Memory), max(l.Cores, f.Cores)
	return s
}

// FullRun describes a trial that has trained to its end.
type FullRun struct {
	Footprint
	Trials       int // on its GPU, with itself; 0 if that number has changed
	TimePerValue time.Duration
	HadRate      bool
}

// WithFullRun returns the state after such a trial.
func (s GPUSharing) WithFullRun(room GPURoom, run FullRun) GPUSharing {
	s.FullRuns++
	s.SharedFile = ""
	if s.Largest.UnwatchedFile != "" { // so it is no cache; two different names do not show that all differ
		s.SharedFile = run.UnwatchedFile
	}
	if i := slices.IndexFunc(run.ReadBack, func(file string) bool { return slices.Contains(s.Largest.ReadBack, file) }); i >= 0 {
		s.SharedFile = run.ReadBack[i]
	}
	s.Largest.ReadBack, s.Largest.UnwatchedFile = run.ReadBack, run.UnwatchedFile
	if s.Trials == 0 {
		s.Trials, s.Gain, s.Largest.Utilization = 1, 1, run.Utilization
	}
	switch {
	case run.Trials == 1:
		s.Largest.Utilization = min(s.Largest.Utilization, run.Utilization)
		s.AloneTime = (cmp.Or(s.AloneTime, run.TimePerValue) + run.TimePerValue) / 2
	case s.IsTrying && run.Trials > s.Trials && run.Trials == s.nextStep(room) && s.AloneTime > 0:
		s.StepTimes = append(slices.Clip(s.StepTimes), run.TimePerValue)
		if len(s.StepTimes) >= min(run.Trials, durationsPerVerdict) {
			median := slices.Sorted(slices.Values(s.StepTimes))[(len(s.StepTimes)-1)/2]
			s = s.withVerdict(run.Trials, float64(run.Trials)*s.AloneTime.Seconds()/median.Seconds()/s.Gain)
		}
	}
	if run.Trials == s.Trials && !run.HadRate && s.nextStep(room) > s.Trials { // it is no use to wait for a rate
		s.IsTrying = true
	}
	return s
}

// WithMemoryError returns the state after one of some trials on a GPU has run out of memory. It may be too large for any number.
func (s GPUSharing) WithMemoryError(trials int) GPUSharing {
	s.Suspect = max(s.Suspect, trials)
	return s
}

// WithRetryAlone returns the state after such a trial has succeeded alone. isErrorReal is false if every trial logs that line.
func (s GPUSharing) WithRetryAlone(isErrorReal bool) GPUSharing {
	if isErrorReal && s.Suspect > 1 && (s.Ceiling == 0 || s.Suspect <= s.Ceiling) {
		s.Ceiling, s.CeilingReason = s.Suspect-1, fmt.Sprintf("one of %d ran out of memory", s.Suspect)
	}
	s.Suspect = 0
	return s
}

// Describe says how many trials share a GPU, what that gains, and why there are no more.
func (s GPUSharing) Describe(room GPURoom) string {
	capacity, reason := s.capacity(room)
	trials := max(1, min(s.Trials, capacity))
	text := fmt.Sprintf("GPU sharing: %s per %s", plural.Count(trials, "trial"), s.Kind)
	if trials > 1 && trials == s.Trials {
		text += fmt.Sprintf(", about %.1f times as fast as one alone", s.Gain)
	}
	switch next := s.nextStep(room); {
	case next > s.Trials && s.IsTrying:
		return fmt.Sprintf("%s; the step to %d has no verdict so far", text, next)
	case next > s.Trials:
		return fmt.Sprintf("%s; the next step would be %d", text, next)
	}
	return text + "; no more, because " + reason
}
