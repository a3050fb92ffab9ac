package spec

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// A feature is a key, macro or rule that some releases of swath lack. This file finds the features that a sweep file needs from the
// coordinator and from workers, and keeps a stored sweep to those that it was started with; see [PinFeatures].

// featureGuard is the key guard of early_terminate and budget.
const featureGuard sweeps.Feature = "guard"

// macroFeatures are the macros that some releases do not replace.
var macroFeatures = []struct {
	feature sweeps.Feature
	pattern func() *regexp.Regexp
}{
	{"${trial}", lazyregexp.New(`\$\{(trial|index|sweep|slot)\}`)},
	{"${artifacts}", lazyregexp.New(`\$\{artifacts\}`)},
	{"${checkpoints}", lazyregexp.New(`\$\{checkpoints\}`)},
	{"${settings:FILE}", lazyregexp.New(`\$\{settings:[^+{}][^{}]*\}`)},
	{"${NAME:+WORD}", lazyregexp.New(`^\$\{[\w.-]+:\+[^{}]*\}$`)},
	{"${NAME?YES:NO}", lazyregexp.New(`^\$\{[\w.-]+\?[^{}:]*:[^{}]*\}$`)},
	{"${args_rest}", lazyregexp.New(`^\$\{args_rest\}$`)},
	{"${resume}", lazyregexp.New(`\$\{resume(:[^+{}][^{}]*)?\}`)},
	{sweeps.FeatureIfResume, lazyregexp.New(`\$\{if_resume:[^{}]+\}`)},
	{sweeps.FeatureNestedIfResume, lazyregexp.New(`\$\{if_resume:[^{}]*\$\{[^{}]*\}`)},
}

// requiredFeatures are the features that a sweep file needs.
type requiredFeatures struct{ coordinator, worker []sweeps.Feature }

func addFeature(list *[]sweeps.Feature, f sweeps.Feature) {
	if f != anyVersion && !slices.Contains(*list, f) {
		*list = append(*list, f)
	}
}

// CoordinatorFeatures returns the features that a coordinator needs to run the sweep as written.
func (s *Spec) CoordinatorFeatures() []sweeps.Feature {
	return slices.Clip(s.requiredFeatures.coordinator)
}

// Features returns the features that the sweep needs from the coordinator and from workers.
func (s *Spec) Features() []sweeps.Feature {
	return slices.Concat(s.requiredFeatures.coordinator, sweeps.MissingFeatures(s.requiredFeatures.worker, s.requiredFeatures.coordinator))
}

// NewSweepFeatures returns the features that a new sweep of this file records. Besides those that it needs, they select rules that have changed.
func (s *Spec) NewSweepFeatures() []sweeps.Feature {
	list := s.Features()
	if s.Method.IsAdaptive() {
		list = append(list, sweeps.FeatureSearch2)
	}
	if s.HasOpenMetric() {
		list = append(list, sweeps.FeatureChosenObjective)
	}
	if s.Space.hasConditions() {
		list = append(list, sweeps.FeatureRounding)
	}
	if s.Trainer == "" {
		list = append(list, sweeps.FeatureFinalValues, sweeps.FeatureWideOutput)
	} else {
		list = append(list, sweeps.FeatureOptionalGPU)
	}
	return list
}

// UseRulesOf selects the rules that a stored sweep has recorded as features, and those that follow from its first file.
func (s *Spec) UseRulesOf(sw *sweeps.Sweep) {
	s.legacySearch = !slices.Contains(sw.Features, sweeps.FeatureSearch2)
	s.legacyPromotions = sw.Recovery.Since.IsZero()
	s.legacyReading = !slices.Contains(sw.Features, sweeps.FeatureFinalValues)
	s.legacyChoice = !slices.Contains(sw.Features, sweeps.FeatureChosenObjective)
	s.legacyDevice = !slices.Contains(sw.Features, sweeps.FeatureOptionalGPU)
	if HasEmptyMetricKey(sw.Source) || WasEditedFromOpenMetric(sw) {
		s.keepModelsOfGrid()
	}
}

