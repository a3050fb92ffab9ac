package analysis

import (
	"maps"
	"slices"

	"swath/results"
)

// In population based training, a result belongs to a member's whole schedule of hyperparameters, and a trial has only the values of
// its last round. Members with equal values are neither independent nor trained alike, so they are no repetitions of a configuration.

// memberParam is a temporary parameter that tells members apart. No sweep file can use this name.
const memberParam = "\x00member"

// rankCandidates returns what the sweep ranks: its configurations, or the members of its population.
func (p *partRanking) rankCandidates(rows []results.Row) []*Configuration {
	if !p.file.ChangesParametersDuringTraining() {
		return p.rankConfigurations(rows)
	}
	rows = slices.Clone(rows)
	for i := range rows {
		params := map[string]any{memberParam: rows[i].Index}
		maps.Copy(params, rows[i].Params)
		rows[i].Params = params
	}
	list := p.rankConfigurations(rows)
	for _, s := range list {
		s.Params = s.Params.Without(memberParam)
	}
	return list
}
