package spec

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// A partial point gives values to some of the parameters, and stands for all points with these values. Each item of
// exclude is a partial point that becomes a constraint. Each item of include becomes a grid of its own, in which the
// given parameters are fixed. The indices of these grids come after those of the file's own points, which stay as
// they are. Methods other than grid begin with the points of include: see initialtrials.go.

// paramValue is a parameter with a value in a partial point.
type paramValue struct {
	param int // in Space.params
	value any
	node  *yaml.Node
}

// decodePartialPoints decodes the partial points of exclude or include.
func (d *decoder) decodePartialPoints(s *Spec, n *yaml.Node, key string) (points [][]paramValue, at []*yaml.Node) {
	if n.Kind != yaml.SequenceNode {
		d.errorf(n, "%s must be a list of configurations, as in %s: [{lr: 0.1, optimizer: sgd}], not %s", key, key, describeNode(n))
		return nil, nil
	}
	for _, item := range n.Content {
		item = resolveAlias(item)
		if point, ok := d.decodePartialPoint(s, item, "", key); ok && len(point) > 0 {
			points = append(points, point)
			at = append(at, item)
		} else if ok {
			d.errorf(item, "%s: the configuration is empty; hint: add a parameter, as in %s: [{lr: 0.1}]", key, key)
		}
	}
	return points, at
}

// decodePartialPoint decodes a partial point, or the part of it that is in a group.
func (d *decoder) decodePartialPoint(s *Spec, n *yaml.Node, group, key string) (point []paramValue, ok bool) {
	entries, ok := d.decodeMapping(n, "an item of "+key)
	for _, e := range entries {
		name := group + e.key
		i := slices.IndexFunc(s.Space.params, func(p *param) bool { return p.zipMembers == nil && p.name() == name })
		if i >= 0 {
			v, good := d.decodeValue(e.value)
			point = append(point, paramValue{i, sweeps.IntIfIntegral(v), e.value})
			ok = ok && good
			continue
		}
		if e.value.Kind == yaml.MappingNode && slices.ContainsFunc(s.Space.names(), func(p string) bool { return strings.HasPrefix(p, name+".") }) {
			inner, good := d.decodePartialPoint(s, e.value, name+".", key)
			point = append(point, inner...)
			ok = ok && good
			continue
		}
		d.errorf(e.at, "%s: there is no parameter %q%s", key, name, suggest.DidYouMean(name, s.Space.names()))
		ok = false
	}
	return point, ok
}

const unmatchedExclude = "exclude: the search space does not contain %s = %s"

// decodeExclude makes a constraint of each point that must not run.
func (d *decoder) decodeExclude(s *Spec, n *yaml.Node) {
	points, at := d.decodePartialPoints(s, n, "exclude")
	groups := map[string]*expression{} // by their parameters
	for k, point := range points {
		slices.SortStableFunc(point, func(a, b paramValue) int { return cmp.Compare(a.param, b.param) })
		x := &expression{excludedValues: point, at: positionOf(at[k])}
		var texts []string
		for _, g := range point {
			p := s.Space.params[g.param]
			texts = append(texts, p.name()+": "+shorten(sweeps.FormatValue(g.value)))
			x.inputParams = append(x.inputParams, g.param)
			if p.when != nil {
				x.inputParams = append(x.inputParams, p.when.inputParams...)
			}
			if p.isComputed() || p.isQuantized() {
				p.excludeValues = append(p.excludeValues, g)
			} else if !p.mayHaveValue(g.value) {
				d.warnf(g.node, unmatchedExclude, p.name(), shorten(sweeps.FormatValue(g.value)))
			}
		}
		x.source = "{" + strings.Join(texts, ", ") + "}"
		x.subject = "exclude " + x.source

		// Items that read the same parameters share one constraint, which looks them up by their values.
		var key []byte
		for _, g := range point {
			key = append(sweeps.AppendNormalizedJSON(key, g.value), 0)
		}
		params := fmt.Sprint(x.inputParams)
		group := groups[params]
		if group == nil {
			first := *x
			first.exclusions = map[string]*expression{}
			group = &first
			groups[params] = group
			s.Space.constraints = append(s.Space.constraints, group)
		} else {
			group.subject, group.source = "exclude", "exclude"
		}
		group.exclusions[string(key)] = x
	}
}

// mayHaveValue reports whether the parameter may have a value, as far as lists and ranges tell.
func (p *param) mayHaveValue(v any) bool {
	switch {
	case p.dist == Constant, p.dist == Categorical, p.dist == Weighted, p.zipRow != nil:
		values := p.values
		if p.zipRow != nil {
			values = p.distinct
		}
		return slices.ContainsFunc(values, func(w any) bool { return identicalValues(sweeps.IntIfIntegral(w), v) })
	case p.dist == IntUniform:
		i, whole := v.(int64)
		return whole && i >= p.intLo && i <= p.intHi
	}
	return true
}

