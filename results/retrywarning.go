package results

import (
	"fmt"
	"slices"

	"swath/sweeps/columns"
)

// hintIfRetriesSkewDurations adds a hint if the question compares durations, and some trials had several attempts. A trial that resumed from a
// checkpoint shortly before its end would otherwise look like the fastest.
func (s *Selection) hintIfRetriesSkewDurations(q query, groups *grouping) error {
	read := q.fields(groups)
	isDuration := func(f field) bool { return f.isDuration }
	at := slices.IndexFunc(read, isDuration)
	if at < 0 {
		return nil
	}
	attempts := columns.Key{Name: columns.Attempts}
	where := q.where
	if where != nil && slices.ContainsFunc(where.usedFields, isDuration) && !slices.ContainsFunc(where.usedFields, func(f field) bool { return f.key == attempts }) {
		where = nil // the filter may have rejected a trial for its incomplete duration
	}
	trials, retried := 0, 0
	err := s.scan(where, nil, func(c Cursor, _ columns.Place) bool {
		trials++
		if c.value(attempts).bits > 1 {
			retried++
		}
		return true
	})
	if retried > 0 {
		s.Hints = append(s.Hints, fmt.Sprintf("%d of %d trials had more than one attempt, but %s covers only the latest; --where 'attempts == 1' excludes them",
			retried, trials, read[at].name))
	}
	return err
}

// fields returns the fields that decide which trials or groups are in the answer, their order and their aggregates.
func (q query) fields(groups *grouping) (read []field) {
	keys := q.order.keys
	if q.where != nil {
		read = append(read, q.where.usedFields...)
	}
	if groups != nil {
		read = slices.Concat(read, groups.keyFields, groups.inputs, groups.summands)
	}
	if q.front != nil {
		keys = slices.Concat(keys, q.front.keys)
	}
	for _, k := range keys {
		read = append(append(read, k.field), k.field.operands...)
	}
	return read
}
