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

// This file computes --group-by and --agg in a scan over batches of columns. A column with few distinct values has a dictionary, and a
// code for each row: 0 for no value, or 1 plus an index in the dictionary. Comparing codes is much faster than comparing values.

// groupState holds the running totals of one group during a scan.
type groupState struct {
	keyValues []value
	trials    int
	numbers   []accumulator // for each field in grouping.inputs: the finite numbers of finished trials
	sums      []accumulator // for each field in grouping.summands: the finite numbers of all trials
	cells     []value       // the output row, filled in after the scan
}

// aggregator assigns trials to groups during a scan, and holds the groups found so far.
type aggregator struct {
	*grouping
	groups         []*groupState
	byKey          map[string]*groupState
	key            []byte
	state          field
	class          field
	includeStopped bool // include trials that were stopped early
	batch          codedBatch
}

// codedBatch has what is looked up once for all rows of a batch of columns.
type codedBatch struct {
	batchNumber  int           // see batchReader
	codes        []uint32      // of the rows: rows with the same code belong to the same group; empty if there are too many codes, or none
	groups       []*groupState // by these codes
	states       []uint32      // codes of the rows
	finishedCode uint32        // the code of finished trials; 0 if no trial finished
	classes      []uint32      // codes of the rows
	stoppedCode  uint32        // the code of trials that were stopped early; 0 if none was
	inputs       [][]float64   // values of the fields in grouping.inputs; nil for a field that is not a column of floats
}

// groupTrials groups the trials that the query selects. Trials that were stopped early count only if all were, or if the groups tell them apart.
func (g *grouping) groupTrials(q query, s *Selection) error {
	includeStopped := slices.ContainsFunc(g.keyFields, func(f field) bool { return f.key == columns.Key{Name: columns.Class} })
	hasResults, err := g.scanGroups(q, s, includeStopped)
	if err == nil && !hasResults && !includeStopped {
		_, err = g.scanGroups(q, s, true)
	}
	return err
}