// matchingExclusion returns the point of exclude that excludes the current point, if the constraint has several.
func (e *evaluator) matchingExclusion(x *expression) *expression {
	if x.exclusions == nil {
		return x
	}
	e.key = e.key[:0]
	for _, g := range x.excludedValues {
		if !e.isKnown[g.param] {
			return nil
		}
		e.key = append(sweeps.AppendNormalizedJSON(e.key, sweeps.IntIfIntegral(e.values[g.param])), 0)
	}
	return x.exclusions[string(e.key)]
}

// matches reports whether the current point has the values of a partial point. A parameter that is absent has no
// value.
func (e *evaluator) matches(point []paramValue) (bool, error) {
	for _, g := range point {
		if !e.isKnown[g.param] || !identicalValues(sweeps.IntIfIntegral(e.values[g.param]), g.value) {
			return false, nil
		}
	}
	for _, g := range point {
		if p := e.space.params[g.param]; p.when != nil && p.dist != Derived {
			if exists, err := e.holds(p.when); err != nil || !exists {
				return false, err
			}
		}
	}
	return true, nil
}

// decodeInclude decodes the points that run in addition to a grid, or with which another method begins.
func (d *decoder) decodeInclude(s *Spec, n, root *yaml.Node) {
	if s.Unique && s.Method != Grid {
		d.errorf(n, "include cannot be combined with unique: true, which chooses its own order of configurations; hint: remove one of them")
		return
	}
	points, at := d.decodePartialPoints(s, n, "include")
	if s.RunCap > 0 && s.Method != Grid && int64(len(points)) > s.RunCap/int64(max(s.Repeat, 1)) {
		d.warnf(n, "include has %d configurations, but run_cap ends the sweep before all of them have run", len(points))
	}
	listed := 0
	for _, p := range s.Space.params {
		listed += len(p.values)
	}
	if !d.isStored && listed*len(points) > maxNodes {
		d.errorf(n, "the file has more than %d values, because each of the %d items of include repeats the %d values of parameters; hint: list fewer of either",
			maxNodes, len(points), listed)
	}
	if len(d.errs) > 0 {
		return
	}
	for k, point := range points {
		inner := &decoder{file: d.file, lines: d.lines, fixedValues: map[string]*yaml.Node{}, isStored: d.isStored, exactSteps: d.exactSteps, steppedValues: d.steppedValues}
		for _, given := range point {
			if s.Budget != nil && given.param == s.Budget.param {
				d.errorf(given.node, "include: method %s chooses %s itself, because it is the budget; hint: remove it from this item", s.Method, s.Budget.Parameter)
			}
			inner.fixedValues[s.Space.params[given.param].name()] = given.node
			if p := s.Space.params[given.param]; !p.mayHaveValue(given.value) {
				p.includeValues = append(p.includeValues, given.value)
			}
		}
		if len(d.errs) > 0 {
			return
		}
		// The item's spec is the whole file, decoded again with the item's parameters as constants.
		itemSpec := inner.decodeSpec(s.source, root)
		d.steppedValues = inner.steppedValues
		for _, e := range inner.errs {
			d.errorf(at[k], "include: %s", e.Message)
		}
		itemSpec.positions.keys["include"] = positionOf(at[k])
		s.Include = append(s.Include, itemSpec)
	}
}

// withoutFixedZipGroups removes the groups of zip whose parameters have a fixed value from a point of include.
func (d *decoder) withoutFixedZipGroups(groups []zipGroup) []zipGroup {
	return slices.DeleteFunc(groups, func(g zipGroup) bool {
		fixed := 0
		for _, name := range g.names {
			if d.fixedValues[name] != nil {
				fixed++
			}
		}
		if fixed > 0 && fixed < len(g.names) {
			d.errorf(g.at, "zip couples %s; hint: specify a value for each of them", strings.Join(g.names, ", "))
		}
		return fixed > 0
	})
}

// planIncludes makes the plans of the file's include. Their indices come after those of the grid.
func (p *Plan) planIncludes() error {
	for _, itemSpec := range p.spec.Include {
		q, err := itemSpec.uncheckedPlan()
		if err != nil {
			return err
		}
		if q.size > maxIndex-p.end {
			return p.spec.errorAt(itemSpec.positions.keys["include"], "include adds too many configurations; hint: specify values for more parameters")
		}
		q.shift, p.end = p.end, p.end+q.size
		p.includeIndex.add(len(p.subplans), q)
		p.subplans = append(p.subplans, q)
	}
	return nil
}

const maxIndex = 1<<63 - 1

// subplanIndex returns the number of the included grid that an index belongs to.
func (p *Plan) subplanIndex(i int64) int {
	return sort.Search(len(p.subplans), func(k int) bool { return i < p.subplans[k].shift+p.subplans[k].size })
}

var errOnlyDerivedDiffers = fmt.Errorf("%w: the grid already has this configuration, apart from derived values", sweeps.ErrExcluded)

