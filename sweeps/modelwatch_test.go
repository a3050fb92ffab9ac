package sweeps

import (
	"fmt"
	"testing"
	"time"
)

func TestReviewModels(t *testing.T) {
	t.Parallel()
	minute := func(n int) time.Time { return time.Unix(int64(60*n), 0) }
	last, both := Outputs{"last.pt"}, Outputs{"../ema.pt", "last.pt"}
	wrote, loaded, readBack := &ModelUse{Shared: last}, &ModelUse{Shared: last, Loaded: last}, &ModelUse{Shared: last, ReadBack: last}
	type attempt struct {
		from, to int
		use      *ModelUse // nil if it was not watched
		class    Class
	}
	for name, c := range map[string]struct {
		attempts  []attempt
		privateAt int // when last.pt was added; 0 for never
		state     SweepState
		want      string // the added outputs, the repeated trials, the unranked ones, and whether there is an obstacle
	}{
		"no read":           {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, wrote, ClassOK}}, want: "[last.pt] [] [] false"},
		"a load":            {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassOK}}, want: "[last.pt] [1] [] false"},
		"a load that fails": {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassExit}}, want: "[last.pt] [1] [] false"},
		"an unwatched load": {attempts: []attempt{{1, 2, &ModelUse{}, ClassOK}, {2, 3, loaded, ClassOK}, {3, 4, nil, ClassOK}}, want: "[last.pt] [1 2] [] false"},
		"their own models":  {attempts: []attempt{{1, 2, readBack, ClassOK}, {2, 3, readBack, ClassOK}}, want: "[last.pt] [] [] false"},
		"side by side":      {attempts: []attempt{{1, 3, readBack, ClassOK}, {2, 4, readBack, ClassOK}}, want: "[last.pt] [0 1] [] false"},
		"a private attempt": {attempts: []attempt{{1, 2, loaded, ClassOK}, {3, 4, nil, ClassOK}}, privateAt: 3, want: "[last.pt] [0] [] false"},
		"a cancellation":    {attempts: []attempt{{1, 2, loaded, ClassOK}}, state: SweepCancelling, want: "[last.pt] [] [0] false"},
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
			trial.Index, trial.Outcome, trial.Metrics = int64(i), Outcome{Class: a.class, ModelUse: a.use}, map[string]Summary{"loss": {}}
			if a.class == ClassExit {
				trial.State = TrialFailed
			}
			sw.RecordModelUse(trial, trial.Outcome)
			trials = append(trials, trial)
		}
		review := ReviewModels(sw, trials)
		var unranked []int64
		for _, ref := range review.Spoiled {
			unranked = append(unranked, ref.Index)
		}
		if got := fmt.Sprint(review.AddedOutputs, review.Repeated, unranked, review.Obstacle != ""); got != c.want || !sw.ModelWatch.IsDue {
			t.Errorf("%s: the review is %s, want %s; it is due: %v", name, got, c.want, sw.ModelWatch.IsDue)
		}
	}
}
