package trainer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"swath/trainer/checkpoint"
	"swath/trainer/device"
	"swath/trainer/protocol"
)

// The values of the parameter device.
const (
	deviceAuto = "auto"
	deviceCPU  = "cpu"
	deviceGPU  = "gpu" // fails without one
)

// Devices are the values of the parameter device.
func Devices() []string { return []string{deviceAuto, deviceCPU, deviceGPU} }

// DeviceParam is the parameter device of trainers that can compute on GPUs; see [Options.OpenDevice].
func DeviceParam() Param {
	return Param{Name: "device", Default: deviceAuto, Choices: Devices(),
		Help: "device to train on: auto (the trial's GPU, or the CPU if it has none), gpu (the trial fails without one) or cpu"}
}

// CheckDevice returns an error for parameters that need a GPU in a trial that has none. It does not check the CPU features they need.
// Those differ between workers, so they are a requirement of the sweep.
func CheckDevice(params map[string]any, gpu bool) error {
	switch {
	case params["device"] == deviceGPU && !gpu:
		return errors.New("device: gpu needs a GPU; hint: add resources: {gpus: 1}")
	case params["precision"] == tf32 && params["device"] == deviceCPU:
		return errors.New("precision: tf32 is for GPUs; hint: use device: auto, or precision: float32")
	case params["precision"] == tf32 && !gpu:
		return errors.New("precision: tf32 needs a GPU; hint: add resources: {gpus: 1}")
	}
	return nil
}

// EnvStandIn is set by tests. The first OpenCL device then stands in for the trial's GPU, even if it is a CPU.
const EnvStandIn = "SWATH_GPU_STANDIN"

// OpenDevice makes the training compute on the device that the parameter device asks for, with products in the parameter
// precision. The caller calls CloseDevice at the end. If a requested GPU cannot be used, or computes the miniature of its model
// wrongly, OpenDevice fails. An optional GPU is replaced by the CPU, with a report: a silent fallback would only show as a slow run.
// A full GPU is never replaced: the error wraps [device.ErrOutOfMemory].
func (o *Options) OpenDevice(choice, precision string, miniature NewMiniature) error {
	api := assignedGPUAPI()
	isOptional := choice == deviceAuto && os.Getenv(protocol.EnvGPUOptional) != ""
	if isOptional && precision != float32Precision { // an added trial may have a precision that its sweep file does not have
		api = ""
	}
	if choice == deviceCPU || (choice == deviceAuto && api == "") {
		return setPrecision(precision, nil)
	}
	if api == "" && protocol.Attempted() {
		return fmt.Errorf("%w: device gpu: the trial was assigned no GPU; hint: add resources: {gpus: 1} to the sweep file, or use device auto", protocol.ErrSpec)
	}
	err := o.openCheckedGPU(api, precision, miniature)
	if err == nil || errors.Is(err, protocol.ErrSpec) {
		return err
	}
	if errors.Is(err, device.ErrOutOfMemory) {
		return fmt.Errorf("the GPU is full: %w", err)
	}
	if !isOptional {
		return fmt.Errorf("%w; hint: run `swath doctor` on that machine, or train with device: cpu", err)
	}
	o.Log.Warn("training on the CPU", "reason", err)
	host, _ := os.Hostname() // the reason is useful without it
	if err := o.reportDevice(protocol.DeviceReport{Fallback: fmt.Sprintf("on %s: %v", host, err)}); err != nil {
		return err
	}
	return setPrecision(precision, nil)
}

// A trial looks for room on a full GPU every roomPoll, at most maxRoomPolls times: for five minutes.
const (
	roomPoll     = 3 * time.Second
	maxRoomPolls = 100
)

// waitForRoom repeats a call of OpenDevice while the GPU is full. Opening needs little memory, so other programs must hold it.
func (o *Options) waitForRoom(ctx context.Context, open func() error) error {
	for polls := 0; ; polls++ {
		err := open()
		if !errors.Is(err, device.ErrOutOfMemory) || polls == maxRoomPolls {
			return err
		}
		if polls == 0 {
			o.Log.Warn("waiting for free GPU memory", "reason", err, "limit", maxRoomPolls*roomPoll)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(roomPoll):
		}
	}
}

