package boltstore

import (
	"encoding/binary"
	"fmt"

	"swath/sweeps"
)

const (
	// fullBlockPoints is how many points a full block has; such a block never changes again.
	// Smaller blocks compress poorly. Larger ones make each small append copy a long tail.
	fullBlockPoints = 1024
	// smallBlockPoints is the size below which the last block of a tail is encoded again,
	// together with appended points. A larger one is left as it is.
	smallBlockPoints = 128
	// chunkBlocks is how many full blocks a chunk has. A page of the file holds a few
	// chunks or a part of one; larger chunks leave less of the page empty.
	chunkBlocks = 4
	// seriesVersion is the first byte of a series' record.
	seriesVersion = 1
)

// series is the record of one metric of one attempt.
//
//	byte     version
//	string   the metric's name
//	summary  of all points                       record.go
//	uvarint  number of full blocks, which are in chunks
//	rest     the tail: the later points, fewer than fullBlockPoints, in blocks
//
// Most series are short, and are this one record. An append to a long series rewrites no
// more than its tail. Each block of a tail or a chunk is prefixed with its length in bytes.
type series struct {
	name       string
	summary    sweeps.Summary
	fullBlocks uint32
	tail       []byte // read-only: it may be in the file's memory map
}

func (s *series) appendEncoded(b []byte) []byte {
	b = append(b, seriesVersion)
	b = appendString(b, s.name)
	b = appendSummary(b, s.summary)
	b = binary.AppendUvarint(b, uint64(s.fullBlocks))
	return append(b, s.tail...)
}

// decodeSeries reads a record; the tail is not copied.
func decodeSeries(b []byte) (*series, error) {
	d := &decoder{b: b}
	if v := d.byte(); v != seriesVersion {
		return nil, fmt.Errorf("%w: version %d of a series", errCorrupt, v)
	}
	s := &series{name: d.string(), summary: d.summary()}
	full := d.uvarint()
	if d.err != nil || full > 1<<32-1 {
		return nil, errCorrupt
	}
	s.fullBlocks = uint32(full)
	s.tail = d.b
	return s, nil
}

// appendBlock appends a block to a tail or a chunk.
func appendBlock(b, block []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(block))), block...)
}

// splitBlocks returns the blocks of a tail or of a chunk, not copied.
func splitBlocks(b []byte) ([][]byte, error) {
	var blocks [][]byte
	d := &decoder{b: b}
	for len(d.b) > 0 {
		blocks = append(blocks, d.sizedBytes())
	}
	return blocks, d.err
}

// decodeBlocks returns the points of blocks.
func decodeBlocks(blocks [][]byte) (points []point, err error) {
	for _, b := range blocks {
		if points, err = decodeBlock(points, b); err != nil {
			return nil, err
		}
	}
	return points, nil
}

// blockPointCount returns how many points a block has.
func blockPointCount(b []byte) (int, error) {
	d := &decoder{b: b}
	d.byte()
	n := d.uvarint()
	if d.err != nil || n > maxBlockPoints {
		return 0, errCorrupt
	}
	return int(n), nil
}

// addPoints appends points to the series. It calls seal for each block that became full,
// with the block's number.
func (s *series) addPoints(e *blockEncoder, points []point, seal func(number uint32, block []byte) error) error {
	blocks, err := splitBlocks(s.tail)
	if err != nil {
		return err
	}
	total := len(points)
	lastBlockPoints := 0
	for _, b := range blocks {
		if lastBlockPoints, err = blockPointCount(b); err != nil {
			return err
		}
		total += lastBlockPoints
	}
	// Blocks are left as they are, except a small last one. If there are points for a
	// full block, all are encoded again.
	keptBlocks := len(blocks)
	switch {
	case total >= fullBlockPoints:
		keptBlocks = 0
	case keptBlocks > 0 && lastBlockPoints < smallBlockPoints:
		keptBlocks--
	}
	old, err := decodeBlocks(blocks[keptBlocks:])
	if err != nil {
		return err
	}
	points = append(old, points...)
	if total >= fullBlockPoints {
		for ; len(points) >= fullBlockPoints; points = points[fullBlockPoints:] {
			if err := seal(s.fullBlocks, e.append(nil, points[:fullBlockPoints])); err != nil {
				return err
			}
			s.fullBlocks++
		}
	}
	tail := make([]byte, 0, len(s.tail)+16*len(points))
	for _, b := range blocks[:keptBlocks] {
		tail = appendBlock(tail, b)
	}
	if len(points) > 0 {
		tail = appendBlock(tail, e.append(nil, points))
	}
	s.tail = tail
	return nil
}
