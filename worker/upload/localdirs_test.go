package upload

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"swath/sweeps"
)

func TestNextAgentFindsUnsentDirectories(t *testing.T) {
	f := newFixture(t)
	f.leaveUnsent(1, 3)
	f.must(os.Remove(f.leaveUnsent(2, 4) + recordSuffix))
	f.write(f.up.unsentDir(), "s-7-1.json", "the record of a deleted directory")
	f.write(f.up.unsentDir(), "notes.txt", "a user's file")
	f.write(f.up.unsentDir(), "other/file", "a user's directory")
	f.write(f.up.packedDir(), "old.packed", "a copy")
	f.startAgent("a")
	rows := f.reported()
	if len(rows) != 2 {
		t.Fatalf("reported %+v", rows)
	}
	if r := rows[0]; !r.Complete || r.Step != 3 || r.Trial != "trial0" || r.Reason != "no room" {
		t.Errorf("with a record: %+v", r)
	}
	if r := rows[1]; r.Complete || r.Ref.Attempt != 2 || r.Size != int64(len("weights 4")) {
		t.Errorf("without a record: %+v", r)
	}
	f.wantFile(f.up.unsentDir(), "s-7-1.json", "")
	f.wantFile(f.up.unsentDir(), "notes.txt", "a user's file")
	f.wantEmpty(f.up.packedDir())
}

func TestRepeatedAttemptNumberOverwritesNoUnsentDirectory(t *testing.T) {
	f := newFixture(t)
	f.leaveUnsent(1, 3)
	f.leaveUnsent(1, 4)
	rows := f.reported()
	if len(rows) != 2 || rows[0].Complete || !rows[1].Complete {
		t.Fatalf("reported %+v", rows)
	}
	f.wantFile(rows[0].Path, "model", "weights 3")
	f.wantFile(rows[1].Path, "model", "weights 4")
	f.wantFile(f.up.unsentDir(), "s-0-1.packed", "")
	if _, err := os.Stat(rows[0].Path + recordSuffix); err != nil {
		t.Errorf("the renamed directory has no record: %v", err)
	}
}

func TestSalvageKeepsFilesWithoutARecord(t *testing.T) {
	f := newFixture(t)
	f.must(f.up.Salvage(t.TempDir(), "s-1-1"))
	dir := filepath.Dir(f.write(f.home, "left/model", "weights"))
	if err := f.up.Salvage(dir, "unknown"); err == nil {
		t.Error("a directory of no trial was taken")
	}
	f.must(f.up.Salvage(dir, "my-sweep-12-0"))
	rows := f.reported()
	if len(rows) != 1 || rows[0].Ref.TrialKey != (sweeps.TrialKey{Sweep: "my-sweep", Index: 12}) || rows[0].Complete {
		t.Fatalf("reported %+v", rows)
	}
	f.wantFile(rows[0].Path, "model", "weights")
}

func TestUsersCopyAndRemoveLocalCheckpoints(t *testing.T) {
	f := newFixture(t)
	f.run(1, 1, 1, sweeps.ClassExit)
	f.leaveUnsent(1, 3)
	row, out := f.reported()[0], t.TempDir()
	f.must(RemoveCheckpoints(f.home, "another sweep"))
	f.must(CopyUnsent(t.Context(), row, out))
	f.wantFile(out, "model", "weights 3")
	foreign := row
	foreign.Ref.Sweep = "another sweep"
	if err := CopyUnsent(t.Context(), foreign, t.TempDir()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("copying another attempt's directory at the same path: %v", err)
	}
	f.must(RemoveCheckpoints(f.home, "s"))
	f.wantEmpty(f.up.unsentDir())
	f.wantEmpty(f.up.cachedDir())
	if rows := f.reported(); len(rows) != 0 {
		t.Errorf("still reported: %+v", rows)
	}
}
