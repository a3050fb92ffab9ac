package sweeps

import (
	"fmt"
	"math"
	"slices"
)

// ResourceUsage is a trial's use of its machine, averaged over its run time.
type ResourceUsage struct {
	Cores     float64 // busy CPU cores
	GPUs      float64 // assigned GPUs; 0 if none
	GPU       float64 // GPU utilization in percent; NaN if unknown
	GPUMemory float64 // peak memory use on one GPU, in GiB; NaN if unknown
	GPUSize   float64 // memory of one GPU, in GiB; NaN if unknown
	Power     float64 // power draw of its GPUs in watts, prorated for a shared GPU; NaN if unknown
	Points    int     // the number of GPU samples
}

// SummarizeUsage sums up the points of the series in UsageSeries.
func SummarizeUsage(points []Point) ResourceUsage {
	sum := map[string]float64{}
	n := map[string]float64{}
	greatest := math.NaN()
	for _, p := range points {
		sum[p.Metric] += p.Value
		n[p.Metric]++
		if p.Metric == UsageGPUMemory && !(p.Value <= greatest) {
			greatest = p.Value
		}
	}
	mean := func(name string) float64 { return sum[name] / n[name] } // NaN without points
	u := ResourceUsage{GPU: mean(UsageGPU), GPUMemory: greatest, GPUSize: mean(UsageGPUSize), Power: mean(UsagePower), Points: int(n[UsageGPU])}
	if n[UsageCPU] > 0 {
		u.Cores = mean(UsageCPU)
	}
	if n[UsageGPUs] > 0 {
		u.GPUs = mean(UsageGPUs)
		u.Power *= min(1, u.GPUs)
	}
	return u
}

// GPUUsageAdvice says how the trials of a sweep could use their GPUs better. It speaks only of trials that had a whole GPU and were
// measured for a while, and only if all of them agree. mayShare says that `gpus: auto` is an option.
func GPUUsageAdvice(trials []ResourceUsage, mayShare bool) (advice []string) {
	const (
		minSamples     = 6  // measurements of a trial
		maxUtilization = 50 // percent of the time
	)
	// If the requests differ between trials, one request for all of them would be wrong.
	otherRequests := slices.ContainsFunc(trials, func(u ResourceUsage) bool { return u.GPUs != 0 && u.GPUs != 1 })
	trials = slices.DeleteFunc(slices.Clone(trials), func(u ResourceUsage) bool { return u.GPUs != 1 || u.Points < minSamples || math.IsNaN(u.GPU) })
	if len(trials) == 0 {
		return nil
	}
	peakUtilization := 0.0
	peakMemory := 0.0
	smallestGPU := math.Inf(1)
	fewestCores := math.Inf(1)
	for _, u := range trials {
		peakUtilization = max(peakUtilization, u.GPU)
		peakMemory = max(peakMemory, u.GPUMemory)
		smallestGPU = min(smallestGPU, u.GPUSize)
		fewestCores = min(fewestCores, u.Cores)
	}
	if peakUtilization > maxUtilization || peakUtilization == 0 { // trials that never compute on their GPU would not gain from sharing it
		return nil
	}
	if hasRoom := peakMemory > 0 && smallestGPU >= 2*roomMargin*peakMemory; hasRoom && mayShare && !otherRequests {
		advice = append(advice, fmt.Sprintf("trials use %s of a GPU's %.0f GiB, and leave it idle %.0f %% of the time, so several may share it; hint: %s",
			formatGiB(peakMemory), smallestGPU, 100-peakUtilization, EntryHint("to find out how many, add to the sweep file", "resources: {gpus: auto}")))
	}
	if fewestCores >= 0.9 {
		advice = append(advice, fmt.Sprintf("the GPUs are idle %.0f %% of the time while the CPU is busy; hint: use more data loader workers, or do less preprocessing per step", 100-peakUtilization))
	}
	return advice
}

func formatGiB(n float64) string {
	if n < 10 {
		return fmt.Sprintf("%.1f", n)
	}
	return fmt.Sprintf("%.0f", n)
}
