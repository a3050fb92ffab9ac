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

// records are a directory with one file per record, and the same records in memory.
type records[T any] struct {
	dir string
	all map[string]*T // by id, which is the file's name
}

func readRecords[T any](dir string) (records[T], error) {
	r := records[T]{dir: dir, all: map[string]*T{}}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return r, failed("make", dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return r, failed("read", dir, err)
	}
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), ".json")
		if !ok {
			continue // an unfinished file: the machine stopped while it was written
		}
		file := filepath.Join(dir, e.Name())
		text, err := os.ReadFile(file)
		if err != nil {
			return r, failed("read", file, err)
		}
		rec := new(T)
		if err := json.Unmarshal(text, rec); err != nil {
			return r, failed("read", file, err)
		}
		r.all[id] = rec
	}
	return r, nil
}

func (r records[T]) put(id string, rec *T) error {
	text, err := json.MarshalIndent(rec, "", "  ")
	if err != nil {
		return err
	}
	file := filepath.Join(r.dir, id+".json")
	if err := fileio.ReplaceSecretly(file, append(text, '\n')); err != nil {
		return failed("write", file, err)
	}
	r.all[id] = rec
	return nil
}

func (r records[T]) remove(id string) error {
	file := filepath.Join(r.dir, id+".json")
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return failed("remove", file, err)
	}
	delete(r.all, id)
	return nil
}
