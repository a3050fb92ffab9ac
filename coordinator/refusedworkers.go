package coordinator

import (
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// refusalRetention is how long a refused worker is listed after its last try. It tries every few seconds, but exits if it has no trials.
const refusalRetention = time.Hour

// refusedWorker is a worker whose release the coordinator does not work with. It is only shown to users.
type refusedWorker struct {
	sweeps.Worker
	reason  string
	lastTry time.Time
}

// RecordRefusal lists a worker with the reason for which its session was refused.
func (c *Coordinator) RecordRefusal(w sweeps.Worker, reason string) {
	if _, isKnown := c.refusedWorkers.Swap(w.Name, refusedWorker{w, reason, c.cfg.Now()}); !isKnown {
		c.cfg.Log.Warn("worker refused", "worker", w.Name, "id", w.ID, "reason", reason)
		c.watchers.NotifyAll()
	}
}

// listRefusedWorkers returns the workers that were refused recently, by name.
func (c *Coordinator) listRefusedWorkers() (list []refusedWorker) {
	for name, value := range c.refusedWorkers.Range {
		if w := value.(refusedWorker); c.cfg.Now().Sub(w.lastTry) < refusalRetention {
			list = append(list, w)
		} else {
			c.refusedWorkers.Delete(name)
		}
	}
	slices.SortFunc(list, func(a, b refusedWorker) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// isRefused reports whether a worker is among the refused ones, and so is not lost.
func (c *Coordinator) isRefused(w sweeps.WorkerStatus) bool {
	_, found := c.refusedWorkers.Load(w.Name)
	return found
}

// withRefusedWorkers adds the refused workers to the dispatcher's list, which has those whose lease still holds trials.
func (c *Coordinator) withRefusedWorkers(list []sweeps.WorkerStatus) []sweeps.WorkerStatus {
	for _, w := range c.listRefusedWorkers() {
		i := slices.IndexFunc(list, func(s sweeps.WorkerStatus) bool { return s.ID == w.ID })
		if i < 0 {
			i, list = len(list), append(list, sweeps.WorkerStatus{})
		}
		list[i].Worker, list[i].NoTrials, list[i].Trouble = w.Worker, w.reason, "refused: its release does not work with the coordinator's"
		list[i].Lost = time.Time{} // it has just tried to connect
	}
	return list
}

// refusedWorkerWarnings names only the first refused worker, because the others usually have the same release.
func (c *Coordinator) refusedWorkerWarnings() sweeps.Warnings {
	list := c.listRefusedWorkers()
	if len(list) == 0 {
		return nil
	}
	text := "worker " + list[0].Name + " is refused: " + list[0].reason
	if len(list) > 1 {
		text += "; hint: `swath workers` lists the other refused workers"
	}
	return sweeps.Warnings{sweeps.NewWarning(sweeps.WarnRefusedWorker, text)}
}
