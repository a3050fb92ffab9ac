//go:build unix

package exec

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// What an earlier attempt did to the file of its parameters does not reach the next one, nor the
// other way round.
func TestOverwrite(t *testing.T) {
	dir := t.TempDir()
	path, kept := filepath.Join(dir, "params.json"), filepath.Join(dir, "kept")
	for _, step := range []struct {
		data   string
		before func() error
	}{
		{data: "first"},
		{"a longer text", nil},
		{"short", nil},
		{"linked", func() error { return os.Link(path, kept) }},
		{"closed", func() error { return os.Chmod(path, 0) }},
		{"a link", func() error { return errors.Join(os.Remove(path), os.Symlink(kept, path)) }},
	} {
		if step.before != nil {
			if err := step.before(); err != nil {
				t.Fatal(err)
			}
		}
		if err := overwrite(path, []byte(step.data)); err != nil {
			t.Fatalf("write %q: %v", step.data, err)
		}
		if got, err := os.ReadFile(path); string(got) != step.data {
			t.Errorf("the file has %q, %v, not %q", got, err, step.data)
		}
	}
	if got, err := os.ReadFile(kept); string(got) != "short" {
		t.Errorf("the copy that was linked has %q, %v", got, err)
	}
}
