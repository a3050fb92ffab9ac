package results

import (
	"cmp"
	"math"
	"slices"
	"time"

	"swath/sweeps/columns"
)

// Selection is the answer to a question about the columns of sweeps: which trials were found, in order. Their
// values stay in the batches until they are needed.
type Selection struct {
	Answer // without rows

	batches []*columns.Batch
	sources []*Source // of each batch
	now     time.Time
	places  []columns.Place
}

// SelectFrom answers a question about the trials of one sweep or of several. It reads only the columns that the question
// names. now bounds the duration of trials that still run.
func (q Question) SelectFrom(sources []Source, now time.Time) (*Selection, error) {
	return JointDataset(sources, now).Select(q)
}

// answer finds what the question asks for. No trial was chosen before.
func (s Selection) answer(q Question) (*Selection, error) {
	query, groups, err := q.compile(&s.Answer)
	switch {
	case err != nil:
		return nil, err
	case groups != nil:
		err = groups.groupTrials(query, &s)
	default:
		err = s.findTrials(query)
		s.Hints = append(s.Hints, query.front.hints()...)
	}
	if err == nil {
		err = s.hintIfRetriesSkewDurations(query, groups)
	}
	return &s, err
}

// selectionOf returns a selection from all trials of the sweeps, with none chosen yet.
func selectionOf(sources []Source, now time.Time) Selection {
	files := filesOf(sources)
	s := Selection{now: now, Answer: Answer{Objective: ObjectiveOf(files...), Fields: declaredFields(files...), objectives: ObjectivesOf(files...)}}
	if len(sources) == 1 {
		s.Fields.edits = sources[0].Edits
	}
	if note := ConstraintMismatchNote(files...); note != "" {
		s.Hints = append(s.Hints, note)
	}
	for i := range sources {
		s.Fields.hasAnnotations = s.Fields.hasAnnotations || len(sources[i].Annotations) > 0
		for _, b := range sources[i].Batches {
			s.batches = append(s.batches, b)
			s.sources = append(s.sources, &sources[i])
			s.Fields.Observe(b, s.objectives)
		}
	}
	if note := ResultRuleMismatchNote(sources, s.Objective.Name); note != "" {
		s.Hints = append(s.Hints, note)
	}
	return s
}

// Count returns how many trials were found.
func (s *Selection) Count() int { return len(s.places) }

// query selects trials, and says in which order and how many.
type query struct {
	where *Filter // nil for all
	order Order
	limit int // 0 for no limit
	front *paretoFront
}

// findTrials finds the trials that a query selects.
func (s *Selection) findTrials(q query) error {
	keys := q.order.keys
	switch {
	case q.front != nil:
		err := s.scan(q.where, nil, func(c Cursor, p columns.Place) bool {
			if q.front.addIfEligible(c) {
				s.places = append(s.places, p)
			}
			return true
		})
		all := s.places
		s.places = nil
		for _, i := range q.front.nonDominatedPositions() {
			s.places = append(s.places, all[i])
		}
		return cmp.Or(err, s.sortAndLimit(q.order, q.limit))
	case len(keys) == 0:
		return s.scan(q.where, nil, func(_ Cursor, p columns.Place) bool {
			s.places = append(s.places, p)
			return q.limit == 0 || len(s.places) < q.limit
		})
	case q.limit > 0:
		return s.selectTop(q)
	case !slices.ContainsFunc(keys, func(k sortKey) bool { return k.field.kind != float }):
		return s.sortByNumbers(q.where, keys)
	}
	err := s.scan(q.where, nil, func(_ Cursor, p columns.Place) bool {
		s.places = append(s.places, p)
		return true
	})
	return cmp.Or(err, s.sortAndLimit(q.order, 0))
}

