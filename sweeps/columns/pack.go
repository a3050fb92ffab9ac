package columns

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

// floatBits returns the bits of a number. Every NaN gets the same bits, which are not those of missingFloat.
func floatBits(f float64) uint64 {
	if math.IsNaN(f) {
		f = math.NaN()
	}
	return math.Float64bits(f)
}

// packNumbers writes integers or floats. It writes nothing if no trial has a number.
func packNumbers(h *Head, to []byte, all []int64, format encoding) []byte {
	h.encoding = format
	if format == ints {
		return packInts(h, to, all, missingInt)
	}
	for _, n := range all {
		if n != missingFloat {
			h.Present++
		}
	}
	h.Distinct = min(h.Present, 2)
	if h.Present == 0 {
		return to
	}
	return packFloats(h, to, all)
}

// packFloats writes the bits of numbers. If all have the same bits, only the head has them.
func packFloats(h *Head, to []byte, all []int64) []byte {
	h.width, h.base = 0, uint64(all[0])
	for _, n := range all {
		if n != all[0] {
			h.width = 8
		}
	}
	if h.width == 0 {
		return to
	}
	from := len(to)
	to = slices.Grow(to, 8*len(all))[:from+8*len(all)]
	for i, n := range all {
		binary.LittleEndian.PutUint64(to[from+8*i:], uint64(n))
	}
	return to
}

// packInts writes each integer as its difference from the minimum, plus 1. All take as many bytes as the maximum
// needs. 0 marks a trial without a number.
func packInts(h *Head, to []byte, all []int64, none int64) []byte {
	low, high := int64(math.MaxInt64), int64(math.MinInt64)
	for _, n := range all {
		if n != none {
			h.Present++
			low, high = min(low, n), max(high, n)
		}
	}
	if h.Present == 0 {
		return to
	}
	h.Distinct = 1
	if low != high {
		h.Distinct = 2
	}
	h.base = uint64(low) - 1
	h.width = byteWidth(uint64(high)-h.base, h.Present == len(all) && low == high)
	if h.width == 0 {
		return to
	}
	to = slices.Grow(to, int(h.width)*len(all))
	for _, n := range all {
		raw := uint64(0)
		if n != none {
			raw = uint64(n) - h.base
		}
		to = appendRaw(to, raw, h.width)
	}
	return to
}

// byteWidth is how many bytes the largest number needs; 0 if all numbers are the same.
func byteWidth(largest uint64, same bool) uint8 {
	switch n := bits.Len64(largest); {
	case same:
		return 0
	case n <= 8:
		return 1
	case n <= 16:
		return 2
	case n <= 32:
		return 4
	default:
		return 8
	}
}

func appendRaw(to []byte, raw uint64, width uint8) []byte {
	switch width {
	case 0:
		return to
	case 1:
		return append(to, byte(raw))
	case 2:
		return binary.LittleEndian.AppendUint16(to, uint16(raw))
	case 4:
		return binary.LittleEndian.AppendUint32(to, uint32(raw))
	default:
		return binary.LittleEndian.AppendUint64(to, raw)
	}
}

// packTexts writes a text for each trial.
func packTexts(h *Head, to []byte, e *columnBuilder) []byte {
	width := e.ends[0]
	for i, end := range e.ends {
		if uint64(end) != uint64(width)*uint64(i+1) {
			width = 0
		}
	}
	if width == 0 || width > 255 {
		width = 0
		for _, end := range e.ends {
			to = binary.LittleEndian.AppendUint32(to, end)
		}
	}
	h.width = uint8(width)
	return append(to, e.texts...)
}

// packCodes writes the dictionary and the codes.
func packCodes(h *Head, to []byte, e *columnBuilder, rows int) []byte {
	for len(e.codes) < rows {
		e.codes = append(e.codes, 0)
	}
	for _, code := range e.codes {
		if code > 0 {
			h.Present++
		}
	}
	if h.Present == 0 {
		return to
	}
	h.encoding = codes
	h.Distinct = len(e.tokens)
	h.First = e.tokens[0]
	to = binary.AppendUvarint(to, uint64(len(e.tokens)))
	for _, token := range e.tokens {
		to = appendText(to, token)
	}
	h.width = byteWidth(uint64(len(e.tokens)), len(e.tokens) == 1 && h.Present == rows)
	for _, code := range e.codes {
		to = appendRaw(to, uint64(code), h.width)
	}
	return to
}

// packParam writes a parameter. Numbers that mostly differ need no dictionary.
func packParam(h *Head, to []byte, e *columnBuilder, rows int) []byte {
	if e.numericKind == 0 && !e.hasMixedKinds && len(e.tokens) >= max(rows/4, 256) {
		e.convertToNumbers()
	}
	if e.numericKind == 0 {
		for _, token := range e.tokens {
			h.Kinds |= kindOf(token)
		}
		return packCodes(h, to, e, rows)
	}
	e.pad(rows)
	h.Kinds, h.First = e.numericKind, e.tokens[0]
	if e.numericKind == Int {
		return packNumbers(h, to, e.numbers, ints)
	}
	return packNumbers(h, to, e.numbers, floats)
}
