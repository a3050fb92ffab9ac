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

func stepUnitsOf(st *sweeps.SweepStatus, file *spec.Spec) stepUnits {
	return stepUnits{
		Epochs:         st.EpochMetrics.StepUnit(file.Objective.Name) == sweeps.UnitEpoch,
		EpochMetrics:   st.EpochMetrics,
		CheckpointUnit: results.CheckpointUnit(file),
	}
}