// selectTop finds the first trials of a query that has an order and a limit, without sorting the others.
func (s *Selection) selectTop(q query) error {
	if q.order.sortsFeasibleFirst() { // usually enough trials satisfy the constraints, and are found by column
		top := &topK{order: Order{q.order.keys[1:]}, k: q.limit, feasibleOnly: true}
		err := s.scan(q.where, top, func(c Cursor, p columns.Place) bool {
			if c.objectives.MetricConstraints.Violation(c.lastValue) == 0 && !c.isFailedOrCancelled() {
				top.offer(c, p)
			}
			return true
		})
		if err != nil || len(top.list) == q.limit {
			s.setSorted(top.order, top.list)
			return err
		}
	}
	top := &topK{order: q.order, k: q.limit}
	err := s.scan(q.where, top, func(c Cursor, p columns.Place) bool {
		top.offer(c, p)
		return true
	})
	s.setSorted(q.order, top.list)
	return err
}

// sortAndLimit sorts the trials that were found, and keeps only the first limit trials, unless limit is 0.
func (s *Selection) sortAndLimit(o Order, limit int) error {
	list := make([]sortEntry, len(s.places))
	err := s.forEachTrial(func(at int, c Cursor) { list[at] = o.entryOf(c, s.places[at], nil) })
	s.setSorted(o, list)
	if limit > 0 && limit < len(list) {
		s.places = s.places[:limit]
	}
	return err
}

// setSorted replaces the trials that were found by the trials of a list, which it sorts.
func (s *Selection) setSorted(o Order, list []sortEntry) {
	slices.SortFunc(list, o.compare)
	s.places = make([]columns.Place, len(list))
	for i, r := range list {
		s.places[i] = decodePlace(r.place)
	}
}

// sortByNumbers sorts by keys that are all numbers. This needs little memory, even for a million trials.
func (s *Selection) sortByNumbers(where *Filter, keys []sortKey) error {
	if len(keys) == 1 {
		return s.sortByNumber(where, keys[0])
	}
	var all []uint64 // the keys of each trial, and its place
	width := len(keys) + 1
	err := s.scan(where, nil, func(c Cursor, p columns.Place) bool {
		for _, k := range keys {
			all = append(all, sortableBits(k.field.get(c), k.descending))
		}
		all = append(all, encodePlace(p))
		return true
	})
	order := make([]uint32, len(all)/width)
	for i := range order {
		order[i] = uint32(i)
	}
	slices.SortFunc(order, func(a, b uint32) int {
		return slices.Compare(all[int(a)*width:(int(a)+1)*width], all[int(b)*width:(int(b)+1)*width])
	})
	s.places = make([]columns.Place, len(order))
	for i, at := range order {
		s.places[i] = decodePlace(all[(int(at)+1)*width-1])
	}
	return err
}

// sortByNumber sorts by one number.
func (s *Selection) sortByNumber(where *Filter, k sortKey) error {
	type keyed struct{ key, place uint64 }
	var all []keyed
	if where == nil { // a slice that grows takes twice the memory, but with a filter the length is unknown
		all = make([]keyed, 0, s.TotalTrials())
	}
	err := s.scan(where, nil, func(c Cursor, p columns.Place) bool {
		all = append(all, keyed{sortableBits(k.field.get(c), k.descending), encodePlace(p)})
		return true
	})
	slices.SortFunc(all, func(a, b keyed) int {
		if a.key != b.key {
			return cmp.Compare(a.key, b.key)
		}
		return cmp.Compare(a.place, b.place)
	})
	s.places = make([]columns.Place, len(all))
	for i := range all {
		s.places[i] = decodePlace(all[i].place)
	}
	return err
}

// TotalTrials returns how many trials there are to choose from.
func (s *Selection) TotalTrials() (n int) {
	for _, b := range s.batches {
		n += b.Rows()
	}
	return n
}

// encodePlace returns a number that sorts as the trials' indices do. decodePlace converts it back to the place.
func encodePlace(p columns.Place) uint64 { return uint64(p.Batch)<<32 | uint64(p.Row) }

func decodePlace(n uint64) columns.Place {
	return columns.Place{Batch: uint32(n >> 32), Row: uint32(n)}
}

