package fileio

import (
	"os"
	"path/filepath"
)

// ResolveLinks returns where a path leads, even if that place does not exist.
func ResolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if path == filepath.Dir(path) {
		return path
	}
	dir := ResolveLinks(filepath.Dir(path))
	target, err := os.Readlink(path)
	switch {
	case err != nil:
		return filepath.Join(dir, filepath.Base(path))
	case filepath.IsAbs(target):
		return target
	default:
		return filepath.Join(dir, target)
	}
}
