package columns

import "fmt"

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
