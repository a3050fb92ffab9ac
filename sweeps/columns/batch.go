package columns

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Space is the namespace of a column's name.
type Space uint8

// The spaces. The numbers are part of the encoding.
const (
	Field    Space = iota // what every trial has, see the constants below
	Param                 // a parameter
	Last                  // the last value of a metric
	LastStep              // the step of the last value
	Min
	MinStep
	Max
	MaxStep
	Count  // how many points the metric has
	Series // a number computed from a metric's points; the name says which
	spaces
)

// The names of the fields. Times are in nanoseconds since 1970.
const (
	Index      = "index"
	Trial      = "trial"
	State      = "state"
	Attempts   = "attempts"
	Worker     = "worker"
	Started    = "started"
	Ended      = "ended"
	Class      = "class"
	Error      = "error"
	Code       = "code"
	GPU        = "gpu" // see [sweeps.Provenance.Devices]
	ReusedFrom = "reused_from"
	Origin     = "origin"   // see [sweeps.OriginKind.Text]
	Unranked   = "unranked" // see [sweeps.Unranked]
	Cause      = "cause"
	Parent     = "parent" // the trial that this one continues, in a search that promotes
	Tags       = "tags"   // with spaces between them; only Gather writes it
	Note       = "note"   // only Gather writes it
	Sweep      = "sweep"  // the sweep's name; only Gather writes it, for trials of several sweeps
)

// Key names a column.
type Key struct {
	Space Space
	Name  string
}

// Kinds is the set of kinds that the values of a parameter have.
type Kinds uint8

// The kinds.
const (
	Null Kinds = 1 << iota
	Bool
	Int
	Float
	Text
	List
	Group // an empty group
)

// Head describes a column without its values.
type Head struct {
	Key
	// Path is the path of a nested parameter: the names of its groups, then its own name. Nil for other columns.
	Path []string
	// Present is how many trials have a value.
	Present int
	// Distinct is how many different values there are. Columns without a dictionary do not count them: 2 then means
	// that the values may differ.
	Distinct int
	// First is the value of the first trial that has one: the JSON of a parameter, or a text.
	First string
	Kinds Kinds // of a parameter's values
	// AsLast says, for the least or greatest value of a metric or for its step, that it equals the last value or step
	// in every trial. The values are then not written again.
	AsLast bool

	encoding encoding
	width    uint8  // bytes of a value
	base     uint64 // of ints: added to each value; of floats with width 0: the bits of the one value
	offset   int64  // offset of the values from the beginning of the batch's values
	size     int64
}

// Constant returns the bits of the number that all trials have in a column of floats. same is false if they may differ.
func (h *Head) Constant() (bits uint64, same bool) {
	return h.base, h.encoding == floats && h.width == 0
}

// FirstValue parses First, the JSON of a parameter's value.
func (h *Head) FirstValue() any {
	v, _ := parseToken(h.First) // Builder wrote it
	return v
}

// encoding is how the values of a column are written.
type encoding uint8

const (
	codes  encoding = iota // a dictionary, then for each trial the position of its value in it plus 1
	floats                 // the bits of float64
	ints                   // differences from the base, see packInts
	texts                  // texts of one length, or the end offsets of all texts and then the texts
)

// Batch has the trials of a range of indices, by column.
type Batch struct {
	rows         int
	first, last  int64 // indices
	heads        []Head
	headIndex    map[Key]int
	values       io.ReaderAt
	valuesOffset int64 // offset in values at which the batch's values begin
	memory       []byte
}

// Rows is how many trials the batch has.
func (b *Batch) Rows() int { return b.rows }

// Range returns the least and the greatest index.
func (b *Batch) Range() (first, last int64) { return b.first, b.last }

// Indices returns the indices of the trials.
func (b *Batch) Indices() ([]int64, error) {
	c, err := b.Column(Key{Field, Index}, nil)
	if err != nil {
		return nil, err
	}
	list := make([]int64, b.rows)
	for i := range list {
		list[i] = b.first + int64(i)
		if c != nil {
			list[i], _ = c.Int(i)
		}
	}
	return list, nil
}

// Heads describes all columns, in the order in which the trials named them.
func (b *Batch) Heads() []Head { return b.heads }

// Head returns the head of a column; false if no trial has a value there.
func (b *Batch) Head(k Key) (Head, bool) {
	i, ok := b.headIndex[k]
	if !ok {
		return Head{}, false
	}
	return b.heads[i], true
}

// version is the first byte of an encoded batch.
const version = 1

// errCorrupt is the error for bytes that are no valid batch.
var errCorrupt = errors.New("corrupt columns")

// Open reads a batch that begins at an offset of r. It reads only the heads, and keeps r to read values later.
func Open(r io.ReaderAt, at int64) (*Batch, error) {
	var prefix [5]byte
	if _, err := r.ReadAt(prefix[:], at); err != nil {
		return nil, fmt.Errorf("read columns: %w", err)
	}
	size := binary.LittleEndian.Uint32(prefix[1:])
	if prefix[0] != version || size > 1<<28 {
		return nil, errCorrupt
	}
	head := make([]byte, size)
	if _, err := r.ReadAt(head, at+int64(len(prefix))); err != nil {
		return nil, fmt.Errorf("read columns: %w", err)
	}
	b := &Batch{values: r, valuesOffset: at + int64(len(prefix)) + int64(size)}
	return b, b.decodeHeads(head)
}

