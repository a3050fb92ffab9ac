package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"swath/cli/console"
	"swath/sweeps"
	"swath/trainer"
	"swath/trainer/bench"
	"swath/trainer/device"
	"swath/worker/gpu"
)

// selfCheckTimeout limits the self-check of one GPU. It includes the driver's first compilation of the kernels.
const selfCheckTimeout = 40 * time.Second

// gpuResult is the self-check of one GPU in the JSON output.
type gpuResult struct {
	Index     int     `json:"index"`
	ID        string  `json:"id"`
	Model     string  `json:"model,omitempty"`
	Result    string  `json:"result"`                // passed, wrong, unusable, timeout, error or skipped
	StepMS    float64 `json:"step_ms,omitempty"`     // median time of a ViT's training step
	CPUStepMS float64 `json:"cpu_step_ms,omitempty"` // the same on all CPU cores
	StepGFLOP float64 `json:"step_gflop,omitempty"`
}

// gpuSelfChecker runs the self-check of the built-in trainers on one GPU after another. A failure is only a warning: the check
// exercises swath's own kernels, which training scripts do not use.
type gpuSelfChecker struct {
	set                 gpu.Set
	timeout             time.Duration
	consecutiveTimeouts int                 // GPUs in a row that did not respond
	cpuMillisByGFLOP    map[float64]float64 // milliseconds per step on the CPU, by the step's GFLOP
}

func (c *gpuSelfChecker) check(ctx context.Context, d gpu.Device) checkResult {
	const scope = "this affects only the built-in trainers, which can use device: cpu"
	name := fmt.Sprintf("GPU %d", d.Index)
	if d.Model != "" {
		name += " (" + d.Model + ")"
	}
	r := &gpuResult{Index: d.Index, ID: d.ID, Model: d.Model}
	withGPUResult := func(result string, f checkResult) checkResult {
		r.Result = result
		f.GPU = r
		return f
	}
	if c.consecutiveTimeouts >= 2 {
		return withGPUResult("skipped", warningResult("check the driver", "%s was not checked, because the driver does not respond", name))
	}
	api := device.CUDA
	if c.set.Vendor == gpu.AMD {
		api = device.OpenCL
	}
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	speed, err := bench.CheckGPU(limited, api, c.set.Env([]sweeps.GPUShare{{GPU: d.ID}}))
	if errors.Is(err, context.DeadlineExceeded) {
		c.consecutiveTimeouts++
		return withGPUResult("timeout", warningResult("the driver may hang; check the kernel log with dmesg, and reset the GPU", "%s did not finish within %s", name, c.timeout))
	}
	c.consecutiveTimeouts = 0
	switch {
	case errors.Is(err, trainer.ErrWrongResults):
		return withGPUResult("wrong", warningResult("the built-in trainers refuse this GPU, and can use device: cpu; if other programs compute correctly on it, report this as a bug in swath",
			"%s failed: %s", name, console.ErrorLine(err)))
	case errors.Is(err, device.ErrUnusable):
		return withGPUResult("unusable", warningResult(scope, "%s cannot be opened: %s", name, strings.TrimPrefix(console.ErrorLine(err), device.ErrUnusable.Error()+": ")))
	case err != nil:
		return withGPUResult("error", warningResult("try again when the GPU is idle; "+scope, "%s could not be checked: %s", name, console.ErrorLine(err)))
	}
	r.StepMS = speed.StepMS
	r.StepGFLOP = speed.StepGFLOP
	r.CPUStepMS = c.cpuStepMillis(ctx, speed)
	text := fmt.Sprintf("%s computes correctly; a ViT step of %.3g GFLOP takes %.1f ms", name, r.StepGFLOP, r.StepMS)
	if r.CPUStepMS > 0 {
		text += fmt.Sprintf(", and %.1f ms on the CPU", r.CPUStepMS)
	}
	return withGPUResult("passed", passedResult("%s", text))
}

// cpuStepMillis returns the milliseconds that the same step takes on the CPU; 0 if the CPU is too slow to measure it.
func (c *gpuSelfChecker) cpuStepMillis(ctx context.Context, speed bench.Speed) float64 {
	if _, known := c.cpuMillisByGFLOP[speed.StepGFLOP]; !known {
		ctx, cancel := context.WithTimeout(ctx, c.timeout)
		defer cancel()
		c.cpuMillisByGFLOP[speed.StepGFLOP] = 0
		if cpu, err := speed.MeasureOnCPU(ctx); err == nil {
			c.cpuMillisByGFLOP[speed.StepGFLOP] = cpu.StepMS
		}
	}
	return c.cpuMillisByGFLOP[speed.StepGFLOP]
}
