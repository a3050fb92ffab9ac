package sweeps

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/internal/shell"
)

// Warning is something that users should know about a sweep or one of its trials. Code must check its kind, never its text.
type Warning struct {
	Kind  WarningKind `json:"kind"`
	Trial int64       `json:"trial"` // the index, or [WholeSweep]
	// Problem does not name the trial, so that trials with the same problem share a warning; see [Warning.Message].
	Problem string `json:"problem"`
	Fix     string `json:"fix"` // one line for each alternative; may be empty
	// Others are more trials with a warning of this kind, and Truncated says that there are even more. The slice is immutable.
	Others    []int64 `json:"others,omitempty"`
	Truncated bool    `json:"truncated,omitempty"`
	// Paths are the models that a [WarnReplacedModel] names, or what has changed in a [ProjectComparison]. They are relative to the working
	// directory, with slashes. HasMorePaths says that more models are lost. The slice is immutable.
	Paths        []string `json:"paths,omitempty"`
	HasMorePaths bool     `json:"more_paths,omitempty"`
	// NextJobTime is the [LabelNextJobTime] of a [WarnTimeLimit] that asks the launcher for longer jobs; otherwise empty.
	NextJobTime string `json:"next_job_time,omitempty"`
}

// WholeSweep is the Trial of a warning that is not about one trial.
const WholeSweep = -1

// NewWarning returns a warning about a whole sweep from a text of the form "problem; hint: fix".
func NewWarning(kind WarningKind, text string) Warning {
	problem, fix, _ := strings.Cut(BreakMessageIntoLines(text), "\nhint: ")
	return Warning{Kind: kind, Trial: WholeSweep, Problem: problem, Fix: strings.ReplaceAll(fix, "\nhint: ", "\n")}
}

// WarningForTrials returns a warning as one about some trials.
func WarningForTrials(trials []int64, w Warning) Warning {
	w.Trial = trials[0]
	w.Others = trials[1:min(len(trials), maxOtherTrials+1)]
	w.Truncated = len(trials) > maxOtherTrials+1
	return w
}

// Message returns the problem as a complete sentence, which names the trials.
func (w Warning) Message() string {
	if w.Trial == WholeSweep {
		return w.Problem
	}
	text := fmt.Sprintf("trial %d: %s", w.Trial, w.Problem)
	if w.Kind.IsPredicate() {
		text = fmt.Sprintf("trial %d %s", w.Trial, w.Problem)
	}
	switch {
	case w.Truncated:
		return text + " (and similarly many other trials)"
	case len(w.Others) > 0:
		return fmt.Sprintf("%s (and similarly %s)", text, plural.Count(len(w.Others), "other trial"))
	}
	return text
}

// String returns the warning in one line, as "problem; hint: fix". [BreakMessageIntoLines] formats it for a terminal.
func (w Warning) String() string {
	if w.Fix == "" {
		return w.Message()
	}
	return w.Message() + "; hint: " + strings.ReplaceAll(w.Fix, "\n", "; hint: ")
}

// Warnings is a list of warnings. Its methods never change the underlying array, which a record that is being written may share.
type Warnings []Warning

// A common cause affects every trial, so a list keeps only a few texts of each kind, and a bounded number of indices for each text.
const (
	maxTextsPerKind = 3
	maxOtherTrials  = 100
)

// Add adds a warning, and reports whether the list has changed. A trial has at most one warning of each kind.
func (l *Warnings) Add(w Warning) bool {
	sameKind := 0
	mergeAt := -1 // the warning that the trial joins: one with the same problem, or else the last that its kind may have
	for i, other := range *l {
		if other.Kind != w.Kind {
			continue
		}
		sameProblem := other.Problem == w.Problem
		repeatsSweepWarning := w.Trial == WholeSweep && sameProblem
		repeatsTrialWarning := w.Trial != WholeSweep && other.namesTrial(w.Trial)
		if repeatsSweepWarning || repeatsTrialWarning {
			return false
		}
		sameKind++
		if w.Trial != WholeSweep && other.Trial != WholeSweep && mergeAt < 0 && (sameProblem || sameKind == maxTextsPerKind) {
			mergeAt = i
		}
	}
	if mergeAt < 0 {
		*l = append(slices.Clip(*l), w)
		return true
	}
	if (*l)[mergeAt].Truncated {
		return false
	}
	*l = slices.Clone(*l)
	if shared := &(*l)[mergeAt]; len(shared.Others) < maxOtherTrials {
		shared.Others = append(slices.Clip(shared.Others), w.Trial)
	} else {
		shared.Truncated = true
	}
	return true
}

func (w Warning) namesTrial(trial int64) bool {
	return w.Trial == trial || slices.Contains(w.Others, trial)
}

// MayAffectResultOf reports whether a warning that affects results may be about a trial, even if it does not name it.
// The limit of unlisted metrics does not count, because a reused trial inherits that warning.
func (l Warnings) MayAffectResultOf(trial int64) bool {
	return slices.ContainsFunc(l.WithoutKind(WarnUnlistedLimit), func(w Warning) bool {
		return w.Kind.Level() == LevelResults && (w.namesTrial(trial) || w.Trial == WholeSweep || w.Truncated || w.Kind.Info().sampled)
	})
}

