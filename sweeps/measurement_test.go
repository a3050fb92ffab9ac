package sweeps

import "testing"

func TestIdenticalMachinesHaveTheSameHardware(t *testing.T) {
	for want, gpus := range map[string][][]string{
		"EPYC":                  {nil, {"0"}},
		"EPYC with A100 (PCIe)": {{"A100 (PCIe) (GPU-1)"}, {"0.5 of A100 (PCIe) (GPU-2)"}, {"A100 (PCIe) (GPU-3)", "A100 (PCIe) (GPU-4)"}},
	} {
		for _, list := range gpus {
			if got := (&Provenance{CPUModel: "EPYC", GPUs: list}).Hardware(); got != want {
				t.Errorf("with the GPUs %q, the hardware is %q, want %q", list, got, want)
			}
		}
	}
}
