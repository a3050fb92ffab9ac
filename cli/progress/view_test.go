package progress

import (
	"bytes"
	"regexp"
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
}

func TestLengthOfANightsLog(t *testing.T) {
	for trialTime, want := range map[time.Duration]int{30 * time.Second: 530, 5 * time.Minute: 154, time.Hour: 154} {
		var stderr bytes.Buffer
		v := logView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &stderr)), f: testFile(t, "")}}
		p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", State: sweeps.SweepRunning}}}
		for elapsed := time.Duration(0); elapsed < 8*time.Hour; elapsed += time.Second {
			p.Counts.Finished = int64(elapsed / trialTime)
			v.printLineIfDue(p, v.a.StartTime.Add(elapsed))
		}
		if got := strings.Count(stderr.String(), "\n"); got != want {
			t.Errorf("with trials of %s, eight hours have %d lines, want %d", trialTime, got, want)
		}
	}
}

func TestFailuresAndWarningsInALogEndWithTheirTime(t *testing.T) {
	var stderr bytes.Buffer
	v := logView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &stderr)), f: testFile(t, "")}}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", State: sweeps.SweepRunning}}}
	p.EndedTrials = []*sweeps.Trial{{State: sweeps.TrialFailed, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, Message: "no data"}}}
	p.AllWarnings = sweeps.RemarkHint("it is odd; hint: fix it").Warnings(1)
	p.AllWarnings[0].Others = []int64{2}
	if err := v.update(p); err != nil {
		t.Fatal(err)
	}
	got := regexp.MustCompile(`\d\d:\d\d:\d\d`).ReplaceAllString(stderr.String(), "TIME")
	const want = "trial 0 failed: no data (at TIME)\nwarning: trial 1: it is odd (and similarly 1 other trial) (at TIME)\nhint: fix it\n"
	if !strings.HasPrefix(got, want) {
		t.Errorf("printed %q, want %q first", got, want)
	}
}

func TestProgressLeavesOutIdleTime(t *testing.T) {
	r := reporter{a: NewFollower(app.New("", nil, nil, nil)), f: testFile(t, "")}
	sw := &sweeps.Sweep{State: sweeps.SweepRunning, Created: r.a.StartTime.Add(-24 * time.Hour), RunTime: 5 * time.Minute}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: sw}}
	r.consumeEndedTrials(p)
	for running, want := range []time.Duration{5 * time.Minute, 6 * time.Minute} {
		p.Counts.Running = int64(running)
		if got := r.elapsedTime(p, r.latestProgressTime.Add(time.Minute)); got != want {
			t.Errorf("with %d running trials, the elapsed time is %s, want %s", running, got, want)
		}
	}
}

func TestOutagesAndSecondChancesAreAnnouncedOnce(t *testing.T) {
	var stderr bytes.Buffer
	v := logView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &stderr)), f: testFile(t, "")}}
	outage := sweeps.Outage{Since: time.Unix(1, 0), Error: "connection refused"}
	for i, o := range []sweeps.Outage{outage, outage, {}, outage, {}} {
		sw := &sweeps.Sweep{Name: "s", State: sweeps.SweepRunning, Outage: o, RetriedCrashes: []int64{7}}
		if err := v.update(&sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: sw, Begun: 1}}); err != nil {
			t.Fatal(err)
		}
		hints, chances := strings.Count(stderr.String(), "`retries: 0`"), strings.Count(stderr.String(), "second chance")
		if hints != 1 || chances != min(i/2, 1) {
			t.Fatalf("after update %d, it has printed:\n%s", i, &stderr)
		}
	}
	if !strings.Contains(stderr.String(), "waiting after crashes (connection refused)") {
		t.Errorf("the progress lacks the wait:\n%s", &stderr)
	}
}

func TestOptionsAreNoProgress(t *testing.T) {
	trial := &sweeps.Trial{Metrics: map[string]sweeps.Summary{}}
	for _, c := range []struct {
		metric string
		values sweeps.Summary
		want   string
	}{
		{"valInterval", sweeps.Summary{Count: 1, Last: 60}, ""},
		{"lambd", sweeps.Summary{Count: 2, Last: 0.95}, ""},
		{"groups", sweeps.Summary{Count: 2, Min: 1, Max: 48, Last: 48}, ""},
		{"train_loss", sweeps.Summary{Count: 2, Min: 1, Max: 2, Last: 2}, "train_loss 2"},
	} {
		trial.Metrics[c.metric] = c.values
		if got := formatLastValue(trial, testFile(t, "").Spec); got != c.want {
			t.Errorf("after %s, the trial is at %q, want %q", c.metric, got, c.want)
		}
	}
}
