package columns

import (
	"math"
	"slices"

	"swath/sweeps"
)

// metricBuilder has the summaries of a metric, while the batch is built.
type metricBuilder struct {
	name string
	// numbers are the columns from Last to Count.
	numbers [len(summary{})][]int64
	// latest are the summaries of the latest trials, which are not in numbers yet. Writing one column after the other
	// is twice as fast as writing all columns side by side.
	latest []summary
}

// summary has a trial's values in the columns from Last to Count: the bits of floats, or steps and counts.
type summary [Count - Last + 1]int64

func (to *summary) set(s *sweeps.Summary) {
	to[0], to[LastStep-Last] = int64(floatBits(s.Last)), s.LastStep
	to[Min-Last], to[MinStep-Last] = int64(floatBits(s.Min)), s.MinStep
	to[Max-Last], to[MaxStep-Last] = int64(floatBits(s.Max)), s.MaxStep
	to[Count-Last] = s.Count
}

// hasIntegers reports whether a column of a metric has integers.
func hasIntegers(s Space) bool { return s == LastStep || s == MinStep || s == MaxStep || s == Count }

// set sets the summary of a trial, by its row in the batch.
func (m *metricBuilder) set(row int, s *sweeps.Summary) {
	if s.Count == 0 {
		return
	}
	next := len(m.numbers[0]) + len(m.latest)
	if row < next {
		m.pad(next)
		var values summary
		values.set(s)
		for i, v := range values {
			m.numbers[i][row] = v
		}
		return
	}
	if row > next || len(m.latest) == cap(m.latest) {
		m.pad(row)
	}
	m.latest = m.latest[:len(m.latest)+1]
	m.latest[len(m.latest)-1].set(s)
}

// pad moves latest to the columns, and extends the columns to this many trials. The added trials have no value.
func (m *metricBuilder) pad(rows int) {
	for i, all := range m.numbers {
		for at := range m.latest {
			all = append(all, m.latest[at][i])
		}
		none := int64(missingFloat)
		if hasIntegers(Last + Space(i)) {
			none = missingInt
		}
		for len(all) < rows {
			all = append(all, none)
		}
		m.numbers[i] = all
	}
	if m.latest == nil {
		m.latest = make([]summary, 0, 64)
	}
	m.latest = m.latest[:0]
}

// firstRow is the row of the first trial that has a value.
func (m *metricBuilder) firstRow() int {
	return slices.IndexFunc(m.numbers[Count-Last], func(n int64) bool { return n != missingInt })
}

// pack writes the columns of a metric. pad must have extended them to all trials.
func (m *metricBuilder) pack(values []byte, put func(h Head, end int)) []byte {
	if m.firstRow() < 0 {
		return values
	}
	present := 0
	for i, all := range m.numbers {
		h := Head{Key: Key{Last + Space(i), m.name}, offset: int64(len(values))}
		format := floats
		if hasIntegers(h.Space) {
			format = ints
		}
		switch h.Space {
		case Min, Max:
			h.AsLast = sameNumbers(all, m.numbers[0])
		case MinStep, MaxStep:
			h.AsLast = slices.Equal(all, m.numbers[LastStep-Last])
		}
		if h.AsLast { // the values are in the column of last values or steps
			h.Present, h.Distinct = present, min(present, 2)
		} else {
			values = packNumbers(&h, values, all, format)
		}
		put(h, len(values))
		present = h.Present
	}
	return values
}

// sameNumbers reports whether two columns have equal numbers. NaN is equal to nothing.
func sameNumbers(a, b []int64) bool {
	for i, bits := range a {
		if bits != missingFloat && math.Float64frombits(uint64(bits)) != math.Float64frombits(uint64(b[i])) {
			return false
		}
	}
	return true
}
