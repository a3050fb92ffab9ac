package sweeps

import (
	"cmp"
	"fmt"
	"testing"
	"time"
)

func TestReviewModels(t *testing.T) {
	t.Parallel()
	minute := func(n int) time.Time { return time.Unix(int64(60*n), 0) }
	last, both := Outputs{"last.pt"}, Outputs{"../ema.pt", "last.pt"}
	wrote, loaded, readBack := &ModelUse{Shared: last}, &ModelUse{Shared: last, Loaded: last}, &ModelUse{Shared: last, ReadBack: last}
	takes := func(t Takeover) *ModelUse {
		t.Path, t.Entry, t.Age = "last.pt", "last.pt", cmp.Or(t.Age, time.Second)
		if t.PredatesSweep {
			return &ModelUse{Takeovers: []Takeover{t}}
		}
		return &ModelUse{Takeovers: []Takeover{t}, Loaded: last}
	}
	type attempt struct {
		from, to int
		use      *ModelUse // nil if it was not watched
		class    Class
	}
	for name, c := range map[string]struct {
		attempts  []attempt
		privateAt int // when last.pt was added; 0 for never
		state     SweepState
		want      string // the added outputs, the repeated trials, the unranked ones, whether there is an obstacle, and any questions
	}{
		"no read":            {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, wrote, ClassOK}}, want: "[last.pt] [] [] false"},
		"a load":             {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassOK}}, want: "[last.pt] [1] [] false"},
		"a load that fails":  {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassExit}}, want: "[last.pt] [1] [] false"},
		"an unwatched load":  {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassOK}, {3, 4, nil, ClassOK}}, want: "[last.pt] [1 2] [] false"},
		"an unwatched first": {attempts: []attempt{{1, 2, nil, ClassOK}, {2, 3, wrote, ClassOK}}, want: "[last.pt] [] [] false"},
		"an unwatched rival": {attempts: []attempt{{1, 3, nil, ClassOK}, {2, 4, wrote, ClassOK}}, want: "[last.pt] [0] [] false"},
		"their own models":   {attempts: []attempt{{1, 2, readBack, ClassOK}, {2, 3, readBack, ClassOK}}, want: "[last.pt] [] [] false"},
		"side by side":       {attempts: []attempt{{1, 3, readBack, ClassOK}, {2, 4, readBack, ClassOK}}, want: "[last.pt] [0 1] [] false"},
		"a private attempt":  {attempts: []attempt{{1, 2, loaded, ClassOK}, {3, 4, nil, ClassOK}}, privateAt: 3, want: "[last.pt] [0] [] false"},
		"a takeover":         {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, takes(Takeover{}), ClassOK}}, want: "[last.pt] [1] [] false"},
		"a skipped training": {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, takes(Takeover{IsSkip: true}), ClassOK}}, want: "[last.pt] [1] [] false"},
		"a diverged student": {
			attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, takes(Takeover{IsSkip: true}), ClassOK}, {3, 4, &ModelUse{Inputs: last}, ClassOK}}, want: "[] [] [] false",
		},
		"the user's model": {attempts: []attempt{{1, 2, takes(Takeover{PredatesSweep: true}), ClassOK}}, want: "[] [] [] false; 0 used last.pt"},
		"a model that the user saved between two trials": {
			attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {9, 10, takes(Takeover{Age: time.Minute}), ClassOK}}, want: "[] [] [] false; 1 used last.pt",
		},
		"the user's model is never hidden": {
			attempts: []attempt{{1, 2, takes(Takeover{PredatesSweep: true}), ClassOK}, {2, 3, takes(Takeover{}), ClassOK}}, want: "[] [] [1] true; 0 used last.pt",
		},
		"a pickle that one trial updates": {attempts: []attempt{{1, 2, takes(Takeover{PredatesSweep: true, IsPickle: true}), ClassOK}}, want: "[] [] [] false"},
		"a cancellation":                  {attempts: []attempt{{1, 2, loaded, ClassOK}}, state: SweepCancelling, want: "[last.pt] [] [0] false"},
		"an obstacle without a read": {
			attempts: []attempt{{1, 2, &ModelUse{Shared: last, Obstacle: "no room"}, ClassOK}}, want: "[] [] [] true",
		},
		"an obstacle and a read": {
			attempts: []attempt{{1, 2, &ModelUse{Shared: last, Loaded: last, Obstacle: "no room"}, ClassOK}}, want: "[] [] [0] true",
		},
		"an obstacle to a second model": {
			attempts:  []attempt{{1, 2, loaded, ClassOK}, {3, 4, &ModelUse{Shared: both, Obstacle: "it is outside"}, ClassOK}},
			privateAt: 3, want: "[last.pt] [0] [] true",
		},
		"an absolute path": {
			attempts:  []attempt{{1, 2, wrote, ClassOK}, {3, 4, &ModelUse{Loaded: last, Obstacle: ObstacleAbsolutePath}, ClassOK}},
			privateAt: 3, want: "[] [] [1] true",
		},
		"an earlier trial that explains it": {
			attempts:  []attempt{{1, 5, wrote, ClassOK}, {3, 4, &ModelUse{Obstacle: ObstacleAbsolutePath}, ClassOK}},
			privateAt: 3, want: "[last.pt] [] [] false",
		},
		"crashes in views": {
			attempts: []attempt{{1, 2, wrote, ClassOK}, {3, 4, nil, ClassExit}, {4, 5, nil, ClassExit}}, privateAt: 3, want: "[] [1 2] [] true",
		},
	} {
		sw := &Sweep{State: c.state}
		if c.privateAt > 0 {
			sw.SetAddedOutputs(last, false, minute(c.privateAt))
		}
		var trials []*Trial
		for i, a := range c.attempts {
			trial := &Trial{State: TrialFinished, Attempt: 1, Assigned: minute(a.from), Started: minute(a.from), Ended: minute(a.to), Run: &Provenance{Dir: "/project"}}
			trial.Index, trial.Outcome, trial.Metrics = int64(i), Outcome{Class: a.class, ModelUse: a.use}, map[string]Summary{"loss": {Count: 1}}
			if a.class == ClassExit {
				trial.State = TrialFailed
			}
			sw.RecordModelUse(trial, trial.Outcome)
			trials = append(trials, trial)
		}
		review := ReviewModels(sw, trials, ObjectiveCurves{Name: "loss"})
		var unranked []int64
		for _, ref := range review.Spoiled {
			unranked = append(unranked, ref.Index)
		}
		got := fmt.Sprint(review.AddedOutputs, review.Repeated, unranked, review.Obstacle != "")
		for _, q := range review.Questions {
			got += fmt.Sprintf("; %d used %s", q.Ref.Index, q.Path)
		}
		if got != c.want || !sw.ModelWatch.IsDue {
			t.Errorf("%s: the review is %s, want %s; it is due: %v", name, got, c.want, sw.ModelWatch.IsDue)
		}
	}
}

