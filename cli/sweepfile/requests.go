package sweepfile

import (
	"fmt"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// ResourceRequests returns the resource requests of the sweep's trials, or of a sample of them. Constant resources give one request.
func (f *File) ResourceRequests() []sweeps.Resources {
	if len(f.Spec.ComputedResources()) > 0 {
		if list, _ := f.Plan.ResourceRequests(); len(list) > 0 { // Read has reported the error
			return list
		}
	}
	return []sweeps.Resources{f.Spec.Resources}
}

// MeanGPUs returns how many GPUs a trial requests on average. It is 0 if the file has only gpu_memory.
func (f *File) MeanGPUs() float64 {
	requests := f.ResourceRequests()
	sum := 0.0
	for _, r := range requests {
		sum += r.GPUs
	}
	return sum / float64(len(requests))
}

// PlannedRequest is a trial's resource request in `plan --json`. Memory is in bytes.
type PlannedRequest struct {
	CPUs      float64 `json:"cpus,omitempty"`
	Memory    int64   `json:"memory,omitempty"`
	GPUs      float64 `json:"gpus,omitempty"`
	GPUMemory int64   `json:"gpu_memory,omitempty"`
	Machines  int     `json:"machines,omitempty"`
}

// RequestOf returns the request of a trial, or nil if the sweep's resources are constant.
func (f *File) RequestOf(p sweeps.PlannedTrial) (request *PlannedRequest, err error) {
	if len(f.Spec.ComputedResources()) > 0 {
		r, err := f.Spec.ResourcesOf(p.Params)
		if err != nil {
			return nil, f.Spec.ErrorAt("resources", "%v", err)
		}
		request = &PlannedRequest{CPUs: r.CPUs, Memory: r.Memory, GPUs: r.GPUs, GPUMemory: r.GPUMemory, Machines: r.Machines}
	}
	return request, nil
}

// FormatResource formats the value of a key of resources that accepts an expression.
func (r *PlannedRequest) FormatResource(key string) string {
	switch key {
	case "cpus":
		return fmt.Sprintf("%.4g", r.CPUs)
	case "gpus":
		return fmt.Sprintf("%.4g", r.GPUs)
	case "memory":
		return bytesize.Format(r.Memory)
	default:
		return bytesize.Format(r.GPUMemory)
	}
}
