package explain

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// DescribeLostProgress says that a trial has no resume point, because an attempt was lost with its worker. It is empty for other trials.
func DescribeLostProgress(t *sweeps.Trial) []string {
	if t.State.Terminal() || len(t.Checkpoints) > 0 {
		return nil
	}
	attempts := t.Past
	if t.State != sweeps.TrialRunning {
		attempts = append(slices.Clip(attempts), sweeps.PastAttempt{Attempt: t.Attempt, WorkerName: t.WorkerName, Started: t.Started, Outcome: t.Outcome})
	}
	for _, a := range slices.Backward(attempts) {
		if a.Outcome.Class == sweeps.ClassLost && !a.Started.IsZero() && a.Attempt > t.FreshAfter {
			return []string{fmt.Sprintf("attempt %d%s was lost before it uploaded a checkpoint, so on any other machine the trial starts from the beginning",
				a.Attempt, describeWorker(a.WorkerName))}
		}
	}
	return nil
}
