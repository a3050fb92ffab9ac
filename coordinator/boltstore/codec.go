package boltstore

import (
	"encoding/binary"
	"errors"
	"math"
	"time"
)

// errCorrupt is the error of decoding bytes that no encoder wrote.
var errCorrupt = errors.New("corrupt record")

func appendString[T ~string](b []byte, s T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// appendFloat writes the bits, so that a NaN keeps its payload.
func appendFloat(b []byte, v float64) []byte {
	return binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
}

// appendTime encodes an instant with nanosecond precision. The zero time is 0. Any other time is 1 + its nanoseconds, followed
// by the seconds since 1970.
func appendTime(b []byte, t time.Time) []byte {
	if t.IsZero() {
		return append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(t.Nanosecond())+1)
	return binary.AppendVarint(b, t.Unix())
}

// cursor is the unread part of what the append functions wrote. Each method returns a value and the part behind it. After malformed input
// all values are zero and the cursor is nil. A cursor is faster than a decoder, which matters to queries that read a million records.
type cursor []byte

func (c cursor) uvarint() (uint64, cursor) {
	if len(c) > 0 && c[0] < 0x80 { // most numbers are small
		return uint64(c[0]), c[1:]
	}
	return c.multiByteUvarint()
}

func (c cursor) multiByteUvarint() (v uint64, rest cursor) {
	v, n := binary.Uvarint(c)
	if n <= 0 {
		return 0, nil
	}
	return v, c[n:]
}

// skipVarints skips n numbers.
func (c cursor) skipVarints(n int) cursor {
	for ; n > 0; n-- {
		_, c = c.uvarint()
	}
	return c
}

// time reads what appendTime wrote.
func (c cursor) time() (time.Time, cursor) {
	ns, c := c.uvarint()
	if ns == 0 {
		return time.Time{}, c
	}
	sec, c := c.varint()
	if ns > 1e9 {
		return time.Time{}, nil
	}
	return time.Unix(sec, int64(ns-1)).UTC(), c
}

// varint reads a number as binary.AppendVarint writes it.
func (c cursor) varint() (int64, cursor) {
	v, c := c.uvarint()
	return int64(v>>1) ^ -int64(v&1), c
}

// sizedBytes returns bytes that are prefixed with their length, without copying them.
func (c cursor) sizedBytes() ([]byte, cursor) {
	if len(c) > 0 && c[0] < 0x80 && int(c[0]) < len(c) {
		return c[1 : 1+c[0]], c[1+c[0]:]
	}
	return c.longSizedBytes()
}

func (c cursor) longSizedBytes() ([]byte, cursor) {
	n, c := c.uvarint()
	if n > uint64(len(c)) {
		return nil, nil
	}
	return c[:n], c[n:]
}

// decoder decodes what the append functions wrote. After malformed input it returns zeros, and err is set.
type decoder struct {
	b   []byte
	err error
}

func (d *decoder) fail() {
	d.b, d.err = nil, errCorrupt
}

// bytes returns the next n bytes, not copied.
func (d *decoder) bytes(n uint64) []byte {
	if n > uint64(len(d.b)) {
		d.fail()
		return nil
	}
	out := d.b[:n]
	d.b = d.b[n:]
	return out
}

func (d *decoder) byte() byte {
	if b := d.bytes(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

func (d *decoder) bool() bool {
	b := d.byte()
	if b > 1 {
		d.fail()
	}
	return b == 1
}

// advanceTo continues where a cursor stopped.
func (d *decoder) advanceTo(c cursor) {
	d.b = c
	if c == nil {
		d.fail()
	}
}

func (d *decoder) uvarint() uint64 {
	v, c := cursor(d.b).uvarint()
	d.advanceTo(c)
	return v
}

func (d *decoder) varint() int64 {
	v, c := cursor(d.b).varint()
	d.advanceTo(c)
	return v
}

// elementCount returns the number of elements that follow. Each element takes at least one byte, so a number above the bytes left is malformed.
func (d *decoder) elementCount() int {
	n := d.uvarint()
	if n > uint64(len(d.b)) {
		d.fail()
		return 0
	}
	return int(n)
}

func (d *decoder) sizedBytes() []byte {
	b, c := cursor(d.b).sizedBytes()
	d.advanceTo(c)
	return b
}

func (d *decoder) string() string { return string(d.sizedBytes()) }

func (d *decoder) float() float64 {
	if b := d.bytes(8); len(b) == 8 {
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	}
	return 0
}

func (d *decoder) time() time.Time {
	t, c := cursor(d.b).time()
	d.advanceTo(c)
	return t
}

// checkFullyRead returns an error if the input was malformed or has bytes left over.
func (d *decoder) checkFullyRead() error {
	if d.err == nil && len(d.b) > 0 {
		d.fail()
	}
	return d.err
}
