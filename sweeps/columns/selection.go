package columns

import (
	"fmt"
	"maps"
	"slices"
)

// lastValueSpace returns the column that holds the values of a column with AsLast.
func lastValueSpace(s Space) Space {
	if s == MinStep || s == MaxStep {
		return LastStep
	}
	return Last
}

// SelectColumns returns the encoding of the batch with only the index and the wanted columns. It copies the encoded values,
// which costs much less than Gather.
func (b *Batch) SelectColumns(wanted func(Key) bool) ([]byte, error) {
	out := Batch{rows: b.rows, first: b.first, last: b.last}
	var places []int64 // offsets of the values in b
	size := int64(0)
	for _, h := range b.heads {
		if !wanted(h.Key) && h.Key != (Key{Field, Index}) {
			continue
		}
		if last := (Key{lastValueSpace(h.Space), h.Name}); h.AsLast && !wanted(last) {
			i, ok := b.headIndex[last]
			if !ok {
				return nil, errCorrupt
			}
			key := h.Key
			h = b.heads[i]
			h.Key = key
		}
		places = append(places, h.offset)
		h.offset = size
		size += h.size
		out.heads = append(out.heads, h)
	}
	p := out.appendHeads(nil)
	values := len(p)
	p = append(p, make([]byte, size)...)
	for i, h := range out.heads {
		at := values + int(h.offset)
		if _, err := b.values.ReadAt(p[at:at+int(h.size)], b.valuesOffset+places[i]); h.size > 0 && err != nil {
			return nil, fmt.Errorf("read column %s: %w", h.Name, err)
		}
	}
	return p, nil
}

// HasText reports whether a string among the parameters or the errors of the trials satisfies match. A list counts with each of its items.
// It also returns true if the batch cannot be read.
func (b *Batch) HasText(match func(string) bool) bool {
	var matches func(v any) bool
	matches = func(v any) bool {
		switch v := v.(type) {
		case string:
			return match(v)
		case []any:
			return slices.ContainsFunc(v, matches)
		case map[string]any:
			return matches(slices.Collect(maps.Values(v)))
		}
		return false
	}
	for _, h := range b.heads {
		if h.Kinds&(Text|List) == 0 && h.Key != (Key{Field, Error}) {
			continue
		}
		c, err := b.Column(h.Key, nil)
		if err != nil || matches(c.Dictionary) {
			return true
		}
		for row := 0; row < b.rows && !c.HasDictionary(); row++ {
			if matches(c.Value(row)) {
				return true
			}
		}
	}
	return false
}
