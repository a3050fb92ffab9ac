package sweeps

import "slices"

// The metrics that swath measures itself, if a sweep file names them and the script reports no such name.
const (
	MeasuredDuration  = "duration_s"
	MeasuredMemory    = UsageMemory + ".max"
	MeasuredGPUMemory = UsageGPUMemory + ".max"
)

// IsMeasurable reports whether swath can measure a metric of this name.
func IsMeasurable(name string) bool {
	return slices.Contains([]string{MeasuredDuration, MeasuredMemory, MeasuredGPUMemory}, name)
}

// MeasuredMetrics returns the metrics of some rules that swath measures. A pattern says that the script prints the value.
func MeasuredMetrics(rules []MetricRule) (names []string) {
	for _, r := range rules {
		if IsMeasurable(r.Name) && r.Pattern == "" {
			names = append(names, r.Name)
		}
	}
	return names
}

// Measurement has the time and the peak memory of a training. A value of 0 is unknown.
//
// Each checkpoint has the measurement up to its save, and an attempt that resumes from it adds its own. So the measurement of a result covers
// exactly the attempts and parents that the result needed, without the work that they lost.
type Measurement struct {
	Seconds   float64 `json:"seconds,omitempty"`
	Memory    float64 `json:"memory,omitempty"`     // in GiB
	GPUMemory float64 `json:"gpu_memory,omitempty"` // in GiB
	// SharedWorker says that another trial ran on the worker for some of the time.
	SharedWorker bool `json:"shared_worker,omitempty"`
	// MissedSamples says that the script has run while its worker was down.
	MissedSamples bool `json:"missed_samples,omitempty"`
	// Resumed says that the measurement includes that of a checkpoint.
	Resumed bool `json:"resumed,omitempty"`
}

// Plus returns the measurement of a training that has two parts.
func (m Measurement) Plus(other Measurement) Measurement {
	return Measurement{
		Seconds:       m.Seconds + other.Seconds,
		Memory:        max(m.Memory, other.Memory),
		GPUMemory:     max(m.GPUMemory, other.GPUMemory),
		SharedWorker:  m.SharedWorker || other.SharedWorker,
		MissedSamples: m.MissedSamples || other.MissedSamples,
		Resumed:       m.Resumed || other.Resumed,
	}
}

// Value returns the value of a metric that [IsMeasurable].
func (m Measurement) Value(metric string) float64 {
	return map[string]float64{MeasuredDuration: m.Seconds, MeasuredMemory: m.Memory, MeasuredGPUMemory: m.GPUMemory}[metric]
}
