package progress

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"swath/cli/app"
	"swath/sweeps"
)

func TestLogOfALongTrial(t *testing.T) {
	var stderr bytes.Buffer
	v := logView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &stderr)), f: testFile(t, "")}}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{
		Sweep: &sweeps.Sweep{Name: "s", State: sweeps.SweepRunning}, Begun: 1,
		Running: []*sweeps.Trial{{Metrics: map[string]sweeps.Summary{"loss": {Count: 1, Last: 0.25}}}},
	}}
	if err := v.update(p); err != nil || !strings.Contains(stderr.String(), "trial 0 is at loss 0.25") {
		t.Fatalf("printed %q (%v), want the running trial's last value", &stderr, err)
	}
	for quiet, want := range map[time.Duration]time.Duration{time.Second: 10 * time.Second, 5 * time.Minute: time.Minute, time.Hour: 5 * time.Minute} {
		if got := v.interval(p, v.lastPrintTime.Add(quiet)); got != want {
			t.Errorf("after %s without an ended trial, the interval is %s, want %s", quiet, got, want)
		}
	}
	p.Counts.Finished++
	if got := v.interval(p, v.lastPrintTime.Add(time.Hour)); got != 10*time.Second {
		t.Errorf("after a trial ended, the interval is %s", got)
	}
}
