package results

import (
	"cmp"
	"hash/maphash"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sort"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

const (
	// maxTrialsWithoutShortlist is the size up to which reading all rows is faster than selecting some.
	maxTrialsWithoutShortlist = 2000
	// shortlistSize is how many configurations of each part are selected by each criterion.
	shortlistSize = 50
)

// Shortlist returns the trials that a ranking needs to find the best configurations: all trials of a small sweep. For a large one, it scans
// the columns, which is much faster than reading rows. It then returns the trials of the configurations that lead by
// their plain means, and of those that have a trial in include.
func (d *Dataset) Shortlist(include []int64) ([]Row, error) {
	s, err := d.shortlist(include)
	if err != nil {
		return nil, err
	}
	return s.Read()
}

func (d *Dataset) shortlist(include []int64) (*Selection, error) {
	file := d.sweep.File
	unique := d.hasUniqueConfigurations()
	severalGoals := len(file.Objectives()) > 1
	needsFrontOfMeans := severalGoals && !unique
	if d.TotalTrials() <= maxTrialsWithoutShortlist || file.Budget != nil || file.Settle != nil || needsFrontOfMeans {
		return d.Where("")
	}
	chosen := setOf(include)
	// A stopped trial may lead by its value and still not count, so the complete trials are also searched on their own.
	for _, where := range []string{"", `state == "finished" and class != "` + string(sweeps.ClassStopped) + `"`} {
		q, _, err := Question{Where: where, Limit: shortlistSize}.compile(&Answer{Objective: d.Objective, Fields: d.Fields, objectives: d.objectives})
		if err != nil {
			return nil, err
		}
		queries := []query{q}
		if name := d.Objective.Name; where != "" && d.Fields.bestDiffersFromLast[name] {
			byLast := Order{[]sortKey{{field: metricField(name), descending: d.Objective.Goal == sweeps.Maximize}}}
			queries = append(queries, query{where: q.where, order: byLast, limit: shortlistSize})
		}
		if severalGoals {
			queries = append(queries, query{where: q.where, front: newParetoFront(file.Objectives())})
		}
		for _, q := range queries {
			s := d.Selection
			if err := s.findTrials(q); err != nil {
				return nil, err
			}
			if err := s.forEachTrial(func(_ int, c Cursor) { chosen[c.Index] = true }); err != nil {
				return nil, err
			}
		}
	}
	s := d.Selection
	if unique {
		s.selectIndices(chosen)
		return &s, nil
	}
	return &s, s.selectLeadingConfigurations(file, chosen)
}

// hasUniqueConfigurations reports whether each trial has its own configuration, and all trials are compared with each other.
func (d *Dataset) hasUniqueConfigurations() bool {
	file := d.sweep.File
	if slices.ContainsFunc(d.Fields.VaryingParams(), func(name string) bool { return file.RoleOf(name).Role != spec.Tune }) {
		return false
	}
	return file.Method == spec.Grid || slices.ContainsFunc(file.Space.Parameters(), func(p spec.ParameterInfo) bool {
		return p.When == "" && (p.Distribution == spec.Uniform || p.Distribution == spec.LogUniform)
	})
}

// selectIndices selects the trials with the given indices. It opens only the batches that may have one.
func (s *Selection) selectIndices(indices map[int64]bool) {
	c := &batchReader{objectives: s.objectives, now: s.now}
	sorted := slices.Sorted(maps.Keys(indices))
	for i, b := range s.batches {
		first, last := b.Range()
		if at, _ := slices.BinarySearch(sorted, first); at == len(sorted) || sorted[at] > last {
			continue
		}
		c.setBatch(s.sources[i], b)
		for row := range b.Rows() {
			if indices[c.cursorAt(row).Index] {
				s.places = append(s.places, columns.Place{Batch: uint32(i), Row: uint32(row)})
			}
		}
	}
}

// rankingTier has configurations that the ranking orders by violation and mean alone. Each tier has its own leaders, so that the
// shortlist has the winner however the ranking orders the tiers.
type rankingTier struct {
	part              uint64 // a hash of the separate and compared parameters, whose values each have their own ranking
	diverged, stopped bool   // some of their seeds
}

// The means by which a configuration can enter the shortlist.
const (
	meanOfComplete   = iota // of the results of its complete trials
	meanWithStopped         // of those and the stopped ones
	meanOfLastValues        // of the last values of its complete trials
	criterionCount
)

// configurationTotals sums the results of a configuration's trials.
type configurationTotals struct {
	tier         rankingTier
	feasibility  sweeps.Feasibility
	sums, counts [criterionCount]float64 // of costs
	chosen       bool
}

// selectLeadingConfigurations selects all trials of the leading configurations of each part, and of those that have a chosen trial.
func (s *Selection) selectLeadingConfigurations(file *spec.Spec, chosen map[int64]bool) error {
	keys := map[spec.Role][]columns.Key{}
	for _, name := range s.Fields.VaryingParams() {
		role := file.RoleOf(name).Role
		keys[role] = append(keys[role], columns.Key{Space: columns.Param, Name: name})
	}
	configurations := file.Configurations()
	seed := maphash.MakeSeed()
	hash := func(c Cursor, sum uint64, keys []columns.Key) uint64 {
		for _, k := range keys {
			v := c.value(k)
			own := uint64(missing)
			if v.kind.isNumber() {
				own = math.Float64bits(v.float())
			} else if v.kind != missing && !configurations.IsOutputPath(k.Name, v.str) {
				own = maphash.String(seed, v.plainText())
			}
			high, low := bits.Mul64(sum^own^0x9e3779b97f4a7c15, 0xd1342543de82ef95) // a collision only lengthens or perturbs the shortlist
			sum = high ^ low
		}
		return sum
	}

	// The first scan sums the results of each configuration.
	tallies := make([]configurationTotals, 0, int64(s.TotalTrials())/file.TrialsPerConfiguration())
	var previousKey uint64
	var tallyIndex int32
	tallyByKey := map[uint64]int32{}
	tallyOf := make([]int32, 0, s.TotalTrials())
	best := bestField(s.Objective.Name)
	goal := s.Objective.Goal
	err := s.scan(nil, nil, func(c Cursor, _ columns.Place) bool {
		part := hash(c, hash(c, 0, keys[spec.Separate]), keys[spec.Compared])
		key := hash(c, part, keys[spec.Tune])
		if key != previousKey || len(tallies) == 0 { // the seeds of a configuration are usually adjacent
			var known bool
			tallyIndex, known = tallyByKey[key]
			if !known {
				tallyIndex = int32(len(tallies))
				tallyByKey[key] = tallyIndex
				tallies = append(tallies, configurationTotals{tier: rankingTier{part: part}})
			}
			previousKey = key
		}
		tallyOf = append(tallyOf, tallyIndex)
		t := &tallies[tallyIndex]
		v := best.get(c).floatOrNaN()
		checked := c.value(columns.Key{Name: columns.Origin}).str == string(sweeps.OriginRepeated) // it may win with any mean
		t.chosen = t.chosen || chosen[c.Index] || checked
		completion := c.completion(s.Objective.Name)
		stopped := completion == sweeps.CompletionStopped
		t.tier.stopped = t.tier.stopped || stopped
		t.tier.diverged = t.tier.diverged || completion == sweeps.CompletionDiverged
		t.feasibility.Add(completion, c.objectives.MetricConstraints.Check(c.metricRange))
		if !completion.HasResult(v, c.unranked()) {
			return true
		}
		for i, v := range [criterionCount]float64{meanOfComplete: v, meanWithStopped: v, meanOfLastValues: c.lastValue(s.Objective.Name)} {
			if i == meanWithStopped || !stopped {
				t.sums[i] += goal.Cost(v)
				t.counts[i]++
			}
		}
		return true
	})
	if err != nil {
		return err
	}
	for criterion := range criterionCount {
		markLeadingConfigurations(tallies, criterion)
	}

	// The second scan visits the trials in the same order, and selects those of the chosen configurations.
	next := 0
	return s.scan(nil, nil, func(_ Cursor, p columns.Place) bool {
		if tallies[tallyOf[next]].chosen {
			s.places = append(s.places, p)
		}
		next++
		return true
	})
}

// markLeadingConfigurations marks the best configurations of each tier by one of their means.
func markLeadingConfigurations(tallies []configurationTotals, criterion int) {
	compare := func(a, b *configurationTotals) int {
		return cmp.Or(cmp.Compare(a.feasibility.Violation(), b.feasibility.Violation()),
			cmp.Compare(a.sums[criterion]/a.counts[criterion], b.sums[criterion]/b.counts[criterion]))
	}
	leaders := map[rankingTier][]*configurationTotals{}
	for i := range tallies {
		t := &tallies[i]
		list := leaders[t.tier]
		if t.counts[criterion] == 0 {
			continue
		}
		if len(list) == shortlistSize && compare(t, list[shortlistSize-1]) >= 0 {
			continue
		}
		at := sort.Search(len(list), func(i int) bool { return compare(t, list[i]) < 0 })
		list = slices.Insert(list, at, t)
		leaders[t.tier] = list[:min(len(list), shortlistSize)]
	}
	for _, list := range leaders {
		for _, t := range list {
			t.chosen = true
		}
	}
}
