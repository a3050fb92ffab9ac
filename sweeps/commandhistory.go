package sweeps

import (
	"slices"
	"time"
)

// CommandHistory has what the rules about changed code need to know of the commands that were applied to a sweep. The audit log cannot
// serve them, because it drops old entries. The lists are immutable, and have the oldest command first.
type CommandHistory struct {
	// VersionRequests has the commands by which a user asked for the current code and data: rerun, resume and extend.
	VersionRequests CommandTimes `json:"version_requests,omitempty"`
	// Reruns and Discards have the commands that withdrew results, including swath's own.
	Reruns   CommandTimes     `json:"reruns,omitempty"`
	Discards []DiscardCommand `json:"discards,omitempty"`
}

// Every commit of a sweep writes its history, so that must stay small.
const (
	maxCommandsPerList  = 100
	maxTrialsPerDiscard = 100
)

// CommandTimes says when commands were applied.
type CommandTimes []time.Time

// Add adds the time of the latest command. A full list merges the two commands that are closest in time, so that a burst of commands, as
// from one `extend`, does not displace the earlier ones.
func (l *CommandTimes) Add(at time.Time) {
	times := slices.Concat(*l, CommandTimes{at})
	if len(times) > maxCommandsPerList {
		closest := 1
		for i := 2; i < len(times); i++ {
			if times[i].Sub(times[i-1]) < times[closest].Sub(times[closest-1]) {
				closest = i
			}
		}
		times = slices.Delete(times, closest, closest+1)
	}
	*l = times
}

// DiscardCommand says when the results of some trials were discarded.
type DiscardCommand struct {
	At     time.Time `json:"at"`
	Trials []int64   `json:"trials"`
}

// AddDiscard adds the latest discard. A full list drops the oldest one.
func (h *CommandHistory) AddDiscard(at time.Time, trials []int64) {
	kept := h.Discards[max(0, len(h.Discards)+1-maxCommandsPerList):]
	h.Discards = append(slices.Clip(kept), DiscardCommand{at, trials[:min(len(trials), maxTrialsPerDiscard)]})
}

// LastDiscardOf returns when a trial's result was last discarded; zero if that is not known.
func (h CommandHistory) LastDiscardOf(trial int64) time.Time {
	for _, d := range slices.Backward(h.Discards) {
		if slices.Contains(d.Trials, trial) {
			return d.At
		}
	}
	return time.Time{}
}

// LastRerunUntil returns the time of the last rerun that is not after a limit; zero for none. A zero limit admits every rerun.
func (h CommandHistory) LastRerunUntil(limit time.Time) time.Time {
	for _, at := range slices.Backward(h.Reruns) {
		if limit.IsZero() || !at.After(limit) {
			return at
		}
	}
	return time.Time{}
}