// sortableBits returns a number that sorts as compareSortValues sorts the value, which is a number or missing. In both
// directions, NaN comes after the numbers, and missing values come last.
func sortableBits(v value, descending bool) uint64 {
	switch {
	case !v.kind.isNumber():
		return math.MaxUint64
	case v.isNaN():
		return math.MaxUint64 - 1
	}
	bits := math.Float64bits(v.float() + 0) // -0 is 0
	if bits>>63 == 1 {
		bits = ^bits
	} else {
		bits |= 1 << 63
	}
	if descending {
		bits = ^bits
	}
	return bits
}

// Indices returns the indices of the trials, in the order of the answer.
func (s *Selection) Indices() ([]int64, error) {
	out := make([]int64, len(s.places))
	err := s.forEachTrial(func(at int, c Cursor) { out[at] = c.Index })
	return out, err
}

// NumbersByIndex returns the values of a column by trial index. A value is NaN if it is missing or not a number.
func (s *Selection) NumbersByIndex(column string) (map[int64]float64, error) {
	f, err := s.Fields.lookup(column)
	if err != nil {
		return nil, err
	}
	numbers := make(map[int64]float64, len(s.places))
	err = s.forEachTrial(func(_ int, c Cursor) { numbers[c.Index] = f.get(c).floatOrNaN() })
	return numbers, err
}

// Read returns the trials as rows with all fields, but without a Record.
func (s *Selection) Read() ([]Row, error) {
	rows := make([]Row, len(s.places))
	err := s.forEachTrial(func(at int, c Cursor) {
		rows[at] = c.Row()
		if s.Fields.isMultiSweep {
			rows[at].Sweep = c.source.Name
		}
	})
	return rows, err
}

const (
	// pageRows is the least number of trials that Gather collects at once. Each page reads the columns of all
	// its batches, so few large pages cost less than many small ones.
	pageRows = 1 << 16
	// maxPages limits how often the columns are read. Otherwise ten times the trials would take a hundred times as long.
	maxPages = 16
	// messageRows is how many trials a batch for the reader has. The reader has no use for more at once.
	messageRows = 1 << 13
)

// Gather calls fn with the trials by column, in order, until fn fails. show names the columns, as ParseColumns
// parses them; empty for all columns that csv has.
func (s *Selection) Gather(show string, fn func(batch []byte) error) error {
	list := AllColumns(s.Fields)
	if show != "" {
		var err error
		if list, err = ParseColumns(show, s.Fields); err != nil {
			return err
		}
	}
	return s.gather(list, fn)
}

func (s *Selection) gather(list []Column, fn func(batch []byte) error) error {
	list = expandExpressions(list) // the receiver evaluates expressions
	// A column reads the same fields of every trial, so a trial without values shows which fields are needed.
	probe := Cursor{batchReader: &batchReader{objectives: s.objectives}}
	for _, c := range list {
		c.field.get(probe)
	}
	// Tables need these for the column of the state.
	probe.earlyStopStep()
	for _, file := range s.objectives.files {
		for _, o := range stateObjectives(file) {
			probe.completion(o.Name)
		}
		probe.violationsOf(file.MetricConstraints)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(list, func(c Column) bool { return c.field.key == columns.Key{Name: name} })
	}
	if len(s.objectives.files) > 1 && has(columns.State) && !has(columns.Sweep) {
		list = slices.Concat(list, builtinColumns(columns.Sweep))
	}
	// The receiver's ranking needs Row.Recovered.
	for _, l := range s.objectives.MetricConstraints {
		probe.metricRange(l.Metric)
	}
	wanted := map[columns.Key]bool{{Name: columns.Origin}: true, {Name: columns.Unranked}: true, {Name: columns.Cause}: true}
	for _, o := range probe.batchReader.openColumns {
		wanted[probe.batchReader.storedKey(o.key)] = true
	}
	isWanted := func(k columns.Key) bool { return wanted[k] }

	// A batch that is selected whole is sent with its wanted columns. Other trials are copied into new batches, a page at a time.
	computes := slices.ContainsFunc(list, func(c Column) bool { return c.isComputed() })
	rows := max(pageRows, len(s.places)/maxPages+1)
	for rest := s.places; len(rest) > 0; {
		if whole := s.leadingFullBatchSize(rest); whole > 0 && !computes {
			b, err := s.batches[rest[0].Batch].SelectColumns(isWanted)
			if err == nil {
				err = fn(b)
			}
			if err != nil {
				return err
			}
			rest = rest[whole:]
			continue
		}
		page := rest[:min(len(rest), rows)]
		rest = rest[len(page):]
		more, err := s.computeColumns(list, page)
		if err != nil {
			return err
		}
		encoded, err := columns.Gather(s.batches, page, messageRows, isWanted, more...)
		if err != nil {
			return err
		}
		for i, b := range encoded {
			encoded[i] = nil // frees its memory once it is sent
			if err := fn(b); err != nil {
				return err
			}
		}
	}
	return nil
}

