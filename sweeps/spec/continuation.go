package spec

import (
	"errors"
	"math"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// decodeCheckpoints decodes which checkpoints are kept.
func (d *decoder) decodeCheckpoints(s *Spec, n *yaml.Node) {
	entries, ok := d.decodeMapping(n, "checkpoints")
	if !ok {
		return
	}
	s.statesRetention = len(entries) > 0
	const maxKept = 100
	for _, e := range entries {
		switch e.key {
		case "keep_last":
			last, _ := d.decodeInt(e.value, "checkpoints.keep_last", 0, maxKept)
			s.CheckpointRetention.Last = int(last)
		case "keep_best":
			best, _ := d.decodeInt(e.value, "checkpoints.keep_best", 0, maxKept)
			s.CheckpointRetention.Best, s.DiscardFinalModel = int(best), best == 0
			if best > 0 && s.Objective.Name == "" {
				d.errorf(e.at, "checkpoints.keep_best needs a metric to find the best trials; hint: add metric: {name: loss, goal: minimize}")
			}
		default:
			d.reportUnknownKey(e, "checkpoints", []string{"keep_last", "keep_best"})
		}
	}
}

// KeepsBestEpochs reports whether trials keep the checkpoint of their best epoch. By default they do if that epoch is their result.
func (s *Spec) KeepsBestEpochs() bool {
	isRankedByBestEpoch := s.Objective.Name != "" && s.Aggregation(s.Objective.Name).UsesBestValue()
	return s.CheckpointRetention.Best > 0 || (isRankedByBestEpoch && !s.DiscardFinalModel)
}

// KeepsBeatenModelsIfRoom reports whether no rule covers the models of beaten trials, so that they stay until their space is needed.
func (s *Spec) KeepsBeatenModelsIfRoom() bool {
	return !s.statesRetention && s.CheckpointRetention.Last == 0
}

// keepModelsOfGrid is for a sweep that leaves its objective to swath. The guess may be wrong, so a grid keeps all models, unless its file has a rule.
func (s *Spec) keepModelsOfGrid() {
	if s.Method == Grid && topLevelValues(s.source)["checkpoints"] == nil {
		s.CheckpointRetention.Last = 1
	}
}

// noReuseWithContinue says why a sweep cannot have both. A trial that continues another one needs its checkpoint, and a trial
// that took over a result has no checkpoint.
const noReuseWithContinue = "reuse and continue cannot be combined, because a continued trial needs a checkpoint, and reused results have none"

const noReuseInSearch = "reuse cannot be combined with adaptive search, which chooses each trial from the results so far"

// CheckReuseAllowed returns a [*FileError] if trials of the sweep may not take over results.
func (s *Spec) CheckReuseAllowed() error {
	if s.Continue != "" {
		return s.ErrorAt("continue", "%s", noReuseWithContinue)
	}
	if s.Method.IsAdaptive() || s.DefineByRun {
		return s.ErrorAt("method", "%s", noReuseInSearch)
	}
	return nil
}

// decodeContinue decodes and checks the name of the parameter along which trials continue each other.
func (d *decoder) decodeContinue(s *Spec, n *yaml.Node) string {
	name, ok := d.decodeNonEmptyString(n, "continue")
	if !ok {
		return ""
	}
	if s.Method != Grid {
		d.errorf(n, "continue requires method: grid, because with other methods no two trials differ only in %s", name)
		return name
	}
	paramIndex := -1
	for i, p := range s.Space.params {
		if p.name() == name {
			paramIndex = i
		}
	}
	if paramIndex < 0 {
		d.errorf(n, "continue: there is no parameter %q%s", name, suggest.DidYouMean(name, s.Space.names()))
		return name
	}
	p := s.Space.params[paramIndex]
	if p.zipRow != nil {
		d.errorf(n, "continue: zip couples %s with other parameters, so trials differ in more than %s; hint: remove it from zip", name, name)
		return name
	}
	if p.dist != IntUniform && p.dist != Categorical {
		d.errorf(n, "continue: %s has no list of values; hint: write %s: {values: [10, 20, 40]}", name, name)
		return name
	}
	if p.dist == Categorical && !isAscending(p.distinct) {
		d.errorf(n, "continue: the values of %s must be numbers in ascending order, because each trial continues the previous one", name)
	}
	for _, q := range s.Space.derivedParams {
		for _, i := range q.expr.inputParams {
			if i == paramIndex {
				d.errorf(n, "continue: %s depends on %s, so trials differ in more than %s; hint: make it an independent parameter", q.name(), name, name)
			}
		}
	}
	return name
}

// isAscending reports whether the values are numbers, each larger than the one before.
func isAscending(values []any) bool {
	before := 0.0
	for i, v := range values {
		x := asNumber(v)
		if math.IsNaN(x) || (i > 0 && x <= before) {
			return false
		}
		before = x
	}
	return true
}

// ChainPrev returns the index of the trial that trial i continues; false if there is none. The two trials differ only
// in the parameter that the file's continue names. The earlier one has the next lower value that no constraint
// excludes. ChainPrev costs no more than computing the trials between them.
func (p *Plan) ChainPrev(i int64) (int64, bool) { return p.chainNeighbor(i, -1) }

// ChainNext returns the index of the trial that continues trial i. It is the inverse of ChainPrev.
func (p *Plan) ChainNext(i int64) (int64, bool) { return p.chainNeighbor(i, 1) }

// chainNeighbor is ChainPrev for a direction of -1, and ChainNext for 1.
func (p *Plan) chainNeighbor(i, direction int64) (int64, bool) {
	if i >= p.size && i < p.end {
		subplan := p.subplans[p.subplanIndex(i)]
		neighbor, ok := subplan.chainNeighbor(i-subplan.shift, direction)
		return subplan.shift + neighbor, ok
	}
	if p.chain == nil || i < 0 || i >= p.size {
		return 0, false
	}
	step := p.chain.stride * p.repeat
	for digit := i/step%p.chain.size + direction; digit >= 0 && digit < p.chain.size; digit += direction {
		i += direction * step
		if _, err := p.At(i); !errors.Is(err, sweeps.ErrExcluded) {
			return i, true
		}
	}
	return 0, false
}

// initChainDimension finds the dimension that the file's continue names.
func (p *Plan) initChainDimension() {
	for i, d := range p.dims {
		if name := p.spec.Continue; name != "" && p.spec.Space.params[d.param].name() == name {
			p.chain = &p.dims[i]
		}
	}
}
