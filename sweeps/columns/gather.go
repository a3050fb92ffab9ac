package columns

import (
	"math"
	"slices"

	"swath/sweeps"
)

// Place is the position of a trial in several batches.
type Place struct{ Batch, Row uint32 }

// Extra is a column that no batch has: a number or a text for each gathered trial. at is the trial's position among
// the gathered trials.
type Extra struct {
	Key
	Float func(at int) (v float64, ok bool)
	Text  func(at int) string // instead of Float
}

// Gather makes new batches, of this many rows each, of trials from several batches, in any order. The new batches
// have the index, the wanted columns, and the columns in more. Gather returns their encodings.
func Gather(batches []*Batch, places []Place, rows int, wanted func(Key) bool, more ...Extra) ([][]byte, error) {
	g := gatherer{batches: batches, places: places, order: orderByBatch(places, len(batches))}
	for from := 0; from < len(places); from += rows {
		g.parts = append(g.parts, outputBatch{from: from, to: min(from+rows, len(places)), out: Batch{last: -1}}) // an empty range, because the indices are in a column
	}

	// List the wanted columns, and estimate their size.
	var heads []Head
	width := int64(0) // of a trial, in bytes
	known := map[Key]bool{}
	lastBatch := -1
	for _, at := range g.order {
		if batch := int(places[at].Batch); batch != lastBatch {
			lastBatch = batch
			for _, h := range batches[batch].heads {
				if !known[h.Key] && wanted(h.Key) && h.Key != (Key{Field, Index}) {
					known[h.Key] = true
					heads = append(heads, h)
					width += h.size/int64(batches[batch].rows) + 1
				}
			}
		}
	}
	for i := range g.parts {
		g.parts[i].values = make([]byte, 0, min(width, maxReservedWidth)*int64(g.parts[i].to-g.parts[i].from))
	}
	if err := g.gatherIndices(); err != nil {
		return nil, err
	}
	for _, like := range heads {
		if err := g.gatherColumn(Head{Key: like.Key, Path: like.Path}); err != nil {
			return nil, err
		}
	}
	for _, x := range more {
		g.addExtraColumn(x)
	}
	encoded := make([][]byte, len(g.parts))
	for i := range g.parts {
		p := &g.parts[i]
		p.out.rows = p.to - p.from
		head := p.out.appendHeads(nil)
		encoded[i] = append(slices.Grow(head, len(p.values)), p.values...)
		p.values = nil
	}
	return encoded, nil
}

// maxReservedWidth limits the memory that is reserved for each trial, in bytes. A few long texts say little about the other
// trials.
const maxReservedWidth = 512

// orderByBatch orders places batch by batch, so that each column is read once.
func orderByBatch(places []Place, batches int) []uint32 {
	next := make([]int, batches+1) // the next position in order for the places of each batch
	for _, p := range places {
		next[p.Batch+1]++
	}
	for i := range batches {
		next[i+1] += next[i]
	}
	order := make([]uint32, len(places))
	for i, p := range places {
		order[next[p.Batch]] = uint32(i)
		next[p.Batch]++
	}
	return order
}

// outputBatch is a batch while it is gathered: a range of the places.
type outputBatch struct {
	from, to int
	out      Batch
	values   []byte
}

// gatherer copies the values of trials, in the order of their batches.
type gatherer struct {
	batches []*Batch
	places  []Place
	order   []uint32
	parts   []outputBatch
	reuse   *Column
	numbers []int64 // memory reused from the previous column
}

// writeColumn writes a column into every part. pack writes the values of a range of places.
func (g *gatherer) writeColumn(like Head, pack func(h *Head, to []byte, from, end int) []byte) {
	for i := range g.parts {
		p := &g.parts[i]
		h := like
		h.offset = int64(len(p.values))
		p.values = pack(&h, p.values, p.from, p.to)
		if h.Present > 0 {
			h.size = int64(len(p.values)) - h.offset
			p.out.heads = append(p.out.heads, h)
		}
	}
}

// forEachRow visits the trials of the batches that have a column. c is valid only until the next batch.
func (g *gatherer) forEachRow(k Key, begin func(*Column), fn func(at uint32, c *Column, row int)) error {
	var c *Column
	last := -1
	for _, at := range g.order {
		p := g.places[at]
		if int(p.Batch) != last {
			last = int(p.Batch)
			var err error
			if c, err = g.batches[last].Column(k, g.reuse); err != nil {
				return err
			}
			if c != nil {
				g.reuse = c
				if begin != nil {
					begin(c)
				}
			}
		}
		if c != nil {
			fn(at, c, int(p.Row))
		}
	}
	return nil
}

func (g *gatherer) gatherIndices() error {
	all := make([]int64, len(g.places))
	for i, p := range g.places {
		all[i] = g.batches[p.Batch].first + int64(p.Row)
	}
	err := g.forEachRow(Key{Field, Index}, nil, func(at uint32, c *Column, row int) { all[at], _ = c.Int(row) })
	g.writeColumn(Head{Key: Key{Field, Index}, encoding: ints}, func(h *Head, to []byte, from, end int) []byte {
		return packInts(h, to, all[from:end], math.MinInt64)
	})
	return err
}

