package loggers

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/trainer/protocol"
)

// trackio's client can write its records as lines of JSON, in place of a database. Each process has a directory below
// inbox, with numbered files. A file is complete when it appears, and never changes.

var trackioClient = client{
	tool: "trackio", title: "trackio", read: (*file).readTrackioFile,
	locationVars: []string{"TRACKIO_DIR", "TRACKIO_SERVER_URL", "TRACKIO_SPACE_ID", "TRACKIO_BUCKET_ID", "TRACKIO_STORAGE_MODE"},
	environ:      trackioEnviron, findFiles: (*trial).addTrackioDirs,
	artifactGlobs: []string{"trackio/media", "trackio/artifacts"}, artifactName: filepath.Base,
}

// trackioEnviron returns the variables by which the client writes to a directory of the attempt.
func trackioEnviron(attemptDir string) []string {
	return []string{"TRACKIO_DIR=" + trackioDir(attemptDir), "TRACKIO_STORAGE_MODE=jsonl"}
}

func trackioDir(attemptDir string) string { return filepath.Join(attemptDir, "trackio") }

// addTrackioDirs adds the directories of the client's processes to the trial's files.
func (t *trial) addTrackioDirs() {
	found, _ := fileio.Glob(trackioDir(t.Dir), "inbox", "*") // the pattern is valid
	for _, dir := range found {
		if !t.state.hasFile(dir) {
			t.state.Files = append(t.state.Files, &file{Tool: "trackio", Path: dir})
		}
	}
}

// readTrackioFile returns the values in the next file of a process.
func (f *file) readTrackioFile() (values []loggedValue, next int64, err error) {
	content, err := os.ReadFile(filepath.Join(f.Path, fmt.Sprintf("%08d.jsonl", f.Offset)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, f.Offset, nil
	}
	if err != nil {
		return nil, f.Offset, err
	}
	for line := range bytes.Lines(content) {
		var record struct {
			Kind    string         `json:"kind"`
			Run     string         `json:"run"`
			ID      string         `json:"run_id"`
			Step    int64          `json:"step"`
			Time    time.Time      `json:"timestamp"`
			Metrics map[string]any `json:"metrics"`
		}
		if json.Unmarshal(line, &record) != nil || record.Kind != "metric" {
			continue // measurements of the machine, and alerts
		}
		forEachNumber(record.Metrics, "", func(name string, number float64) {
			p := protocol.Point{Metric: name, Step: record.Step, Value: number, Time: record.Time}
			values = append(values, loggedValue{p, record.Run + "/" + record.ID})
		})
	}
	slices.SortStableFunc(values, func(a, b loggedValue) int { return strings.Compare(a.Metric, b.Metric) })
	return values, f.Offset + 1, nil
}

// forEachNumber calls f with each number in a JSON object. A number in an inner object has the object's name as a prefix. An
// object with a _type is a picture or a table.
func forEachNumber(object map[string]any, prefix string, f func(name string, number float64)) {
	if object["_type"] != nil {
		return
	}
	for name, v := range object {
		switch v := v.(type) {
		case float64:
			f(prefix+name, v)
		case string:
			if v == "NaN" || v == "Infinity" || v == "-Infinity" {
				number, _ := protocol.ParseNumber(v)
				f(prefix+name, number)
			}
		case map[string]any:
			forEachNumber(v, prefix+name+".", f)
		}
	}
}
