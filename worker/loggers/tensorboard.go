package loggers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"swath/trainer/protocol"
)

// An event file is a TFRecord file. A record is its length (8 bytes), the length's checksum (4), the event, and
// the event's checksum (4).
const (
	recordHead = 12
	recordTail = 4
	// maxEvent is the size above which an event is skipped: it has images.
	maxEvent = 16 << 20
	// maxRead is how much is read at once, unless a single event is larger.
	maxRead = 1 << 20
)

// errDamaged says that the rest of a file cannot be read.
var errDamaged = errors.New("the event file is damaged")

var tensorBoardClient = client{tool: "tensorboard", title: "TensorBoard", read: (*file).readEvents}

// readEvents returns the next scalars in an event file, and the offset behind them.
func (f *file) readEvents() ([]loggedValue, int64, error) {
	return f.readIfGrown(func(opened *os.File) (values []loggedValue, next int64, err error) {
		scalars, next, err := readScalars(opened, f.Offset)
		for _, p := range scalars {
			values = append(values, loggedValue{p, filepath.Dir(f.Path)})
		}
		return values, next, err
	})
}

// readScalars returns the scalars in a piece of an event file, from an offset on, and the offset after the piece.
// The last event may be incomplete, as it is still being written. An unchanged offset means that there is nothing
// new.
func readScalars(f *os.File, offset int64) (scalars []protocol.Point, next int64, err error) {
	st, err := f.Stat()
	if err != nil || st.Size() <= offset {
		return nil, offset, err
	}
	piece := make([]byte, min(maxRead, st.Size()-offset))
	if _, err := f.ReadAt(piece, offset); err != nil {
		return nil, offset, err
	}
	next = offset
	for len(piece) >= recordHead {
		eventSize := binary.LittleEndian.Uint64(piece)
		if binary.LittleEndian.Uint32(piece[8:]) != checksum(piece[:8]) || eventSize > math.MaxInt32 {
			return scalars, next, fmt.Errorf("%w at byte %d", errDamaged, next)
		}
		recordSize := recordHead + int64(eventSize) + recordTail
		if int64(len(piece)) < recordSize {
			if next > offset {
				break // the next piece begins with it
			}
			if st.Size() < offset+recordSize { // it is still being written
				return nil, offset, nil
			}
			if eventSize > maxEvent {
				return nil, offset + recordSize, nil
			}
			piece = make([]byte, recordSize)
			if _, err := f.ReadAt(piece, offset); err != nil {
				return nil, offset, err
			}
		}
		scalars = appendScalars(scalars, piece[recordHead:recordSize-recordTail])
		piece = piece[recordSize:]
		next += recordSize
	}
	return scalars, next, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum is the masked CRC of record files.
func checksum(b []byte) uint32 {
	c := crc32.Checksum(b, castagnoli)
	return (c>>15 | c<<17) + 0xa282ead8
}

// forEachProtoField calls f with each field of a protobuf message. value has the bytes of a length-delimited field, and number
// the value of any other. Bytes that are no message end the loop.
func forEachProtoField(message []byte, f func(field protowire.Number, value []byte, number uint64)) {
	for len(message) > 0 {
		field, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return
		}
		message = message[n:]
		var value []byte
		var number uint64
		switch kind {
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(message)
		case protowire.Fixed64Type:
			number, n = protowire.ConsumeFixed64(message)
		case protowire.Fixed32Type:
			var short uint32
			short, n = protowire.ConsumeFixed32(message)
			number = uint64(short)
		case protowire.BytesType:
			value, n = protowire.ConsumeBytes(message)
		default:
			return
		}
		if n < 0 {
			return
		}
		message = message[n:]
		f(field, value, number)
	}
}

// appendScalars appends the scalars of an event.
func appendScalars(list []protocol.Point, event []byte) []protocol.Point {
	var at time.Time
	var step int64
	var summary []byte
	forEachProtoField(event, func(field protowire.Number, value []byte, number uint64) {
		switch field {
		case 1: // Event.wall_time
			seconds, part := math.Modf(math.Float64frombits(number))
			at = time.Unix(int64(seconds), int64(part*1e9))
		case 2: // Event.step
			step = int64(number)
		case 5: // Event.summary
			summary = value
		}
	})
	forEachProtoField(summary, func(_ protowire.Number, value []byte, _ uint64) {
		p := protocol.Point{Step: step, Time: at}
		isScalar := false
		forEachProtoField(value, func(field protowire.Number, value []byte, number uint64) {
			switch field {
			case 1: // Summary.Value.tag
				p.Metric = string(value)
			case 2: // Summary.Value.simple_value
				p.Value, isScalar = shortestFloat64(uint32(number)), true
			case 8: // Summary.Value.tensor
				p.Value, isScalar = parseScalarTensor(value)
			}
		})
		if isScalar && p.Metric != "" && len(p.Metric) <= protocol.MaxName && !strings.HasPrefix(p.Metric, "_hparams_/") {
			list = append(list, p)
		}
	})
	return list
}

// shortestFloat64 returns a float32 as the float64 with the same shortest text: 0.31, and not 0.3100000023841858.
func shortestFloat64(bits uint32) float64 {
	v := math.Float32frombits(bits)
	long, err := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64)
	if err != nil {
		return float64(v)
	}
	return long
}

// The types of a tensor's numbers.
const (
	typeFloat  = 1
	typeDouble = 2
	typeInt32  = 3
	typeInt64  = 9
)

// parseScalarTensor returns the number in a tensor without dimensions. TensorFlow 2 and Keras record scalars as such
// tensors.
func parseScalarTensor(tensor []byte) (v float64, ok bool) {
	var dataType uint64
	var hasDimensions bool
	var content []byte
	forEachProtoField(tensor, func(field protowire.Number, value []byte, number uint64) {
		switch field {
		case 1: // dtype
			dataType = number
		case 2: // tensor_shape
			hasDimensions = len(value) > 0
		case 4: // the number as it is in memory
			content = value
		case 5, 6: // floats and doubles, packed or not
			content = value
			if value == nil {
				content = binary.LittleEndian.AppendUint64(nil, number)
			}
		case 7, 10: // integers
			if value != nil {
				number, _ = protowire.ConsumeVarint(value)
			}
			content = binary.LittleEndian.AppendUint64(nil, number)
		}
	})
	size := map[uint64]int{typeFloat: 4, typeInt32: 4, typeDouble: 8, typeInt64: 8}[dataType]
	if hasDimensions || size == 0 {
		return 0, false
	}
	if len(content) < size {
		return 0, len(content) == 0 // a zero may be left out
	}
	switch dataType {
	case typeFloat:
		return shortestFloat64(binary.LittleEndian.Uint32(content)), true
	case typeDouble:
		return math.Float64frombits(binary.LittleEndian.Uint64(content)), true
	case typeInt32:
		return float64(int32(binary.LittleEndian.Uint32(content))), true
	default:
		return float64(int64(binary.LittleEndian.Uint64(content))), true
	}
}
