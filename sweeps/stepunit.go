package sweeps

import (
	"slices"
	"strings"
)

// The units of steps. A step of an unknown unit is called a step.
const (
	UnitStep  = "step"
	UnitEpoch = "epoch"
)

// EpochMetrics names the metrics of a sweep whose steps count epochs. A # at the end of a name stands for a number.
type EpochMetrics []string

// StepUnit returns what the steps of a metric count.
func (e EpochMetrics) StepUnit(metric string) string {
	numbered := strings.TrimRight(metric, "0123456789") + "#"
	if slices.Contains(e, metric) || slices.Contains(e, numbered) {
		return UnitEpoch
	}
	return UnitStep
}
