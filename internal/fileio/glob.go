package fileio

import (
	"path/filepath"
	"strings"
)

// Glob returns the paths below a directory that match the joined parts of a pattern. Brackets in the directory's own path are text:
// as a pattern, "run[1]" would not match itself.
func Glob(dir string, pattern ...string) ([]string, error) {
	return filepath.Glob(filepath.Join(strings.ReplaceAll(dir, "[", "[[]"), filepath.Join(pattern...)))
}
