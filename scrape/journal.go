package scrape

import (
	"bufio"
	"bytes"
	"compress/flate"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sort"
)

// journal is the list of a stream's line results, numbered from 0. The latest ones are in memory, so most trials never have its file.
//
// The file is a sequence of blocks, each a line of JSON with the parser's state, followed by the compressed line results. After a crash, a
// parser continues behind the last complete block. The file is not synced: a crash of the machine also ends the attempt.
type journal struct {
	path             string
	blocks           []block
	recent           []lineResult // those after the blocks
	size             int          // about how many bytes they take
	count            int          // of all line results
	first            int          // the number of the first line result since the stream was truncated
	lastBlockResults []lineResult // those of the last block, which readers that keep up need next; nil after a restart
}

// block describes a part of the file.
type block struct {
	Bytes  int64     `json:"bytes"`
	Count  int       `json:"count"` // of the line results up to its end
	First  int       `json:"first,omitempty"`
	Offset int64     `json:"offset"` // in the stream, up to which it was parsed
	Page   scanState `json:"page"`

	end           int64  // in the file
	unwrittenData []byte // its header and content, until they are written
}

const (
	blockSize = 1 << 20
	valueSize = 256 // about how much memory a value or a line result takes without its line
)

func (j *journal) add(f lineResult) {
	j.recent = append(j.recent, f)
	j.count++
	if f.Restarted {
		j.first = j.count
	}
	j.size += valueSize * (1 + len(f.values))
	if len(f.values) > 0 {
		j.size += len(f.values[0].Line)
	}
}

func (j *journal) isFull() bool       { return j.size >= blockSize }
func (j *journal) wasTruncated() bool { return j.first > 0 }

// blockBefore returns the block before the one with an index; a zero block for none.
func (j *journal) blockBefore(index int) block {
	if index == 0 {
		return block{}
	}
	return j.blocks[index-1]
}

// seek returns the number of a line result that is not after the first one at an offset.
func (j *journal) seek(offset int64) int {
	i := sort.Search(len(j.blocks), func(i int) bool { return j.blocks[i].First == j.first && j.blocks[i].Offset > offset })
	return max(j.blockBefore(i).Count, j.first)
}

// resultsFrom returns the line results from the one with a number to the end of its block.
func (j *journal) resultsFrom(number int) ([]lineResult, error) {
	i := sort.Search(len(j.blocks), func(i int) bool { return j.blocks[i].Count > number })
	skipped := number - j.blockBefore(i).Count
	switch {
	case i == len(j.blocks):
		return slices.Clip(j.recent[skipped:]), nil
	case i == len(j.blocks)-1 && j.lastBlockResults != nil:
		return j.lastBlockResults[skipped:], nil
	}
	found, err := j.readBlock(j.blocks[i])
	if err != nil {
		return nil, fmt.Errorf("read the parsed values in %s: %w", j.path, err)
	}
	return found[skipped:], nil
}

