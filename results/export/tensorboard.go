package export

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"swath/results"
	"swath/sweeps"
)

// The numbers of fields in TensorBoard's protobuf messages, each named after its message and field.
const (
	eventWallTime       = 1
	eventStep           = 2
	eventFileVersion    = 3
	eventSummary        = 5
	valueSimpleValue    = 2
	valueMetadata       = 9
	hparamsSessionStart = 3
	hparamsSessionEnd   = 4
)

// TensorBoard writes a directory for each trial, with the points of its metrics and, for the tab HPARAMS, its
// parameters.
func TensorBoard(s *Source, dir string) (n Count, err error) {
	fields, err := s.fields()
	if err != nil {
		return n, err
	}
	params := results.ParamColumns(fields)
	digits := len(strconv.FormatInt(max(0, s.Next-1), 10)) // so that names sort in order of index
	err = s.forEachTrialWithPoints(func(t *sweeps.Trial, at results.Cursor, points pointSeq) error {
		n.Trials++
		trialDir := filepath.Join(dir, fmt.Sprintf("%0*d", digits, t.Index))
		if err := os.MkdirAll(trialDir, 0o755); err != nil {
			return fmt.Errorf("cannot create the directory of trial %d: %w", t.Index, err)
		}
		return writeFileAtomically(filepath.Join(trialDir, "events.out.tfevents.swath"), func(w io.Writer) error {
			log := eventLog{w: w}
			log.writeEvent(t.Started, 0, eventFileVersion, []byte("brain.Event:2"))
			log.writeHParams(t.Started, "session_start_info", hparamsSessionStart, encodeSessionStart(t, at, params))
			for p := range points {
				n.Points++
				log.writeEvent(p.Time, p.Step, eventSummary, encodeSummary(p.Metric, appendField(nil, valueSimpleValue, float32(p.Value))))
			}
			log.writeHParams(t.Ended, "session_end_info", hparamsSessionEnd, encodeSessionEnd(t))
			return log.err
		})
	})
	return n, err
}

// eventLog writes events as TensorFlow does: each with its length and checksums.
type eventLog struct {
	w   io.Writer
	buf []byte
	err error
}

// writeEvent writes an event with one field beside time and step.
func (l *eventLog) writeEvent(at time.Time, step int64, number protowire.Number, content []byte) {
	const headerSize = 12 // the length in 8 bytes, and its checksum
	b := append(l.buf[:0], make([]byte, headerSize)...)
	b = appendField(b, eventWallTime, unixSeconds(at))
	b = appendField(b, eventStep, step)
	b = appendField(b, number, content)
	size := len(b) - headerSize
	binary.LittleEndian.PutUint64(b, uint64(size))
	binary.LittleEndian.PutUint32(b[8:], checksum(b[:8]))
	b = binary.LittleEndian.AppendUint32(b, checksum(b[headerSize:]))
	l.buf = b
	if l.err == nil {
		_, l.err = l.w.Write(b)
	}
}

// castagnoli is the polynomial of TensorFlow's checksums.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum is the masked CRC of TensorFlow's record files.
func checksum(b []byte) uint32 {
	c := crc32.Checksum(b, castagnoli)
	return (c>>15 | c<<17) + 0xa282ead8
}

// writeHParams writes data for TensorBoard's plugin hparams. kind is the number of a field in HParamsPluginData.
func (l *eventLog) writeHParams(at time.Time, tag string, kind protowire.Number, content []byte) {
	plugin := appendField(appendField(nil, 1, "hparams"), 2, appendField(nil, kind, content))
	l.writeEvent(at, 0, eventSummary, encodeSummary("_hparams_/"+tag, appendField(nil, valueMetadata, appendField(nil, 1, plugin))))
}

// encodeSummary encodes a Summary with one value: a tag, and further fields that are already encoded.
func encodeSummary(tag string, more []byte) []byte {
	return appendField(nil, 1, append(appendField(nil, 1, tag), more...))
}

// encodeSessionStart encodes a SessionStartInfo. The columns give a parameter the same type in all trials. If it were
// text in one trial and a number in another, TensorBoard would hide trials.
func encodeSessionStart(t *sweeps.Trial, at results.Cursor, params []results.Column) (b []byte) {
	for _, c := range params {
		var v []byte // a google.protobuf.Value
		switch x := c.Value(at).(type) {
		case nil:
			continue
		case bool:
			v = appendField(nil, 4, x)
		case int64:
			v = appendField(nil, 2, float64(x))
		case float64:
			v = appendField(nil, 2, x)
		case string:
			v = appendField(nil, 3, x)
		}
		b = appendField(b, 1, appendField(appendField(nil, 1, c.Name()), 2, v))
	}
	return appendField(b, 5, unixSeconds(t.Started))
}

// encodeSessionEnd encodes a SessionEndInfo.
func encodeSessionEnd(t *sweeps.Trial) []byte {
	status := map[sweeps.TrialState]int64{sweeps.TrialFinished: 1, sweeps.TrialFailed: 2, sweeps.TrialRunning: 3}[t.State]
	return appendField(appendField(nil, 1, status), 2, unixSeconds(t.Ended))
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMicro()) / 1e6
}

// appendField appends a field of a protobuf message, encoded by its type.
func appendField[T bool | int64 | float32 | float64 | string | []byte](b []byte, number protowire.Number, v T) []byte {
	switch v := any(v).(type) {
	case bool:
		return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), protowire.EncodeBool(v))
	case int64:
		return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), uint64(v))
	case float32:
		return protowire.AppendFixed32(protowire.AppendTag(b, number, protowire.Fixed32Type), math.Float32bits(v))
	case float64:
		return protowire.AppendFixed64(protowire.AppendTag(b, number, protowire.Fixed64Type), math.Float64bits(v))
	case string:
		return protowire.AppendString(protowire.AppendTag(b, number, protowire.BytesType), v)
	case []byte:
		return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), v)
	}
	return b
}
