package fileio

import (
	"fmt"
	"io"
	"os"
)

// ReadLimited reads all of r, unless it has more than limit bytes. A regular file that is too large is not read at all.
func ReadLimited(r io.Reader, limit int64) ([]byte, error) {
	tooLarge := fmt.Errorf("the file is larger than the limit of %d MiB\nhint: check that it is the right file, or split it", limit>>20)
	if f, ok := r.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Size() > limit {
			return nil, tooLarge
		}
	}
	content, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(content)) > limit {
		return nil, tooLarge
	}
	return content, err
}

// ReadHead returns the first bytes of a file, at most limit.
func ReadHead(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened for reading
	return io.ReadAll(io.LimitReader(f, limit))
}
