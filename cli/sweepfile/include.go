package sweepfile

import (
	"fmt"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// includeResolver finds the files that a sweep file takes values from: in the current directory, or else beside the sweep file.
type includeResolver string

func (file includeResolver) list(pattern string) (names []string, err error) {
	if names, err = filepath.Glob(pattern); err == nil && names == nil {
		dir := filepath.Dir(string(file))
		names, err = fileio.Glob(dir, pattern)
		for i, name := range names {
			if names[i], err = filepath.Rel(dir, name); err != nil {
				return nil, err
			}
		}
	}
	if err == nil && names == nil {
		err = fmt.Errorf("no file matches %s", pattern)
	}
	return names, err
}

func (file includeResolver) read(name string) ([]byte, error) {
	if !filepath.IsAbs(name) && !fileio.Exists(name) {
		name = filepath.Join(filepath.Dir(string(file)), name)
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened for reading
	const maxTableSize = 64 << 20    // its values are submitted in one message
	return fileio.ReadLimited(f, maxTableSize)
}
