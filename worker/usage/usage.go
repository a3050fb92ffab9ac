// Package usage measures what trials use of their machine: CPU, memory, GPUs, disks and network. The measurements become the
// series of [sweeps.UsageSeries].
//
// A meter samples all trials at once, every few seconds. A sample reads a few files of /proc for each process, so many trials
// cost little more than one. Samples become rarer if they take long. A series has a point for every hundredth of the trial's age, so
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
	// Interval is the time between two samples.
	Interval = 5 * time.Second
	// pauseFactor bounds the CPU time of sampling: the next sample waits pauseFactor times as long as the last one took. Counting the memory of
	// several processes takes longest, and waits on its own.
	pauseFactor = 1000
	// minTrialAge is the age below which a trial is not measured: its first point would say little.
	minTrialAge = time.Second
)

// Trial is what the meter needs to know about an attempt that runs.
type Trial struct {
	Ref   sweeps.AttemptRef
	PID   int // of its first process
	Began time.Time
	GPUs  float64 // how many it was given
	// GPUReadAt is when the driver was last asked about its GPUs, and GPU returns the answer; zero if it was not asked.
	GPUReadAt time.Time
	GPU       func() gpu.Usage
}

// Points are what was measured of an attempt. Steps are seconds since its start.
type Points struct {
	Ref    sweeps.AttemptRef
	Points []sweeps.Point
}

// Meter measures trials. The zero value is ready for use. A Meter is for one goroutine.
type Meter struct {
	trials           map[sweeps.AttemptRef]*trialUsage
	sampledAt        time.Time
	networkBytes     int64     // bytes that the machine had received and sent at the last sample
	nextMemorySample time.Time // when to count the memory of trials with several processes again
}

// trialUsage has the measurements of a trial since its last points.
type trialUsage struct {
	sampledAt   time.Time // when its processes were sampled; zero if they never were
	lastPointAt time.Time // when the last points were made
	isAdopted   bool      // an earlier agent started it, and may have measured it
	gpuReadAt   time.Time
	counters    counters
	values      map[string]*accumulator
}

// accumulator gathers the measurements of a series until the next point.
type accumulator struct {
	sum, weight  float64
	keepsMaximum bool
	hasPoint     bool
}

func (v *accumulator) add(x, weight float64) {
	if v.keepsMaximum {
		v.sum, v.weight = max(v.sum, x), 1
		return
	}
	v.sum += x * weight
	v.weight += weight
}

// Sample measures the trials, and returns the points that are due. The next sample should come after the pause at the earliest.
func (m *Meter) Sample(now time.Time, trials []Trial) (due []Points, pause time.Duration) {
	trials = slices.DeleteFunc(trials, func(t Trial) bool { return now.Sub(t.Began) < minTrialAge || t.PID <= 0 })
	if len(trials) == 0 {
		m.trials, m.sampledAt = nil, time.Time{}
		return nil, 0
	}
	runtime.LockOSThread() // its CPU time is what the sample costs
	defer runtime.UnlockOSThread()
	cpuTimeBefore := threadCPUTime()
	leaders := make([]int, len(trials))
	for i, t := range trials {
		leaders[i] = t.PID
	}
	pidsByLeader, hasProcessTrees := exec.ProcessTrees(leaders)

	network := networkBytes()
	elapsed := now.Sub(m.sampledAt).Seconds()
	networkRate := -1.0 // bytes per second; negative if unknown
	if !m.sampledAt.IsZero() && elapsed > 0 && m.networkBytes >= 0 && network >= m.networkBytes {
		networkRate = float64(network-m.networkBytes) / elapsed
	}
	m.sampledAt, m.networkBytes = now, network

	isMemoryDue := !now.Before(m.nextMemorySample)
	var memoryCost time.Duration
	running := map[sweeps.AttemptRef]*trialUsage{}
	for _, t := range trials {
		tu := m.trials[t.Ref]
		if tu == nil {
			tu = &trialUsage{values: map[string]*accumulator{}, isAdopted: now.Sub(t.Began) > 2*Interval}
		}
		running[t.Ref] = tu
		if hasProcessTrees {
			pids := pidsByLeader[t.PID]
			tu.addProcessUsage(now, t, readCounters(pids))
			if len(pids) == 1 || isMemoryDue || tu.values[sweeps.UsageMemory] == nil {
				start := threadCPUTime()
				tu.add(sweeps.UsageMemory, float64(memoryOf(pids))/sweeps.GiB, 1)
				memoryCost += threadCPUTime() - start
			}
		}
		if networkRate >= 0 {
			tu.add(sweeps.UsageNetwork, networkRate/mebi, elapsed)
		}
		tu.addGPUUsage(t)
		if points := tu.takeDuePoints(now, t); len(points) > 0 {
			due = append(due, Points{t.Ref, points})
		}
	}
	m.trials = running // without those that have ended
	if isMemoryDue {
		m.nextMemorySample = now.Add(pauseFactor * memoryCost)
	}
	return due, pauseFactor * (threadCPUTime() - cpuTimeBefore - memoryCost)
}

