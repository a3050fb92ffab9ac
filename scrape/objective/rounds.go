package objective

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/scrape"
	"swath/sweeps"
)

var foldLabel = lazyregexp.New(`(?i)\bfold[\W_]*\d+`)

// RoundCandidates is [Candidates] for the mean of folds. Of a fold only the last value is recorded, so folds that begin again may be further
// rounds of a repeated cross-validation, or another evaluation of the same folds.
func RoundCandidates(metric string, goal sweeps.Goal, trials []Trial) []sweeps.ObjectiveCandidate {
	trials = slices.DeleteFunc(slices.Clone(trials), func(t Trial) bool { return t.IsCut })
	if len(trials) == 0 {
		return nil
	}
	folds := slices.Compact(foldLabel().FindAllString(trials[0].Text, -1))
	if len(folds) == 0 || !slices.Contains(folds[1:], folds[0]) {
		return nil
	}
	_, sources, _ := scrape.ReadAll([]scrape.Rule{{Name: metric, Mean: true}}, strings.NewReader(trials[0].Text), strings.NewReader("")) // a name is a valid rule
	source := sources[metric]
	if len(source.Parts) < 2 || source.Parts[0].Earlier == nil || source.Parts[0].Label == "" {
		return nil
	}
	var recorded []float64
	for i := range trials {
		trials[i].training, recorded = trials[i].Text, append(recorded, trials[i].LastValue)
	}
	for _, r := range collectCandidates(scanTrials(metric, trials, false), goal) {
		if r.foreign || r.slot != 1 || r.name > sameWords || r.firstSeries.count != source.Matches {
			continue
		}
		r.usesMean = true
		all, values := r.toObjectiveCandidate(trials, goal, false)
		if values == nil || winnerIndices(values, goal) == winnerIndices(recorded, goal) {
			continue
		}
		last := candidateForBestTrial(trials, recorded, goal)
		last.Mean, last.Recorded = true, true
		all.Chance, last.Chance = 0.5, 0.5
		return []sweeps.ObjectiveCandidate{all, last}
	}
	return nil
}
