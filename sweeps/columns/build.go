package columns

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// Builder makes a batch of trials. BeginRow begins a trial, in order of index, and the next calls describe that trial. The
// zero Builder is ready for use. After Batch it is ready for the next batch.
type Builder struct {
	indices []int64
	fields  []*columnBuilder
	params  []*columnBuilder
	metrics []*metricBuilder
	byKey   map[Key]int // positions in params and metrics

	values []byte // memory reused from the previous batch

	nextParam, nextMetric int // positions of the expected names: most trials have the same order
}

// The fields by number: first integers, then strings with few distinct values, then the trial's id.
const (
	fieldAttempts = iota
	fieldStarted
	fieldEnded
	fieldParent
	fieldState
	fieldWorker
	fieldClass
	fieldError
	fieldCode
	fieldReused
	fieldOrigin
	fieldGPU
	fieldUnranked
	fieldCause
	fieldTrial
	fieldCount
)

var fieldNames = [fieldCount]string{Attempts, Started, Ended, Parent, State, Worker, Class, Error, Code, ReusedFrom, Origin, GPU, Unranked, Cause, Trial}

// Rows is how many trials were begun.
func (b *Builder) Rows() int { return len(b.indices) }

// BeginRow begins a trial.
func (b *Builder) BeginRow(index int64, id []byte) {
	if b.fields == nil {
		b.byKey = map[Key]int{}
		for _, name := range fieldNames {
			b.fields = append(b.fields, &columnBuilder{key: Key{Field, name}})
		}
	}
	b.indices = append(b.indices, index)
	b.nextParam, b.nextMetric = 0, 0
	e := b.fields[fieldTrial]
	e.texts = append(e.texts, id...)
	e.ends = append(e.ends, uint32(len(e.texts)))
}

// SetFields sets what every trial has. state is that of the record. An empty text means that the trial has none.
func (b *Builder) SetFields(state, worker, class, message, code, reused []byte, attempts int64, started, ended time.Time) {
	b.fields[fieldAttempts].numbers = append(b.fields[fieldAttempts].numbers, attempts)
	b.fields[fieldStarted].numbers = append(b.fields[fieldStarted].numbers, nanoseconds(started))
	b.fields[fieldEnded].numbers = append(b.fields[fieldEnded].numbers, nanoseconds(ended))
	if started.IsZero() {
		state = []byte(sweeps.TrialState(state).DisplayState(started))
	}
	for i, text := range [][]byte{state, worker, class, message, code, reused} {
		if e := b.fields[fieldState+i]; len(text) > 0 {
			e.add(len(b.indices), text)
		}
	}
}

// SetOrigin says who added the current trial.
func (b *Builder) SetOrigin(kind sweeps.OriginKind) {
	b.fields[fieldOrigin].add(len(b.indices), []byte(kind.Text()))
}

// SetGPU names the devices of the current trial. It is empty for none.
func (b *Builder) SetGPU(devices string) { b.setText(fieldGPU, devices) }

func (b *Builder) setText(field int, text string) {
	if text != "" {
		b.fields[field].add(len(b.indices), []byte(text))
	}
}

// SetParent names the trial that the current trial continues.
func (b *Builder) SetParent(index int64) {
	b.fields[fieldParent].pad(len(b.indices) - 1)
	b.fields[fieldParent].numbers = append(b.fields[fieldParent].numbers, index)
}

// nanoseconds converts a time to nanoseconds since 1970, and the zero time to missingInt.
func nanoseconds(t time.Time) int64 {
	if t.IsZero() {
		return missingInt
	}
	return t.UnixNano()
}

// missingInt marks a time that has not come yet, or any missing integer.
const missingInt = math.MinInt64

// SetParam sets a parameter that is in no group. json is its value as canonical JSON.
func (b *Builder) SetParam(name, json []byte) {
	if b.nextParam >= len(b.params) || b.params[b.nextParam].key.Name != string(name) || b.params[b.nextParam].path != nil {
		b.nextParam = b.paramIndex(string(name), nil)
	}
	b.params[b.nextParam].add(len(b.indices), json)
	b.nextParam++
}