// openCheckedGPU sets o.Device to the trial's GPU if that passes the self-check.
func (o *Options) openCheckedGPU(api, precision string, miniature NewMiniature) error {
	gpu, err := OpenGPU(context.Background(), api, nil)
	if err != nil {
		return err
	}
	o.Device = gpu
	if err = CheckTraining(gpu, miniature); err == nil {
		err = CheckMatrixProducts(gpu, precision)
	}
	if err != nil {
		o.CloseDevice()
		if errors.Is(err, protocol.ErrSpec) || errors.Is(err, device.ErrOutOfMemory) {
			return err
		}
		return fmt.Errorf("the GPU %s failed its self-check: %w", gpu.Name, err)
	}
	o.Log.Info("training on a GPU", "gpu", gpu.Name, "api", gpu.API, "self_check", "passed")
	return nil
}

func (o Options) reportDevice(report protocol.DeviceReport) error {
	if o.OnDeviceReport == nil {
		return nil
	}
	return o.OnDeviceReport(report)
}

// CloseDevice closes the GPU that OpenDevice opened, if any.
func (o *Options) CloseDevice() {
	if d, ok := o.Device.(io.Closer); ok {
		if err := d.Close(); err != nil {
			o.Log.Warn("closing the GPU", "error", err)
		}
	}
	o.Device = nil
}

// assignedGPUAPI returns the API of the GPU that this process was given; empty if it was given none. It reads the variables
// with which a worker shows GPUs to a trainer.
func assignedGPUAPI() string {
	if os.Getenv(EnvStandIn) != "" {
		return device.OpenCL
	}
	listsDevices := func(name string) (shown, isSet bool) {
		list, isSet := os.LookupEnv(name)
		return isSet && list != "" && list != "-1", isSet
	}
	cuda, isSet := listsDevices("CUDA_VISIBLE_DEVICES")
	amd, _ := listsDevices("ROCR_VISIBLE_DEVICES")
	switch {
	case isSet && !cuda: // this variable hides GPUs of every vendor if it is empty
		return ""
	case amd: // checked first: a worker sets CUDA's variable for AMD's GPUs, too
		return device.OpenCL
	case cuda:
		return device.CUDA
	}
	return ""
}

// OpenGPU opens a GPU with an API. If api is empty, it takes the first API that finds a GPU. See [device.OpenWith] for ctx
// and env.
func OpenGPU(ctx context.Context, api string, env []string) (*device.Device, error) {
	apis := []string{api}
	if api == "" {
		apis = []string{device.CUDA, device.OpenCL}
	}
	var errs []error
	for _, api := range apis {
		d, err := device.OpenWith(ctx, api, env)
		switch {
		case err != nil:
			errs = append(errs, err)
		case !d.GPU && os.Getenv(EnvStandIn) == "":
			errs = append(errs, fmt.Errorf("%w: OpenCL has only CPU drivers, and none for a GPU", device.ErrUnusable), d.Close())
		default:
			return d, nil
		}
	}
	return nil, Join(errs...)
}

// deviceKey is the identity's parameter that says what computed a checkpoint. It is absent if the CPU did.
const deviceKey = "device"

// withDevice adds the device to a checkpoint's identity.
func (o Options) withDevice(i checkpoint.Identity) checkpoint.Identity {
	if o.Device != nil {
		i.Params[deviceKey] = deviceGPU
	}
	return i
}

// reportDeviceChange warns if a training run resumes on another kind of device.
func (o Options) reportDeviceChange(log *slog.Logger, from, now checkpoint.Identity) error {
	if from.Params[deviceKey] == now.Params[deviceKey] {
		return nil
	}
	log.Warn("training resumes on another kind of device, so its results will differ slightly from those of a run on one device")
	return o.reportDevice(protocol.DeviceReport{Changed: true})
}
