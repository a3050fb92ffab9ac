package analysis

import (
	"slices"

	"swath/sweeps/spec"
)

// This file bounds what settling costs before it starts. settle.go explains the race, its finalists and the fresh seeds.

// MaxSettleTrials bounds the trials that settling adds to a sweep that has not yet run its own. trials is their number, or negative if
// it is unlimited.
func MaxSettleTrials(file *spec.Spec, trials int64) int64 {
	parts := max(file.GridSize(spec.Separate)*file.GridSize(spec.Compared), 1)
	folds := int64(1)
	seedNames := file.SeedsToChange()
	for _, p := range file.Space.Parameters() {
		if role := file.RoleOf(p.Name); role.Role == spec.Average && role.Follows == "" && !slices.Contains(seedNames, p.Name) {
			folds *= max(p.Size, 1)
		}
	}
	configurations := int64(maxFinalists + 1) // the finalists and the baseline
	if trials >= 0 {
		each := parts * file.TrialsPerConfiguration()
		configurations = (trials + each - 1) / each
	}
	return parts * folds * maxSettleSeeds(file, configurations)
}

// MaxSettleTrials bounds the trials that settling adds to the ranked ones. It is 0 if the sweep cannot be settled.
func (r Ranking) MaxSettleTrials() (trials int64) {
	if r.root.file.WhyCannotSettle() != "" {
		return 0
	}
	for _, part := range r.parts() {
		folds := newSeedTable(part.file, part.rows, part.roles, map[int64]bool{}).folds
		trials += int64(len(folds)) * maxSettleSeeds(part.file, int64(len(withResult(part.configurations))))
	}
	return trials
}

// maxSettleSeeds bounds the seeds that settling adds to a part with so many configurations.
func maxSettleSeeds(file *spec.Spec, configurations int64) int64 {
	seedsPerConfiguration := int64(spec.DefaultMaxSeeds)
	if file.Settle != nil {
		seedsPerConfiguration = int64(file.Settle.MaxSeeds)
	}
	switch {
	case !file.SettlesOnlyFinalists():
		seedsPerConfiguration-- // the configuration's own seed counts
	case file.Baseline != nil:
		configurations = min(configurations, maxFinalists+1)
	default:
		configurations = min(configurations, maxFinalists)
	}
	const replacedFreshSeeds = maxLostSeeds - 1
	return configurations*seedsPerConfiguration + freshSeeds + replacedFreshSeeds
}
