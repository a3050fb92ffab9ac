package spec

import (
	"strings"
	"testing"
)

func TestWhatKeepsTrialsFromSharingAGPU(t *testing.T) {
	const start = "method: grid\nprogram: train.py\nparameters: {x: {values: [1, 2]}}\n"
	for rest, want := range map[string]string{
		"metric: {name: val_loss}\nresources: {gpus: auto}":                              "",
		"metric: {name: val_loss}\nresources: {gpus: auto}\ntime_limit: 1h":              "",
		"metric: {name: val_loss}\nresources: {gpus: auto}\ntimeout: 1h":                 "limits a trial's time",
		"metric: {name: duration_s, goal: minimize}\nresources: {gpus: auto}":            "measures time",
		"metric: {name: val_loss}\nmetric_constraints: ['latency_ms <= 10']":             "measures time",
		"metric: {name: system.gpu_memory.max, goal: minimize}\nresources: {gpus: auto}": "measures GPU memory",
		"resources: {gpus: automatic}":                                                   "must be a number or auto",
		"resources: {gpus: auto, machines: 2}":                                           "cannot share its GPUs",
	} {
		var got string
		if s, err := Parse([]byte(start+rest), "a.yaml"); err != nil {
			got = err.Error()
		} else {
			got = s.SharingObstacle()
		}
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: got %q, want %q", rest, got, want)
		}
	}
}
