package analysis

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// This file puts the decisions of a Ranking into words, for callers that need no Conclusion: it names the parts, reads their selectors,
// and says why a target was reached. No decision depends on it.

// Winners returns the winner of each part that has one. With several objectives, it is the best configuration by the first.
func (r Ranking) Winners() []Winner { return r.withPartNames(r.winners()...) }

// Winner returns the winner that SWEEP/best names; its Trial is nil if there is none. Among the winners of several parts, it is the
// one with the best value. Compared values are judged by their fresh seeds, if settling has run them.
func (r Ranking) Winner() Winner { return r.withPartNames(r.winner())[0] }

// withPartNames gives winners the names of their parts.
func (r Ranking) withPartNames(winners ...Winner) []Winner {
	if r.root.parts == nil {
		return winners
	}
	n := newNamer(r.root.file, r.root.rows)
	for i := range winners {
		if w := &winners[i]; w.Trial != nil {
			w.Label, w.PartName = n.partName(w.partParams, r.root.roles)
		}
	}
	return winners
}

// SelectWinners returns the winners that a selector names, or all for an empty one. Of winners that differ only in compared parameters, it
// returns the best.
func (r Ranking) SelectWinners(selector string) (list []Winner) {
	seen := map[string]bool{}
	for _, w := range r.Winners() {
		if selector != "" && !w.Matches(selector, r.root.file) {
			continue
		}
		if !seen[w.problemKey] || r.root.file.ParetoObjectives() != nil { // orderParts has put the best first
			seen[w.problemKey] = true
			list = append(list, w)
		}
	}
	return list
}

// Selector returns the text after SWEEP/best that names the winner of a part, such as ":dataset=mnist". It is empty for the only part.
func (w Winner) Selector() string {
	if len(w.Separate) == 0 {
		return ""
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(w.Separate)) {
		pairs = append(pairs, name+"="+sweeps.FormatValue(w.Separate[name]))
	}
	return ":" + strings.Join(pairs, ",")
}

// Matches reports whether the text after "SWEEP/best:" names the winner's part. The pairs may have any order, and a pair may omit its name.
func (w Winner) Matches(selector string, file *spec.Spec) bool {
	if ":"+selector == w.Selector() {
		return true
	}
	for pair := range strings.SplitSeq(selector, ",") {
		name, text, named := strings.Cut(pair, "=")
		if !named {
			text = pair
		}
		number, err := strconv.ParseFloat(text, 64)
		if !slices.ContainsFunc(w.Trial.Params.Leaves(), func(l sweeps.Leaf) bool {
			v, isNumber := results.AsNumber(l.Value)
			hasName := !named || l.Path == name
			isSameNumber := isNumber && err == nil && v == number
			return hasName && file.RoleOf(l.Path).Role.SplitsSearch() && (isSameNumber || sweeps.FormatValue(l.Value) == text)
		}) {
			return false
		}
	}
	return true
}

// TargetReachedMessage says that a complete, feasible configuration has reached the sweep's target, in every part. It is empty otherwise.
func (r Ranking) TargetReachedMessage() string {
	reached := r.configurationsAtTarget()
	if reached == nil {
		return ""
	}
	s := reached[0]
	metric := r.root.metric
	target := *r.root.file.Target
	switch {
	case len(reached) > 1:
		return fmt.Sprintf("every value of %s reached the target, %s %g", strings.Join(r.root.roles.partParamNames(), ", "), metric, target)
	case s.Count > 1:
		return fmt.Sprintf("the configuration of trial %d reached a mean %s of %.6g in %d trials, the target is %g", *s.BestTrial, metric, float64(s.Mean), s.Count, target)
	}
	return fmt.Sprintf("trial %d reached %s %.6g, the target is %g", *s.BestTrial, metric, float64(s.Mean), target)
}
