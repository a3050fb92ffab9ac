package sweeps

import (
	"fmt"
	"strings"

	"swath/internal/plural"
	"swath/internal/shell"
)

// Exclusion says that a worker gets no trials of one sweep, because they fail there, or cannot start.
type Exclusion struct {
	Worker   WorkerID `json:"worker"`
	Name     string   `json:"name"`
	Host     string   `json:"host,omitempty"` // the worker's label `host`; empty in records of earlier versions
	Failures int64    `json:"failures"`
	Error    string   `json:"error"` // of the last failure
	// NoFiles says that no trial has failed: see [Outcome.NoFiles].
	NoFiles bool `json:"no_files,omitempty"`
	// StartFailed says that the worker could not start the script, for example because the setup failed.
	StartFailed bool `json:"start_failed,omitempty"`
}

// describeWorkers names the first worker of a list of exclusions, and counts the others.
func describeWorkers(list []Exclusion) string {
	x := list[0]
	text := "worker " + x.Name
	if x.Host != "" && x.Host != x.Name {
		text += " on host " + x.Host
	}
	if len(list) > 1 {
		text += fmt.Sprintf(" (and similarly %s)", plural.Count(len(list)-1, "other worker"))
	}
	return text
}

// cause says what happened on the worker.
func (x Exclusion) cause() string {
	if x.StartFailed {
		return "trials failed to start there"
	}
	return plural.Count(x.Failures, "trial") + " failed there"
}

// ExclusionWarning describes some of the sweep's exclusions, of which there must be at least one.
func (s *Sweep) ExclusionWarning(list []Exclusion) Warning {
	x, workers := list[0], describeWorkers(list)
	w := Warning{Kind: WarnExcluded, Trial: WholeSweep}
	if x.NoFiles {
		w.Problem = fmt.Sprintf("%s gets no trials of this sweep: %s", workers, x.Error)
		w.Fix = fmt.Sprintf("to send the code and data, run `swath resume %s` on the machine that started the sweep", shell.Quote(s.Name))
		return w
	}
	if s.State.Terminal() && s.Failed == 0 { // the exclusion has cost no result
		w.Kind = WarnWasExcluded
		w.Problem = fmt.Sprintf("%s was excluded, and its trials were moved: %s", workers, BriefError(x.Error))
		return w
	}
	w.Problem = fmt.Sprintf("%s was excluded from this sweep, and its trials were moved, after %s: %s", workers, x.cause(), x.Error)
	if s.State.Terminal() {
		return w
	}
	w.Fix = fmt.Sprintf("swath tries the worker again later, within an hour; after a repair, `swath resume %s` uses it at once", shell.Quote(s.Name))
	return w
}

// BriefError shortens an error to a part of a line, without its hints. It keeps both ends, because a chain of errors begins with what
// failed, and ends with the cause.
func BriefError(text string) string {
	const head, tail = 32, 38
	text, _, _ = strings.Cut(strings.Join(strings.Fields(text), " "), "; hint: ")
	runes := []rune(text)
	if len(runes) <= head+tail {
		return text
	}
	start, end := string(runes[:head]), string(runes[len(runes)-tail:])
	if i := strings.LastIndex(start, " "); i > 0 {
		start = start[:i]
	}
	if _, wholeWords, found := strings.Cut(end, " "); found {
		end = wholeWords
	}
	return start + " … " + end
}
