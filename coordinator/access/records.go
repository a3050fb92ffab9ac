package access

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
)

// recordDir is a directory with one file per record, and the same records in memory.
type recordDir[T any] struct {
	dir  string
	byID map[string]*T // by id, which is the file's name
}

func readRecords[T any](dir string) (recordDir[T], error) {
	r := recordDir[T]{dir: dir, byID: map[string]*T{}}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return r, storageError("make", dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return r, storageError("read", dir, err)
	}
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), ".json")
		if !ok {
			continue // an unfinished file: the machine stopped while it was written
		}
		file := filepath.Join(dir, e.Name())
		text, err := os.ReadFile(file)
		if err != nil {
			return r, storageError("read", file, err)
		}
		rec := new(T)
		if err := json.Unmarshal(text, rec); err != nil {
			return r, storageError("read", file, err)
		}
		r.byID[id] = rec
	}
	return r, nil
}

func (r recordDir[T]) put(id string, rec *T) error {
	text, err := json.MarshalIndent(rec, "", "  ")
	if err != nil {
		return err
	}
	file := filepath.Join(r.dir, id+".json")
	if err := fileio.ReplacePrivateDurably(file, append(text, '\n')); err != nil {
		return storageError("write", file, err)
	}
	r.byID[id] = rec
	return nil
}

func (r recordDir[T]) remove(id string) error {
	file := filepath.Join(r.dir, id+".json")
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storageError("remove", file, err)
	}
	delete(r.byID, id)
	return nil
}
