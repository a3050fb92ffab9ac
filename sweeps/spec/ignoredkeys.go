package spec

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// A coordinator ignores the keys that it does not know. This file lets the store's migration keep them from taking effect in a stored sweep,
// whose trials they would change.

// keysByRelease has the keys that each release added, oldest first. The last entry combines the releases whose sweeps list their keys.
var keysByRelease = [][]string{
	{"zip", "unique", "early_terminate", "warm_start"},
	{"exclude", "include", "code", "setup", "budget"},
	{"data", "metric_constraints", "max_concurrent_trials", "silence_timeout", "retry_on", "after", "notify"},
	{"first", "max_failures", "train_time"},
	{"define_by_run", "grace", "baseline", "patience", "settle", "guard"},
	{"settings", "outputs", "retry_delay", "time_limit.soft"},
}

// DisableIgnoredKeys returns a sweep in whose files every key is disabled that the coordinator which started it ignored. applied lists the
// keys that had an effect. If it is empty, they are those of the newest release that best explains the sweep's first trials.
//
// The files are rewritten, instead of being read differently, so that restoring a key is an ordinary edit.
func DisableIgnoredKeys(sw *sweeps.Sweep, applied []string, trials []*sweeps.Trial) *sweeps.Sweep {
	unlisted := slices.DeleteFunc(slices.Concat(keysByRelease...), func(key string) bool { return slices.Contains(applied, key) })
	best := withoutKeys(sw, unlisted)
	if hasSameFiles(best, sw) {
		return sw
	}
	if len(applied) == 0 {
		best = withKeysOfLikeliestRelease(sw, trials)
	}
	if _, _, err := ReadSweep(best); err != nil { // the sweep cannot have run without the keys
		return sw
	}
	return best
}

func hasSameFiles(a, b *sweeps.Sweep) bool {
	return bytes.Equal(a.Source, b.Source) && slices.EqualFunc(a.Versions, b.Versions, func(x, y sweeps.Version) bool { return bytes.Equal(x.Source, y.Source) })
}

func withKeysOfLikeliestRelease(sw *sweeps.Sweep, trials []*sweeps.Trial) (best *sweeps.Sweep) {
	bestCount := 0
	for release := range slices.Backward(keysByRelease) {
		candidate := withoutKeys(sw, slices.Concat(keysByRelease[release:]...))
		if n := countReproducedTrials(candidate, trials); best == nil || n > bestCount {
			best, bestCount = candidate, n
		}
		if bestCount == len(trials) {
			break
		}
	}
	return best
}

// countReproducedTrials returns how many of the trials the sweep's plan reproduces, or -1 if it cannot be the plan that ran.
func countReproducedTrials(sw *sweeps.Sweep, trials []*sweeps.Trial) (n int) {
	_, plan, err := ReadSweep(sw)
	if err != nil {
		return -1
	}
	first := plan
	for first.previousPlan != nil {
		first = first.previousPlan
	}
	for _, t := range trials {
		// No plan reproduces the trials of an adaptive search, but its baseline runs first.
		if t.Index == 0 && first.spec.Baseline != nil && first.spec.Method != Grid && !first.spec.IsBaseline(t.Params) {
			return -1
		}
		if t.Index >= plan.Size() {
			continue
		}
		if planned, err := plan.At(t.Index); err == nil && planned.ID == t.ID {
			n++
		}
	}
	return n
}

// withoutKeys returns a copy of a sweep in whose files some keys are disabled.
func withoutKeys(sw *sweeps.Sweep, keys []string) *sweeps.Sweep {
	c := sw.Clone()
	c.Versions = slices.Clone(sw.Versions)
	for _, key := range keys {
		c.Source = disableKey(c.Source, key)
		for i, v := range c.Versions {
			c.Versions[i].Source = disableKey(v.Source, key)
		}
	}
	return c
}

// disableKey renames a key that has an effect, or turns a guard off. The rest of the file stays as it is.
func disableKey(source []byte, key string) []byte {
	key, isSoftLimit := strings.CutSuffix(key, ".soft")
	if !bytes.Contains(source, []byte(key)) {
		return source
	}
	d := &decoder{intendedKeys: map[string]bool{}}
	root := d.parseDocument(source)
	if root == nil {
		return source
	}
	entries, _ := d.decodeMapping(root, "a sweep file")
	for _, e := range d.effectiveKeys(entries) { // a W&B file may have a key of the same name for another program
		isGuarded := key == "guard" && (e.key == "early_terminate" || e.key == "budget") && e.value.Kind == yaml.MappingNode
		isHardLimit := isSoftLimit && e.value.Kind == yaml.ScalarNode
		changed := false
		if isGuarded {
			inner, _ := d.decodeMapping(e.value, "")
			guard := valueOf(inner, key)
			changed = guard != nil && hasEffect(guard) && d.replaceScalarInSource(guard, "false")
		} else if e.key == key && !isHardLimit {
			changed = hasEffect(e.value) && d.replaceScalarInSource(e.at, strconv.Quote("x-ignored-"+key))
		}
		if changed {
			return []byte(strings.Join(d.lines, "\n"))
		}
	}
	return source
}

// DisableConstraintsWithUnits returns a file in which the items of metric_constraints that have a unit stay without effect. Otherwise, they
// would change the winner of a sweep whose coordinator ignored them.
func DisableConstraintsWithUnits(source []byte) []byte {
	const key = "metric_constraints"
	constraints := flowStyleCopy(topLevelValues(source)[key])
	changed := false
	for _, item := range itemsOf(constraints) {
		if l, bound := splitConstraint(item.Value); sweeps.IsMeasurable(l.Metric) && quantity().MatchString(bound) {
			item.Value = "x-ignored-" + item.Value
			changed = true
		}
	}
	if !changed {
		return source
	}
	return withTopLevelKey(source, key, marshalNode(constraints))
}

// hasEffect reports whether a value is other than null, false or an empty list.
func hasEffect(n *yaml.Node) bool {
	n = resolveAlias(n)
	if n.Kind != yaml.ScalarNode {
		return n.Kind != yaml.SequenceNode || len(n.Content) > 0
	}
	v, err := parseScalar(n)
	return !isNull(n) && (err != nil || v != any(false))
}
