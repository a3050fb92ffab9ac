package objective

import (
	"maps"
	"slices"
	"strings"

	"swath/scrape"
	"swath/sweeps"
)

// stripFinalValues gives each trial its text without the lines of the metric's final values, which are no candidates. It returns the
// source of the longest series.
func stripFinalValues(metric string, goal sweeps.Goal, trials []Trial) (longest scrape.Source) {
	for i := range trials {
		t := &trials[i]
		_, sources := readBestValues([]string{metric}, goal, *t)
		source := sources[metric]
		t.training = t.Text
		if source.Values > longest.Values {
			longest = source
		}
		for _, f := range slices.Backward(source.FinalValues(metric)) {
			end := min(int(f.Place.End), len(t.training))
			if at := strings.LastIndex(t.training[:end], strings.Trim(f.Place.Line, "…")); at >= 0 {
				t.training = t.training[:at] + "\n" + t.training[end:]
			}
		}
	}
	return longest
}

// dropNonRivals removes the numbers that are no rivals of a recorded curve: those that no trial prints more than once, unless they are the only
// validation scores, and any test scores beside a validation curve.
func dropNonRivals(metric string, scans []*scanner, curve scrape.Source) {
	isValidation := slices.Contains([]scrape.Kind{scans[0].askedSplit, scrape.Phase(metric), curve.Kind}, scrape.Validation) || curve.Kind == scrape.InValidation
	repeated := map[readingKey]bool{}
	for _, s := range scans {
		for k, values := range s.found {
			repeated[k] = repeated[k] || values.count > 1
		}
	}
	for _, s := range scans {
		maps.DeleteFunc(s.found, func(k readingKey, _ *series) bool {
			isAside := !repeated[k] && (k.split != scrape.Validation || isValidation)
			return isAside || (isValidation && k.split == scrape.Test)
		})
	}
}

// withCurveFirst returns the recorded curve, and the candidates that have another best trial.
func withCurveFirst(curve sweeps.ObjectiveCandidate, candidates []sweeps.ObjectiveCandidate, limit int) []sweeps.ObjectiveCandidate {
	curve.Curve = true
	list := []sweeps.ObjectiveCandidate{curve}
	for _, r := range candidates {
		if r.Recorded || r.Trial == curve.Trial {
			list[0].Chance += r.Chance
		} else if len(list) < limit {
			list = append(list, r)
		}
	}
	return list
}
