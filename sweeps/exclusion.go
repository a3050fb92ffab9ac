package sweeps

import (
	"fmt"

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

// ExclusionWarning describes some of the sweep's exclusions, of which there must be at least one.
func (s *Sweep) ExclusionWarning(list []Exclusion) Warning {
	x, others := list[0], ""
	if len(list) > 1 {
		others = fmt.Sprintf(" (and similarly %s)", plural.Count(len(list)-1, "other worker"))
	}
	if x.NoFiles {
		w := Warning{Kind: WarnExcluded, Trial: WholeSweep, Problem: fmt.Sprintf("worker %s gets no trials of this sweep%s: %s", x.Name, others, x.Error)}
		w.Fix = fmt.Sprintf("to send the code and data, run `swath resume %s` on the machine that started the sweep", shell.Quote(s.Name))
		return w
	}
	failed := "failed"
	if x.StartFailed {
		failed = "failed to start"
	}
	text := fmt.Sprintf("worker %s was excluded from this sweep%s, and its trials were moved, after %s %s there: %s",
		x.Name, others, plural.Count(x.Failures, "trial"), failed, x.Error)
	w := Warning{Kind: WarnExcluded, Trial: WholeSweep, Problem: text}
	if !s.State.Terminal() {
		w.Fix = fmt.Sprintf("repair the worker, and run `swath resume %s` to use it again", shell.Quote(s.Name))
	}
	return w
}
