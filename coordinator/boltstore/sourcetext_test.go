package boltstore

import (
	"errors"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

func TestSweepsShareSourceTextUntilTheLastIsDeleted(t *testing.T) {
	db, err := bbolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	text := sweeps.SourceText{Version: "v", Files: []sweeps.SourceFile{{Path: "a.py", Text: "x"}, {Path: "copy.py", Text: "x"}}}
	for i, step := range []struct {
		do    func(*bbolt.Tx) error
		texts int
	}{
		{func(tx *bbolt.Tx) error {
			return errors.Join(putSourceText(tx, "a", text), putSourceText(tx, "b", text))
		}, 1},
		{func(tx *bbolt.Tx) error { return deleteSourceText(tx, []byte("a")) }, 1},
		{func(tx *bbolt.Tx) error { return deleteSourceText(tx, []byte("b")) }, 0},
	} {
		texts := 0
		err := errors.Join(db.Update(step.do), db.View(func(tx *bbolt.Tx) error { texts = tx.Bucket(textsBucket).Stats().KeyN; return nil }))
		if err != nil || texts != step.texts {
			t.Errorf("step %d leaves %d texts, want %d; error %v", i, texts, step.texts, err)
		}
	}
}