func TestARetryMayContinueItsOwnModel(t *testing.T) {
	t.Parallel()
	minute := func(n int) time.Time { return time.Unix(int64(60*n), 0) }
	for name, c := range map[string]struct {
		firstStep, lastStep int64
		earlier             Class
		isRepeated          bool
	}{
		"its epochs continue":    {3, 4, ClassExit, false},
		"it starts over":         {1, 4, ClassExit, true},
		"it trains all again":    {3, 6, ClassPreempted, true},
		"it had finished before": {3, 4, ClassOK, true},
	} {
		plain := &Trial{State: TrialFinished, Attempt: 1, Outcome: Outcome{Class: ClassOK}, Metrics: map[string]Summary{"loss": {Count: 4, LastStep: 4}}}
		retry := &Trial{
			TrialKey: TrialKey{Index: 1}, State: TrialFinished, Attempt: 2, Started: minute(3), Ended: minute(4), Run: &Provenance{},
			Past:    []PastAttempt{{Attempt: 1, Started: minute(1), Ended: minute(2), Outcome: Outcome{Class: c.earlier}}},
			Metrics: map[string]Summary{"loss": {Count: 4, LastStep: c.lastStep}},
		}
		sw, takeover := &Sweep{}, Takeover{Path: "1.pt", Entry: "*.pt", Age: 90 * time.Second}
		sw.RecordModelUse(retry, Outcome{ModelUse: &ModelUse{Loaded: []string{"1.pt"}, Takeovers: []Takeover{takeover}, FirstStep: c.firstStep}})
		review := ReviewModels(sw, []*Trial{plain, retry}, ObjectiveCurves{"loss", func(AttemptRef) (int64, bool) { return 1, true }})
		if (review.Repeated != nil) != c.isRepeated || (review.AddedOutputs != nil) != c.isRepeated {
			t.Errorf("%s: the review is %+v", name, review)
		}
	}
}

func TestReportsWithoutEvidenceDisplaceNoOthers(t *testing.T) {
	t.Parallel()
	sw := &Sweep{}
	sw.RecordModelUse(&Trial{}, Outcome{ModelUse: &ModelUse{Takeovers: []Takeover{{Path: "base.pt"}}}})
	sw.ModelWatch.IsDue = false
	for i := range int64(3 * maxModelReports) {
		sw.RecordModelUse(&Trial{TrialKey: TrialKey{Index: i + 1}}, Outcome{ModelUse: &ModelUse{ReadBack: []string{fmt.Sprint(i, ".pt")}}})
	}
	if w := sw.ModelWatch; len(w.Reports) != maxModelReports || w.Reports[0].Takeovers == nil || w.IsDue {
		t.Errorf("there are %d reports, the first is %+v, and a review is due: %v", len(w.Reports), w.Reports[0], w.IsDue)
	}
}
