package trainer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// atOnce returns a [Loop.StartStep] that computes the whole step, as the CPU does.
func atOnce(step func(epoch, i int) (float64, error)) func(epoch, i int) FinishStep {
	return func(epoch, i int) FinishStep {
		loss, err := step(epoch, i)
		return func(time.Time) (float64, error) { return loss, err }
	}
}

// TestLoopRunsAhead writes +n where step n starts, and -n where it is finished.
func TestLoopRunsAhead(t *testing.T) {
	for name, c := range map[string]struct {
		checkpointEvery, cancelAt, nanAt, failReportAt int
		want, says                                     string
	}{
		"epochs":      {want: "+1 +2 -1 +3 -2 +4 -3 -4 save4 +5 +6 -5 +7 -6 +8 -7 -8 save8"},
		"checkpoints": {checkpointEvery: 3, want: "+1 +2 -1 +3 -2 -3 save3 +4 -4 save4 +5 +6 -5 -6 save6 +7 +8 -7 -8 save8"},
		"interrupted": {cancelAt: 2, want: "+1 +2 -1 +3 -2 -3 save3", says: "interrupted after 3 of 8 steps; progress is saved"},
		"in a report": {cancelAt: 2, failReportAt: 2, want: "+1 +2 -1 +3 -2 -3 save3", says: "interrupted after 3 of 8 steps; progress is saved"},
		"diverged":    {nanAt: 2, want: "+1 +2 -1 +3 -2", says: "NaN at step 2 (epoch 1)"},
		"both":        {cancelAt: 2, failReportAt: 2, nanAt: 3, want: "+1 +2 -1 +3 -2 -3", says: "NaN at step 3 (epoch 1)"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var log []string
			l := Loop{
				Epochs: 2, StepsPerEpoch: 4, RunAhead: true, CheckpointEvery: c.checkpointEvery, RecentEvery: 1,
				StartStep: func(epoch, i int) FinishStep {
					n := 4*(epoch-1) + i + 1
					log = append(log, fmt.Sprint("+", n))
					return func(time.Time) (float64, error) {
						log = append(log, fmt.Sprint("-", n))
						if n == c.cancelAt {
							cancel()
						}
						if n == c.nanAt {
							return math.NaN(), nil
						}
						return 1, nil
					}
				},
				Recent: func() (map[string]float64, error) { return nil, nil },
				Report: func(step int64, _ map[string]float64) error {
					if step == int64(c.failReportAt) {
						return ctx.Err()
					}
					return nil
				},
				Checkpoint: func(at Position) error { log = append(log, fmt.Sprint("save", at.Steps(4))); return nil },
			}
			err := l.Run(ctx)
			if got := strings.Join(log, " "); got != c.want {
				t.Errorf("the loop does\n%s, want\n%s", got, c.want)
			}
			if (err == nil) != (c.says == "") || !strings.Contains(fmt.Sprint(err), c.says) {
				t.Errorf("the loop ends with %v, want %q", err, c.says)
			}
		})
	}
}

// TestOverlappingStepsAreTimedOnce has a CPU that prepares a step in 1 s, and a GPU that computes it in 3 s.
func TestOverlappingStepsAreTimedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var gpuFreeAt time.Time
		var sum time.Duration
		done := errors.New("done")
		l := Loop{
			Epochs: 1, StepsPerEpoch: 5, RunAhead: true,
			StartStep: func(int, int) FinishStep {
				time.Sleep(time.Second)
				gpuFreeAt = time.Now().Add(max(time.Until(gpuFreeAt), 0) + 3*time.Second)
				readyAt := gpuFreeAt
				return func(since time.Time) (float64, error) {
					time.Sleep(time.Until(readyAt))
					sum += time.Since(since)
					return 1, nil
				}
			},
			Epoch: func(_ int, trained time.Duration) (map[string]float64, error) {
				if trained != 16*time.Second || sum != trained {
					t.Errorf("the epoch took %v, and its steps %v, want 16s", trained, sum)
				}
				return nil, done
			},
		}
		if err := l.Run(t.Context()); !errors.Is(err, done) {
			t.Error(err)
		}
	})
}
