package figures

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/results/analysis"
)

// ImageSelection chooses the configurations whose images a figure shows.
type ImageSelection struct {
	// By keeps one configuration for each combination of these parameters' values.
	By []string
	// Limit is the maximum number of configurations. 0 asks for an overview: if there are more than overviewImageGroups, By defaults to
	// the most important parameter.
	Limit int
}

const overviewImageGroups = 4

// selectImageGroups chooses among sorted groups, whose parameters are names. It prefers the best, or the first if the sweep has no ranking.
// The caption is empty if no group is omitted.
func (d Data) selectImageGroups(groups []trialGroup, names []string, selection ImageSelection) (kept []trialGroup, caption string) {
	by := selection.By
	limit := cmp.Or(selection.Limit, overviewImageGroups)
	if len(by) == 0 && len(groups) <= limit {
		return groups, ""
	}
	if len(by) == 0 && selection.Limit == 0 {
		by = d.ParamsByImportance()[:1]
	}
	rule := "the first"
	if d.ranksConfigurations() {
		rule = "the best"
		groups = d.sortBestFirst(groups, d.VaryingParams())
	}

	seen := map[string]bool{}
	for _, s := range groups {
		key := valueKey(s.selectParams(names, by).values)
		if len(by) == 0 || !seen[key] {
			seen[key] = true
			kept = append(kept, s)
		}
	}
	switch {
	case len(kept) == len(groups): // only the limit omits any
	case len(kept) > limit:
		rule += fmt.Sprintf(" for %d of the %d values of %s", limit, len(kept), strings.Join(by, " and "))
	default:
		rule += " for each " + strings.Join(by, " and ")
	}
	kept = kept[:min(len(kept), limit)]
	slices.SortFunc(kept, trialGroup.compare)
	if len(kept) < len(groups) {
		caption = fmt.Sprintf(" of %d of %d configurations: %s", len(kept), len(groups), rule)
	}
	return kept, caption
}

// ranksConfigurations reports whether the sweep has an objective, and results by which one configuration is better than another.
func (d Data) ranksConfigurations() bool {
	summary := d.conclusion()
	objectives := d.File.Objectives()
	if len(objectives) == 0 || objectives[0].Name != summary.Metric {
		return false
	}
	hasResult := slices.ContainsFunc(summary.Configurations, func(c *analysis.Configuration) bool { return c.Count > 0 })
	return hasResult && len(summary.Configurations) > 1
}