// scanGroups groups the trials. hasResults is false if it left out all trials that finished, because they were stopped early.
func (g *grouping) scanGroups(q query, s *Selection, includeStopped bool) (hasResults bool, err error) {
	agg := aggregator{grouping: g, byKey: map[string]*groupState{}, includeStopped: includeStopped}
	agg.state, _ = builtinField(columns.State)
	agg.class, _ = builtinField(columns.Class)
	trials := 0
	unfinished := 0
	infeasible := 0
	stopped := 0
	lacking := make([]int, len(g.inputs))
	lackingSummands := make([]int, len(g.summands))
	copies, err := s.findReusedResults()
	if err != nil {
		return false, err
	}
	readErr := s.scan(q.where, nil, func(c Cursor, _ columns.Place) bool {
		var group *groupState
		if group, err = agg.groupOf(c); err != nil {
			return false
		}
		if copies.recordAndCheckDuplicate(c, group) {
			return true
		}
		trials++
		group.trials++
		for i := range g.summands { // a trial costs time and money, however it ends
			if v := g.summands[i].get(c).floatOrNaN(); isFinite(v) {
				group.sums[i].add(v, false)
			} else {
				lackingSummands[i]++
			}
		}
		if agg.batch.finishedCode == 0 || agg.batch.states[c.row] != agg.batch.finishedCode {
			unfinished++
			return true
		}
		if len(c.objectives.MetricConstraints) > 0 && len(c.violatedConstraints()) > 0 {
			infeasible++
		}
		early := agg.isExcludedAsStopped(c)
		if early {
			stopped++
		}
		for i := range g.inputs {
			if early && g.inputs[i].dependsOnTrainingLength() {
				continue
			}
			if v := agg.inputValue(i, c); !isFinite(v) {
				lacking[i]++
			} else {
				group.numbers[i].add(v, g.needsQuantiles[i])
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

	if unfinished > 0 || stopped > 0 || slices.ContainsFunc(lacking, func(n int) bool { return n > 0 }) {
		g.addTrialCountToDefaults() // no other column counts these trials
	}
	s.Hints = append(s.Hints, copies.hints()...)
	if stopped > 0 && slices.ContainsFunc(g.inputs, func(f field) bool { return f.dependsOnTrainingLength() }) {
		effect := g.describeOmission("their results are left out")
		s.Hints = append(s.Hints, strconv.Itoa(stopped)+" of "+strconv.Itoa(trials-unfinished)+" finished trials were stopped early, and "+effect+"; to compare all, use a step that all reached, as in loss.at(3)")
	}
	s.Hints = append(s.Hints, g.omissionHints(trials, unfinished, lacking, lackingSummands)...)
	if err := g.weighConfigurationsEqually(q, s, &agg); err != nil {
		return false, err
	}
	if infeasible > 0 {
		s.Hints = append(s.Hints, strconv.Itoa(infeasible)+" of "+strconv.Itoa(trials-unfinished)+" finished trials violate a metric constraint, but are included; --where '"+violationsColumn+` == ""' excludes them`)
	}
	s.Groups = g.buildTable(agg.groups, q.limit)
	return true, nil
}

// isExcludedAsStopped reports whether a finished trial was stopped early, and so does not count.
func (a *aggregator) isExcludedAsStopped(c Cursor) bool {
	return !a.includeStopped && a.batch.stoppedCode != 0 && a.batch.classes[c.row] == a.batch.stoppedCode
}

// dependsOnTrainingLength reports whether the value depends on how long the trial trained. A metric at a given step does not.
func (f *field) dependsOnTrainingLength() bool {
	metric := f.metricName()
	return metric != "" && !sweeps.IsUsage(metric) && (f.points == nil || f.points.aggregate != "" || f.points.bestOfMetric != "")
}

// weighConfigurationsEqually lets each configuration of a group count once, if some of its configurations have more seeds than others: then the group has the means of its
// configurations as numbers.
func (g *grouping) weighConfigurationsEqually(q query, s *Selection, agg *aggregator) error {
	configurations := &grouping{keyFields: slices.Clone(g.keyFields), inputs: g.inputs, needsQuantiles: g.needsQuantiles}
	isSeed := func(name string) bool {
		return name == SeedParam || slices.ContainsFunc(slices.Compact(slices.Clone(s.sources)), func(from *Source) bool {
			return from.File != nil && from.File.Space != nil && slices.Contains(from.File.SeedParameters(), name)
		})
	}
	for _, name := range s.Fields.VaryingParams() {
		f, err := s.Fields.lookup(qualifiedName(nsParams, name))
		if err != nil {
			return err
		}
		isGroupKey := slices.ContainsFunc(g.keyFields, func(by field) bool { return by.key == f.key })
		if isSeed(name) && isGroupKey {
			return nil
		}
		if !isSeed(name) && !isGroupKey {
			configurations.keyFields = append(configurations.keyFields, f)
		}
	}
	if len(g.keyFields) == 0 || len(g.inputs) == 0 || len(configurations.keyFields) == len(g.keyFields) || !slices.ContainsFunc(s.Fields.VaryingParams(), isSeed) {
		return nil // all trials are one group, each group is a configuration, or nothing was repeated
	}

	// Scan again, with a group for each configuration.
	byConfiguration := aggregator{grouping: configurations, byKey: map[string]*groupState{}, state: agg.state, class: agg.class, includeStopped: agg.includeStopped}
	var err error
	readErr := s.scan(q.where, nil, func(c Cursor, _ columns.Place) bool {
		var configuration *groupState
		if configuration, err = byConfiguration.groupOf(c); err != nil {
			return false
		}
		if byConfiguration.batch.finishedCode != 0 && byConfiguration.batch.states[c.row] == byConfiguration.batch.finishedCode {
			isStopped := byConfiguration.isExcludedAsStopped(c)
			for i := range g.inputs {
				if v := byConfiguration.inputValue(i, c); isFinite(v) && !(isStopped && g.inputs[i].dependsOnTrainingLength()) {
					configuration.numbers[i].add(v, false)
				}
			}
		}
		return true
	})
	if readErr != nil || err != nil {
		return cmp.Or(readErr, err)
	}
	if agg.useConfigurationMeans(byConfiguration.groups) {
		s.Hints = append(s.Hints, "some configurations have more seeds than others, so each counts once, with the mean of its seeds, except in count, sum, min and max")
	}
	return nil
}

// useConfigurationMeans replaces a group's numbers by the means of its configurations, if these have different numbers of seeds. It
// reports whether it changed any group.
func (a *aggregator) useConfigurationMeans(configurations []*groupState) (uneven bool) {
	byGroup := map[*groupState][]*groupState{}
	for _, configuration := range configurations {
		var key []byte
		for _, v := range configuration.keyValues[:len(a.keyFields)] {
			key = append(sweeps.AppendNormalizedJSON(key, toParamValue(v)), ',')
		}
		group := a.byKey[string(key)]
		byGroup[group] = append(byGroup[group], configuration)
	}
	for group, members := range byGroup {
		for i := range a.inputs {
			var means accumulator
			minSeeds, maxSeeds := math.MaxInt, 0
			for _, configuration := range members {
				if n := configuration.numbers[i].count; n > 0 {
					minSeeds, maxSeeds = min(minSeeds, n), max(maxSeeds, n)
					means.add(configuration.numbers[i].mean(), a.needsQuantiles[i])
					means.trials += n
				}
			}
			if minSeeds < maxSeeds {
				means.low, means.high = group.numbers[i].low, group.numbers[i].high // min and max remain those of trials
				group.numbers[i] = means
				uneven = true
			}
		}
	}
	return uneven
}

// prepareBatch prepares codedBatch for the rows of a batch.
func (a *aggregator) prepareBatch(c *batchReader) {
	b := &a.batch
	b.batchNumber, b.inputs = c.batchNumber, b.inputs[:0]
	b.assignGroupCodes(c, a.keyFields)

	b.finishedCode = 0
	if state := c.column(a.state.key); state.column != nil {
		b.states = state.codes()
		b.finishedCode = 1 + uint32(slices.IndexFunc(state.dict, func(v value) bool { return v.str == string(sweeps.TrialFinished) }))
	}
	b.stoppedCode = 0
	if class := c.column(a.class.key); class.column != nil && class.column.HasDictionary() {
		b.classes = class.codes()
		b.stoppedCode = 1 + uint32(slices.IndexFunc(class.dict, func(v value) bool { return v.str == string(sweeps.ClassStopped) }))
	}
	for _, f := range a.inputs {
		var numbers []float64
		if f.key.Name != "" {
			if o := c.column(f.key); o.isFloat() {
				numbers = o.floats()
			}
			if last := c.column(columns.Key{Space: columns.Last, Name: f.key.Name}); f.excludesDiverged && numbers != nil && last.column != nil {
				numbers = slices.Clone(numbers)
				for i, v := range last.floats() {
					if !isFinite(v) {
						numbers[i] = math.NaN()
					}
				}
			}
		}
		b.inputs = append(b.inputs, numbers)
	}
}

// assignGroupCodes combines the dictionary codes of the key fields into one code for each row.
func (b *codedBatch) assignGroupCodes(c *batchReader, keyFields []field) {
	const maxCodes = 1 << 16
	b.codes = slices.Grow(b.codes[:0], c.batch.Rows())[:c.batch.Rows()]
	clear(b.codes)
	groups := 1
	for _, f := range keyFields {
		o := c.column(f.key)
		lacksCodes := o.column != nil && !o.column.HasDictionary()
		if f.key.Name == "" || lacksCodes || groups*(len(o.dict)+1) > maxCodes {
			b.codes = b.codes[:0]
			groups = 0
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

// inputValue returns the trial's value of field i in grouping.inputs; NaN if it is not a number.
func (a *aggregator) inputValue(i int, c Cursor) float64 {
	if numbers := a.batch.inputs[i]; numbers != nil {
		return numbers[c.row]
	}
	return a.inputs[i].get(c).floatOrNaN()
}

// groupOf returns the group of a trial, and prepares its batch if that is new.
func (a *aggregator) groupOf(c Cursor) (*groupState, error) {
	if c.batchNumber != a.batch.batchNumber {
		a.prepareBatch(c.batchReader)
	}
	code := uint32(0)
	coded := len(a.batch.codes) > 0
	if coded {
		code = a.batch.codes[c.row]
		if group := a.batch.groups[code]; group != nil {
			return group, nil
		}
	}
	a.key = a.key[:0]
	for _, f := range a.keyFields {
		a.key = append(sweeps.AppendNormalizedJSON(a.key, toParamValue(f.get(c))), ',')
	}
	group := a.byKey[string(a.key)]
	if group == nil {
		if len(a.groups) == maxGroups {
			return nil, invalidf("--group-by %s makes more than %d groups\nhint: group by columns with fewer values, or select fewer trials with --where", strings.Join(a.columnNames()[:len(a.keyFields)], ","), maxGroups)
		}
		group = &groupState{numbers: make([]accumulator, len(a.inputs)), sums: make([]accumulator, len(a.summands))}
		for _, f := range a.keyFields {
			group.keyValues = append(group.keyValues, f.get(c))
		}
		a.byKey[string(a.key)] = group
		a.groups = append(a.groups, group)
	}
	if coded {
		a.batch.groups[code] = group
	}
	return group, nil
}
