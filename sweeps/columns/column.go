package columns

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"swath/sweeps"
)

// Column has the values of the trials of a batch, in their order.
type Column struct {
	Head
	// Dictionary has the distinct values of a column with codes: values of a parameter, or texts. Code returns the
	// position of a trial's value in it.
	Dictionary []any

	rows int
	data []byte // width bytes for each value
	ends []byte // end offsets of texts that differ in length
	text string // all texts
	buf  []byte // memory for the next column that is read into this one
}

// missingFloat marks a trial without a value among floats. It is a NaN with bits that no value has: see floatBits.
const missingFloat = 0x7ff8_7377_6174_6821

// Column reads a column. It returns nil if no trial has a value in the column. reuse may be a column that is no
// longer needed: its memory is used again.
func (b *Batch) Column(k Key, reuse *Column) (*Column, error) {
	i, ok := b.headIndex[k]
	if !ok {
		return nil, nil
	}
	h := b.heads[i]
	if h.AsLast { // the values are in the column of last values or steps
		if i, ok = b.headIndex[Key{lastValueSpace(k.Space), k.Name}]; !ok {
			return nil, errCorrupt
		}
		h = b.heads[i]
		h.Key = k
	}
	c := reuse
	if c == nil {
		c = &Column{}
	}
	buf := c.buf
	if int64(cap(buf)) < h.size {
		buf = make([]byte, h.size)
	}
	buf = buf[:h.size]
	*c = Column{Head: h, rows: b.rows, buf: buf, Dictionary: c.Dictionary[:0]}
	if h.size > 0 {
		if _, err := b.values.ReadAt(buf, b.valuesOffset+h.offset); err != nil {
			return nil, fmt.Errorf("read column %s: %w", k.Name, err)
		}
	}
	return c, c.splitSections(buf)
}

// splitSections splits the encoded values into their parts.
func (c *Column) splitSections(p []byte) error {
	switch fixed := c.rows * int(c.width); {
	case c.encoding == floats && c.width != 0 && c.width != 8:
		return errCorrupt
	case c.encoding == texts && c.width == 0:
		if len(p) < 4*c.rows {
			return errCorrupt
		}
		c.ends, c.text = p[:4*c.rows], string(p[4*c.rows:])
		if c.rows > 0 && int(binary.LittleEndian.Uint32(c.ends[4*(c.rows-1):])) > len(c.text) {
			return errCorrupt
		}
	case len(p) < fixed:
		return errCorrupt
	case c.encoding == texts:
		c.text = string(p[:fixed])
	case c.encoding == codes:
		c.data = p[len(p)-fixed:]
		return c.decodeDictionary(p[:len(p)-fixed])
	default:
		c.data = p[:fixed]
	}
	return nil
}

func (c *Column) decodeDictionary(p []byte) error {
	d := decoder{p: p}
	n := d.uvarint()
	if n > uint64(len(p)) {
		return errCorrupt
	}
	for range n {
		token := d.text()
		if c.Space != Param {
			c.Dictionary = append(c.Dictionary, token)
			continue
		}
		v, err := parseToken(token)
		if err != nil {
			return err
		}
		c.Dictionary = append(c.Dictionary, v)
	}
	if d.failed {
		return errCorrupt
	}
	return nil
}

// parseToken reads the JSON of a parameter's value.
func parseToken(s string) (any, error) {
	switch {
	case s == "":
		return nil, errCorrupt
	case s[0] == '"' && strings.IndexByte(s, '\\') < 0 && utf8.ValidString(s) && len(s) >= 2:
		return s[1 : len(s)-1], nil
	case s[0] == '-' || (s[0] >= '0' && s[0] <= '9'):
		if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			return n, nil
		}
		if f, err := strconv.ParseFloat(s, 64); err == nil {
			return f, nil
		}
	}
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, fmt.Errorf("%w: %w", errCorrupt, err)
	}
	return sweeps.CanonicalValue(v)
}

// Rows is how many trials the column covers, including trials without a value.
func (c *Column) Rows() int { return c.rows }

// HasDictionary reports whether the values are in the Dictionary.
func (c *Column) HasDictionary() bool { return c.encoding == codes }

// Numeric reports whether all values are numbers, which Float reads, and whether all are integers, which Int reads.
func (c *Column) Numeric() (numbers, whole bool) {
	return c.encoding == floats || c.encoding == ints, c.encoding == ints
}

