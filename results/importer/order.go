package importer

import (
	"maps"
	"math"
	"slices"

	"swath/sweeps"
)

// positionsByIndex maps the trial indices in a table that swath wrote to positions in rows. It returns nil unless each row has an index of its own,
// which is not so in a table of several sweeps.
func (t *table) positionsByIndex(columns []column, rows []int) map[float64]int {
	at := slices.IndexFunc(columns, func(c column) bool { return c.role == roleIndex })
	if at < 0 {
		return nil
	}
	positions := map[float64]int{}
	for position, row := range rows {
		if n, ok := asNumber(t.rows[row][at]); ok && !math.IsNaN(n) {
			positions[n] = position
		}
	}
	if len(positions) < len(rows) {
		return nil
	}
	return positions
}

// sortTrials sorts trials by their original indices, so that the trials of a complete export keep them. Without indices it sorts by start
// time, because MLflow lists the latest run first.
func sortTrials(trials []sweeps.ImportedTrial, positions map[float64]int) []sweeps.ImportedTrial {
	if positions == nil {
		if !slices.ContainsFunc(trials, func(t sweeps.ImportedTrial) bool { return t.Started.IsZero() }) {
			slices.SortStableFunc(trials, func(a, b sweeps.ImportedTrial) int { return a.Started.Compare(b.Started) })
		}
		return trials
	}
	sorted := make([]sweeps.ImportedTrial, 0, len(trials))
	for _, n := range slices.Sorted(maps.Keys(positions)) {
		sorted = append(sorted, trials[positions[n]])
	}
	return sorted
}
