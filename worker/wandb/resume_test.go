package wandb

import (
	"os"
	"path/filepath"
	"testing"
)

// start returns the number of steps that a run has when it begins, or nil if it is a new one.
func (c *client) start() any {
	c.t.Helper()
	run, ok := c.ask("query RunResumeStatus ($name: String!) { model }", `{"name": "r2"}`, "data", "model", "bucket").(map[string]any)
	if !ok {
		return nil
	}
	return run["historyLineCount"]
}

// A run that the script resumes continues after the trial's last step.
func TestRunIsResumed(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	if got := c.start(); got != nil {
		t.Errorf("the first run has %v steps", got)
	}
	c.stream("r1", `{"files": {"wandb-history.jsonl": {"offset": 0, "content": ["{\"loss\": 1, \"_step\": 0}", "{\"loss\": 1, \"_step\": 6}"]}}, "complete": true}`)
	if got := c.start(); got != 7.0 {
		t.Errorf("the next run has %v steps, not 7", got)
	}

	earlier := t.TempDir()
	if _, err := s.registerTrial(Trial{Key: "s1-0-1", Dir: c.dir, Report: filepath.Join(t.TempDir(), "report"), EarlierArtifactDir: func() string { return earlier }}); err != nil {
		t.Fatal(err)
	}
	if got := c.start(); got != nil {
		t.Errorf("another attempt's first run has %v steps", got)
	}
	runDir := filepath.Join(earlier, "wandb", "run-1-a")
	if err := os.MkdirAll(runDir, 0o755); err != nil {
		t.Fatal(err)
	}
	log := logOf(recordOf(2, "_step", "0", "loss", "1"), recordOf(2, "_step", "3", "loss", "1"))
	if err := os.WriteFile(filepath.Join(runDir, "run-a.wandb"), log, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := c.start(); got != 4.0 {
		t.Errorf("the next attempt's run has %v steps, not 4", got)
	}
}
