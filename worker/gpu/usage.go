package gpu

import (
	"slices"

	"swath/sweeps"
)

// Usage is what the devices of a trial did at the time of a reading. A field is nil if it is not known.
type Usage struct {
	// Busy is the percentage of the time that the devices computed, whoever used them: the mean over the devices.
	Busy *float64
	// Power is the watts that the devices drew, whoever used them.
	Power *float64
	// Memory is the bytes that the trial used of a device: the greatest number over the devices.
	Memory *float64
	// Size is the bytes of memory that a device has: the least over the devices.
	Size *float64
}

// Meter follows the usage of one trial. Where the trial's processes cannot be seen, as in many containers, its memory is what a device has
// gained since the start, and is known only if the trial has the device to itself.
type Meter struct {
	// Baseline is the memory of other programs, by the device's ID: the least that was in use at the trial's start or since.
	Baseline map[string]int64 `json:"baseline,omitempty"`
	// IsListed says that a reading has had the memory of one of the trial's processes. From then on, only its processes count.
	IsListed bool `json:"listed,omitempty"`
}

// Observe returns what the devices of one of the trials did at the time of a reading.
func (m *Meter) Observe(r Reading, t Trial, trials []Trial) (u Usage) {
	own := map[string]int64{}
	for _, p := range r.Processes {
		if owner, _ := owningTrial(p.PID, trials); owner != nil && owner.Report == t.Report && p.Memory > 0 {
			own[p.GPU] += p.Memory
			m.IsListed = true
		}
	}
	var busy, power []float64
	for _, d := range r.Devices {
		if !t.hasDevice(d.ID) {
			continue
		}
		if d.Use != nil {
			busy = append(busy, *d.Use)
		}
		if d.Power != nil {
			power = append(power, *d.Power)
		}
		if size := float64(d.Memory); size > 0 && (u.Size == nil || size < *u.Size) {
			u.Size = &size
		}
		memory := own[d.ID]
		if !m.IsListed && t.hasWholeDevice(d.ID) && !t.hasNeighborOn(d.ID, trials) {
			memory = d.Used - m.Baseline[d.ID]
		}
		if memory < 0 { // another program has freed memory
			m.Baseline[d.ID] = d.Used
		}
		if memory > 0 && (u.Memory == nil || float64(memory) > *u.Memory) {
			u.Memory = new(float64(memory))
		}
	}
	if len(busy) > 0 {
		u.Busy = new(sum(busy) / float64(len(busy)))
	}
	if len(power) > 0 {
		u.Power = new(sum(power))
	}
	return u
}

func (t Trial) hasWholeDevice(id string) bool {
	for _, s := range t.GPUs {
		if s.GPU == id {
			return s.Part == sweeps.WholeGPU
		}
	}
	return false
}

func (t Trial) hasNeighborOn(id string, trials []Trial) bool {
	return slices.ContainsFunc(trials, func(other Trial) bool { return other.Report != t.Report && other.hasDevice(id) })
}

func sum(list []float64) (total float64) {
	for _, v := range list {
		total += v
	}
	return total
}
