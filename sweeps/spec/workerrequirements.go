package spec

import (
	"slices"

	"swath/sweeps"
)

// Requirements returns the file's requirements, and the features that it needs from a worker. It adds a CPU that computes in bf16 if a
// built-in trainer's parameters ask for this precision and its trials have no GPU. Expressions are not evaluated for this, because the
// trainer checks again.
func (s *Spec) Requirements() []sweeps.Requirement {
	list := slices.Clip(s.Requires)
	for _, f := range s.requiredFeatures.worker {
		list = append(list, workerFeature(f))
	}
	// Compatibility: needed for releases up to 59b84696.
	if s.Config == sweeps.ConfigNamedOnly {
		list = append(list, workerFeature(sweeps.FeatureSettings))
	}
	// Compatibility: needed for releases up to ba2a8d1e.
	if s.Config == sweeps.ConfigExactOnly {
		list = append(list, workerFeature(sweeps.FeatureDestinations))
	}
	// Compatibility: needed for releases up to 40ad6954.
	if s.Config == sweeps.ConfigRedirect {
		list = append(list, workerFeature(sweeps.FeatureRedirect))
	}
	asks := func(p *param) bool {
		return p.name() == "precision" && (slices.Contains(p.values, any("bf16")) || slices.Contains(p.includeValues, any("bf16")))
	}
	if s.Trainer == "" || s.GivesGPU() || !slices.ContainsFunc(s.Space.params, asks) {
		return list
	}
	return append(list, bf16Requirement{})
}

// bf16Requirement requires a CPU that computes matrix products in bf16.
type bf16Requirement struct{}

func (bf16Requirement) Met(w sweeps.Worker) bool { return w.Labels[sweeps.LabelBF16] != "" }

func (bf16Requirement) String() string { return "a CPU with AMX, for precision: bf16" }

func (bf16Requirement) Remedy() string { return "train with precision: float32" }