// WithTrialIndices returns the warnings for a copy of some trials. index returns a trial's index in the copy, or false if it is not copied.
func (l Warnings) WithTrialIndices(index func(int64) (int64, bool)) (list Warnings) {
	for _, w := range l {
		var trials []int64
		for _, old := range append([]int64{w.Trial}, w.Others...) {
			if newIndex, copied := index(old); copied {
				trials = append(trials, newIndex)
			}
		}
		switch {
		case w.Trial == WholeSweep: // it is copied as it is
		case len(trials) > 0:
			w.Trial, w.Others = trials[0], trials[1:]
		case w.Truncated || w.Kind.Info().sampled: // it may be about trials that it does not name
			w = Warning{Kind: w.Kind, Trial: WholeSweep, Problem: "in the original sweep, " + w.Message(), Fix: w.Fix}
		default:
			continue
		}
		list = append(list, w)
	}
	return list
}

// Remove withdraws a trial's warnings of some kinds, and reports whether the list has changed. A warning stays as long as it
// concerns other trials.
func (l *Warnings) Remove(trial int64, which func(WarningKind) bool) (changed bool) {
	matches := func(w Warning) bool {
		return w.namesTrial(trial) && which(w.Kind) && (len(w.Others) > 0 || !w.Truncated)
	}
	if !slices.ContainsFunc(*l, matches) {
		return false
	}
	var rest Warnings
	for _, w := range *l {
		if matches(w) {
			trials := slices.DeleteFunc(append([]int64{w.Trial}, w.Others...), func(i int64) bool { return i == trial })
			if len(trials) == 0 {
				continue
			}
			w.Trial, w.Others = trials[0], trials[1:]
			if len(w.Others) == 0 {
				w.Others = nil
			}
		}
		rest = append(rest, w)
	}
	*l = rest
	return true
}

// Where returns the warnings whose kind satisfies a condition.
func (l Warnings) Where(matches func(WarningKind) bool) (list Warnings) {
	for _, w := range l {
		if matches(w.Kind) {
			list = append(list, w)
		}
	}
	return list
}

// AtLeastLevel returns the warnings of a level or a higher one.
func (l Warnings) AtLeastLevel(level Level) Warnings {
	return l.Where(func(k WarningKind) bool { return k.Level() >= level })
}

// ShownWithResults returns what is shown wherever trials are ranked.
func (l Warnings) ShownWithResults() Warnings {
	return l.Where(func(k WarningKind) bool { return k.Level() == LevelResults || k.IsNoteOnResults() })
}

// IsNoteOnResults reports whether a kind is a note that accompanies the results. Only the user knows whether its cause affects them.
func (k WarningKind) IsNoteOnResults() bool {
	return k == WarnFilesChanged || k == WarnReplacedFiles || k == WarnAssumedGoal
}

// Label returns the word that introduces the warning in a message.
func (w Warning) Label() string {
	if w.Kind.Level() == LevelNote {
		return "note"
	}
	return "warning"
}

// WithoutKind returns the warnings of all kinds but one, for an output that shows that kind in its own way.
func (l Warnings) WithoutKind(kind WarningKind) Warnings {
	return l.Where(func(k WarningKind) bool { return k != kind })
}

// Has reports whether there is a warning of a kind.
func (l Warnings) Has(kind WarningKind) bool {
	return slices.ContainsFunc(l, func(w Warning) bool { return w.Kind == kind })
}

// Notes renders the list as the notes of a status.
func (l Warnings) Notes() (notes []string) {
	for _, w := range l.WithoutKind(WarnAmbiguous) { // the status has the candidates instead
		notes = append(notes, w.String())
	}
	return notes
}

// RecordedWarnings returns the warnings that follow from the sweep's record alone. [SweepStatus.AllWarnings] has these and all others.
func (s *Sweep) RecordedWarnings() Warnings {
	list := slices.Clip(s.Warnings)
	if s.Counts.Finished < 2 && !s.State.Terminal() { // the next trial may refute it
		list = list.WithoutKind(WarnHiddenInput)
	}
	excluded := slices.DeleteFunc(slices.Clone(s.Exclusions), func(x Exclusion) bool { return x.NoFiles && s.State.Terminal() })
	if len(excluded) > 0 && (s.Finished > 0 || !s.State.Terminal()) { // otherwise the trials failed elsewhere too
		list.Add(s.ExclusionWarning(excluded))
	}
	for _, f := range s.GPUFaults {
		list.Add(s.gpuWarning(f))
	}
	if s.SetAside != "" && !s.State.Terminal() {
		fix := "add a larger worker, lower `resources` in an edit of the sweep, or stop these trials"
		list.Add(Warning{Kind: WarnSetAside, Trial: WholeSweep, Problem: s.SetAside, Fix: fix})
	}
	if s.Reading == ReadingMixed {
		list.Add(Warning{
			Kind: WarnMixedReading, Trial: WholeSweep,
			Problem: "an older release of swath read the output of the first trials by other rules, so their results may be final test scores",
			Fix:     "read all trials by the same rules with `swath reread " + shell.Quote(s.Name) + "`",
		})
	}
	problem := ""
	if n := len(s.CodeVersions); n > 1 { // a current coordinator replaces this with what the results show
		problem = fmt.Sprintf("the trials ran %d versions of the code, which was changed after submission or differs between machines", n)
	} else if n == 1 && !SameCode(s.CodeVersions[0], s.Code.Version) {
		problem = "the trials did not run the submitted version of the code, which was changed after submission or differs between machines"
	}
	if problem != "" {
		list.Add(Warning{Kind: WarnCodeChanged, Trial: WholeSweep, Problem: problem, Fix: "`swath results " + shell.Quote(s.Name) + " --columns index,code` shows the version of each trial"})
	}
	return list
}
