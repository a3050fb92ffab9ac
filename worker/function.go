package worker

import (
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/code"
)

// functionSummary is what the trial of a saved Python function leaves in its attempt's directory: see python/swath/_inputs.py. Other
// trials leave none, and neither does one that is killed.
type functionSummary struct {
	// Reread were written during the trial and then read. Resumed were read and then written.
	Reread  []string   `json:"reread"`
	Resumed []string   `json:"resumed"`
	Opens   code.Opens `json:"opens"`
	// Overwritten were both truncated and read by the trial's own process.
	Overwritten []string `json:"overwritten"`
	// Packages describes the imported packages whose versions are not the caller's.
	Packages     []string `json:"packages"`
	NoLoggers    bool     `json:"no_loggers"` // the trial cannot have written TensorBoard files
	ReturnedNone bool     `json:"returned_none"`
}

// readFunctionSummary returns the summary of an attempt that has ended; nil if there is none.
func (at *attempt) readFunctionSummary() *functionSummary {
	var f functionSummary
	if filepath.Base(at.task.Program) != "trial.py" || fileio.ReadJSON(filepath.Join(at.dir, "function.json"), &f) != nil {
		return nil
	}
	return &f
}

// hints returns the warnings about what the function's results depend on.
func (f *functionSummary) hints(worker string) (list []sweeps.Hint) {
	if f == nil {
		return nil
	}
	if len(f.Packages) > 0 {
		list = append(list, sweeps.Hintf(sweeps.WarnPackages, "worker %s ran the function with %s, so its results may not be comparable; "+
			"hint: install the caller's versions there, and rerun these trials", worker, firstFew(f.Packages)))
	}
	return list
}

func firstFew(list []string) string {
	const few = 8
	if len(list) > few {
		return strings.Join(list[:few], ", ") + " and more"
	}
	return strings.Join(list, ", ")
}
