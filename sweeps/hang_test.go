package sweeps

import (
	"testing"
	"time"
)

func series(counts map[string]int64) map[string]Summary {
	metrics := map[string]Summary{}
	for name, n := range counts {
		if n > 0 {
			metrics[name] = Summary{Count: n, LastStep: n}
		}
	}
	return metrics
}

func finishedAfter(d time.Duration, class Class, counts map[string]int64) *Trial {
	start := time.Unix(1, 0)
	return &Trial{State: TrialFinished, Outcome: Outcome{Class: class}, Started: start, Ended: start.Add(d), Metrics: series(counts)}
}

// measure returns the pace of an attempt that gets new values at each interval, for some rounds, and is then silent.
func measure(perRound map[string]int64, interval time.Duration, rounds int64, silence time.Duration) (p Pace) {
	trained := interval * time.Duration(rounds)
	for age := ActivityInterval(); age <= trained+silence; age += ActivityInterval() {
		done := min(rounds, int64(age/interval))
		counts := map[string]int64{}
		for name, n := range perRound {
			counts[name] = n * done
		}
		p = p.Update(Activity{Age: age, Silence: age - interval*time.Duration(done)}, series(counts))
	}
	return p
}

func TestOnlyTrialsThatBrokeOffCountAsHung(t *testing.T) {
	type counts = map[string]int64
	perEpoch := []*Trial{finishedAfter(20*time.Minute, ClassOK, counts{"acc": 20, "loss": 2000})}
	atEnd := []*Trial{finishedAfter(20*time.Minute, ClassOK, counts{"acc": 1, "loss": 20})}
	epoch := counts{"acc": 1, "loss": 100}
	for name, c := range map[string]struct {
		finished []*Trial
		pace     Pace
		want     bool
	}{
		"in the fourth epoch":         {perEpoch, measure(epoch, time.Minute, 3, 31*time.Minute), true},
		"for only 30 minutes":         {perEpoch, measure(epoch, time.Minute, 3, 30*time.Minute), false},
		"in the third epoch":          {perEpoch, measure(epoch, time.Minute, 2, 9*time.Hour), false},
		"after the last epoch":        {perEpoch, measure(epoch, time.Minute, 20, 9*time.Hour), false},
		"after it, in larger batches": {perEpoch, measure(counts{"acc": 1, "loss": 10}, time.Minute, 20, 9*time.Hour), false},
		"midway, in smaller batches":  {perEpoch, measure(counts{"acc": 1, "loss": 1000}, time.Minute, 10, time.Hour), true},
		"for ten slow epochs":         {perEpoch, measure(epoch, time.Hour, 3, 10*time.Hour), false},
		"for more slow epochs":        {perEpoch, measure(epoch, time.Hour, 3, 11*time.Hour), true},
		"between buffered values":     {perEpoch, measure(counts{"acc": 15}, 15*time.Minute, 1, 2*time.Hour), false},
		"before a final objective":    {atEnd, measure(counts{"loss": 1}, time.Minute, 20, 9*time.Hour), false},
		"long before it":              {atEnd, measure(counts{"loss": 1}, time.Minute, 5, time.Hour), true},
		"without a finished trial":    {nil, measure(epoch, time.Minute, 3, 9*time.Hour), false},
		"beside only a pruned trial":  {[]*Trial{finishedAfter(time.Minute, ClassStopped, counts{"acc": 9})}, measure(epoch, time.Minute, 3, 9*time.Hour), false},
		"beside a shorter trial":      {append(perEpoch[:1:1], finishedAfter(time.Minute, ClassOK, counts{"acc": 5})), measure(epoch, time.Minute, 5, 9*time.Hour), false},
		"beside a slower trial":       {append(perEpoch[:1:1], finishedAfter(2*time.Hour, ClassOK, counts{"acc": 20})), measure(epoch, time.Minute, 5, 2*time.Hour), false},
	} {
		var f FinishedTrials
		for _, trial := range c.finished {
			f.Add(trial, nil)
		}
		if got := c.pace.IsHung(f, nil, 0, "acc"); got != c.want {
			t.Errorf("silence %s: hung is %t, want %t", name, got, c.want)
		}
	}
}

