package progress

import (
	"bytes"
	"math"
	"strings"
	"testing"
	"time"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/sweepfile"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestBestTrial(t *testing.T) {
	file, err := spec.Parse([]byte("method: grid\ntrainer: vit\nmetric: {name: accuracy, goal: maximize}\nparameters: {heads: {values: [2, 4]}, epochs: {value: 1}}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	l := newBestTrial(file)
	if l.String() != "" {
		t.Errorf("%q leads before any trial ended", &l)
	}
	for i, v := range []float64{0.5, math.NaN(), 0.7, 0.6, 0.9} {
		trial := &sweeps.Trial{
			State: sweeps.TrialFinished, Params: sweeps.Params{"heads": int64(i), "epochs": int64(1)},
			Metrics: map[string]sweeps.Summary{"accuracy": sweeps.Summary{}.Add(sweeps.Point{Value: v})},
		}
		trial.Index = int64(i)
		if i == 4 {
			trial.State = sweeps.TrialFailed
		}
		if l.addEndedTrial(trial); i >= 2 && i != 3 { // the coordinator names a failed trial only if none has finished
			l.set(trial, true)
		}
	}
	if got := l.String() + ":" + l.FormatParameters(); got != "accuracy 0.7, trial 2: heads=2" {
		t.Errorf("%q leads", got)
	}
	same := newBestTrial(file)
	for i := range 3 {
		trial := &sweeps.Trial{
			State: sweeps.TrialFinished, Params: sweeps.Params{"heads": int64(i)},
			Metrics: map[string]sweeps.Summary{"accuracy": sweeps.Summary{}.Add(sweeps.Point{Value: 0.5})},
		}
		same.addEndedTrial(trial)
		same.set(trial, true)
	}
	if got := same.String() + ":" + same.FormatParameters(); got != "none, because all trials have the same accuracy, 0.5: the parameters had no effect" {
		t.Errorf("%q leads, though the trials do not differ", got)
	}
	var out bytes.Buffer
	v := &liveView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &out)), f: &sweepfile.File{Spec: file}, best: l}, out: console.NewFakeTerminal(&out, 100, 20)}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Created: time.Now(), State: sweeps.SweepRunning}, Total: 8}}
	if err := v.update(p); err != nil || !strings.Contains(out.String(), "best so far: accuracy 0.7, trial 2: heads=2\n") {
		t.Errorf("the live view shows %v\n%s", err, &out)
	}
}
