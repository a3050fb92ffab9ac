package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
)

// The file columns begins with columnsMagic and the home's identity. Entries follow, which are only appended. An entry has
// a batch of trials, or marks earlier batches as stale. It has a checksum of its own and a checksum of its batch. So a file
// that a crash cut off is read up to its last complete entry.

const (
	columnsMagic = "swath columns 6\n"
	// columnsHeaderSize is where the first entry is.
	columnsHeaderSize = int64(len(columnsMagic)) + identitySize
	identitySize      = 32 // padded with zeros
	entrySize         = 1 + 4 + 4*8 + 2*4
)

// entryKind says what an entry is.
type entryKind uint8

// The kinds. The numbers are part of the file.
const (
	entryVoid    entryKind = iota + 1 // a batch that is being written, or was not kept
	entryBatch                        // a batch of the trials of some indices
	entryDropped                      // earlier batches that cover these indices are stale
	entryClosed                       // the file was closed after the transaction tx
	entrySynced                       // the same, and the file was synced before
)

// columnEntry precedes a batch, or stands alone.
type columnEntry struct {
	kind        entryKind
	sweepNumber uint32 // of the sweep
	from, to    int64  // the range of indices, without to
	tx          uint64 // the transaction of state.db that a batch was read in, or that changed its trials
	size        int64  // of the batch
	checksum    uint32 // its checksum
}

// crcTable is the polynomial of the checksums. CPUs have an instruction for it.
var crcTable = crc32.MakeTable(crc32.Castagnoli)

func (e columnEntry) encode() []byte {
	b := binary.LittleEndian.AppendUint32([]byte{byte(e.kind)}, e.sweepNumber)
	for _, v := range []uint64{uint64(e.from), uint64(e.to), e.tx, uint64(e.size)} {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	b = binary.LittleEndian.AppendUint32(b, e.checksum)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, crcTable))
}

// decodeEntry decodes an entry. It is not ok if the checksum is wrong.
func decodeEntry(b []byte) (e columnEntry, ok bool) {
	if len(b) < entrySize || crc32.Checksum(b[:entrySize-4], crcTable) != binary.LittleEndian.Uint32(b[entrySize-4:]) {
		return e, false
	}
	number := func(i int) uint64 { return binary.LittleEndian.Uint64(b[5+8*i:]) }
	return columnEntry{
		kind: entryKind(b[0]), sweepNumber: binary.LittleEndian.Uint32(b[1:]),
		from: int64(number(0)), to: int64(number(1)), tx: number(2), size: int64(number(3)), checksum: binary.LittleEndian.Uint32(b[37:]),
	}, true
}

// columnsHeader is what the file of a home begins with.
func columnsHeader(identity string) []byte {
	b := make([]byte, columnsHeaderSize)
	copy(b[copy(b, columnsMagic):], identity)
	return b
}

// readColumnFile calls fn with every entry and the offset behind it, where its batch begins. It returns the offset where
// the valid entries end: a crash may have cut off the rest.
func readColumnFile(f *os.File, identity string, fn func(e columnEntry, at int64)) (end int64, err error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	begin := make([]byte, columnsHeaderSize)
	if _, err := f.ReadAt(begin, 0); err != nil {
		return 0, err
	}
	if !bytes.Equal(begin, columnsHeader(identity)) {
		return 0, errStaleColumns
	}
	b := make([]byte, entrySize)
	for end = columnsHeaderSize; ; {
		if _, err := f.ReadAt(b, end); errors.Is(err, io.EOF) {
			return end, nil
		} else if err != nil {
			return 0, err
		}
		e, ok := decodeEntry(b)
		at := end + entrySize
		if !ok || e.size < 0 || e.size > info.Size()-at {
			return end, nil
		}
		fn(e, at)
		end = at + e.size
	}
}

// checksumBytes is the checksum of a batch.
func checksumBytes(b []byte) uint32 { return crc32.Checksum(b, crcTable) }

// checksumSection is the checksum of a part of the file.
func checksumSection(f io.ReaderAt, at, size int64) (uint32, error) {
	h := crc32.New(crcTable)
	n, err := io.CopyBuffer(h, io.NewSectionReader(f, at, size), make([]byte, min(size, 1<<18)))
	if err == nil && n != size {
		err = io.ErrUnexpectedEOF
	}
	return h.Sum32(), err
}

// errStaleColumns says that the columns do not match the home's records.
var errStaleColumns = errors.New("the columns do not match the records")
