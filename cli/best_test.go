package cli

import (
	"bytes"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// A terminal shows the curves of a few trials beside their values; a pipe gets a table that can be cut into columns.
func TestCurvesOnATerminal(t *testing.T) {
	t.Parallel()
	home, file := t.TempDir(), filepath.Join(t.TempDir(), "falls.yaml")
	err := os.WriteFile(file, []byte(`name: falls
method: grid
metric: {name: loss}
parameters: {lr: {values: [1, 2]}}
command: [/bin/sh, -c, 'for i in 8 4 2 1; do echo loss=$i; done']
`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if code := Run(t.Context(), []string{"run", file, "--home", home}, strings.NewReader(""), io.Discard, io.Discard); code != exitOK {
		t.Fatalf("the sweep ended with %d", code)
	}
	for _, terminal := range []bool{true, false} {
		var out bytes.Buffer
		a := &app{stdin: strings.NewReader(""), stdout: &output{w: &out}, stderr: io.Discard}
		if terminal {
			a.stdout = &output{w: &out, size: func() (int, int) { return 200, 50 }}
		}
		root := a.root()
		root.SetArgs([]string{"results", "falls", "--home", home})
		if err := root.ExecuteContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if drawn := strings.Contains(out.String(), "curve") && strings.Contains(out.String(), "█▄▂▁"); drawn != terminal {
			t.Errorf("terminal %v: curves %v:\n%s", terminal, drawn, &out)
		}
	}
}

func TestLeader(t *testing.T) {
	file, err := spec.Parse([]byte("method: grid\ntrainer: vit\nmetric: {name: accuracy, goal: maximize}\nparameters: {heads: {values: [2, 4]}, epochs: {value: 1}}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	l := newBestTrial(file)
	if l.String() != "" {
		t.Errorf("%q leads before any trial ended", &l)
	}
	for i, v := range []float64{0.5, math.NaN(), 0.7, 0.6, 0.9} {
		trial := &sweeps.Trial{State: sweeps.TrialFinished, Params: sweeps.Params{"heads": int64(i), "epochs": int64(1)}, Metrics: map[string]sweeps.Summary{"accuracy": sweeps.Summary{}.Add(sweeps.Point{Value: v})}}
		trial.Index = int64(i)
		if i == 4 {
			trial.State = sweeps.TrialFailed
		}
		l.add(trial)
	}
	if got := l.String() + ":" + l.parameters(); got != "accuracy 0.7, trial 2: heads=2" {
		t.Errorf("%q leads", got)
	}
	same := newBestTrial(file)
	for i := range 3 {
		trial := &sweeps.Trial{State: sweeps.TrialFinished, Params: sweeps.Params{"heads": int64(i)}, Metrics: map[string]sweeps.Summary{"accuracy": sweeps.Summary{}.Add(sweeps.Point{Value: 0.5})}}
		same.add(trial)
	}
	if got := same.String() + ":" + same.parameters(); got != "none, as all trials have the same accuracy, 0.5: the parameters had no effect" {
		t.Errorf("%q leads, though the trials do not differ", got)
	}
	var out bytes.Buffer
	v := &liveView{reporter: reporter{f: &sweepFile{spec: file}, best: l}, out: &output{w: &out, size: func() (int, int) { return 100, 20 }}}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Created: time.Now(), State: sweeps.SweepRunning}, Total: 8}}
	if err := v.update(p); err != nil || !strings.Contains(out.String(), "best so far: accuracy 0.7, trial 2: heads=2\n") {
		t.Errorf("the live view shows %v\n%s", err, &out)
	}
}
