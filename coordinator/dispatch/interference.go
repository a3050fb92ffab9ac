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
	if len(w.GPUs) < 2 { // there is nothing to choose
		seen.ChosenGPUs = ""
	} else if seen.ChosenGPUs != "" || out.OK() {
		record.Choice = record.Choice.With(seen.ChosenGPUs, w.gpuNumbersOf(t))
	}
	isFinished := out.Class.FinishesTrial()
	hasFailed := out.IsCrash() || out.Class == sweeps.ClassOOM
	if len(t.Machines) > 0 || sw.isStopRequested(t) || (!isFinished && !hasFailed) {
		return out
	}

	hadNeighbor := seen.HadNeighbor && !t.Alone
	sharedGPU := hadNeighbor && len(w.gpuShares[t.TrialKey]) > 0 && !w.hasWholeGPUs(t)
	mayShareChosenGPU := hadNeighbor && seen.ChosenGPUs != ""
	bindError, memoryError := record.FirstSuspect(seen.BindErrors), record.FirstSuspect(seen.MemoryErrors)
	class, line := sweeps.ClassOOM, memoryError
	switch {
	case bindError != "" && hadNeighbor:
		class, line, t.Alone = sweeps.ClassExit, bindError, true
	case mayShareChosenGPU && (memoryError != "" || out.Class == sweeps.ClassOOM):
		t.Alone = true
	case sharedGPU && memoryError != "" && isFinished: // giveMoreMemory sees to one that has failed
		t.Alone = !s.giveWholeGPU(sw, t)
	default:
		wasRepeated := slices.ContainsFunc(t.Past, func(a sweeps.PastAttempt) bool { return a.Outcome.Has(sweeps.CauseInterference) })
		if wasRepeated && isFinished {
			record.AddHarmless(slices.Concat(seen.BindErrors, seen.MemoryErrors))
		}
		return out
	}

	out.Cause = sweeps.CauseInterference
	if isFinished {
		out.Class, out.Message = class, line
		retireOwnCheckpoints(t)
		t.Trained, t.Pruning = 0, sweeps.Pruning{}
		removeFromBestCheckpoints(sw.Sweep, t.Index)
	}
	warning := sweeps.Warning{Kind: sweeps.WarnInterference, Problem: out.Cause.Message() + cmp.Or(line, out.Message)}
	if class == sweeps.ClassExit {
		warning.Fix = "let each trial use its own port, such as `$SWATH_PORT`"
	}
	s.warn(sw, t, warning)
	return out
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

// hostRunsTrialOnChosenGPU reports whether another trial of the sweep on the worker's machine would take the same GPU.
func (w *worker) hostRunsTrialOnChosenGPU(sw *sweep) bool {
	return sw.Interference.Choice.IsFixed() && len(w.GPUs) > 1 && slices.ContainsFunc(w.workersOnSameHost(), func(other *worker) bool { return other.holdsTrialOf(sw) })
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
