package trainer

import (
	"fmt"

	"swath/trainer/device"
	"swath/trainer/nn/kernel"
	"swath/trainer/protocol"
)

// The values of the parameter precision: the number format in which matrix products are computed.
const (
	float32Precision = string(kernel.Float32)
	tf32             = "tf32"
	bf16             = string(kernel.BF16)
)

// PrecisionParam is the parameter precision, which trainers share.
func PrecisionParam() Param {
	return Param{Name: "precision", Default: float32Precision, Choices: []string{float32Precision, tf32, bf16},
		Help: "number format of matrix products; sums, weights and the optimizer always use float32. " +
			"bf16 (7 mantissa bits) needs a GPU, or an Intel Xeon with AMX on Linux. tf32 (10 bits) needs an NVIDIA GPU. " +
			"On NVIDIA GPUs, both need compute capability 8.0 or later"}
}

// LacksBF16 returns why this machine's CPU cannot compute in bf16; nil if it can.
func LacksBF16() error { return kernel.LacksBF16() }

// setPrecision sets the precision of products: of those on the GPU, or of this process's own if gpu is nil.
func setPrecision(p string, gpu *device.Device) error {
	if gpu != nil {
		if err := gpu.SetPrecision(p); err != nil {
			return fmt.Errorf("%w: precision: %w (use float32)", protocol.ErrSpec, err)
		}
		return nil
	}
	if p == tf32 {
		return fmt.Errorf("%w: precision: tf32 requires a GPU, and the trial was assigned none; hint: use float32, or add resources: {gpus: 1} to the sweep file", protocol.ErrSpec)
	}
	if err := kernel.SetPrecision(kernel.Precision(p)); err != nil {
		return fmt.Errorf("precision: %w (use float32, or a machine that has it)", err)
	}
	return nil
}

// AddPrecisionToIdentity adds a precision to the parameters of a checkpoint's identity. An identity without a precision means
// float32.
func AddPrecisionToIdentity(params map[string]string, p string) {
	if p != float32Precision {
		params["precision"] = p
	}
}
