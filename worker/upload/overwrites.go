package upload

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"swath/trainer/protocol"
	"swath/worker/bundle"
	"swath/worker/exec"
)

// Many scripts save every checkpoint under one name. If such a script is stopped after a save, but before it has announced that save,
// the file is ahead of its announcement. The next attempt continues from the file, so it must inherit the metrics up to the file's step.
// That step is unknown, so it inherits all metrics so far; if it repeats a step, the new value replaces the old one.

// wasOverwritten reports whether a named checkpoint, whose newest file was written at a time, was saved again after its announcement. The
// announcement is no later than the report's last line, and no later than the worker's note of it.
func (at *Attempt) wasOverwritten(written time.Time) bool {
	for _, file := range []string{exec.ReportFile(at.Dir), filepath.Join(at.Dir, announcementFile)} {
		if st, err := os.Stat(file); err == nil && written.After(st.ModTime()) {
			return true
		}
	}
	return false
}

// reportUntilNow is reportUpTo for a checkpoint that was overwritten. It returns [bundle.ErrChanged] if a newer announcement has arrived.
func (at *Attempt) reportUntilNow(a *announcement) ([]byte, error) {
	report, err := os.ReadFile(exec.ReportFile(at.Dir))
	if err != nil {
		return nil, err
	}
	if int64(len(report)) < a.At.Report {
		return nil, bundle.ErrChanged
	}
	end := a.At.Report
	for line := range bytes.Lines(report[end:]) {
		fields, _ := protocol.DecodeObject(line) // a line that is no object has no keys
		if fields["checkpoint"] != nil {
			return nil, bundle.ErrChanged
		}
		_, errorIsMetric := protocol.ParseNumber(string(fields["error"]))
		reportsError := fields["error"] != nil && !errorIsMetric
		if fields["end"] != nil || reportsError || !bytes.HasSuffix(line, []byte("\n")) {
			break // the next attempt must not inherit this attempt's end
		}
		end += int64(len(line))
	}
	sizes, err := at.printedSizes()
	if err != nil {
		return nil, err
	}
	announcement, err := json.Marshal(map[string]any{"checkpoint": a.Name, "step": a.Step})
	if err != nil {
		return nil, err
	}
	now := exec.Moment{Report: end, PrintedBy: sizes[0], ErrorsBy: sizes[1], Step: noStep}
	return at.withPrintedMetrics(append(append(report[:end], announcement...), '\n'), now)
}
