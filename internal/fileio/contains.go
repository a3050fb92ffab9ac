package fileio

import "path/filepath"

// Contains reports whether a path is a directory, or is below it. It compares only the names, and follows no link.
func Contains(dir, path string) bool {
	name, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(name)
}