// gatherColumn gathers a column. The column keeps its form if all batches have the same one.
func (g *gatherer) gatherColumn(h Head) error {
	hasOneEncoding, first := true, true
	var format encoding
	for at, lastBatch := 0, -1; at < len(g.order); at++ {
		batch := int(g.places[g.order[at]].Batch)
		if batch == lastBatch {
			continue
		}
		lastBatch = batch
		if i, ok := g.batches[batch].headIndex[h.Key]; ok {
			other := g.batches[batch].heads[i]
			if other.AsLast { // the values are in the column of last values or steps
				other.encoding = floats
				if hasIntegers(h.Space) {
					other.encoding = ints
				}
			}
			hasOneEncoding = hasOneEncoding && (first || other.encoding == format)
			format = other.encoding
			first = false
			h.Kinds |= other.Kinds
		}
	}
	switch {
	case hasOneEncoding && (format == floats || format == ints):
		return g.gatherNumbers(h, format)
	case hasOneEncoding && format == texts:
		return g.gatherTexts(h)
	default:
		return g.gatherCodes(h)
	}
}

// gatherNumbers gathers a column that has floats in all batches, or integers in all.
func (g *gatherer) gatherNumbers(h Head, format encoding) error {
	none := int64(missingFloat)
	if format == ints {
		none = missingInt
	}
	all := slices.Grow(g.numbers[:0], len(g.places))[:len(g.places)]
	g.numbers = all
	for i := range all {
		all[i] = none
	}
	err := g.forEachRow(h.Key, nil, func(at uint32, c *Column, row int) {
		if format == ints {
			if v, ok := c.Int(row); ok {
				all[at] = v
			}
		} else if v, ok := c.Float(row); ok {
			all[at] = int64(floatBits(v))
		}
	})
	g.writeColumn(h, func(h *Head, to []byte, from, end int) []byte { return packNumbers(h, to, all[from:end], format) })
	return err
}

func (g *gatherer) gatherTexts(h Head) error {
	all := make([]string, len(g.places))
	err := g.forEachRow(h.Key, nil, func(at uint32, c *Column, row int) { all[at] = c.Text(row) })
	g.writeColumn(h, func(h *Head, to []byte, from, end int) []byte {
		e := &columnBuilder{}
		for _, text := range all[from:end] {
			e.texts = append(e.texts, text...)
			e.ends = append(e.ends, uint32(len(e.texts)))
		}
		h.encoding = texts
		h.Present = end - from
		h.Distinct = 2
		return packTexts(h, to, e)
	})
	return err
}

func (g *gatherer) gatherCodes(h Head) error {
	merged := &columnBuilder{codes: make([]uint32, len(g.places)), codeByToken: map[string]uint32{}}
	var newCodes []uint32 // the codes in e of the batch's codes
	err := g.forEachRow(h.Key, func(c *Column) {
		newCodes = newCodes[:0]
		for _, v := range c.Dictionary {
			newCodes = append(newCodes, merged.internToken(dictionaryToken(h.Space, v)))
		}
	}, func(at uint32, c *Column, row int) {
		switch {
		case !c.Has(row): // its code stays 0
		case c.encoding == codes:
			if code := c.Code(row); code < len(newCodes) {
				merged.codes[at] = newCodes[code]
			}
		default:
			merged.codes[at] = merged.internToken(dictionaryToken(h.Space, c.Value(row)))
		}
	})

	// Each output batch gets a dictionary of only its own values.
	local := make([]uint32, len(merged.tokens)+1) // the codes within a part
	g.writeColumn(h, func(h *Head, to []byte, from, end int) []byte {
		clear(local)
		own := &columnBuilder{codes: make([]uint32, end-from)}
		for i, code := range merged.codes[from:end] {
			if code > 0 && local[code] == 0 {
				own.tokens = append(own.tokens, merged.tokens[code-1])
				local[code] = uint32(len(own.tokens))
			}
			own.codes[i] = local[code]
		}
		return packCodes(h, to, own, end-from)
	})
	return err
}

// addExtraColumn adds a column that no batch has.
func (g *gatherer) addExtraColumn(x Extra) {
	if x.Text == nil {
		g.writeColumn(Head{Key: x.Key}, func(h *Head, to []byte, from, end int) []byte {
			all := make([]int64, end-from)
			for i := range all {
				all[i] = missingFloat
				if v, ok := x.Float(from + i); ok {
					all[i] = int64(floatBits(v))
				}
			}
			return packNumbers(h, to, all, floats)
		})
		return
	}
	g.writeColumn(Head{Key: x.Key}, func(h *Head, to []byte, from, end int) []byte {
		e := &columnBuilder{}
		for at := from; at < end; at++ {
			e.add(at-from+1, []byte(x.Text(at)))
		}
		return packCodes(h, to, e, end-from)
	})
}

// dictionaryToken returns a value in the form that a dictionary has.
func dictionaryToken(space Space, v any) []byte {
	if text, ok := v.(string); ok && space != Param {
		return []byte(text)
	}
	return sweeps.AppendJSON(nil, v)
}