// includedTrialAt computes a trial that include adds. The trial is excluded if the grid, or an earlier item of include, has
// its point.
func (p *Plan) includedTrialAt(i int64) (sweeps.PlannedTrial, error) {
	item := p.subplanIndex(i)
	subplan := p.subplans[item]
	planned, err := subplan.At(i - subplan.shift)
	planned.Index = i
	if err != nil {
		return planned, err
	}
	// Look in the file's own grid, as -1, and then in the earlier items that may have the point.
	for _, earlierItem := range append([]int{-1}, p.includeIndex.find(planned.Params)...) {
		earlierPlan := p
		if earlierItem >= item {
			break
		} else if earlierItem >= 0 {
			earlierPlan = p.subplans[earlierItem]
		}
		if number, ok := earlierPlan.findGridPoint(planned.Params); ok {
			if earlier, err := earlierPlan.baseTrialAt(number*earlierPlan.repeat + i%earlierPlan.repeat); err == nil {
				if earlier.ID != planned.ID {
					return planned, fmt.Errorf("trial %d of sweep %s: %w", i, p.spec.Name, errOnlyDerivedDiffers)
				}
				return planned, fmt.Errorf("trial %d of sweep %s: %w: the grid already has this configuration", i, p.spec.Name, sweeps.ErrExcluded)
			}
		}
	}
	return planned, nil
}

// includeIndex finds the items of include by the values that they fix, because a file may have thousands of items.
type includeIndex struct {
	names [][]string       // the sets of parameters that items fix
	items map[string][]int // by the names and values of an item, in the file's order
	count int
}

func (f *includeIndex) add(item int, q *Plan) {
	var names []string
	values := sweeps.Params{}
	for _, c := range q.spec.Space.params {
		if c.dist == Constant {
			names = append(names, c.name())
			values[c.name()] = c.values[0]
		}
	}
	if !slices.ContainsFunc(f.names, func(known []string) bool { return slices.Equal(known, names) }) {
		f.names = append(f.names, names)
	}
	if f.items == nil {
		f.items = map[string][]int{}
	}
	key, _ := valuesKey(names, values)
	f.items[key] = append(f.items[key], item)
	f.count++
}

// find returns the items that may have a point with these parameters, in the file's order.
func (f *includeIndex) find(params sweeps.Params) (items []int) {
	for _, names := range f.names {
		key, whole := valuesKey(names, params)
		if !whole { // an absent parameter agrees with every value
			items = make([]int, f.count)
			for i := range items {
				items[i] = i
			}
			return items
		}
		items = append(items, f.items[key]...)
	}
	slices.Sort(items)
	return items
}

// valuesKey returns the names and values of parameters as a text. The text is whole if none of the parameters is absent.
func valuesKey(names []string, params sweeps.Params) (key string, whole bool) {
	var b []byte
	for _, name := range names {
		v, has := params.Get(name)
		if !has {
			return "", false
		}
		b = sweeps.AppendNormalizedJSON(append(strconv.AppendQuote(b, name), ':'), v)
	}
	return string(b), true
}

// findGridPoint returns the number of the point with these parameters, even if a constraint excludes the point.
func (p *Plan) findGridPoint(params sweeps.Params) (number int64, found bool) {
	for _, d := range p.dims {
		q := p.spec.Space.params[d.param]
		digit := int64(-1)
		if q.zipMembers != nil {
			row, ok := q.findZipRow(params)
			if !ok {
				return 0, false
			}
			digit = int64(row)
		} else if v, has := params.Get(q.name()); !has {
			digit = 0 // an absent parameter has its first value in the grid
		} else if i, whole := v.(int64); whole && q.dist == IntUniform && q.mayHaveValue(v) {
			digit = i - q.intLo
		} else if q.dist != IntUniform {
			for k := range d.size {
				if equalValues(q.gridValue(k), v) {
					digit = k
					break
				}
			}
		}
		if digit < 0 {
			return 0, false
		}
		number += digit * d.stride
	}
	for _, q := range p.spec.Space.params {
		if q.dist == Constant {
			if v, has := params.Get(q.name()); has && !equalValues(v, q.values[0]) {
				return 0, false
			}
		}
	}
	return p.pointOrder.numberOf(number), true
}

// maxCounted is up to how many points are computed one by one to count the new ones among them.
const maxCounted = 10_000

// countIncluded adds the points of include to a count.
func (p *Plan) countIncluded(n *Count) {
	const smallItem = 16           // points; such items are always counted, which takes a time linear in their number
	remaining := int64(maxCounted) // all items share it, so that the time does not grow with their sizes
	for _, q := range p.subplans {
		if q.size <= max(remaining, smallItem) {
			remaining -= q.size
			for i := range q.size {
				if _, err := p.includedTrialAt(q.shift + i); err == nil {
					n.Trials++
				}
			}
			continue
		}
		c := q.countGrid()
		n.Trials += c.Trials
		n.Exact = false // the grid may have some of them
	}
}
