package results

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// groupState holds the running totals of one group during a scan.
type groupState struct {
	by      []value
	trials  int
	numbers []accumulator // for each field in grouping.of: the finite numbers of finished trials
	cells   []value       // the output row, filled in after the scan
}

// aggregator assigns trials to groups during a scan, and holds the groups found so far.
type aggregator struct {
	*grouping
	all   []*groupState
	byKey map[string]*groupState
	key   []byte
	state field
	class field
	short bool // include trials that were stopped early
	batch codedBatch
}

// codedBatch has what is looked up once for all rows of a batch of columns.
type codedBatch struct {
	turn     int           // of the cells
	codes    []uint32      // of the rows: rows with the same code belong to the same group; empty if there are too many codes, or none
	groups   []*groupState // by these codes
	states   []uint32      // codes of the rows
	finished uint32        // the code of finished trials; 0 if no trial finished
	classes  []uint32      // codes of the rows
	stopped  uint32        // the code of trials that were stopped early; 0 if none was
	of       [][]float64   // values of the fields in grouping.of; nil for a field that is not a column of floats
}

// run groups the trials that the query selects. Trials that were stopped early count only if all were, or if the groups tell them apart.
func (g *grouping) run(q query, s *Selection) error {
	short := slices.ContainsFunc(g.by, func(f field) bool { return f.key == columns.Key{Name: columns.Class} })
	whole, err := g.gather(q, s, short)
	if err == nil && !whole && !short {
		_, err = g.gather(q, s, true)
	}
	return err
}

// gather groups the trials. whole is false if it left out all trials that finished, because they were stopped early.
func (g *grouping) gather(q query, s *Selection, short bool) (whole bool, err error) {
	agg := aggregator{grouping: g, byKey: map[string]*groupState{}, short: short}
	agg.state, _ = fixedField(columns.State)
	agg.class, _ = fixedField(columns.Class)
	trials := 0
	unfinished := 0
	over := 0
	stopped := 0
	lacking := make([]int, len(g.of))
	copies, err := s.findCopies()
	if err != nil {
		return false, err
	}
	readErr := s.scan(q.where, nil, func(c Cursor, _ columns.Place) bool {
		if c.turn != agg.batch.turn {
			agg.open(c.cells)
		}
		var group *groupState
		if group, err = agg.group(c); err != nil {
			return false
		}
		if copies.repeats(c, group) {
			return true
		}
		trials++
		group.trials++
		if agg.batch.finished == 0 || agg.batch.states[c.place] != agg.batch.finished {
			unfinished++
			return true
		}
		if len(c.objectives.Limits) > 0 && len(c.broken()) > 0 {
			over++
		}
		early := agg.early(c)
		if early {
			stopped++
		}
		for i := range g.of {
			if early && g.of[i].trained() {
				continue
			}
			if v := agg.number(i, c); !finite(v) {
				lacking[i]++
			} else {
				group.numbers[i].add(v, g.medians[i])
			}
		}
		return true
	})
	if readErr != nil || err != nil {
		return false, cmp.Or(readErr, err)
	}
	if stopped > 0 && stopped == trials-unfinished {
		return false, nil
	}
	s.Hints = append(s.Hints, copies.hints()...)
	if stopped > 0 && slices.ContainsFunc(g.of, func(f field) bool { return f.trained() }) {
		s.Hints = append(s.Hints, strconv.Itoa(stopped)+" of "+strconv.Itoa(trials-unfinished)+" finished trials were stopped early, and count only in count(); to compare all, use a step that all reached, as in loss.at(3)")
	}
	s.Hints = append(s.Hints, g.leftOut(trials, unfinished, lacking)...)
	if err := g.even(q, s, &agg); err != nil {
		return false, err
	}
	if over > 0 {
		s.Hints = append(s.Hints, strconv.Itoa(over)+" of "+strconv.Itoa(trials-unfinished)+" finished trials violate a metric constraint, but are included; --where '"+violations+` == ""' excludes them`)
	}
	s.Groups = g.table(agg.all, q.limit)
	return true, nil
}

// early reports whether a finished trial was stopped early, and so does not count.
func (a *aggregator) early(c Cursor) bool {
	return !a.short && a.batch.stopped != 0 && a.batch.classes[c.place] == a.batch.stopped
}

// trained reports whether the value depends on how long the trial trained. A metric at a given step does not.
func (f *field) trained() bool {
	metric := f.metric()
	return metric != "" && !sweeps.IsUsage(metric) && (f.points == nil || f.points.fold != "" || f.points.best != "")
}

// even lets each setting of a group count once, if some of its settings have more seeds than others: then the group has the means of its
// settings as numbers.
func (g *grouping) even(q query, s *Selection, agg *aggregator) error {
	settings := &grouping{by: slices.Clone(g.by), of: g.of, medians: g.medians}
	isSeed := func(name string) bool {
		return name == SeedParam || slices.ContainsFunc(slices.Compact(slices.Clone(s.sources)), func(from *Source) bool {
			return from.File != nil && from.File.Space != nil && slices.Contains(from.File.SeedParameters(), name)
		})
	}
	for _, name := range s.Fields.Varying() {
		f, err := s.Fields.lookup(spell(nsParams, name))
		if err != nil {
			return err
		}
		isGroupKey := slices.ContainsFunc(g.by, func(by field) bool { return by.key == f.key })
		if isSeed(name) && isGroupKey {
			return nil
		}
		if !isSeed(name) && !isGroupKey {
			settings.by = append(settings.by, f)
		}
	}
	if len(g.by) == 0 || len(g.of) == 0 || len(settings.by) == len(g.by) || !slices.ContainsFunc(s.Fields.Varying(), isSeed) {
		return nil // all trials are one group, each group is a setting, or nothing was repeated
	}
	parts := aggregator{grouping: settings, byKey: map[string]*groupState{}, state: agg.state, class: agg.class, short: agg.short}
	var err error
	readErr := s.scan(q.where, nil, func(c Cursor, _ columns.Place) bool {
		if c.turn != parts.batch.turn {
			parts.open(c.cells)
		}
		var part *groupState
		if part, err = parts.group(c); err != nil {
			return false
		}
		if parts.batch.finished != 0 && parts.batch.states[c.place] == parts.batch.finished {
			early := parts.early(c)
			for i := range g.of {
				if v := parts.number(i, c); finite(v) && !(early && g.of[i].trained()) {
					part.numbers[i].add(v, false)
				}
			}
		}
		return true
	})
	if readErr != nil || err != nil {
		return cmp.Or(readErr, err)
	}
	if agg.useConfigurationMeans(parts.all) {
		s.Hints = append(s.Hints, "some configurations have more seeds than others, so each counts once, with the mean of its seeds")
	}
	return nil
}