// flushBlock makes a block of the recent line results, and writes all blocks that are not on disk yet.
func (j *journal) flushBlock(offset int64, state scanState) error {
	content, err := encodeLineResults(j.recent)
	if err != nil {
		return err
	}
	b := block{Bytes: int64(len(content)), Count: j.count, First: j.first, Offset: offset, Page: state}
	header, err := json.Marshal(b)
	if err != nil {
		return err
	}
	b.unwrittenData = slices.Concat(header, []byte("\n"), content)
	b.Page = scanState{}
	b.end = j.blockBefore(len(j.blocks)).end + int64(len(b.unwrittenData))
	j.blocks = append(j.blocks, b)
	j.lastBlockResults = j.recent
	j.recent = nil
	j.size = 0

	f, err := os.OpenFile(j.path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	for i := 0; i < len(j.blocks) && err == nil; i++ {
		if _, err = f.WriteAt(j.blocks[i].unwrittenData, j.blockBefore(i).end); err == nil {
			j.blocks[i].unwrittenData = nil
		}
	}
	return errors.Join(err, f.Close())
}

// load lists the blocks of the file, if there is one, and returns the last.
func (j *journal) load() (last block, err error) {
	f, err := os.OpenFile(j.path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return last, nil
	} else if err != nil {
		return last, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	j.blocks = nil
	for r := bufio.NewReader(f); ; {
		var b block
		header, err := r.ReadBytes('\n')
		if err == nil && json.Unmarshal(header, &b) != nil {
			err = io.EOF
		}
		if err == nil {
			_, err = r.Discard(int(b.Bytes))
		}
		if errors.Is(err, io.EOF) { // a crash may have cut the last block
			return last, f.Truncate(last.end)
		} else if err != nil {
			return last, err
		}
		b.end = last.end + int64(len(header)) + b.Bytes
		j.blocks = append(j.blocks, b)
		j.count = b.Count
		j.first = b.First
		last = b
	}
}

func (j *journal) readBlock(b block) ([]lineResult, error) {
	if b.unwrittenData != nil {
		return decodeLineResults(bytes.NewReader(b.unwrittenData[int64(len(b.unwrittenData))-b.Bytes:]))
	}
	f, err := os.Open(j.path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened for reading
	return decodeLineResults(io.NewSectionReader(f, b.end-b.Bytes, b.Bytes))
}

// storedFinding and storedValue add the unexported fields, which gob leaves out. A newer worker may adopt the attempt, so the exported
// field names of all stored types, and the order of the flags, must not change.
type storedFinding struct {
	Finding lineResult
	Values  []storedValue
}

type storedValue struct {
	Value    Value
	SameLine bool // as the previous value
	Flags    uint
	Path     []string
	Rivals   [][]string
	Entry    *recordIdentity
	Stage    stage
}

func (v *Value) flags() [12]*bool {
	return [...]*bool{&v.hasLooseLabel, &v.keepsLast, &v.isAveraged, &v.hasKindWord, &v.isFromPattern, &v.isRenamed, &v.onBar, &v.isGuess, &v.restarts, &v.reorders, &v.mayBeDeferred, &v.isOnFoldCurve}
}

func encodeLineResults(found []lineResult) ([]byte, error) {
	stored := make([]storedFinding, len(found))
	for i, f := range found {
		stored[i].Finding = f
		for k, v := range f.values {
			s := storedValue{Value: v, Path: v.path, Rivals: v.rivals, Entry: v.entry, Stage: v.stage}
			s.SameLine = k > 0 && v.Line == f.values[k-1].Line
			if s.SameLine {
				s.Value.Line = ""
			}
			for bit, flag := range v.flags() {
				if *flag {
					s.Flags |= 1 << bit
				}
			}
			stored[i].Values = append(stored[i].Values, s)
		}
	}
	var content bytes.Buffer
	w, err := flate.NewWriter(&content, flate.BestSpeed)
	if err == nil {
		err = errors.Join(gob.NewEncoder(w).Encode(stored), w.Close())
	}
	return content.Bytes(), err
}

func decodeLineResults(r io.Reader) ([]lineResult, error) {
	var stored []storedFinding
	if err := gob.NewDecoder(flate.NewReader(r)).Decode(&stored); err != nil {
		return nil, err
	}
	found := make([]lineResult, len(stored))
	for i, f := range stored {
		values := make([]Value, len(f.Values))
		for k, s := range f.Values {
			v := &values[k]
			*v = s.Value
			v.path = s.Path
			v.rivals = s.Rivals
			v.entry = s.Entry
			v.stage = s.Stage
			if s.SameLine {
				v.Line = values[k-1].Line
			}
			for bit, flag := range v.flags() {
				*flag = s.Flags&(1<<bit) != 0
			}
		}
		found[i] = f.Finding
		found[i].values = values
	}
	return found, nil
}