func (b *Builder) paramIndex(name string, path []string) int {
	key := Key{Param, name}
	i, ok := b.byKey[key]
	if !ok {
		i = len(b.params)
		b.byKey[key] = i
		e := &columnBuilder{key: key, path: path}
		if path == nil && !strings.ContainsAny(name, `"\`) {
			e.jsonPrefix = `"` + name + `":`
		}
		b.params = append(b.params, e)
	}
	return i
}

// SetParams sets any parameters. A name with dots may also be the path of a nested parameter. Then the parameter with
// that literal name wins, as in [sweeps.Params.Get].
func (b *Builder) SetParams(p sweeps.Params) {
	for _, leaf := range p.Leaves() {
		var path []string
		v, plain := p[leaf.Path]
		if !plain {
			path, v = nestedPath(p, leaf.Path), leaf.Value
		}
		b.params[b.paramIndex(leaf.Path, path)].add(len(b.indices), sweeps.AppendJSON(nil, v))
	}
}

// nestedPath returns the path of a nested parameter: the names of its groups, then its own name.
func nestedPath(group map[string]any, name string) []string {
	if _, ok := group[name]; ok {
		return []string{name}
	}
	for i := range len(name) {
		if name[i] != '.' {
			continue
		}
		if inner, ok := group[name[:i]].(map[string]any); ok {
			if rest := nestedPath(inner, name[i+1:]); rest != nil {
				return append([]string{name[:i]}, rest...)
			}
		}
	}
	return nil
}

// SetMetric gives the trial the summary of a metric.
func (b *Builder) SetMetric(name []byte, s *sweeps.Summary) {
	if b.nextMetric >= len(b.metrics) || b.metrics[b.nextMetric].name != string(name) {
		b.nextMetric = b.metricIndex(string(name))
	}
	m := b.metrics[b.nextMetric]
	b.nextMetric++
	m.set(len(b.indices)-1, s)
}

// SetMetricAt sets the summary of a metric for an earlier trial of the batch, by its row.
func (b *Builder) SetMetricAt(row int, name string, s *sweeps.Summary) {
	b.metrics[b.metricIndex(name)].set(row, s)
}

func (b *Builder) metricIndex(name string) int {
	key := Key{Last, name}
	i, ok := b.byKey[key]
	if !ok {
		i = len(b.metrics)
		b.byKey[key] = i
		b.metrics = append(b.metrics, &metricBuilder{name: name})
	}
	return i
}

// Add adds a trial's record.
func (b *Builder) Add(t *sweeps.Trial) {
	t = t.Shown()
	b.BeginRow(t.Index, []byte(t.ID))
	worker := cmp.Or(t.WorkerName, string(t.Worker))
	message := t.Outcome.Message
	if t.Outcome.Class == sweeps.ClassStopped {
		message = "" // it says why the trial was stopped early, which is no error
	}
	b.SetFields([]byte(t.State), []byte(worker), []byte(t.Outcome.Class), []byte(message), []byte(t.CodeVersion()), []byte(t.ReusedFrom.String()),
		int64(t.Attempts()), t.Started, t.Ended)
	if l := t.Lineage; l != nil && l.Parent != t.Index {
		b.SetParent(l.Parent)
	}
	b.SetOrigin(t.Origin.Kind)
	b.SetGPU(t.Run.Devices())
	b.setText(fieldUnranked, string(t.Unranked))
	b.setText(fieldCause, string(t.Outcome.Cause))
	b.SetParams(t.Params)
	for _, name := range slices.Sorted(maps.Keys(t.Metrics)) {
		s := t.Metrics[name]
		b.SetMetric([]byte(name), &s)
	}
}

// Batch returns the encoding of the trials, which OpenBytes reads, and resets the Builder.
func (b *Builder) Batch() []byte { return b.AppendBatch(nil) }

// AppendBatch is like Batch, but appends to memory of the caller.
func (b *Builder) AppendBatch(to []byte) []byte {
	rows := len(b.indices)
	out := &Batch{rows: rows}
	values := b.values[:0]
	put := func(h Head, end int) {
		h.size = int64(end) - h.offset
		out.heads = append(out.heads, h)
	}
	if rows > 0 {
		out.first, out.last = b.indices[0], b.indices[rows-1]
		h := Head{Key: Key{Field, Index}}
		if out.last-out.first+1 != int64(rows) { // without gaps, the row gives the index
			h.encoding = ints
			values = packInts(&h, values, b.indices, math.MinInt64)
			put(h, len(values))
		}
		for i, e := range b.fields {
			h := Head{Key: e.key, offset: int64(len(values))}
			switch {
			case i == fieldTrial:
				h.encoding = texts
				h.Present = rows
				h.Distinct = min(rows, 2)
				values = packTexts(&h, values, e)
			case i < fieldState:
				h.encoding = ints
				e.pad(rows)
				values = packInts(&h, values, e.numbers, missingInt)
			default:
				values = packCodes(&h, values, e, rows)
			}
			if h.Present > 0 {
				put(h, len(values))
			}
		}
		for _, m := range b.metrics {
			m.pad(rows)
		}
		// The order is that of the first trials that have the columns. The order in b also depends on earlier
		// batches.
		params, metrics := slices.Clone(b.params), slices.Clone(b.metrics)
		slices.SortFunc(params, func(x, y *columnBuilder) int {
			return cmp.Or(cmp.Compare(x.firstRow(), y.firstRow()), cmp.Compare(x.key.Name, y.key.Name))
		})
		slices.SortFunc(metrics, func(x, y *metricBuilder) int {
			return cmp.Or(cmp.Compare(x.firstRow(), y.firstRow()), cmp.Compare(x.name, y.name))
		})
		for _, e := range params {
			h := Head{Key: e.key, Path: e.path, offset: int64(len(values))}
			values = packParam(&h, values, e, rows)
			if h.Present > 0 {
				put(h, len(values))
			}
		}
		for _, m := range metrics {
			values = m.pack(values, put)
		}
	}
	b.reset()
	b.values = values
	to = out.appendHeads(to)
	return append(slices.Grow(to, len(values)), values...)
}

// reset removes the trials and keeps the memory.
func (b *Builder) reset() {
	b.indices = b.indices[:0]
	for _, e := range slices.Concat(b.fields, b.params) {
		e.reset()
	}
	for _, m := range b.metrics {
		for i := range m.numbers {
			m.numbers[i] = m.numbers[i][:0]
		}
	}
}