const mebi = 1 << 20

// PeakMemoryOfTree returns the GiB that a process and its descendants use now, or more if one of them alone has used more; 0 if that is not known.
func PeakMemoryOfTree(leader int) float64 {
	pidsByLeader, _ := exec.ProcessTrees([]int{leader})
	bytes := memoryOf(pidsByLeader[leader])
	for _, pid := range pidsByLeader[leader] {
		bytes = max(bytes, peakMemoryOf(pid))
	}
	return float64(bytes) / sweeps.GiB
}

// CPUTimeOfTree returns how long a process and its descendants have computed; 0 if that is not known.
func CPUTimeOfTree(leader int) time.Duration {
	pidsByLeader, _ := exec.ProcessTrees([]int{leader})
	return readCounters(pidsByLeader[leader]).cpu
}

func (tu *trialUsage) add(name string, x, weight float64) {
	v := tu.values[name]
	if v == nil {
		v = &accumulator{keepsMaximum: name == sweeps.UsageMemory || name == sweeps.UsageGPUMemory}
		tu.values[name] = v
	}
	v.add(x, weight)
}

// addProcessUsage adds what the trial's processes have used since the last sample.
func (tu *trialUsage) addProcessUsage(now time.Time, t Trial, u counters) {
	from, before := tu.sampledAt, tu.counters
	tu.sampledAt, tu.counters = now, u
	if from.IsZero() {
		if tu.isAdopted {
			return // what it has used so far says nothing of now
		}
		from = t.Began
	}
	if seconds := now.Sub(from).Seconds(); seconds > 0 {
		// What a process has used is lost if it ends and is no child of the trial. Then the sum is less than before.
		tu.add(sweeps.UsageCPU, max(0, (u.cpu-before.cpu).Seconds()/seconds), seconds)
		tu.add(sweeps.UsageDisk, max(0, float64(u.disk-before.disk)/mebi/seconds), seconds)
	}
}

// addGPUUsage adds what the trial's GPUs did, if the driver was asked since the last sample.
func (tu *trialUsage) addGPUUsage(t Trial) {
	if !t.GPUReadAt.After(tu.gpuReadAt) || t.GPUReadAt.Before(t.Began) {
		return
	}
	tu.gpuReadAt = t.GPUReadAt
	tu.add(sweeps.UsageGPUs, t.GPUs, 1)
	current := t.GPU()
	if current.Busy != nil {
		tu.add(sweeps.UsageGPU, *current.Busy, 1)
	}
	if current.Power != nil {
		tu.add(sweeps.UsagePower, *current.Power, 1)
	}
	if current.Memory != nil {
		tu.add(sweeps.UsageGPUMemory, *current.Memory/sweeps.GiB, 1)
	}
	if current.Size != nil {
		tu.add(sweeps.UsageGPUSize, *current.Size/sweeps.GiB, 1)
	}
}

// takeDuePoints returns a point of each series if it is time for one.
func (tu *trialUsage) takeDuePoints(now time.Time, t Trial) (points []sweeps.Point) {
	age := now.Sub(t.Began)
	if !tu.lastPointAt.IsZero() && now.Sub(tu.lastPointAt) < age/100 {
		return nil
	}
	tu.lastPointAt = now
	for _, u := range sweeps.UsageSeries {
		if v := tu.values[u.Name]; v != nil && v.weight > 0 {
			points = append(points, sweeps.Point{Metric: u.Name, Step: int64(age.Seconds()), Value: v.sum / v.weight, Time: now, Anew: !v.hasPoint && !tu.isAdopted})
			v.sum = 0
			v.weight = 0
			v.hasPoint = true
		}
	}
	return points
}
