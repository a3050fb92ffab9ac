package dispatch

import "swath/sweeps"

// A script may print its objective on several kinds of lines, such as those of training and of validation, or report it. Only the best
// kind that a trial of the sweep has shown counts. Trials that ended with another kind get a warning.

// LinesSeen says that a running trial has shown which values of its sweep's objective count; see [sweeps.CountedLines].
type LinesSeen struct {
	Sweep sweeps.SweepID
	Kind  sweeps.LineKind
}

func (LinesSeen) event() {}

func (s *State) onLinesSeen(e LinesSeen) {
	if sw := s.sweeps[e.Sweep]; sw != nil {
		s.setCountedLines(sw, sw.CountedLines.UpdatedBy(e.Kind))
	}
}

// recordLineKind takes account of the kind of values with which an attempt has ended.
func (s *State) recordLineKind(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) {
	if !out.Class.FinishesTrial() {
		return
	}
	kind, counted := out.Source.Kind, sw.CountedLines
	if out.OK() && counted.Excludes(kind) { // a whole run has printed nothing better, for example because the script was edited
		counted.AboveRank = 0
	}
	if sw.PrintedResults.Add(t.Index, kind) {
		s.markDirty(sw)
	}
	s.setCountedLines(sw, counted)
}

// setCountedLines stores which lines count, and warns about the trials that ended with others.
func (s *State) setCountedLines(sw *sweep, counted sweeps.CountedLines) {
	if counted != sw.CountedLines {
		sw.CountedLines = counted
		s.markDirty(sw)
	}
	printed := sw.PrintedResults
	if !counted.Excludes(sweeps.LineKind{Rank: printed.Rank}) {
		return
	}
	fix := ""
	problem := "it ended before it printed the objective on the kind of line that counts in other trials, so its result is of something else"
	if counted.Reported {
		problem = "it only printed the objective, but other trials report it, so their results cannot be compared"
		fix = "if only some of the programs can report it, start a new sweep with `last: false` under `metric`"
	}
	for _, index := range printed.Trials {
		sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnMixedReading, Trial: index, Problem: problem, Fix: fix})
	}
	sw.PrintedResults = sweeps.PrintedResults{}
	s.markDirty(sw)
}