// raw reads the encoded number of a trial, which has width bytes.
func (c *Column) raw(i int) uint64 {
	switch c.width {
	case 1:
		return uint64(c.data[i])
	case 2:
		return uint64(binary.LittleEndian.Uint16(c.data[2*i:]))
	case 4:
		return uint64(binary.LittleEndian.Uint32(c.data[4*i:]))
	case 8:
		return binary.LittleEndian.Uint64(c.data[8*i:])
	default:
		return 1 // all trials have the same value
	}
}

// Code is the position of a trial's value in the Dictionary; -1 if the trial has none, or the file is damaged.
func (c *Column) Code(i int) int {
	raw := c.raw(i)
	if raw > uint64(len(c.Dictionary)) {
		return -1
	}
	return int(raw) - 1
}

// Codes appends the codes of all trials, each plus 1, and 0 for a trial without a value. No number exceeds the length
// of the Dictionary.
func (c *Column) Codes(to []uint32) []uint32 {
	from := len(to)
	to = slices.Grow(to, c.rows)[:from+c.rows]
	list, maxCode := to[from:], uint32(len(c.Dictionary))
	if c.width == 1 { // as in most columns
		for i, raw := range c.data[:len(list)] {
			list[i] = uint32(raw)
		}
	} else {
		for i := range list {
			list[i] = uint32(min(c.raw(i), math.MaxUint32))
		}
	}
	for i, code := range list {
		if code > maxCode { // the file is damaged
			list[i] = 0
		}
	}
	return to
}

// Int reads an integer.
func (c *Column) Int(i int) (v int64, ok bool) {
	raw := c.raw(i)
	return int64(c.base + raw), raw != 0
}

// Float reads a number of a Numeric column.
func (c *Column) Float(i int) (v float64, ok bool) {
	if c.encoding == ints {
		n, ok := c.Int(i)
		return float64(n), ok
	}
	bits := c.base
	if c.width != 0 {
		bits = binary.LittleEndian.Uint64(c.data[8*i:])
	}
	return math.Float64frombits(bits), bits != missingFloat
}

// Text reads a text of a column that has no dictionary and is not Numeric.
func (c *Column) Text(i int) string {
	if c.ends == nil {
		return c.text[i*int(c.width) : (i+1)*int(c.width)]
	}
	from := uint32(0)
	if i > 0 {
		from = binary.LittleEndian.Uint32(c.ends[4*(i-1):])
	}
	end := binary.LittleEndian.Uint32(c.ends[4*i:])
	if from > end || int(end) > len(c.text) {
		return ""
	}
	return c.text[from:end]
}

// Has reports whether a trial has a value.
func (c *Column) Has(i int) bool {
	switch c.encoding {
	case codes, ints:
		return c.raw(i) != 0
	case floats:
		_, ok := c.Float(i)
		return ok
	default:
		return true
	}
}

// Value reads a value of any column, in the types of sweeps.Params; nil if the trial has none.
func (c *Column) Value(i int) any {
	switch c.encoding {
	case codes:
		if code := c.Code(i); code >= 0 {
			return c.Dictionary[code]
		}
	case floats:
		if v, ok := c.Float(i); ok {
			return v
		}
	case ints:
		if v, ok := c.Int(i); ok {
			return v
		}
	default:
		return c.Text(i)
	}
	return nil
}

// Floats appends the values as numbers. A missing value, or a value that is no number, becomes NaN.
func (c *Column) Floats(to []float64) []float64 {
	if c.encoding == floats && c.width == 8 {
		to = slices.Grow(to, c.rows)
		for p := c.data; len(p) >= 8; p = p[8:] {
			to = append(to, math.Float64frombits(binary.LittleEndian.Uint64(p))) // missingFloat is a NaN
		}
		return to
	}
	if numbers, _ := c.Numeric(); numbers {
		for i := range c.rows {
			v, ok := c.Float(i)
			if !ok {
				v = math.NaN()
			}
			to = append(to, v)
		}
		return to
	}
	numbers := make([]float64, len(c.Dictionary)+1)
	numbers[0] = math.NaN()
	for i, v := range c.Dictionary {
		switch v := v.(type) {
		case int64:
			numbers[i+1] = float64(v)
		case float64:
			numbers[i+1] = v
		default:
			numbers[i+1] = math.NaN()
		}
	}
	for i := range c.rows {
		at := 0
		if c.encoding == codes {
			at = c.Code(i) + 1
		}
		to = append(to, numbers[at])
	}
	return to
}