func TestNormalPausesDelayReportsAndStops(t *testing.T) {
	var f FinishedTrials
	f.Add(finishedAfter(40*time.Minute, ClassOK, map[string]int64{"acc": 10}), nil)
	p := measure(map[string]int64{"acc": 1}, time.Minute, 7, 70*time.Minute)
	if !p.IsHung(f, nil, 0, "acc") || p.IsHung(f, nil, 30*time.Minute, "acc") {
		t.Error("a silence of 70 minutes must count as a hang only if no trial has continued after 30")
	}
	if !p.IsSilent(30*time.Minute) || p.IsSilent(time.Hour) {
		t.Error("a silence of 70 minutes must be reported only if it is twice as long as the normal pauses")
	}
	if measure(map[string]int64{"acc": 1}, time.Second, 1, 20*time.Minute).IsSilent(0) {
		t.Error("a value before the training makes the first epoch suspect")
	}
}

func TestPaceSurvivesARestartOfTheCoordinator(t *testing.T) {
	var f FinishedTrials
	f.Add(finishedAfter(20*time.Minute, ClassOK, map[string]int64{"acc": 20}), nil)
	metrics := series(map[string]int64{"acc": 10})
	if p := (Pace{}).Update(Activity{Age: 70 * time.Minute, Silence: time.Hour}, metrics); !p.IsHung(f, nil, 0, "acc") {
		t.Error("a fast trial that has been silent for an hour does not count as hung")
	}
	if p := (Pace{}).Update(Activity{Age: 21 * time.Hour, Silence: time.Hour}, metrics); p.IsHung(f, nil, 0, "acc") || p.IsSilent(0) {
		t.Error("a trial with epochs of two hours is suspected after one")
	}
}

func epochs(n int64) PlannedLength { return PlannedLength{"epochs": float64(n)} }

func TestHangIsJudgedByThePlannedLength(t *testing.T) {
	type valuesByEpochs = map[int64]int64
	for name, c := range map[string]struct {
		complete valuesByEpochs
		length   PlannedLength
		values   int64
		want     bool
	}{
		"midway, beside a shorter trial":         {valuesByEpochs{1: 1, 4: 4, 8: 8}, epochs(8), 4, true},
		"at the end of a short trial":            {valuesByEpochs{4: 4, 8: 8}, epochs(4), 4, false},
		"at the end of the first short trial":    {valuesByEpochs{8: 8}, epochs(4), 4, false},
		"before the end of the next shorter one": {valuesByEpochs{2: 2, 9: 9, 30: 30, 100: 100}, epochs(40), 29, true},
		"after the end of the next shorter one":  {valuesByEpochs{2: 2, 9: 9, 30: 30, 100: 100}, epochs(40), 30, false},
		"where a longer trial ended by itself":   {valuesByEpochs{30: 30, 100: 12}, epochs(30), 12, false},
		"before that":                            {valuesByEpochs{30: 30, 100: 12}, epochs(30), 11, true},
		"with a length in another unit":          {valuesByEpochs{8: 8}, PlannedLength{"steps": 1000}, 4, false},
		"with an unknown length":                 {valuesByEpochs{8: 8}, nil, 4, false},
	} {
		var f FinishedTrials
		for planned, values := range c.complete {
			f.Add(finishedAfter(20*time.Minute, ClassOK, map[string]int64{"acc": values}), epochs(planned))
		}
		if got := measure(map[string]int64{"acc": 1}, time.Minute, c.values, time.Hour).IsHung(f, c.length, 0, "acc"); got != c.want {
			t.Errorf("silence %s: hung is %t, want %t", name, got, c.want)
		}
	}
}

