package builtin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/trainer/protocol"
)

// TestReleasedCheckpointsResume continues a release's checkpoints for one epoch, and expects the metrics that the release
// reported. testdata/checkpoints.sh records the fixtures.
func TestReleasedCheckpointsResume(t *testing.T) {
	fixtures, err := filepath.Glob("testdata/*/*/params.json")
	if err != nil || len(fixtures) == 0 {
		t.Fatalf("no fixtures: %v", err)
	}
	for _, path := range fixtures {
		fixture := filepath.Dir(path)
		t.Run(fixture, func(t *testing.T) {
			params, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			s, err := protocol.NewSession(params, dir, io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			s.ReportPath = filepath.Join(dir, "report.jsonl")
			if err := os.CopyFS(s.CheckpointDir, os.DirFS(filepath.Join(fixture, "checkpoint"))); err != nil {
				t.Fatal(err)
			}
			name, _, _ := strings.Cut(filepath.Base(fixture), "-")
			trainer, _ := Lookup(name)
			if err := errors.Join(trainer.Run(t.Context(), s), s.Close()); err != nil {
				t.Fatal(err)
			}
			got, want := reported(t, s.ReportPath), reported(t, filepath.Join(fixture, "report.jsonl"))
			for key, w := range want {
				// Speeds of the first epoch are replayed from the checkpoint, which shows that it was loaded.
				measuredAgain := key == "images_per_second at 2" || key == "images_per_second at 6"
				if g, ok := got[key]; !ok || !measuredAgain && math.Abs(g-w) > 1e-3*math.Abs(w) {
					t.Errorf("%s is %v, and was %v in the release", key, g, w)
				}
			}
		})
	}
}

func reported(t *testing.T, path string) map[string]float64 {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		var record struct {
			Step    int
			Metrics map[string]float64
		}
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatal(err)
		}
		for name, v := range record.Metrics {
			values[fmt.Sprint(name, " at ", record.Step)] = v
		}
	}
	return values
}
