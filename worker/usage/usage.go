// Package usage measures what trials use of their machine: CPU, memory, GPUs, disks and network. The measurements become the
// series of [sweeps.Usage].
//
// A meter looks at all trials at once, every few seconds. A look reads a few files of /proc for each process, so many trials
// cost little more than one. Looks become rarer where they take long. A series has a point for every hundredth of the trial's age, so
// a day-long training run has a few hundred points. A point is the mean since the last one; for memory it is the maximum.
package usage

import (
	"runtime"
	"slices"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
)

const (
	// Every is the time between two looks.
	Every = 5 * time.Second
	// share bounds the CPU time of looks: the next look waits share times as long as the last one took. Counting the memory of
	// several processes takes longest, and waits on its own.
	share = 1000
	// young is the age below which a trial is not measured: its first point would say little.
	young = time.Second
)

// Trial is what the meter needs to know about an attempt that runs.
type Trial struct {
	Ref   sweeps.AttemptRef
	PID   int // of its first process
	Began time.Time
	GPUs  float64 // how many it was given
	// Read is when the driver was last asked about its GPUs, and GPU returns the answer; zero if it was not asked.
	Read time.Time
	GPU  func() gpu.Use
}

// Points are what was measured of an attempt. Steps are seconds since its start.
type Points struct {
	Ref    sweeps.AttemptRef
	Points []sweeps.Point
}

// Meter measures trials. The zero value is ready for use. A Meter is for one goroutine.
type Meter struct {
	trials  map[sweeps.AttemptRef]*measured
	looked  time.Time
	network int64     // bytes that the machine had received and sent at the last look
	memory  time.Time // when to count the memory of trials with several processes again
}

// measured is a trial between two points.
type measured struct {
	looked time.Time // when its processes were looked at; zero if they never were
	since  time.Time // when the last points were made
	late   bool      // an earlier agent started it, and may have measured it
	read   time.Time // when its GPUs were looked at
	used   used
	values map[string]*value
}

// value gathers the measurements of a series until the next point.
type value struct {
	sum, weight float64
	greatest    bool
	begun       bool // there is a point
}

func (v *value) add(x, weight float64) {
	if v.greatest {
		v.sum, v.weight = max(v.sum, x), 1
		return
	}
	v.sum += x * weight
	v.weight += weight
}

// Look measures the trials, and returns the points that are due. The next look should come after the pause at the earliest.
func (m *Meter) Look(now time.Time, trials []Trial) (due []Points, pause time.Duration) {
	trials = slices.DeleteFunc(trials, func(t Trial) bool { return now.Sub(t.Began) < young || t.PID <= 0 })
	if len(trials) == 0 {
		m.trials, m.looked = nil, time.Time{}
		return nil, 0
	}
	runtime.LockOSThread() // its CPU time is what the look costs
	defer runtime.UnlockOSThread()
	began := spent()
	leaders := make([]int, len(trials))
	for i, t := range trials {
		leaders[i] = t.PID
	}
	families, known := exec.Families(leaders)
	network, elapsed := traffic(), now.Sub(m.looked).Seconds()
	rate := -1.0
	if !m.looked.IsZero() && elapsed > 0 && m.network >= 0 && network >= m.network {
		rate = float64(network-m.network) / elapsed
	}
	m.looked, m.network = now, network
	memory, counting := !now.Before(m.memory), time.Duration(0)
	held := map[sweeps.AttemptRef]*measured{}
	for _, t := range trials {
		of := m.trials[t.Ref]
		if of == nil {
			of = &measured{values: map[string]*value{}, late: now.Sub(t.Began) > 2*Every}
		}
		held[t.Ref] = of
		if known {
			pids := families[t.PID]
			of.processes(now, t, usedBy(pids))
			if len(pids) == 1 || memory || of.values[sweeps.UsageMemory] == nil {
				start := spent()
				of.add(sweeps.UsageMemory, float64(memoryOf(pids))/gibi, 1)
				counting += spent() - start
			}
		}
		if rate >= 0 {
			of.add(sweeps.UsageNetwork, rate/mebi, elapsed)
		}
		of.gpus(t)
		if points := of.due(now, t); len(points) > 0 {
			due = append(due, Points{t.Ref, points})
		}
	}
	m.trials = held // without those that have ended
	if memory {
		m.memory = now.Add(share * counting)
	}
	return due, share * (spent() - began - counting)
}

const (
	mebi = 1 << 20
	gibi = 1 << 30
)

func (of *measured) add(name string, x, weight float64) {
	v := of.values[name]
	if v == nil {
		v = &value{greatest: name == sweeps.UsageMemory || name == sweeps.UsageGPUMemory}
		of.values[name] = v
	}
	v.add(x, weight)
}

// processes adds what the trial's processes have used since the last look.
func (of *measured) processes(now time.Time, t Trial, u used) {
	from, before := of.looked, of.used
	of.looked, of.used = now, u
	if from.IsZero() {
		if of.late {
			return // what it has used so far says nothing of now
		}
		from = t.Began
	}
	if seconds := now.Sub(from).Seconds(); seconds > 0 {
		// What a process has used is lost if it ends and is no child of the trial. Then the sum is less than before.
		of.add(sweeps.UsageCPU, max(0, (u.cpu-before.cpu).Seconds()/seconds), seconds)
		of.add(sweeps.UsageDisk, max(0, float64(u.disk-before.disk)/mebi/seconds), seconds)
	}
}

// gpus adds what the trial's GPUs did, if the driver was asked since the last look.
func (of *measured) gpus(t Trial) {
	if !t.Read.After(of.read) || t.Read.Before(t.Began) {
		return
	}
	of.read = t.Read
	of.add(sweeps.UsageGPUs, t.GPUs, 1)
	now := t.GPU()
	if now.Busy != nil {
		of.add(sweeps.UsageGPU, *now.Busy, 1)
	}
	if now.Power != nil {
		of.add(sweeps.UsagePower, *now.Power, 1)
	}
	if now.Memory != nil {
		of.add(sweeps.UsageGPUMemory, *now.Memory/gibi, 1)
	}
	if now.Size != nil {
		of.add(sweeps.UsageGPUSize, *now.Size/gibi, 1)
	}
}

// due returns a point of each series if it is time for one.
func (of *measured) due(now time.Time, t Trial) (points []sweeps.Point) {
	age := now.Sub(t.Began)
	if !of.since.IsZero() && now.Sub(of.since) < age/100 {
		return nil
	}
	of.since = now
	for _, u := range sweeps.Usage {
		if v := of.values[u.Name]; v != nil && v.weight > 0 {
			points = append(points, sweeps.Point{Metric: u.Name, Step: int64(age.Seconds()), Value: v.sum / v.weight, Time: now, Anew: !v.begun && !of.late})
			v.sum = 0
			v.weight = 0
			v.begun = true
		}
	}
	return points
}
