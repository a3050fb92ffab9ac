package wandb

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"swath/internal/fileio"
	"swath/internal/wandbfile"
	"swath/trainer/protocol"
)

// resumeStatus returns the run that the client resumes, as W&B's server would describe it; nil for none. The
// client asks for it if the script calls wandb.init with resume="allow". In a sweep, the client ignores the id that the
// script gives to the run. So the runs of a trial count as one, as with W&B's agent: the next run continues after the
// last step of the trial, or of the trial's earlier attempts on this machine.
func (t *trial) resumeStatus(run string) any {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	last := int64(-1)
	for _, r := range t.runs {
		var step int64
		if json.Unmarshal(r.step, &step) == nil {
			last = max(last, step)
		}
	}
	if last < 0 {
		last = lastReportedStep(t.report)
	}
	if last < 0 && t.earlierArtifactDir != nil {
		last = lastLoggedStep(t.earlierArtifactDir())
	}
	if last < 0 {
		return nil
	}
	tail, _ := json.Marshal([]string{fmt.Sprintf(`{"_step": %d, "_runtime": 0}`, last)}) // texts
	return object{
		"id": run, "name": run, "displayName": run, "summaryMetrics": "{}", "config": "{}", "tags": []any{}, "notes": "", "wandbConfig": `{"t": {}}`,
		"historyLineCount": last + 1, "historyTail": string(tail), "eventsLineCount": 0, "eventsTail": "[]", "logLineCount": 0,
	}
}

// lastReportedStep returns the highest step of a report file, or -1. An attempt that resumes from a checkpoint begins with
// the report up to there.
func lastReportedStep(file string) int64 {
	last := int64(-1)
	f, err := os.Open(file)
	if err != nil {
		return last
	}
	defer func() { _ = f.Close() }() // opened for reading
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, protocol.MaxLine+1)
	for lines.Scan() {
		var step int64
		if fields, err := protocol.DecodeObject(lines.Bytes()); err == nil && json.Unmarshal(fields["step"], &step) == nil {
			last = max(last, step)
		}
	}
	return last
}

// lastLoggedStep returns the last step in the client's own files of runs below dir, or -1.
func lastLoggedStep(dir string) int64 {
	last := int64(-1)
	if dir == "" {
		return last
	}
	files, _ := fileio.Glob(dir, "wandb", "run-*", "run-*.wandb") // the pattern is valid
	for _, file := range files {
		_ = forEachRecord(file, func(r wandbfile.Record) error { // up to the first damaged record
			for _, it := range r.Items {
				var step int64
				if r.Kind == wandbfile.History && slices.Equal(it.Path, []string{"_step"}) && json.Unmarshal(it.Value, &step) == nil {
					last = max(last, step)
				}
			}
			return nil
		})
	}
	return last
}