// useConfigurationMeans replaces a group's numbers by the means of its configurations, if these have different numbers of seeds. It
// reports whether it changed any group.
func (a *aggregator) useConfigurationMeans(configurations []*groupState) (uneven bool) {
	byGroup := map[*groupState][]*groupState{}
	for _, part := range configurations {
		var key []byte
		for _, v := range part.by[:len(a.by)] {
			key = append(sweeps.AppendPoint(key, plainOf(v)), ',')
		}
		group := a.byKey[string(key)]
		byGroup[group] = append(byGroup[group], part)
	}
	for group, members := range byGroup {
		for i := range a.of {
			var means accumulator
			fewest, most := math.MaxInt, 0
			for _, part := range members {
				if n := part.numbers[i].count; n > 0 {
					fewest, most = min(fewest, n), max(most, n)
					means.add(part.numbers[i].mean(), a.medians[i])
					means.trials += n
				}
			}
			if fewest < most {
				group.numbers[i], uneven = means, true
			}
		}
	}
	return uneven
}

// open prepares codedBatch for the rows of a batch.
func (a *aggregator) open(c *cells) {
	b := &a.batch
	b.turn, b.of = c.turn, b.of[:0]
	b.assignGroupCodes(c, a.by)

	b.finished = 0
	if state := c.find(a.state.key); state.column != nil {
		b.states = state.codes()
		b.finished = 1 + uint32(slices.IndexFunc(state.dict, func(v value) bool { return v.str == string(sweeps.TrialFinished) }))
	}
	b.stopped = 0
	if class := c.find(a.class.key); class.column != nil && class.column.Coded() {
		b.classes = class.codes()
		b.stopped = 1 + uint32(slices.IndexFunc(class.dict, func(v value) bool { return v.str == string(sweeps.ClassStopped) }))
	}
	for _, f := range a.of {
		var numbers []float64
		if f.key.Name != "" {
			if o := c.find(f.key); o.measured() {
				numbers = o.floats()
			}
			if last := c.find(columns.Key{Space: columns.Last, Name: f.key.Name}); f.steady && numbers != nil && last.column != nil {
				numbers = slices.Clone(numbers)
				for i, v := range last.floats() {
					if !finite(v) {
						numbers[i] = math.NaN()
					}
				}
			}
		}
		b.of = append(b.of, numbers)
	}
}

// assignGroupCodes combines the dictionary codes of the key fields into one code for each row.
func (b *codedBatch) assignGroupCodes(c *cells, keyFields []field) {
	const maxCodes = 1 << 16
	b.codes = slices.Grow(b.codes[:0], c.batch.Rows())[:c.batch.Rows()]
	clear(b.codes)
	groups := 1
	for _, f := range keyFields {
		o := c.find(f.key)
		lacksCodes := o.column != nil && !o.column.Coded()
		if f.key.Name == "" || lacksCodes || groups*(len(o.dict)+1) > maxCodes {
			b.codes, groups = b.codes[:0], 0
			break
		}
		if o.column != nil {
			values := uint32(len(o.dict) + 1)
			for i, code := range o.codes() {
				b.codes[i] = b.codes[i]*values + code
			}
			groups *= int(values)
		}
	}
	b.groups = slices.Grow(b.groups[:0], groups)[:groups]
	clear(b.groups)
}

// number returns the trial's value of field i in grouping.of; NaN if it is not a number.
func (a *aggregator) number(i int, c Cursor) float64 {
	if numbers := a.batch.of[i]; numbers != nil {
		return numbers[c.place]
	}
	return a.of[i].get(c).floatOrNaN()
}

// group returns the group of a trial.
func (a *aggregator) group(c Cursor) (*groupState, error) {
	code := uint32(0)
	coded := len(a.batch.codes) > 0
	if coded {
		code = a.batch.codes[c.place]
		if group := a.batch.groups[code]; group != nil {
			return group, nil
		}
	}
	a.key = a.key[:0]
	for _, f := range a.by {
		a.key = append(sweeps.AppendPoint(a.key, plainOf(f.get(c))), ',')
	}
	group := a.byKey[string(a.key)]
	if group == nil {
		if len(a.all) == maxGroups {
			return nil, invalidf("--group-by %s makes more than %d groups\nhint: group by columns with fewer values, or select fewer trials with --where", strings.Join(a.names()[:len(a.by)], ","), maxGroups)
		}
		group = &groupState{numbers: make([]accumulator, len(a.of))}
		for _, f := range a.by {
			group.by = append(group.by, f.get(c))
		}
		a.byKey[string(a.key)] = group
		a.all = append(a.all, group)
	}
	if coded {
		a.batch.groups[code] = group
	}
	return group, nil
}
