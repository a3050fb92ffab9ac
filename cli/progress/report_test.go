package progress

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"swath/cli/app"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestEachWarningIsPrintedOnce(t *testing.T) {
	var stderr bytes.Buffer
	r := reporter{a: NewFollower(app.New("", nil, nil, &stderr)), f: testFile(t, "")}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s"}}}
	for _, trial := range []int64{0, 0, 1} {
		p.AllWarnings = sweeps.RemarkHint("it failed; hint: fix it").Warnings(trial)
		r.printNewMessages(p, "")
	}
	if want := "warning: trial 0: it failed\nhint: fix it\n"; stderr.String() != want {
		t.Errorf("printed %q, want %q", &stderr, want)
	}
}

func TestExitCodeOfAnOutcome(t *testing.T) {
	value := map[string]float64{"loss": 1}
	good := results.Row{State: sweeps.TrialFinished, Metrics: value, Best: value}
	empty, failed := results.Row{State: sweeps.TrialFinished}, results.Row{State: sweeps.TrialFailed}
	cancelled := results.Row{State: sweeps.TrialCancelled, Metrics: value, Best: value}
	for _, c := range []struct {
		name    string
		state   sweeps.SweepState
		rows    []results.Row
		missing []string
		opt     Options
		want    bool
	}{
		{"finished", sweeps.SweepFinished, []results.Row{empty, good}, nil, Options{Strict: true}, false},
		{"a failed trial", sweeps.SweepFinished, []results.Row{good, failed}, nil, Options{}, true},
		{"no value", sweeps.SweepFinished, []results.Row{empty, empty}, []string{"loss"}, Options{}, true},
		{"no value of a constraint", sweeps.SweepFinished, []results.Row{good}, []string{"size"}, Options{}, false},
		{"no value of a constraint, strict", sweeps.SweepFinished, []results.Row{good}, []string{"size"}, Options{Strict: true}, true},
		{"cancelled with a result", sweeps.SweepCancelled, []results.Row{good, cancelled}, nil, Options{}, false},
		{"cancelled before a trial finished", sweeps.SweepCancelled, []results.Row{cancelled}, nil, Options{}, true},
		{"a paused run", sweeps.SweepPaused, []results.Row{good}, nil, Options{ExitOnPause: true}, false},
		{"paused without a value", sweeps.SweepPaused, []results.Row{empty}, []string{"loss"}, Options{ExitOnPause: true}, true},
		{"a paused watch", sweeps.SweepPaused, []results.Row{good}, nil, Options{ExitOnPause: true, FailOnPause: true}, true},
		{"extended after a failure", sweeps.SweepFinished, []results.Row{failed, good, good}, nil, Options{FirstOwnTrial: 2}, false},
		{"an added trial failed", sweeps.SweepFinished, []results.Row{good, good, failed}, nil, Options{FirstOwnTrial: 1}, true},
		{"no added trial has a value", sweeps.SweepFinished, []results.Row{good, empty}, nil, Options{FirstOwnTrial: 1}, true},
	} {
		for i := range c.rows {
			c.rows[i].Index = int64(i)
		}
		progress := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{State: c.state}}}
		e := sweepOutcome{Progress: progress, rows: c.rows, missingMetrics: c.missing}
		if got := e.isFailure(testFile(t, "").Spec, c.opt); got != c.want {
			t.Errorf("%s: failed is %t", c.name, got)
		}
	}
}

