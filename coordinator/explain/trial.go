// Package explain says in sentences what happened to a trial: how it ended, what its attempts ran, and whether it may hang. The coordinator
// reads the records, and this package words them.
package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// describeWorker says where an attempt ran. Imported ones have no worker.
func describeWorker(worker string) string {
	if worker == "" {
		return " elsewhere"
	}
	return " on worker " + worker
}

// TrialEnd says how a trial ended.
func TrialEnd(t *sweeps.Trial) string {
	place := describeWorker(t.WorkerName)
	if t.Attempt > 1 {
		place += fmt.Sprintf(" (attempt %d)", t.Attempt)
	}
	s := fmt.Sprintf("it %s%s", t.State, place)
	if t.IsReused() {
		return fmt.Sprintf("it was not run: its result is that of %s/%d, which finished on worker %s (reuse)",
			t.ReusedFrom.SweepName, t.ReusedFrom.Index, t.WorkerName)
	}
	if t.Attempt == 0 {
		s = fmt.Sprintf("it %s without an attempt", t.State)
	}
	if t.IsDiscarded() {
		return "it finished" + place + ", and its result was discarded"
	}
	if t.IsSetAside() {
		return "it was cancelled, because a user stopped it; only a rerun of this trial starts it again"
	}
	if t.State == sweeps.TrialCancelled {
		s = "it was cancelled"
	}
	if t.Outcome.Class == sweeps.ClassStopped {
		s = "it was stopped early" + place + ", and counts as finished"
	}
	if t.Unranked == sweeps.UnrankedPruned {
		s += ", but is not ranked"
	}
	if t.Outcome.Message != "" {
		s += ": " + t.Outcome.Message
	}
	if t.Outcome.Hint.Text != "" {
		s += "; " + t.Outcome.Hint.Text
	}
	return s
}

// SweepFileVersion says which version of the sweep's file made a trial, if there are several, and what that version
// changed.
func SweepFileVersion(sw *sweeps.Sweep, index int64, isForOwner bool) []string {
	version := int(sweeps.VersionAt(index, sw.EditIndices()))
	if len(sw.Versions) == 0 {
		return nil
	}
	lines := []string{fmt.Sprintf("it comes from version %d of %d of the sweep file", version, len(sw.Versions)+1)}
	if version == 1 {
		return lines
	}
	source := sw.Source
	if version <= len(sw.Versions) {
		source = sw.Versions[version-1].Source
	}
	for _, d := range spec.Differences(sw.Versions[version-2].Source, source) {
		if !isForOwner {
			d = d.ForOthers()
		}
		lines = append(lines, fmt.Sprintf("  %s: %s (was %s)", d.Key, cmp.Or(d.NewValue, "none"), cmp.Or(d.OldValue, "none")))
	}
	return lines
}

// LastOutput says when a trial that runs last printed something; at is zero if it has printed nothing.
func LastOutput(t *sweeps.Trial, now, at time.Time, line string) string {
	if at.IsZero() {
		return fmt.Sprintf("it has printed nothing since it started %s ago", formatDuration(now.Sub(t.Started)))
	}
	return fmt.Sprintf("its last output was %s ago: %q", formatDuration(now.Sub(at)), line)
}

// Hang says why a trial may hang, after the words "trial N". line is the last one that it printed.
func Hang(sw *sweeps.Sweep, t *sweeps.Trial, pace sweeps.Pace, isSilent bool, line string) string {
	text := fmt.Sprintf("may hang: it has run ten times as long as any finished trial, and has reported no new step for %s", formatDuration(pace.SinceLastStep()))
	hint := fmt.Sprintf("see `swath logs %[1]s/%[2]d`. `swath stop %[1]s/%[2]d` stops it", sw.Name, t.Index)
	if isSilent {
		text = "may hang: it has printed and reported nothing for " + formatDuration(pace.Silence)
		hint += ", and `silence_timeout: 1h` in the sweep file stops all such trials"
	}
	if line != "" {
		text += fmt.Sprintf("; its last line is %q", line)
	}
	return text + "; hint: " + hint
}

// LastLine returns the last line that has text. A progress bar writes its line anew, so only the last version counts.
func LastLine(s string) string {
	lines := strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\r' })
	for _, text := range slices.Backward(lines) {
		if line := []rune(strings.TrimSpace(strings.ToValidUTF8(text, ""))); len(line) > 0 {
			const longest = 160
			if len(line) > longest {
				return string(line[:longest]) + "…"
			}
			return string(line)
		}
	}
	return ""
}