// findRequiredFeatures returns the features that a decoded file needs. given returns the value of a key that has an effect.
func (s *Spec) findRequiredFeatures(given keyLookup) (n requiredFeatures) {
	for _, k := range fileKeys {
		if value, ok := given(k.name); ok && !isFalseOrEmptyList(value) {
			addFeature(&n.coordinator, k.coordinator)
			addFeature(&n.worker, k.worker)
		}
	}
	for _, key := range guardedKeys {
		if value, ok := given(key); ok && enabledGuardNode(value) != nil {
			addFeature(&n.coordinator, featureGuard)
		}
	}
	if value, ok := given("time_limit"); ok && value.Kind == yaml.MappingNode {
		addFeature(&n.coordinator, sweeps.FeatureSoftTimeLimit)
	}
	if s.AwaitsObjective() {
		addFeature(&n.coordinator, sweeps.FeatureOpenObjective)
		addFeature(&n.worker, sweeps.FeatureTasks)
	}
	if len(s.resourceExprs) > 0 {
		addFeature(&n.coordinator, sweeps.FeatureResourceExprs)
		addFeature(&n.worker, sweeps.FeatureTasks)
	}
	if len(s.MeasuredMetrics()) > 0 { // the coordinator estimates the values of older workers, with a warning
		addFeature(&n.coordinator, sweeps.FeatureMeasuredMetrics)
	}
	if len(s.derivedMetrics) > 0 {
		addFeature(&n.coordinator, sweeps.FeatureDerived)
		addFeature(&n.worker, sweeps.FeatureTasks)
		if s.CheckpointRetention.Best > 0 && s.IsDerived(s.Objective.Name) {
			addFeature(&n.worker, sweeps.FeatureDerived)
		}
	}
	if slices.ContainsFunc(s.Space.params, func(p *param) bool { return p.hasLogStep }) {
		addFeature(&n.coordinator, sweeps.FeatureLogStep)
		addFeature(&n.worker, sweeps.FeatureTasks) // a worker that parses the file itself would fail every trial
	}
	// A worker that parses the file itself rejects these keys of metrics and parameters, and bayes without metric.
	// Compatibility: needed for releases up to 91d8aa0.
	hasResultRules := slices.ContainsFunc(s.Metrics, func(m sweeps.MetricRule) bool { return !m.Aggregation().UsesBestValue() })
	hasRoles := slices.ContainsFunc(s.Space.params, func(p *param) bool { return p.role != "" })
	if hasResultRules || hasRoles || (s.Method == Bayes && s.searchesFront) {
		addFeature(&n.worker, sweeps.FeatureTasks)
	}
	n.addMacros(s, given)
	return n
}

// addMacros adds the features of the macros in the command and in the values of the file.
func (n *requiredFeatures) addMacros(s *Spec, given keyLookup) {
	for _, word := range s.Command {
		for _, f := range macroFeaturesIn(word, s.hasParameter) {
			addFeature(&n.worker, f)
			if strings.HasPrefix(word, "${") && strings.HasSuffix(word, "}") { // a coordinator drops a word that is an unknown macro
				addFeature(&n.coordinator, f)
			}
		}
	}
	seen := map[*yaml.Node]bool{} // aliases can make the tree exponentially large
	var visit func(*yaml.Node)
	visit = func(value *yaml.Node) {
		value = resolveAlias(value)
		if len(value.Content) > 0 {
			if seen[value] {
				return
			}
			seen[value] = true
		}
		for _, f := range macroFeaturesIn(value.Value, func(string) bool { return false }) {
			addFeature(&n.worker, f)
		}
		for _, child := range value.Content {
			visit(child)
		}
	}
	for _, key := range []string{"env", "parameters", "include", "baseline"} {
		if value, ok := given(key); ok {
			visit(value)
		}
	}
}

