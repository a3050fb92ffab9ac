package wandb

import (
	"path/filepath"
	"testing"
)

func TestLastServedRunDecides(t *testing.T) {
	const (
		prints   = `{"files": {"output.log": {"offset": 0, "content": ["2026-01-02T03:04:05.000006 epoch 1", "ERROR 2026-01-02T03:04:05.000007   File"]}}}`
		fails    = `{"complete": true, "exitcode": 1}`
		succeeds = `{"complete": true, "exitcode": 0}`
	)
	s := &Server{AddressFile: filepath.Join(t.TempDir(), "address")}
	defer s.Shutdown()
	c := newClient(t, s)
	for i, step := range []struct {
		run, body string
		failed    bool
		output    string
	}{
		{"a", prints, false, ""},
		{"a", fails, true, "epoch 1\n  File\n"},
		{"a", prints, false, ""}, // all runs of an agent have one id
		{"b", fails, true, ""},
		{"a", succeeds, false, ""},
		{"a", fails, true, ""},
	} {
		c.stream(step.run, step.body)
		if end := ServedRunEnd(c.report); end.Failed != step.failed || end.Output != step.output {
			t.Errorf("after request %d, the end is %+v", i, end)
		}
	}
}
