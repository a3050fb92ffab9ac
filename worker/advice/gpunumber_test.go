package advice_test

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestAdviceAboutAGPUThatTheTrialCannotSee(t *testing.T) {
	const ordinal = "RuntimeError: CUDA error: invalid device ordinal"
	const count = "RuntimeError: Attempting to deserialize object on CUDA device 1 but torch.cuda.device_count() is 1."
	for _, c := range []struct {
		arguments     string
		params        sweeps.Params
		gpus          int
		message, want string
	}{
		{"--device cuda:1", nil, 1, ordinal, "`--device cuda:1` selects"},
		{"--gpu_id=3", nil, 2, "RuntimeError: HIP error: invalid device ordinal", "`--gpu_id=3` selects"},
		{"--gpu 1", nil, 1, count, "`--gpu 1` selects"},
		{"", sweeps.Params{"model.device": "cuda:2"}, 1, "AssertionError: Invalid device id", "`model.device=cuda:2` selects"},
		{"", nil, 1, ordinal, "the script selects"},
		{"--device cuda:1", nil, 2, count, ""},
		{"--device cuda:1", nil, 0, ordinal, ""},
		{"--gpus 2 --batch_per_gpu 8", nil, 1, count, ""},
		{"--gpu 1", nil, 1, "RuntimeError: Expected all tensors to be on the same device", ""},
	} {
		trial := printing(t, "")
		trial.Task.Command = strings.Fields("python train.py " + c.arguments)
		trial.Params, trial.GPUCount = c.params, c.gpus
		trial.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, Message: "exit code 1: " + c.message}
		if got := first(trial).Text; !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q on %d GPUs, %s: got %q, want %q", c.arguments, c.gpus, c.message, got, c.want)
		}
	}
}
