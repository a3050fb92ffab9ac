package fileio

import (
	"path/filepath"
	"strings"
)

// SafeName returns the name of a file for a machine or an address.
func SafeName(of string) string {
	return strings.Map(func(c rune) rune {
		if strings.ContainsRune(`:/\[]%`, c) {
			return '_'
		}
		return c
	}, of)
}

// NearestExistingDir returns the directory, or its closest parent that exists.
func NearestExistingDir(dir string) string {
	for !Exists(dir) && filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
	}
	return dir
}
