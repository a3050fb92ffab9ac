package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"swath/trainer"
	"swath/trainer/dcgan"
	"swath/trainer/device"
	"swath/trainer/nn"
	"swath/trainer/nn/kernel"
	"swath/trainer/vit"
)

// Miniatures returns a miniature for each choice of parameters that changes a trainer's operations, by name.
func Miniatures() map[string]trainer.NewMiniature {
	all := map[string]trainer.NewMiniature{}
	for _, optimizer := range []string{"adam", "sgd"} { // adamw is adam with weight decay, which every miniature has
		all[vit.Name+" with optimizer "+optimizer] = vit.Config{Optimizer: optimizer}.Miniature
	}
	for _, generator := range paramChoices(dcgan.Params(), "generator") {
		all[dcgan.Name+" with generator "+generator] = dcgan.Config{Generator: generator}.Miniature
	}
	return all
}

func paramChoices(params []trainer.Param, name string) []string {
	return params[slices.IndexFunc(params, func(p trainer.Param) bool { return p.Name == name })].Choices
}

// Speed is the median time of a training step of a ViT in float32.
type Speed struct {
	StepMS, StepGFLOP float64
	large             bool
}

// The ViTs whose speed is measured. Only the large one keeps a GPU busy, but a very slow device would take minutes for it.
var (
	smallViT = map[string]any{"batch_size": 4, "embed_dim": 48, "heads": 2, "mlp_dim": 96, "encoder_layers": 2}
	largeViT = map[string]any{"batch_size": 32}
)

// maxSmallStepTime is the longest step of the small ViT after which the large one is measured.
const maxSmallStepTime = 10 * time.Millisecond

// CheckGPU runs the self-checks of all trainers, in all precisions that a GPU has, and then measures its speed. env selects
// the GPU. The error wraps [device.ErrUnusable] or [trainer.ErrWrongResults], or is the context's or the driver's. CheckGPU
// returns when ctx ends, even if the driver hangs.
func CheckGPU(ctx context.Context, api string, env []string) (Speed, error) {
	type result struct {
		speed Speed
		err   error
	}
	done := make(chan result, 1)
	go func() {
		speed, err := checkGPU(ctx, api, env)
		done <- result{speed, err}
	}()
	select {
	case r := <-done:
		if r.err == nil || ctx.Err() == nil {
			return r.speed, r.err
		}
	case <-ctx.Done():
		select {
		case <-done:
		case <-time.After(time.Second): // a helper that hangs in the kernel cannot be killed
		}
	}
	return Speed{}, ctx.Err()
}

func checkGPU(ctx context.Context, api string, env []string) (_ Speed, err error) {
	if err := kernel.InstallBLAS(); err != nil {
		return Speed{}, fmt.Errorf("choosing numeric kernels: %w", err)
	}
	gpu, err := trainer.OpenGPU(ctx, api, env)
	if err != nil {
		return Speed{}, err
	}
	defer func() { err = errors.Join(err, gpu.Close()) }()
	if err := runSelfChecks(gpu); err != nil {
		return Speed{}, err
	}
	speed, err := timeViT(ctx, gpu, false)
	if err != nil || speed.StepMS > float64(maxSmallStepTime.Milliseconds()) {
		return speed, err
	}
	return timeViT(ctx, gpu, true)
}

// runSelfChecks runs all self-checks, and leaves the GPU in float32.
func runSelfChecks(gpu *device.Device) error {
	for _, precision := range append([]string{"float32"}, gpu.Precisions...) {
		if err := trainer.CheckMatrixProducts(gpu, precision); err != nil {
			return err
		}
	}
	all := Miniatures()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := trainer.CheckTraining(gpu, all[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// MeasureOnCPU measures the same model on all CPU cores.
func (s Speed) MeasureOnCPU(ctx context.Context) (Speed, error) {
	kernel.SetThreads(trainer.Threads(0, 0))
	defer kernel.SetThreads(0)
	return timeViT(ctx, nil, s.large)
}

func timeViT(ctx context.Context, d nn.Device, large bool) (Speed, error) {
	params := smallViT
	if large {
		params = largeViT
	}
	c, err := vit.NewConfig(params)
	if err != nil {
		return Speed{}, err
	}
	m, err := newViTOnDevice(d, c)
	if err != nil {
		return Speed{}, err
	}
	median, err := medianStepTime(ctx, m.step, 3)
	return Speed{StepMS: round(float64(median)/1e6, 3), StepGFLOP: round(m.flops/1e9, 6), large: large}, err
}