// OpenBytes reads a batch from memory, and keeps the slice.
func OpenBytes(p []byte) (*Batch, error) {
	b, err := Open(bytes.NewReader(p), 0)
	if err == nil {
		b.memory = p
	}
	return b, err
}

// Bytes returns the encoding of the batch, which must not be changed.
func (b *Batch) Bytes() ([]byte, error) {
	if b.memory != nil {
		return b.memory, nil
	}
	p := b.appendHeads(nil)
	from := len(p)
	p = append(p, make([]byte, b.size())...)
	if _, err := b.values.ReadAt(p[from:], b.valuesOffset); err != nil {
		return nil, fmt.Errorf("read columns: %w", err)
	}
	return p, nil
}

// size is the length of the encoded values.
func (b *Batch) size() int64 {
	var end int64
	for i := range b.heads {
		end = max(end, b.heads[i].offset+b.heads[i].size)
	}
	return end
}

// appendHeads appends the version, the length of the heads, and the heads.
func (b *Batch) appendHeads(p []byte) []byte {
	p = append(p, version, 0, 0, 0, 0)
	from := len(p)
	p = binary.AppendUvarint(p, uint64(b.rows))
	p = binary.AppendVarint(p, b.first)
	p = binary.AppendVarint(p, b.last)
	p = binary.AppendUvarint(p, uint64(len(b.heads)))
	for i := range b.heads {
		h := &b.heads[i]
		flags := byte(h.encoding)
		if h.AsLast {
			flags |= 1 << 7
		}
		p = append(p, byte(h.Space), flags, h.width, byte(h.Kinds))
		p = appendText(p, h.Name)
		p = binary.AppendUvarint(p, uint64(len(h.Path)))
		for _, name := range h.Path {
			p = appendText(p, name)
		}
		p = binary.AppendUvarint(p, uint64(h.Present))
		p = binary.AppendUvarint(p, uint64(h.Distinct))
		p = appendText(p, h.First)
		p = binary.LittleEndian.AppendUint64(p, h.base)
		p = binary.AppendUvarint(p, uint64(h.offset))
		p = binary.AppendUvarint(p, uint64(h.size))
	}
	binary.LittleEndian.PutUint32(p[from-4:], uint32(len(p)-from))
	return p
}

func appendText(p []byte, s string) []byte {
	return append(binary.AppendUvarint(p, uint64(len(s))), s...)
}

// decodeHeads reads what appendHeads wrote after the length.
func (b *Batch) decodeHeads(p []byte) error {
	d := decoder{p: p}
	b.rows = int(d.uvarint())
	b.first = d.varint()
	b.last = d.varint()
	n := d.uvarint()
	if n > uint64(len(p)) || b.rows < 0 || b.rows > 1<<28 {
		return errCorrupt
	}
	b.heads, b.headIndex = make([]Head, n), make(map[Key]int, n)
	for i := range b.heads {
		h := &b.heads[i]
		fixed := d.bytes(4)
		if fixed == nil {
			return errCorrupt
		}
		h.Space = Space(fixed[0])
		h.encoding = encoding(fixed[1] & 0x7f)
		h.width = fixed[2]
		h.Kinds = Kinds(fixed[3])
		h.AsLast = fixed[1]&(1<<7) != 0
		h.Name = d.text()
		for range min(d.uvarint(), uint64(len(p))) {
			h.Path = append(h.Path, d.text())
		}
		h.Present = int(d.uvarint())
		h.Distinct = int(d.uvarint())
		h.First = d.text()
		if base := d.bytes(8); base != nil {
			h.base = binary.LittleEndian.Uint64(base)
		}
		h.offset, h.size = int64(d.uvarint()), int64(d.uvarint())
		if d.failed || h.offset < 0 || h.size < 0 || h.size > 1<<32 || h.encoding > texts || h.Space >= spaces {
			return errCorrupt
		}
		b.headIndex[h.Key] = i
	}
	return nil
}

// decoder reads the parts of a head. After the first error it returns zeros.
type decoder struct {
	p      []byte
	failed bool
}

func (d *decoder) bytes(n uint64) []byte {
	if n > uint64(len(d.p)) {
		d.p, d.failed = nil, true
		return nil
	}
	out := d.p[:n]
	d.p = d.p[n:]
	return out
}

func (d *decoder) text() string { return string(d.bytes(d.uvarint())) }

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.p)
	if n <= 0 {
		d.p, d.failed = nil, true
		return 0
	}
	d.p = d.p[n:]
	return v
}

func (d *decoder) varint() int64 {
	v, n := binary.Varint(d.p)
	if n <= 0 {
		d.p, d.failed = nil, true
		return 0
	}
	d.p = d.p[n:]
	return v
}
