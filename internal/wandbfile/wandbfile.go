// Package wandbfile reads the file that W&B's client writes for each run, wandb/…/run-ID.wandb.
package wandbfile

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// Record is a record of the file.
type Record struct {
	Kind  Kind
	Items []Item
	// Name and StartTime are the run's, in a record of the kind Run; Name is also a metric's.
	Name      string
	StartTime time.Time
	Code      int    // the run's exit code, in a record of the kind Exit
	Text      string // in a record of the kind Output
	// StepMetric is, in a record of the kind Metric, the metric whose values are the steps of the metric Name; empty for
	// none. If Name ends with *, it stands for all metrics that begin so.
	StepMetric string
	End        int64 // the offset in the file after the record
}

// Kind is the kind of a record.
type Kind int

// The kinds of records that are known here, by their number in W&B's protocol.
const (
	History Kind = 2  // a line of the history: what a call of wandb.log was given
	Summary Kind = 3  // what changes in the summary
	Config  Kind = 5  // what changes in the configuration
	Metric  Kind = 12 // what a call of define_metric was given
	Output  Kind = 13 // a piece of what the script printed
	Run     Kind = 17 // the run, and its configuration at the start
	Exit    Kind = 18
)

// Item is a value: a.b has the path a, b.
type Item struct {
	Path  []string
	Value []byte // JSON, in which Python writes NaN and infinities bare
}

// The file is a log in the form of LevelDB's: records in chunks, which do not cross the ends of blocks.
const (
	blockSize   = 32 << 10
	chunkHeader = 7 // checksum, length, kind
	fileHeader  = ":W&B\xe1\xbe\x00"
)

// The kinds of chunks.
const (
	wholeRecord = iota + 1
	firstOfRecord
	middleOfRecord
	lastOfRecord
)

// ForEachRecord calls fn with the records up to the first that is not whole: the run may have been killed.
func ForEachRecord(r io.Reader, fn func(Record) error) error { return ForEachRecordFrom(r, 0, fn) }

// ForEachRecordFrom is [ForEachRecord] for a reader that is at an offset of the file: 0, or the End of a record.
func ForEachRecordFrom(r io.Reader, at int64, fn func(Record) error) error {
	b := bufio.NewReaderSize(r, blockSize)
	head := make([]byte, chunkHeader)
	if at == 0 {
		if _, err := io.ReadFull(b, head); err != nil {
			return ignoreEOF(err) // nothing was written
		}
		if string(head) != fileHeader {
			return errors.New("not a W&B run file, or one of an unsupported version")
		}
		at = int64(len(fileHeader))
	}
	var record []byte
	for {
		if left := blockSize - at%blockSize; left < chunkHeader {
			n, _ := b.Discard(int(left)) // the next read returns the error
			at += int64(n)
		}
		if _, err := io.ReadFull(b, head); err != nil {
			return ignoreEOF(err)
		}
		data := make([]byte, binary.LittleEndian.Uint16(head[4:]))
		if _, err := io.ReadFull(b, data); err != nil {
			return ignoreEOF(err)
		}
		if crc32.Update(crc32.ChecksumIEEE(head[6:]), crc32.IEEETable, data) != binary.LittleEndian.Uint32(head) {
			return fmt.Errorf("damaged at byte %d; the rest is ignored", at)
		}
		at += int64(len(head) + len(data))
		kind := head[6]
		if kind == wholeRecord || kind == firstOfRecord {
			record = record[:0]
		}
		record = append(record, data...)
		if kind == wholeRecord || kind == lastOfRecord {
			parsed := parseRecord(record)
			parsed.End = at
			if err := fn(parsed); err != nil {
				return err
			}
		}
	}
}

// ignoreEOF returns nil for the end of a file, also amid a record: the run was killed.
func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}

// parseRecord reads the parts of a record that are known here.
func parseRecord(message []byte) (r Record) {
	eachField(message, func(field protowire.Number, value []byte, _ uint64) {
		switch kind := Kind(field); kind {
		case History, Summary, Config:
			r.Kind, r.Items = kind, parseItems(value)
		case Metric:
			r.Kind = kind
			eachField(value, func(field protowire.Number, value []byte, _ uint64) {
				switch field {
				case 1, 2: // a name, or a pattern
					r.Name = string(value)
				case 4:
					r.StepMetric = string(value)
				}
			})
		case Run:
			r.Kind = kind
			eachField(value, func(field protowire.Number, value []byte, _ uint64) {
				switch field {
				case 4: // the run's config
					r.Items = parseItems(value)
				case 8:
					r.Name = string(value)
				case 17:
					var at [3]int64 // seconds and nanoseconds have the numbers 1 and 2
					eachField(value, func(field protowire.Number, _ []byte, n uint64) {
						if field < 3 {
							at[field] = int64(n)
						}
					})
					r.StartTime = time.Unix(at[1], at[2])
				}
			})
		case Output:
			r.Kind = kind
			eachField(value, func(field protowire.Number, value []byte, _ uint64) {
				if field == 3 {
					r.Text = string(value)
				}
			})
		case Exit:
			r.Kind = kind
			eachField(value, func(field protowire.Number, _ []byte, n uint64) {
				if field == 1 {
					r.Code = int(int32(n))
				}
			})
		}
	})
	return r
}

// eachField calls fn with the fields of a protobuf message: with the bytes of a text or a message, or with the number.
func eachField(message []byte, fn func(field protowire.Number, value []byte, number uint64)) {
	for len(message) > 0 {
		field, kind, n := protowire.ConsumeField(message)
		if n < 0 {
			return // the checksum was right, so a later version of the client wrote the message
		}
		_, _, tag := protowire.ConsumeTag(message)
		switch kind {
		case protowire.BytesType:
			value, _ := protowire.ConsumeBytes(message[tag:])
			fn(field, value, 0)
		case protowire.VarintType:
			number, _ := protowire.ConsumeVarint(message[tag:])
			fn(field, nil, number)
		}
		message = message[n:]
	}
}

// parseItems returns the items of a record.
func parseItems(record []byte) (list []Item) {
	eachField(record, func(field protowire.Number, value []byte, _ uint64) {
		if field != 1 {
			return
		}
		var it Item
		eachField(value, func(field protowire.Number, value []byte, _ uint64) {
			switch field {
			case 1, 2: // old clients write the whole name into field 1, newer ones its parts into field 2
				if len(value) > 0 {
					it.Path = append(it.Path, string(value))
				}
			case 16:
				it.Value = slices.Clone(value)
			}
		})
		if len(it.Path) > 0 {
			list = append(list, it)
		}
	})
	return list
}
