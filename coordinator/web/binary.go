package web

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"unsafe"
)

// Columns of numbers are sent as they are in memory, because a page needs the columns of 10,000 trials within moments.
// All numbers are little-endian. The answer has three parts:
//
//   1. the length of the header, in 4 bytes,
//   2. a JSON header, padded with spaces so that the columns begin at a multiple of 8 bytes,
//   3. the columns, 8 bytes a number.

func writeBinaryColumns(w http.ResponseWriter, header any, columns ...[]float64) error {
	head, err := json.Marshal(header)
	if err != nil {
		return err
	}
	for (4+len(head))%8 != 0 {
		head = append(head, ' ')
	}
	size := 4 + len(head)
	for _, c := range columns {
		size += 8 * len(c)
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.Itoa(size)) // the page shows the progress of a large answer
	if _, err := w.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(head))), head...)); err != nil {
		return nil //nolint:nilerr // the reader has gone
	}
	for _, c := range columns {
		if _, err := w.Write(littleEndianBytes(c)); err != nil {
			return nil //nolint:nilerr // the reader has gone
		}
	}
	return nil
}

// littleEndianBytes returns the bytes of the numbers; where the machine is little-endian, without a copy.
func littleEndianBytes(numbers []float64) []byte {
	if len(numbers) == 0 {
		return nil
	}
	if binary.NativeEndian.Uint16([]byte{1, 0}) == 1 {
		return unsafe.Slice((*byte)(unsafe.Pointer(&numbers[0])), 8*len(numbers))
	}
	out := make([]byte, 0, 8*len(numbers))
	for _, n := range numbers {
		out = binary.LittleEndian.AppendUint64(out, math.Float64bits(n))
	}
	return out
}
