package warm

import (
	"path/filepath"
	"strings"
)

// TempPrefix begins the name of a trial's own temporary directory.
const TempPrefix = "swath-t"

// withSharedTempDir replaces a trial's own TMPDIR with its parent, because a template outlives the trial that started it. The fork gets
// its own TMPDIR back.
func withSharedTempDir(env []string) []string {
	for i, kv := range env {
		if dir, is := strings.CutPrefix(kv, "TMPDIR="); is && strings.HasPrefix(filepath.Base(dir), TempPrefix) {
			env[i] = "TMPDIR=" + filepath.Dir(dir)
		}
	}
	return env
}
