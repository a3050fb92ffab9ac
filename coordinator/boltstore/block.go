package boltstore

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"time"

	"swath/sweeps"
)

// A block is a run of points of one series.
//
//	byte     version
//	uvarint  number of points
//	column   steps                               intcodec.go
//	column   times, milliseconds since 1970
//	byte     how a value becomes an integer:
//	           e < 64   value × 10^e    for values with few decimals: 0.6931
//	           64 + s   bits / 2^s      for values with few binary digits, such as
//	                                    former float32 values, and for all others
//	uvarint  number of exceptions: values that do not become an integer that way
//	         each: uvarint distance from the one before, 8 bytes
//	column   the other values' integers
//	column   from version 2: 1 for a partial point, 2 for a trial's result, 3 for a rewound point, 0 for any other
//	values   only in version 3: the fractional epochs, encoded like the values; -1 for a point without one,
//	         or -2 × its line epoch, which releases up to ba2a8d1e read as none
//
// Steps and values are restored bit for bit, also a NaN. Times are kept to the
// millisecond, rounded down.
const (
	blockVersion   = 1
	partialVersion = 2 // of blocks with a point that is not kindPlain
	epochVersion   = 3
	// maxBlockPoints is how many points a block may have; a decoder refuses more.
	maxBlockPoints = 4096
	// maxDecimals is the greatest e.
	maxDecimals = 18
	// byBits marks the encoding by bits; s is below 64.
	byBits = 64
)

// The values in the column that version 2 adds.
const (
	kindPlain   = 0
	kindPartial = 1
	kindResult  = 2
	kindRewound = 3
)

// point is a measurement as a block holds it. [sweeps.Point] describes the fields.
type point struct {
	step      int64
	ms        int64
	value     float64
	partial   bool
	isResult  bool // the trial's result
	rewound   bool
	hasEpoch  bool
	epoch     float64
	lineEpoch float64
}

func toBlockPoint(p sweeps.Point) point {
	return point{
		step: p.Step, ms: p.Time.UnixMilli(), value: p.Value, partial: p.Partial, isResult: p.Result, rewound: p.Rewound,
		hasEpoch: p.HasEpoch, epoch: p.Epoch, lineEpoch: p.LineEpoch,
	}
}

func (p point) toSweepsPoint(metric string) sweeps.Point {
	return sweeps.Point{
		Metric: metric, Step: p.step, Value: p.value, Time: time.UnixMilli(p.ms).UTC(), Partial: p.partial, Result: p.isResult, Rewound: p.rewound,
		HasEpoch: p.hasEpoch, Epoch: p.epoch, LineEpoch: p.lineEpoch,
	}
}

// blockEncoder encodes blocks and reuses its memory.
type blockEncoder struct {
	intEncoder
	ints       []int64
	best, next []byte // the shortest encoding of the values so far, and the one that is tried
}

// append encodes up to maxBlockPoints points.
func (e *blockEncoder) append(b []byte, points []point) []byte {
	hasKinds := slices.ContainsFunc(points, func(p point) bool { return p.partial || p.isResult || p.rewound })
	version := byte(blockVersion)
	if slices.ContainsFunc(points, func(p point) bool { return p.hasEpoch || p.lineEpoch > 0 }) {
		version = epochVersion
	} else if hasKinds {
		version = partialVersion
	}
	b = append(b, version)
	b = binary.AppendUvarint(b, uint64(len(points)))
	e.ints = e.ints[:0]
	for _, p := range points {
		e.ints = append(e.ints, p.step)
	}
	b = e.intEncoder.append(b, e.ints)
	e.ints = e.ints[:0]
	for _, p := range points {
		e.ints = append(e.ints, p.ms)
	}
	b = e.intEncoder.append(b, e.ints)
	b = e.appendValues(b, points)
	if version == blockVersion {
		return b
	}
	e.ints = e.ints[:0]
	for _, p := range points {
		kind := int64(kindPlain)
		if p.partial {
			kind = kindPartial
		} else if p.isResult {
			kind = kindResult
		} else if p.rewound {
			kind = kindRewound
		}
		e.ints = append(e.ints, kind)
	}
	b = e.intEncoder.append(b, e.ints)
	if version == partialVersion {
		return b
	}
	epochs := make([]point, len(points))
	for i, p := range points {
		epochs[i].value = min(-1, -2*p.lineEpoch)
		if p.hasEpoch {
			epochs[i].value = p.epoch
		}
	}
	return e.appendValues(b, epochs)
}

// appendValues encodes the values in each way that may suit them, and keeps the
// shortest.
func (e *blockEncoder) appendValues(b []byte, points []point) []byte {
	all, finite := commonTrailingZeroBits(points)
	e.best = e.appendValuesAs(e.best[:0], points, byBits+all)
	try := func(encoding byte) {
		e.next = e.appendValuesAs(e.next[:0], points, encoding)
		if len(e.next) < len(e.best) {
			e.best, e.next = e.next, e.best
		}
	}
	if finite > all {
		try(byBits + finite)
	}
	if exp, ok := decimalPlaces(points); ok {
		try(exp)
	}
	return append(b, e.best...)
}

// appendValuesAs encodes the values in one way.
func (e *blockEncoder) appendValuesAs(b []byte, points []point, encoding byte) []byte {
	b = append(b, encoding)
	e.ints = e.ints[:0]
	exceptions := 0
	for _, p := range points {
		if n, ok := encodeValue(p.value, encoding); ok {
			e.ints = append(e.ints, n)
		} else {
			exceptions++
		}
	}
	b = binary.AppendUvarint(b, uint64(exceptions))
	if exceptions > 0 {
		last := 0
		for i, p := range points {
			if _, ok := encodeValue(p.value, encoding); !ok {
				b = binary.AppendUvarint(b, uint64(i-last))
				b = appendFloat(b, p.value)
				last = i
			}
		}
	}
	return e.intEncoder.append(b, e.ints)
}

