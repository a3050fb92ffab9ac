package web

import (
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// stepUnits says what the steps of a sweep count.
type stepUnits struct {
	Epochs         bool                `json:"epochs,omitempty"` // whether the objective's steps are epochs
	EpochMetrics   sweeps.EpochMetrics `json:"epoch_metrics,omitempty"`
	CheckpointUnit string              `json:"checkpoint_unit,omitempty"`
}

func stepUnitsOf(epochMetrics sweeps.EpochMetrics, file *spec.Spec) stepUnits {
	objectives := file.Objectives()
	return stepUnits{
		Epochs:         len(objectives) > 0 && epochMetrics.StepUnit(objectives[0].Name) == sweeps.UnitEpoch,
		EpochMetrics:   epochMetrics,
		CheckpointUnit: results.CheckpointUnit(file),
	}
}
