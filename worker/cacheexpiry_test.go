package worker

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"swath/internal/fileio"
)

func TestExpiryKeepsWhatTrialsWrote(t *testing.T) {
	made := time.Now().Add(-2 * cacheExpiry)
	for _, c := range []struct {
		name, written string
		kept          bool
	}{
		{"an unchanged snapshot", "", false},
		{"compiled modules", "tree/pkg/__pycache__/model.pyc", false},
		{"a package in an environment", "venv/lib/torch.py", false},
		{"a model", "tree/runs/3/model.pt", true},
		{"a rewritten file of the snapshot", "tree/train.py", true},
	} {
		dc := &dirCache{dir: t.TempDir()}
		dir := filepath.Join(dc.dir, "0123456789abcdef")
		write := func(path string, at time.Time) error {
			return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644), os.Chtimes(path, at, at))
		}
		err := errors.Join(write(filepath.Join(dir, "tree", "train.py"), made), write(dir+".lock", made))
		if c.written != "" {
			err = errors.Join(err, write(filepath.Join(dir, c.written), made.Add(time.Minute)))
		}
		if err = errors.Join(err, os.Chtimes(dir, made, made)); err != nil {
			t.Fatal(err)
		}
		dc.removeUnused()
		if fileio.IsFile(filepath.Join(dir, "tree", "train.py")) != (c.written == "tree/train.py") || isExpiredSnapshot(dir) != c.kept {
			t.Errorf("%s: unchanged files remain, or the rest counts as a snapshot", c.name)
		}
		if _, err := os.Stat(filepath.Join(dir, c.written)); (err == nil) != c.kept {
			t.Errorf("%s: kept is %t, want %t", c.name, err == nil, c.kept)
		}
	}
}