// decodeBlock appends a block's points. b must be exactly one block.
func decodeBlock(points []point, b []byte) ([]point, error) {
	d := &decoder{b: b}
	version := d.byte()
	if version < blockVersion || version > epochVersion {
		return nil, errCorrupt
	}
	n := d.uvarint()
	if d.err != nil || n > maxBlockPoints {
		return nil, errCorrupt
	}
	count := int(n)
	ints := make([]int64, 0, 3*count)
	ints = d.readInts(ints, count) // steps
	ints = d.readInts(ints, count) // times
	if d.err != nil || len(ints) != 2*count {
		return nil, errCorrupt
	}
	first := len(points)
	points = slices.Grow(points, count)[:first+count]
	block := points[first:]
	for i := range block {
		block[i] = point{step: ints[i], ms: ints[count+i]}
	}
	if !d.readValues(block, ints[2*count:]) {
		return nil, errCorrupt
	}
	if version >= partialVersion {
		kinds := d.readInts(nil, count)
		if len(kinds) != count {
			return nil, errCorrupt
		}
		for i, kind := range kinds {
			block[i].partial = kind != kindPlain && kind != kindResult && kind != kindRewound
			block[i].isResult = kind == kindResult
			block[i].rewound = kind == kindRewound
		}
	}
	if version >= epochVersion {
		epochs := make([]point, count)
		if !d.readValues(epochs, nil) {
			return nil, errCorrupt
		}
		for i, e := range epochs {
			if e.value >= 0 {
				block[i].hasEpoch, block[i].epoch = true, e.value
			} else if e.value < -1 {
				block[i].lineEpoch = e.value / -2
			}
		}
	}
	if d.checkFullyRead() != nil {
		return nil, errCorrupt
	}
	return points, nil
}

// readValues reads what appendValues wrote into the values of a block's points, and reports whether it is intact. scratch is an
// empty slice whose memory it may use.
func (d *decoder) readValues(block []point, scratch []int64) (intact bool) {
	encoding := d.byte()
	exceptions := d.uvarint()
	n := uint64(len(block))
	if d.err != nil || exceptions > n || !isValidEncoding(encoding) {
		return false
	}
	isException := make(map[int]bool, exceptions)
	position := uint64(0)
	for range exceptions {
		position += d.uvarint()
		if d.err != nil || position >= n || isException[int(position)] {
			return false
		}
		isException[int(position)] = true
		block[position].value = d.float()
	}
	values := d.readInts(scratch, len(block)-len(isException))
	if d.err != nil || len(values) != len(block)-len(isException) {
		return false
	}
	for i := range block {
		if !isException[i] {
			block[i].value = decodeValue(values[0], encoding)
			values = values[1:]
		}
	}
	return true
}

func isValidEncoding(encoding byte) bool {
	return encoding <= maxDecimals || (encoding >= byBits && encoding < 2*byBits)
}

// powers of ten; all of them are exact.
var pow10 = func() (p [maxDecimals + 1]float64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = p[i-1] * 10
	}
	return p
}()

const signBit = 1 << 63

// encodeValue returns the integer for a value. It is not ok if decodeValue would not restore
// exactly that value.
func encodeValue(v float64, encoding byte) (int64, bool) {
	if encoding >= byBits {
		b := math.Float64bits(v)
		shift := encoding - byBits
		magnitude := b &^ signBit
		if magnitude&(1<<shift-1) != 0 {
			return 0, false
		}
		n := int64(magnitude >> shift)
		if b&signBit != 0 {
			n = ^n // -0 is not 0
		}
		return n, true
	}
	// The division of two exact floats is rounded correctly. So it yields the float
	// nearest to the decimal number, as parsing the decimal digits does.
	f := math.RoundToEven(v * pow10[encoding])
	if !(math.Abs(f) < 1<<53) {
		return 0, false
	}
	n := int64(f)
	return n, math.Float64bits(float64(n)/pow10[encoding]) == math.Float64bits(v)
}

func decodeValue(n int64, encoding byte) float64 {
	if encoding >= byBits {
		shift := encoding - byBits
		if n < 0 {
			return math.Float64frombits(uint64(^n)<<shift | signBit)
		}
		return math.Float64frombits(uint64(n) << shift)
	}
	return float64(n) / pow10[encoding]
}

// commonTrailingZeroBits returns how many low bits are zero in all values, and in all finite values.
func commonTrailingZeroBits(points []point) (all, finite byte) {
	const limit = 52 // the mantissa
	low, lowFinite := limit, limit
	for _, p := range points {
		n := bits.TrailingZeros64(math.Float64bits(p.value))
		low = min(low, n)
		if !math.IsNaN(p.value) && !math.IsInf(p.value, 0) {
			lowFinite = min(lowFinite, n)
		}
	}
	return byte(low), byte(lowFinite)
}

// decimalPlaces returns how many decimals the values have. It is not ok if more than a
// quarter of a sample cannot be written with a few decimals.
func decimalPlaces(points []point) (exp byte, ok bool) {
	const sampleSize = 32
	stride := max(len(points)/sampleSize, 1)
	seen, fit := 0, 0
	for i := 0; i < len(points); i += stride {
		seen++
		// Most values have as many decimals as the ones before, so the search starts there.
		for e := exp; e <= maxDecimals; e++ {
			if _, ok := encodeValue(points[i].value, e); ok {
				exp = e
				fit++
				break
			}
		}
	}
	return exp, fit*4 >= seen*3
}