// macroFeaturesIn returns the features of the macros in a text. A parameter takes precedence over a macro of the same name.
func macroFeaturesIn(text string, isParameter func(string) bool) (list []sweeps.Feature) {
	if !strings.Contains(text, "${") {
		return nil
	}
	for _, m := range macroFeatures {
		if slices.ContainsFunc(m.pattern().FindAllString(text, -1), func(macro string) bool { return !isParameter(macro[2 : len(macro)-1]) }) {
			list = append(list, m.feature)
		}
	}
	return list
}

// isFalseOrEmptyList reports whether a value is false or an empty list, so that ignoring its key changes nothing.
func isFalseOrEmptyList(n *yaml.Node) bool {
	n = resolveAlias(n)
	if n.Kind != yaml.ScalarNode {
		return n.Kind == yaml.SequenceNode && len(n.Content) == 0
	}
	v, err := parseScalar(n)
	return err == nil && v == any(false)
}

// guardedKeys are the keys whose mapping may have a guard.
var guardedKeys = []string{"early_terminate", "budget"}

// enabledGuardNode returns the value of guard in a mapping, or nil if it is absent or off.
func enabledGuardNode(n *yaml.Node) *yaml.Node {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	entries, _ := (&decoder{intendedKeys: map[string]bool{}}).decodeMapping(n, "")
	if value := valueOf(entries, "guard"); value != nil && !isNull(value) && !isFalseOrEmptyList(value) {
		return value
	}
	return nil
}

// workerFeature requires a worker that has a feature.
type workerFeature sweeps.Feature

func (f workerFeature) Met(w sweeps.Worker) bool { return w.HasFeature(sweeps.Feature(f)) }

func (f workerFeature) String() string {
	switch sweeps.Feature(f) {
	case sweeps.FeatureData:
		return "a worker that can download data for trials"
	case sweeps.FeatureTasks:
		return "a worker that supports all keys of the sweep file"
	}
	return "a worker that supports " + string(f)
}

func (workerFeature) Remedy() string {
	return "update swath on the workers, which run an older version"
}

// ignoredPrefix turns a key into one that has no effect.
const ignoredPrefix = "x-ignored-"

// PinFeatures keeps an upgrade from reinterpreting a sweep. It returns a copy of the record that lists its features, and in whose files every key
// is disabled that the coordinator which started the sweep ignored. It also returns the features of those keys. The copy is nil if the
// record needs no change. trials returns some of the sweep's first trials.
//
// The files are rewritten, instead of being read differently, so that clients and workers of every version see what the sweep really does,
// and so that restoring a key is an ordinary edit.
func PinFeatures(sw *sweeps.Sweep, trials func() ([]*sweeps.Trial, error)) (pinned *sweeps.Sweep, ignored []sweeps.Feature, err error) {
	if !mayUseUnlistedFeatures(sw) {
		return nil, nil, nil
	}
	written := featuresOf(sw)
	if len(sweeps.MissingFeatures(written, sw.Features)) == 0 {
		return nil, nil, nil
	}
	if len(sw.Features) > 0 {
		pinned = restrictToFeatures(sw, sw.Features)
	} else {
		stored, err := trials()
		if err != nil {
			return nil, nil, err
		}
		pinned = restrictToLikeliestRelease(sw, stored)
	}
	if _, _, err := ReadSweep(pinned); err != nil { // the sweep cannot have run without the keys
		pinned = sw.Clone()
	}
	pinned.Features = featuresOf(pinned)
	rules := []sweeps.Feature{
		sweeps.FeatureSearch2, sweeps.FeatureRounding, sweeps.FeatureFinalValues, sweeps.FeatureWideOutput, sweeps.FeatureOptionalGPU, sweeps.FeatureChosenObjective,
	}
	for _, f := range rules { // no file shows them
		if slices.Contains(sw.Features, f) {
			pinned.Features = append(pinned.Features, f)
		}
	}
	ignored = sweeps.MissingFeatures(written, pinned.Features)
	return pinned, sweeps.MissingFeatures(ignored, []sweeps.Feature{sweeps.FeatureTasks}), nil // it names no key
}

