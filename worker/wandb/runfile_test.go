package wandb

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// The form of the file.
const (
	blockSize   = 32 << 10
	chunkHeader = 7
	fileHeader  = ":W&B\xe1\xbe\x00"
)

const (
	wholeRecord = iota + 1
	firstOfRecord
	middleOfRecord
	lastOfRecord
)

// logOf returns a run's file as W&B's client writes it.
func logOf(records ...[]byte) []byte {
	b := []byte(fileHeader)
	for _, record := range records {
		for first := true; first || len(record) > 0; first = false {
			left := blockSize - len(b)%blockSize
			if left < chunkHeader {
				b = append(b, make([]byte, left)...)
				left = blockSize
			}
			n := min(len(record), left-chunkHeader)
			kind := byte(middleOfRecord)
			switch whole := n == len(record); {
			case first && whole:
				kind = wholeRecord
			case first:
				kind = firstOfRecord
			case whole:
				kind = lastOfRecord
			}
			chunk := append([]byte{kind}, record[:n]...)
			b = binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(chunk))
			b = binary.LittleEndian.AppendUint16(b, uint16(n))
			b = append(b, chunk...)
			record = record[n:]
		}
	}
	return b
}

// recordOf returns a record of names and their values: 2 is the history, 3 the summary.
func recordOf(field protowire.Number, namesAndValues ...string) []byte {
	var items []byte
	for i := 0; i < len(namesAndValues); i += 2 {
		var it []byte
		for part := range strings.SplitSeq(namesAndValues[i], "/") {
			it = protowire.AppendString(protowire.AppendTag(it, 2, protowire.BytesType), part)
		}
		it = protowire.AppendString(protowire.AppendTag(it, 16, protowire.BytesType), namesAndValues[i+1])
		items = protowire.AppendBytes(protowire.AppendTag(items, 1, protowire.BytesType), it)
	}
	number := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), 7) // of the record
	return protowire.AppendBytes(protowire.AppendTag(number, field, protowire.BytesType), items)
}

func TestOfflineRunIsRead(t *testing.T) {
	dir := t.TempDir()
	runDir := filepath.Join(dir, "wandb", "offline-run-1-a")
	if err := os.MkdirAll(runDir, 0o755); err != nil {
		t.Fatal(err)
	}
	long := `"` + strings.Repeat("x", 3*blockSize) + `"`
	records := [][]byte{
		recordOf(2, "_step", "0", "_timestamp", "1766000000.5", "loss", "0.5", "val/acc", "NaN", "h/_type", `"image-file"`, "h/width", "5"),
		recordOf(2, "_step", "1", "text", long, "loss", "0.25"),
		recordOf(3, "loss", "0.25", "best", "1"),
		recordOf(3, "best", "0.75"),
	}
	want := `{"step": 0, "time": 1766000000.5, "metrics": {"loss": 0.5, "val.acc": "NaN"}}` + "\n" + `{"step": 1, "metrics": {"loss": 0.25}}` + "\n"
	for i := 2; i < 1500; i++ { // records end everywhere in a block
		records = append(records, recordOf(2, "_step", fmt.Sprint(i), "loss", "3"))
		want += fmt.Sprintf(`{"step": %d, "metrics": {"loss": 3}}`+"\n", i)
	}
	want += `{"step": 1499, "metrics": {"best": 0.75}}` + "\n"
	whole := logOf(records...)
	damaged := append(logOf(append(records, recordOf(2, "loss", "1"))...), 0)
	damaged[len(damaged)-2]++
	for name, c := range map[string]struct {
		file []byte
		bad  bool
	}{
		"whole":              {whole, false},
		"of a killed run":    {append(whole, logOf(records[0])[len(fileHeader):20]...), false},
		"damaged at the end": {damaged, true},
	} {
		if err := os.WriteFile(filepath.Join(runDir, "run-a.wandb"), c.file, 0o644); err != nil {
			t.Fatal(err)
		}
		r := NewRunReader(0)
		got, _, err := r.ReadHistoryLines(filepath.Join(runDir, "run-a.wandb"))
		if (err != nil) != c.bad {
			t.Errorf("%s: error %v", name, err)
		}
		if got = append(got, r.SummaryLines()...); string(got) != want {
			t.Errorf("%s: the report has %d bytes, not %d, and begins with %.300s", name, len(got), len(want), got)
		}
	}

	// The file grows in pieces that end amid records, and now and then another agent takes over.
	var got []byte
	r := NewRunReader(0)
	const piece = 4099
	for size := 0; size < len(whole)+2*piece; size += piece {
		file := filepath.Join(runDir, "run-a.wandb")
		if err := os.WriteFile(file, whole[:min(size, len(whole))], 0o644); err != nil {
			t.Fatal(err)
		}
		lines, offset, err := r.ReadHistoryLines(file)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, lines...)
		if size%3 == 0 && size < len(whole) {
			r = NewRunReader(offset)
		}
	}
	if got = append(got, r.SummaryLines()...); string(got) != want {
		t.Errorf("the growing file gives %d bytes, not %d", len(got), len(want))
	}
}

func TestOnlyOwnUnservedRunsNeedReading(t *testing.T) {
	runWith := func(mark string) []byte {
		return logOf(protowire.AppendBytes(protowire.AppendTag(nil, 17, protowire.BytesType), recordOf(4, markKey, `"`+mark+`"`)))
	}
	for _, c := range []struct {
		name, runDir string
		file         []byte
		needs, known bool
	}{
		{"in the user's account", "run-1-a", runWith(attemptMark("mine", false)), true, true},
		{"received by the server", "run-1-a", runWith(attemptMark("mine", true)), false, true},
		{"kept offline by the script", "offline-run-1-a", runWith(attemptMark("mine", true)), true, true},
		{"of another trial", "offline-run-1-a", runWith(attemptMark("other", false)), false, true},
		{"not written yet", "offline-run-1-a", logOf(), false, false},
	} {
		path := filepath.Join(t.TempDir(), c.runDir, "run-a.wandb")
		os.Mkdir(filepath.Dir(path), 0o755)
		os.WriteFile(path, c.file, 0o644)
		if needs, known := HasUnreceivedMetrics(path, "mine", t.TempDir()); needs != c.needs || known != c.known {
			t.Errorf("a run %s: needs reading: %v, known: %v", c.name, needs, known)
		}
	}
}
