package upload

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// newTestAttempt returns a running attempt with its directories.
func newTestAttempt(t *testing.T) *Attempt {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	u, err := New(Config{Dir: t.TempDir(), CheckpointInterval: time.Hour, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	at := u.NewAttempt(Info{Dir: t.TempDir(), CheckpointDir: t.TempDir(), Task: &sweeps.Task{}, Log: log})
	at.Output = exec.Follow(at.Dir, nil)
	at.Begin()
	return at
}

func writeTo(t *testing.T, path, text string, flag int) {
	t.Helper()
	f, err := os.OpenFile(path, flag|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err != nil || f.Close() != nil {
		t.Fatal(err)
	}
}

func TestLogsAreRecognizedByTheirBehavior(t *testing.T) {
	for _, c := range []struct {
		name   string
		flag   int
		text   func(i int) string
		values bool
		want   bool
	}{
		{"appended text", os.O_APPEND, func(i int) string { return fmt.Sprintf("%d,損失\r\n", i) }, true, true},
		{"a table that is rewritten with more rows", os.O_TRUNC, func(i int) string { return strings.Repeat("1,2\n", i+1) }, true, true},
		{"a slow save of text", os.O_APPEND, func(int) string { return "0.25 0.5\n" }, false, false},
		{"a slow binary save", os.O_APPEND, func(int) string { return "PK\x03\x04\x00" }, true, false},
		{"a growing JSON state", os.O_TRUNC, func(i int) string { return `{"history": [` + strings.Repeat("1, ", i) + "1]}" }, true, false},
		{"an overwritten state", os.O_TRUNC, func(i int) string { return fmt.Sprint("epoch ", i*7) }, true, false},
	} {
		at := newTestAttempt(t)
		path := filepath.Join(at.CheckpointDir, "file.csv")
		for i := range 6 {
			writeTo(t, path, c.text(i), c.flag)
			if c.values {
				writeTo(t, exec.ReportFile(at.Dir), `{"loss": 1}`+"\n", os.O_APPEND)
			}
			at.scanCheckpointDir(true)
		}
		next := at.uploader.NewAttempt(at.Info) // of the next agent
		if next.scanCheckpointDir(true); at.isLog(path) != c.want || next.isLog(path) != c.want {
			t.Errorf("%s: a log: %v, and for the next agent: %v", c.name, at.isLog(path), next.isLog(path))
		}
	}
}

// An evaluation script may resume from the list of results that it appends to.
func TestALogCountsUntilSomethingElseIsSaved(t *testing.T) {
	at := newTestAttempt(t)
	file := func(name string) string { return filepath.Join(at.CheckpointDir, name) }
	touch := func(name string, when time.Time) {
		writeTo(t, file(name), "line\n", os.O_APPEND)
		if err := os.Chtimes(file(name), when, when); err != nil {
			t.Fatal(err)
		}
	}
	now := time.Now().Truncate(time.Second)
	touch("config.json", now.Add(-time.Hour))
	for range 5 {
		touch("results.jsonl", now.Add(2*time.Hour))
		writeTo(t, exec.ReportFile(at.Dir), `{"loss": 1}`+"\n", os.O_APPEND)
		at.scanCheckpointDir(true)
	}
	if got := at.scanCheckpointDir(true).lastWrite; !got.Equal(now.Add(2 * time.Hour)) {
		t.Errorf("written at %v, want the time of the results", got)
	}
	touch("model.pt", now.Add(time.Hour))
	if got := at.scanCheckpointDir(true).lastWrite; !got.Equal(now.Add(time.Hour)) {
		t.Errorf("written at %v, want the time of the model", got)
	}
}

func TestScansAreSpacedByTheirCost(t *testing.T) {
	at := newTestAttempt(t)
	began := time.Now()
	if at.scanCheckpointDir(false); !at.checkpoints.scanner.nextScan.After(began) {
		t.Error("the next scan is due immediately")
	}
	at.checkpoints.scanner.nextScan = began.Add(time.Hour)
	writeTo(t, filepath.Join(at.CheckpointDir, "shard"), "x", 0)
	if at.uploadCheckpointIfDue(t.Context()); at.checkpoints.scanner.listing.entries != 0 {
		t.Error("the directory was scanned before a scan was due")
	}
}

func TestRunningAttemptWithoutAResumePointIsReported(t *testing.T) {
	at := newTestAttempt(t)
	writeTo(t, filepath.Join(at.CheckpointDir, "replay.bin"), "\x00", 0)
	at.uploadCheckpointIfDue(t.Context())
	if list := at.uploader.overdueUploads(); len(list) > 0 {
		t.Errorf("reported immediately: %+v", list)
	}
	at.unsentWork.since = at.unsentWork.since.Add(-at.uploader.overdueAfter())
	if list := at.uploader.overdueUploads(); len(list) != 1 || !list[0].Running || !strings.Contains(list[0].Reason, "keeps writing to replay.bin") {
		t.Errorf("reported %+v", list)
	}
	at.recordUpload(&snapshot{takenAt: time.Now()})
	if list := at.uploader.overdueUploads(); len(list) > 0 {
		t.Errorf("reported after an upload: %+v", list)
	}
}

// save writes a file that looks older than the pause which the worker waits for, and lets the worker see it.
func save(t *testing.T, at *Attempt, name, text string, when time.Time) {
	t.Helper()
	path := filepath.Join(at.CheckpointDir, name)
	writeTo(t, path, text, os.O_TRUNC)
	if err := os.Chtimes(path, when, when); err != nil {
		t.Fatal(err)
	}
	at.checkpoints.scanner.nextScan = time.Time{}
	at.detectCheckpoint(false)
}

func TestPauseEndsASaveOnlyIfValuesSeparateThePauses(t *testing.T) {
	for steps, want := range map[string]bool{
		"config value model value model":                  true,
		"value model":                                     false,
		"value model shard value model shard value model": false,
		"value model value model empty":                   false,
	} {
		at := newTestAttempt(t)
		when := time.Now().Add(-at.uploader.CheckpointInterval / 5)
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "value":
				writeTo(t, exec.ReportFile(at.Dir), `{"loss": 1}`+"\n", os.O_APPEND)
				_ = os.Chtimes(exec.ReportFile(at.Dir), when, when)
			case "empty": // the script has opened the file, whose time has not changed yet
				save(t, at, "model", "", when)
			default:
				when = when.Add(time.Second)
				save(t, at, step, "\x00weights", when)
			}
		}
		if got := at.isSaveComplete(false, at.checkpoints.scanner.listing.lastWrite); got != want {
			t.Errorf("%s: complete: %v", steps, got)
		}
	}
}

// The script may save again while the worker records an announcement. The next agent must not take that record for one of the new files.
func TestAnnouncementCoversOnlyTheFilesThatWereSeen(t *testing.T) {
	at := newTestAttempt(t)
	first := time.Now().Add(-at.uploader.CheckpointInterval)
	save(t, at, "state1", "1", first)
	next := at.uploader.NewAttempt(at.Info)
	next.readAnnouncement()
	if !next.isWriteAnnounced(at.scanCheckpointDir(true).lastWrite) || next.isWriteAnnounced(first.Add(time.Millisecond)) {
		t.Errorf("the next agent takes the announcement to cover writes until %v, want %v", next.checkpoints.announcedWrite, first)
	}
}