// mayUseUnlistedFeatures is a test that saves parsing the file of every sweep at every start.
func mayUseUnlistedFeatures(sw *sweeps.Sweep) bool {
	mentions := func(key string, f sweeps.Feature) bool {
		return f != anyVersion && !slices.Contains(sw.Features, f) && (bytes.Contains(sw.Source, []byte(key)) ||
			slices.ContainsFunc(sw.Versions, func(v sweeps.Version) bool { return bytes.Contains(v.Source, []byte(key)) }))
	}
	return mentions("guard", featureGuard) || mentions("time_limit", sweeps.FeatureSoftTimeLimit) ||
		slices.ContainsFunc(fileKeys, func(k fileKey) bool { return mentions(k.name, k.coordinator) })
}

// featuresOf returns the features that the versions of a sweep's file need, or nothing if one cannot be read.
func featuresOf(sw *sweeps.Sweep) (list []sweeps.Feature) {
	for _, v := range append(slices.Clip(sw.Versions), sweeps.Version{Source: sw.Source, File: sw.File}) {
		s, err := Parse(v.Source, v.File)
		if err != nil { // releases ignored any mapping under time_limit, even one that is now a mistake
			addFeature(&list, sweeps.FeatureSoftTimeLimit)
			others := sweeps.MissingFeatures(sweeps.Features(), []sweeps.Feature{sweeps.FeatureSoftTimeLimit})
			s, err = Parse(disableKeys(v.Source, others), v.File)
		}
		if err != nil {
			return nil
		}
		list = append(list, sweeps.MissingFeatures(s.Features(), list)...)
	}
	return list
}

// restrictToLikeliestRelease returns a sweep that lists no features as the newest release read it that explains its trials best. Such a sweep does not
// record the release that started it.
// Compatibility: needed for releases up to 1d76eb96.
func restrictToLikeliestRelease(sw *sweeps.Sweep, trials []*sweeps.Trial) (best *sweeps.Sweep) {
	bestCount := 0
	for _, r := range sweeps.Releases() {
		candidate := restrictToFeatures(sw, r.Features())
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

// restrictToFeatures returns a copy of a sweep whose files use no key that needs a feature outside have.
func restrictToFeatures(sw *sweeps.Sweep, have []sweeps.Feature) *sweeps.Sweep {
	c := sw.Clone()
	c.Source = disableKeys(sw.Source, have)
	c.Versions = slices.Clone(sw.Versions)
	for i, v := range c.Versions {
		c.Versions[i].Source = disableKeys(v.Source, have)
	}
	return c
}

// disableKeys renames the keys that need a feature outside have, and turns such a guard off. The rest of the file stays as it is.
func disableKeys(source []byte, have []sweeps.Feature) []byte {
	// A replacement moves the rest of its line, so the file is decoded again for each.
	rewrite := func(key string, change func(*decoder, entry) bool) {
		d := &decoder{intendedKeys: map[string]bool{}}
		root := d.parseDocument(source)
		if root == nil {
			return
		}
		entries, _ := d.decodeMapping(root, "a sweep file")
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.key == key }); i >= 0 && change(d, entries[i]) {
			source = []byte(strings.Join(d.lines, "\n"))
		}
	}
	for _, k := range fileKeys {
		if k.coordinator != anyVersion && !slices.Contains(have, k.coordinator) {
			rewrite(k.name, func(d *decoder, e entry) bool {
				return !isNull(e.value) && !isFalseOrEmptyList(e.value) && d.replaceScalarInSource(e.at, strconv.Quote(ignoredPrefix+e.key))
			})
		}
	}
	if !slices.Contains(have, sweeps.FeatureSoftTimeLimit) {
		rewrite("time_limit", func(d *decoder, e entry) bool {
			return e.value.Kind != yaml.ScalarNode && d.replaceScalarInSource(e.at, strconv.Quote(ignoredPrefix+e.key))
		})
	}
	if !slices.Contains(have, featureGuard) {
		for _, key := range guardedKeys {
			rewrite(key, func(d *decoder, e entry) bool {
				guard := enabledGuardNode(e.value)
				return guard != nil && d.replaceScalarInSource(guard, "false")
			})
		}
	}
	return source
}
