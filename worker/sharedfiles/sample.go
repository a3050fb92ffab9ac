package sharedfiles

import (
	"bytes"
	"hash/crc32"
	"os"
)

// sample has the checksums of some blocks of a file, so that a model of any size takes a few reads. The weights of two trials differ
// nearly everywhere, but their files may have equal sizes, and equal headers at both ends.
type sample []block

type block struct {
	offset int64
	size   int
	sum    uint32
	head   []byte // the content of the first block, with which a shorter file is compared
}

const blockSize = 4096

// sqliteHeader begins a database. Its writers take turns, so loggers such as MLflow share one on purpose.
var sqliteHeader = []byte("SQLite format 3\x00")

// readSample samples a file, and reports whether it differs from an earlier sample. A file that was only appended to does not, and
// neither does one whose writer has not yet reached the difference.
func readSample(path string, before sample, isModel bool) (now sample, differs bool) {
	open := os.Open
	if isModel {
		open = openModel
	}
	f, err := open(path)
	if err != nil {
		return before, false
	}
	defer func() { _ = f.Close() }() // opened for reading
	info, err := f.Stat()
	if err != nil {
		return before, false
	}
	buffer := make([]byte, blockSize)
	read := func(offset int64, size int) []byte {
		n, _ := f.ReadAt(buffer[:size], offset) // the file may end there
		return buffer[:n]
	}
	if bytes.Equal(read(0, len(sqliteHeader)), sqliteHeader) {
		return nil, false
	}
	for _, b := range before {
		data := read(b.offset, b.size)
		if len(data) == b.size {
			differs = differs || crc32.ChecksumIEEE(data) != b.sum
		} else if b.offset == 0 { // the file is shorter now
			differs = differs || !bytes.HasPrefix(b.head, data)
		}
	}

	// The new sample has the first block, those at doubling offsets, and the last one.
	add := func(offset int64) {
		data := read(offset, blockSize)
		b := block{offset: offset, size: len(data), sum: crc32.ChecksumIEEE(data)}
		if offset == 0 {
			b.head = bytes.Clone(data)
		}
		now = append(now, b)
	}
	for offset := int64(0); offset < info.Size(); offset = max(blockSize, 2*offset) {
		add(offset)
	}
	if info.Size() > blockSize {
		add(info.Size() - blockSize)
	}
	return now, differs
}
