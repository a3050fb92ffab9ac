package wandb

import (
	"encoding/json"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
)

// RunEnd is how a run ended, according to the client. A run whose end the client never reported has not failed.
type RunEnd struct {
	Time   time.Time `json:"time"` // of the client's last report; zero if there was no run
	Failed bool      `json:"failed,omitempty"`
	// Output is the end of what the script printed during a failed run. It has the traceback even if the command redirects its output.
	Output string `json:"output,omitempty"`
}

// LastRunEnd returns the end that came last, and the second if they have the same time.
func LastRunEnd(first, second RunEnd) RunEnd {
	if first.Time.After(second.Time) {
		return first
	}
	return second
}

// servedEndFile is beside the report file. It keeps the end of the last run that the server received, because the agent may be
// replaced before the script exits.
func servedEndFile(report string) string {
	return filepath.Join(filepath.Dir(report), "wandb-end.json")
}

// ServedRunEnd returns the end of the last run that a server received for the trial with a report file.
func ServedRunEnd(report string) (end RunEnd) {
	_ = fileio.ReadJSON(servedEndFile(report), &end) // missing if there was no run
	return end
}

// outputPrefix matches what the client puts before each line of output that it sends.
var outputPrefix = lazyregexp.New(`^(?:ERROR )?\d{4}-\d\d-\d\dT[\d:.]+ `)

// recordRunEnd keeps the output that a client sent, and saves the run's end if the request is its last.
func (t *trial) recordRunEnd(id string, request streamRequest) error {
	var output fileChunk
	_ = json.Unmarshal(request.Files["output.log"], &output) // without it, the attempt's logs have the traceback
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.runs[id]
	if t.report == "" || r == nil {
		return nil
	}
	for _, line := range output.Content {
		r.appendOutput(outputPrefix().ReplaceAllString(line, "") + "\n")
	}
	if t.hasOpenRun && !request.Complete {
		return nil
	}
	// A run that begins replaces the end of the previous one, as it may never report its own.
	end := r.end(time.Now(), request.Complete && request.ExitCode != 0)
	if err := fileio.ReplaceJSON(servedEndFile(t.report), end); err != nil {
		return err
	}
	t.hasOpenRun = !request.Complete
	if request.Complete {
		r.output = nil // the next run may have the same id
	}
	return nil
}

// appendOutput adds what the script printed, and drops all but enough for a long traceback.
func (r *run) appendOutput(text string) {
	const limit = 64 << 10
	r.output = append(r.output, text...)
	r.output = r.output[max(0, len(r.output)-limit):]
}

func (r *run) end(at time.Time, failed bool) RunEnd {
	if !failed {
		return RunEnd{Time: at}
	}
	return RunEnd{Time: at, Failed: true, Output: string(r.output)}
}