func TestNextStep(t *testing.T) {
	good := results.Row{State: sweeps.TrialFinished, Metrics: map[string]float64{"loss": 1}}
	bad := results.Row{Index: 7, State: sweeps.TrialFailed}
	for _, c := range []struct {
		state sweeps.SweepState
		rows  []results.Row
		want  string
	}{
		{sweeps.SweepFinished, []results.Row{good}, "explore the results with `swath ui s`"},
		{sweeps.SweepFinished, []results.Row{good, bad}, "after fixing the cause, run `swath rerun s --slots 1 --failed`"},
		{sweeps.SweepPaused, []results.Row{bad}, "continue with `swath resume s`"},
		{sweeps.SweepCancelled, nil, ""},
	} {
		e := sweepOutcome{Progress: &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", State: c.state}}}, rows: c.rows}
		e.summary = analysis.Conclude(testFile(t, "").Spec, c.rows)
		if got := e.nextStep(testFile(t, "").Spec, " --slots 1"); got != c.want {
			t.Errorf("the next step is %q, want %q", got, c.want)
		}
	}
}

func TestRunningParametersAreRoundedOrOmitted(t *testing.T) {
	now := time.Now()
	trial := &sweeps.Trial{Started: now, Params: sweeps.Params{"learning_rate": 0.025925434812345678, "encoder_weight_decay": 1.2345678912345678e-5}}
	for width := 31; width < 100; width++ {
		line := trialLines([]*sweeps.Trial{trial}, testFile(t, "").Spec, []string{"learning_rate", "encoder_weight_decay"}, now, width)[0]
		if !strings.Contains(line, "learning_rate=0.025925") || strings.Contains(line, "decay") != strings.Contains(line, "encoder_weight_decay=1.2346e-5") {
			t.Errorf("at width %d: %s", width, line)
		}
	}
}

func TestOnlyABlockedSweepSaysThatNoTrialCanStart(t *testing.T) {
	var stderr bytes.Buffer
	r := reporter{a: NewFollower(app.New("", nil, nil, &stderr))}
	r.showWaitReasons(sweeps.WaitReason{Starting: true})
	r.showWaitReasons(sweeps.WaitReason{Starting: true, Sentences: []string{"copying data"}})
	r.showWaitReasons(sweeps.WaitReason{Sentences: []string{"no worker"}})
	if want := "preparing the next trial:\n  copying data\nno trial can start:\n  no worker\n"; stderr.String() != want {
		t.Errorf("printed %q, want %q", &stderr, want)
	}
	for state, isRepeated := range map[sweeps.TrialState]bool{sweeps.TrialFailed: false, sweeps.TrialFinished: true} {
		stderr.Reset()
		r.consumeEndedTrials(&sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{}}, EndedTrials: []*sweeps.Trial{{State: state}}})
		r.showWaitReasons(sweeps.WaitReason{Sentences: []string{"no worker"}})
		if (stderr.Len() > 0) != isRepeated {
			t.Errorf("after a %s trial, the same wait printed %q", state, &stderr)
		}
	}
	s := stallDetector{workerReady: make(chan struct{}), since: time.Now().Add(-time.Hour)}
	running := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{State: sweeps.SweepRunning}}}
	if wait := s.explainWait(t.Context(), nil, running); wait.Sentences != nil {
		t.Errorf("while its own worker starts, the run waits for %q", wait.Sentences)
	}
}

func TestAWinnerWithOneSeedNeedsMore(t *testing.T) {
	file, err := spec.Parse([]byte("program: t.py\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {x: {values: [1, 2]}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	row := func(index, x int64, loss float64) results.Row {
		values := map[string]float64{"loss": loss}
		return results.Row{Index: index, State: sweeps.TrialFinished, Params: sweeps.Params{"x": x, "seed": index}, Metrics: values, Best: values}
	}
	for single, want := range map[float64]string{1: "--best 2 --seeds 5` checks the ranking (7 trials)", 9: "swath ui"} {
		e := sweepOutcome{Progress: &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", State: sweeps.SweepFinished, Next: 3}}}}
		e.rows = []results.Row{row(0, 1, single), row(1, 2, 4), row(2, 2, 5)}
		e.summary = analysis.Conclude(file, e.rows)
		if got := e.nextStep(file, ""); !strings.Contains(got, want) {
			t.Errorf("the next step is %q, want %q", got, want)
		}
	}
}

func TestAFailedBaselineMayNeedAValue(t *testing.T) {
	file, err := spec.Parse([]byte("program: t.py\nmethod: grid\nmetric: loss\nbaseline: defaults\nparameters: {x: {values: [1]}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for other, want := range map[sweeps.TrialState]string{sweeps.TrialFinished: "the baseline passes no x", sweeps.TrialFailed: "swath rerun"} {
		e := sweepOutcome{Progress: &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", State: sweeps.SweepFinished, Next: 2}}}}
		e.rows = []results.Row{{State: sweeps.TrialFailed, Params: sweeps.Params{}}, {Index: 1, State: other, Params: sweeps.Params{"x": int64(1)}}}
		e.summary = analysis.Conclude(file, e.rows)
		if got := e.nextStep(file, ""); !strings.Contains(got, want) {
			t.Errorf("the next step is %q, want %q", got, want)
		}
	}
}

func TestQueueingLeavesTheLiveViewWhenATrialStarts(t *testing.T) {
	var stderr bytes.Buffer
	v := liveView{reporter: reporter{a: NewFollower(app.New("", nil, nil, &stderr))}}
	wait := sweeps.WaitReason{Queued: true, Sentences: []string{"no slot"}}
	v.showWaitReasons(wait)
	v.showWaitReasons(sweeps.WaitReason{}) // the coordinator is not asked every second
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{State: sweeps.SweepRunning}}}
	if lines := v.waitLines(p, time.Time{}, 80); len(lines) != 1 || lines[0] != "  queued behind other trials: no slot" || stderr.Len() > 0 {
		t.Errorf("drew %q, and printed %q", lines, &stderr)
	}
	p.Begun = 1
	if lines := v.waitLines(p, time.Time{}, 80); lines != nil {
		t.Errorf("drew %q while a trial runs", lines)
	}
	v.reporter.showWaitReasons(wait)
	if want := "queued behind other trials:\n  no slot\n"; stderr.String() != want {
		t.Errorf("a log has %q, want %q", &stderr, want)
	}
}
