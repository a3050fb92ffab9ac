package worker

import (
	"sync"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/gpu"
	"swath/worker/usage"
)

// usageQueue is what attempts have used of the machine, and no coordinator was told yet. While none is connected, it grows
// slowly: package usage makes fewer points the older a trial is.
type usageQueue struct {
	wakeSender chan struct{} // of capacity 1: there is something to send

	mu   sync.Mutex
	list []wire.Usage
}

func (m *usageQueue) put(list []wire.Usage) {
	if len(list) == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = append(m.list, list...)
	wake(m.wakeSender)
}

func (m *usageQueue) take() []wire.Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	list := m.list
	m.list = nil
	return list
}

// watchUsage measures what the running attempts use of the machine, until the agent shuts down.
func (a *Agent) watchUsage() {
	var meter usage.Meter
	for pause := time.Duration(0); ; {
		select {
		case <-a.shutdownDone:
			return
		case <-time.After(max(a.timeouts.usage, pause)):
		}
		var due []usage.Points
		due, pause = meter.Sample(time.Now(), a.trialsToMeasure())
		var list []wire.Usage
		for _, u := range due {
			list = append(list, wire.Usage{Ref: u.Ref, Points: u.Points})
		}
		a.unsentUsage.put(list)
	}
}

// trialsToMeasure are the attempts that run. Of an attempt on several machines only the first is measured, as only its
// points are recorded.
func (a *Agent) trialsToMeasure() (list []usage.Trial) {
	reading, readAt := a.gpus.latestReading()
	trials := a.trialsOnGPUs()
	for _, at := range a.heldAttempts() {
		at.mu.Lock()
		proc, runs := at.proc, at.phase == phaseRunning
		at.mu.Unlock()
		if !runs || at.isSecondaryNode() {
			continue
		}
		t := usage.Trial{Ref: at.start.Ref, PID: proc.Pid(), Began: proc.StartTime()}
		if len(at.start.GPUs) > 0 && !readAt.IsZero() {
			t.GPUs = sweeps.CountGPUs(at.start.GPUs)
			t.GPUReadAt = readAt
			t.GPU = func() gpu.Usage { return at.gpuUsage(reading, trials) }
		}
		list = append(list, t)
	}
	return list
}