func TestRetryIsStoppedOnceItIsReported(t *testing.T) {
	epoch := map[string]int64{"acc": 1}
	silent := func(d time.Duration) Pace { return measure(nil, time.Minute, 0, d) }
	for name, c := range map[string]struct {
		longest, pause time.Duration // of the finished trials, which have 8 epochs
		epochs         int64
		pace           Pace
		want           bool
	}{
		"before its first value":            {20 * time.Minute, 0, 8, silent(30 * time.Minute), true},
		"before the report":                 {20 * time.Minute, 0, 8, silent(29 * time.Minute), false},
		"after its last value":              {9 * time.Minute, 0, 8, measure(epoch, time.Minute, 8, 10*time.Minute), true},
		"in a usual pause":                  {time.Hour, 50 * time.Minute, 8, silent(90 * time.Minute), false},
		"in a pause that a restart forgot":  {time.Hour, 0, 8, silent(50 * time.Minute), false},
		"before any trial has finished":     {0, 0, 8, silent(9 * time.Hour), false},
		"beside only shorter trials":        {time.Hour, 0, 32, silent(9 * time.Hour), false},
		"for ten times as long as they ran": {time.Hour, 0, 32, silent(10 * time.Hour), true},
		"while it prints":                   {time.Hour, 0, 8, Pace{}.Update(Activity{Age: 10 * time.Hour}, nil), true},
	} {
		var f FinishedTrials
		if c.longest > 0 {
			f.Add(finishedAfter(c.longest, ClassOK, map[string]int64{"acc": 8}), epochs(8))
		}
		if got := c.pace.IsHungRetry(f, epochs(c.epochs), c.pause, nil); got != c.want {
			t.Errorf("a retry that stands still %s: hung is %t, want %t", name, got, c.want)
		}
	}
}

func TestRetryOfASlowTrialGetsTheTimeOfItsCrashedAttempt(t *testing.T) {
	var f FinishedTrials
	f.Add(finishedAfter(20*time.Minute, ClassOK, map[string]int64{"acc": 8}), nil)
	start := time.Unix(1, 0)
	past := []PastAttempt{{Started: start, Ended: start.Add(2 * time.Hour)}, {Ended: start}} // the second never started
	for silence, want := range map[time.Duration]bool{2 * time.Hour: false, 3 * time.Hour: true} {
		if got := measure(nil, time.Minute, 0, silence).IsHungRetry(f, nil, 0, past); got != want {
			t.Errorf("after a silence of %s, hung is %t, want %t", silence, got, want)
		}
	}
}

func TestASilentRetryAfterAnOutageMayBeSlowerThanTheFinishedTrials(t *testing.T) {
	var f FinishedTrials
	f.Add(finishedAfter(time.Hour, ClassOK, map[string]int64{"acc": 1}), nil)
	past := []PastAttempt{{Outcome: Outcome{Class: ClassExit, Message: "Connection refused"}}}
	for silence, want := range map[time.Duration]bool{9 * time.Hour: false, 10 * time.Hour: true} {
		if got := measure(nil, time.Minute, 0, silence).IsHungRetry(f, nil, 0, past); got != want {
			t.Errorf("after a silence of %s, hung is %t, want %t", silence, got, want)
		}
	}
}

func TestPrintingTrialIsStuckOnlyWithoutNewSteps(t *testing.T) {
	var f FinishedTrials
	f.Add(finishedAfter(10*time.Minute, ClassOK, map[string]int64{"acc": 20}), nil)
	var stuck, slow Pace
	for age := time.Minute; age <= 100*time.Minute; age += time.Minute {
		if stuck.IsStuck(f) {
			t.Fatalf("it counts as stuck after %s", stuck.Age)
		}
		minutes := int64(age / time.Minute)
		stuck = stuck.Update(Activity{Age: age}, map[string]Summary{"acc": {Count: minutes, LastStep: min(minutes, 3)}})
		slow = slow.Update(Activity{Age: age}, series(map[string]int64{"acc": minutes / 25}))
	}
	if !stuck.IsStuck(f) || slow.IsStuck(f) || stuck.IsSilent(0) {
		t.Errorf("stuck: %t for a step that repeats, %t for slow steps; silent: %t", stuck.IsStuck(f), slow.IsStuck(f), stuck.IsSilent(0))
	}
}