// leadingFullBatchSize returns the size of the first batch in picks, if picks begin with all its trials in order. Otherwise it returns
// 0, and also for a batch of more than messageRows trials.
func (s *Selection) leadingFullBatchSize(picks []columns.Place) int {
	first := picks[0].Batch
	rows := s.batches[first].Rows()
	if rows > len(picks) || rows > messageRows {
		return 0
	}
	for i, p := range picks[:rows] {
		if p != (columns.Place{Batch: first, Row: uint32(i)}) {
			return 0
		}
	}
	return rows
}

// isComputed reports whether the column is in no batch.
func (c Column) isComputed() bool {
	return c.field.key == columns.Key{Name: columns.Sweep} || c.field.points != nil || c.field.isExtreme() || c.field.isAnnotation
}

// computeColumns returns the columns in list that are in no batch.
func (s *Selection) computeColumns(list []Column, page []columns.Place) (more []columns.Extra, err error) {
	for _, c := range list {
		switch {
		case c.field.key == columns.Key{Name: columns.Sweep}:
			more = append(more, columns.Extra{Key: c.field.key, Text: func(at int) string { return s.sources[page[at].Batch].Name }})
		case c.isComputed():
			values := make([]value, len(page))
			err = cmp.Or(err, s.forEachTrialAt(page, func(at int, in Cursor) { values[at] = c.field.get(in) }))
			extra := columns.Extra{Key: columns.Key{Space: columns.Series, Name: c.field.name}}
			if c.field.isAnnotation {
				extra.Space = columns.Field
			}
			if c.field.kind == text {
				extra.Text = func(at int) string { return values[at].str }
			} else {
				extra.Float = func(at int) (float64, bool) { return values[at].float(), values[at].kind != missing }
			}
			more = append(more, extra)
		}
	}
	if slices.ContainsFunc(list, func(c Column) bool { return c.field.isExtreme() }) {
		more = append(more, columns.Extra{Key: gatheredExtremes, Float: func(int) (float64, bool) { return 1, true }})
	}
	return more, err
}

// forEachTrial visits the trials batch by batch, so that each batch is opened once. at is the trial's place in the answer.
func (s *Selection) forEachTrial(fn func(at int, c Cursor)) error {
	return s.forEachTrialAt(s.places, fn)
}

func (s *Selection) forEachTrialAt(picks []columns.Place, fn func(at int, c Cursor)) error {
	order := make([]uint32, len(picks))
	for i := range order {
		order[i] = uint32(i)
	}
	slices.SortFunc(order, func(a, b uint32) int {
		return cmp.Or(cmp.Compare(picks[a].Batch, picks[b].Batch), cmp.Compare(picks[a].Row, picks[b].Row))
	})
	c := &batchReader{objectives: s.objectives, now: s.now}
	for i, at := range order {
		p := picks[at]
		if i == 0 || p.Batch != picks[order[i-1]].Batch {
			c.setBatch(s.sources[p.Batch], s.batches[p.Batch])
		}
		fn(int(at), c.cursorAt(int(p.Row)))
		if c.err != nil {
			break
		}
	}
	return c.err
}
