package spec

import (
	"slices"
	"testing"

	"swath/sweeps"
)

// lab is a worker with two devices of different sizes.
var lab = sweeps.Worker{
	Slots: 4, Total: sweeps.Resources{CPUs: 8, Memory: 64 << 30},
	GPUs:   []sweeps.GPU{{ID: "a", Memory: 24 << 30}, {ID: "b", Index: 1, Memory: 80 << 30, Busy: "used by others, for now"}},
	Labels: map[string]string{"gpu": "NVIDIA H100 80GB HBM3", "zone": "lab"},
}

func TestRequirements(t *testing.T) {
	for formula, want := range map[string]bool{
		`labels.zone == "lab"`:                             true,
		`labels.zone in ["hall", "attic"]`:                 false,
		`labels.gpu contains "H100" && gpus == 2`:          true,
		`labels.none == ""`:                                true,
		`labels["none"] == "x"`:                            false,
		`gpu_memory >= 80 * GiB && memory == 64 * GiB`:     true,
		`gpu_memory > 80 * GiB`:                            false,
		`cpus / slots >= 2 and not (cpus > 8)`:             true,
		`1 / (gpus - 2) > 0 ? true : labels.x == labels.x`: true,
		`gpus % (gpus - 2) == 0`:                           false, // it cannot be computed here
	} {
		s, err := Parse([]byte("{method: grid, command: [a], parameters: {x: {value: 1}}, requires: ['"+formula+"']}"), "a.yaml")
		if err != nil {
			t.Errorf("%s: %v", formula, err)
			continue
		}
		if r := s.Requires[0]; r.Met(lab) != want || r.String() != formula {
			t.Errorf("%s is %v", r, !want)
		}
	}
}

// What depends on the machine may be met, by a job that a cluster has yet to start.
func TestUnsatisfiableRequirement(t *testing.T) {
	for formula, want := range map[string]string{
		`labels.zone == "lab"`:                            "",
		`labels.zone == "hall"`:                           `labels.zone == "hall"`,
		`gpu_memory >= 40 * GiB && labels.team != ""`:     `labels.team != ""`,
		`gpu_memory >= 40 * GiB || labels.team != ""`:     "",
		`labels.gpu contains "H100" and cpus > 3`:         "",
		`labels["team"] in ["vision"] and labels.x == ""`: `labels.team in ["vision"]`,
	} {
		s, err := Parse([]byte("{method: grid, command: [a], parameters: {x: {value: 1}}, requires: ['"+formula+"']}"), "a.yaml")
		if err != nil {
			t.Errorf("%s: %v", formula, err)
		} else if got := s.UnsatisfiableRequirement(map[string]string{"zone": "lab"}); got != want {
			t.Errorf("%s: the condition %q is never met, want %q", formula, got, want)
		}
	}
}

// A job of a cluster asks for what its worker must have.
func TestMinWorkerResources(t *testing.T) {
	for formula, want := range map[string]sweeps.Resources{
		`memory >= 40 * GiB && cpus > 3`:      {CPUs: 4, Memory: 40 << 30},
		`64 * GiB < memory`:                   {Memory: 64<<30 + 1<<20},
		`cpus >= 4 || memory >= GiB`:          {},
		`memory < 64 * GiB and cpus != 3`:     {},
		`gpu_memory >= GiB && cpus >= gpus*4`: {},
		`labels.zone == "lab"`:                {},
	} {
		s, err := Parse([]byte("{method: grid, command: [a], parameters: {x: {value: 1}}, requires: ['"+formula+"']}"), "a.yaml")
		if err != nil {
			t.Errorf("%s: %v", formula, err)
		} else if got := s.MinWorkerResources(); got != want {
			t.Errorf("%s: a worker must have %+v, want %+v", formula, got, want)
		}
	}
}

// TestRequirementOfPrecision: trials of a built-in trainer that compute in bf16 want a CPU that does.
func TestRequirementOfPrecision(t *testing.T) {
	amx := sweeps.Worker{Labels: map[string]string{sweeps.LabelBF16: "amx"}}
	for file, want := range map[string]bool{
		"trainer: vit, parameters: {precision: {value: bf16}}":                                                     true,
		"trainer: vit, parameters: {precision: {values: [float32, bf16]}}":                                         true,
		"trainer: vit, parameters: {precision: {values: [float32]}}, include: [{precision: bf16}]":                 true,
		"trainer: vit, parameters: {precision: {value: float32}, optimizer: {value: bf16}}":                        false,
		"trainer: vit, parameters: {precision: {value: bf16}}, resources: {gpus: 1}":                               false,
		"trainer: vit, parameters: {precision: {value: bf16}}, env: {CUDA_VISIBLE_DEVICES: '0'}":                   false,
		"trainer: vit, parameters: {precision: {value: bf16}}, env: {CUDA_VISIBLE_DEVICES: ''}":                    true,
		"trainer: vit, parameters: {precision: {value: bf16}}, env: {SWATH_GPU_STANDIN: '1'}":                      false,
		"command: [python, train.py], parameters: {precision: {value: bf16}}":                                      false,
		"trainer: vit, parameters: {precision: {value: bf16}, epochs: {value: 1}}, requires: labels.zone != 'lab'": true,
	} {
		s, err := Parse([]byte("{method: grid, "+file+"}"), "a.yaml")
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		met := func(w sweeps.Worker) bool {
			return !slices.ContainsFunc(s.Requirements(), func(r sweeps.Requirement) bool { return !r.Met(w) })
		}
		if !met(amx) || met(sweeps.Worker{}) == want {
			t.Errorf("%s: a processor with AMX can run it: %v, another: %v", file, met(amx), met(sweeps.Worker{}))
		}
	}
}
