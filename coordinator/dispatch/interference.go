package dispatch

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
)

// judgeInterference returns the outcome of an attempt that a neighbor may have spoiled. Its trial then runs again, free of charge, and without
// that neighbor: on a whole GPU, or on an empty worker.
func (s *State) judgeInterference(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome) sweeps.Outcome {
	seen, record := *cmp.Or(out.Interference, &sweeps.Interference{}), &sw.Interference
	out.Interference = nil
	if len(t.Machines) > 0 || sw.isStopRequested(t) {
		return out
	}
	if len(w.GPUs) < 2 { // there is nothing to choose
		seen.ChosenGPUs = ""
	} else if seen.ChosenGPUs != "" || out.OK() {
		record.Choice = record.Choice.With(seen.ChosenGPUs, w.gpuNumbersOf(t))
	}
	hadNeighbor := seen.HadNeighbor && !t.Alone
	sharedGPU := hadNeighbor && sw.mayHaveSharedGPU(w, t)
	mayShareChosenGPU := hadNeighbor && seen.ChosenGPUs != ""
	if out.OK() {
		record.HasCleanTrial = record.HasCleanTrial || len(seen.MemoryErrors) == 0
		if !hadNeighbor {
			record.AddHarmless(seen.BindErrors)
		}
		if !sharedGPU && !mayShareChosenGPU {
			record.AddHarmless(seen.MemoryErrors)
		}
	}

	bindError, memoryError := record.FirstSuspect(seen.BindErrors), record.FirstMemorySuspect(seen.MemoryErrors)
	class, line := sweeps.ClassOOM, memoryError
	switch {
	case bindError != "" && hadNeighbor:
		class, line, t.Alone = sweeps.ClassExit, bindError, true
		record.PortRepeats, record.BindError = record.PortRepeats+1, bindError
	case mayShareChosenGPU && (memoryError != "" || out.Class == sweeps.ClassOOM):
		t.Alone = true
	case sharedGPU && memoryError != "" && out.Class != sweeps.ClassOOM: // giveMoreMemory sees to that class
		t.Alone = out.Class == sweeps.ClassPreempted || !s.giveWholeGPU(sw, t) // a restart may follow, and only Alone is stored
	default:
		return out
	}

	endedAtError := out.Class == sweeps.ClassOOM || (out.Resumption != nil && out.Resumption.Stalled)
	if !endedAtError { // its checkpoints may be spoiled too
		retireOwnCheckpoints(t)
		t.Trained, t.Pruning = 0, sweeps.Pruning{}
		removeFromBestCheckpoints(sw.Sweep, t.Index)
	}
	if out.Class.FinishesTrial() || out.Class == sweeps.ClassDiverged {
		out.Class, out.Message = class, line
	}
	if out.Class.UsesRetry() && out.Class.Retryable() {
		out.Cause = sweeps.CauseInterference
	}
	warning := sweeps.Warning{Kind: sweeps.WarnInterference, Problem: sweeps.CauseInterference.Message() + cmp.Or(line, out.Message)}
	if class == sweeps.ClassExit {
		warning.Fix = "let each trial use its own port, such as `$SWATH_PORT`"
	}
	s.warn(sw, t, warning)
	return out
}

// mayHaveSharedGPU reports whether another trial may have had a part of a running trial's GPU.
func (sw *sweep) mayHaveSharedGPU(w *worker, t *sweeps.Trial) bool {
	if w.sharedGPUOf(t) != nil {
		return sw.sharerOf(t).most > 1 || !sw.sharerOf(t).beganAlone
	}
	return slices.ContainsFunc(w.gpuShares[t.TrialKey], func(s sweeps.GPUShare) bool { return s.Part < sweeps.WholeGPU })
}

// gpuNumbersOf returns a trial's GPUs as a script would select them.
func (w *worker) gpuNumbersOf(t *sweeps.Trial) string {
	var numbers []string
	for _, share := range w.gpuShares[t.TrialKey] {
		numbers = append(numbers, strconv.Itoa(w.gpuByID(share.GPU).Index))
	}
	return strings.Join(numbers, ",")
}

// runsTimedTrial reports whether another trial of the sweep on the worker would slow one down whose time counts.
func (w *worker) runsTimedTrial(sw *sweep) bool {
	return sw.policy.RanksByTime && w.RunsOneTimedTrial(sw.request.needs) && w.holdsTrialOf(sw)
}

// hostRunsRivalTrial reports whether another trial of the sweep on the worker's machine would take the same GPU or port.
func (w *worker) hostRunsRivalTrial(sw *sweep) bool {
	return sw.WhyOnePerMachine() != "" && slices.ContainsFunc(w.workersOnSameHost(), func(other *worker) bool { return other.holdsTrialOf(sw) })
}

// holdsTrialOf counts queued trials too, because the worker starts them without asking.
func (w *worker) holdsTrialOf(sw *sweep) bool {
	for key := range w.running {
		if key.Sweep == sw.ID {
			return true
		}
	}
	return false
}
