package files

import (
	"archive/tar"
	"errors"
	"io"
	"maps"
	"math"
	"strings"

	"swath/internal/lazyregexp"
)

// numberInName matches an epoch, a step or a score in the name of a file.
var numberInName = lazyregexp.New(`-?\d+(\.\d+)?(e[-+]\d+)?`)

// CanReplace reports whether an earlier checkpoint is known to have the files of the final one, apart from numbers in their names. Each
// file counts, because a number may be that of a fold. A script that keeps its best model itself has the latest version in the final one.
func (fs *Files) CanReplace(earlier, final string) bool {
	counts := [2]map[string]int{{}, {}}
	keepsOwnBest := false
	for i, digest := range []string{earlier, final} {
		err := fs.eachFile(digest, func(name string, _ int64, _ io.Reader) error {
			counts[i][numberInName().ReplaceAllString(name, "0")]++
			keepsOwnBest = keepsOwnBest || strings.Contains(strings.ToLower(name), "best")
			return nil
		})
		if err != nil {
			return false
		}
	}
	return !keepsOwnBest && maps.Equal(counts[0], counts[1])
}

// eachFile calls do for each regular file of a checkpoint. Content that do leaves unread is skipped without reading it.
func (fs *Files) eachFile(digest string, do func(name string, size int64, content io.Reader) error) error {
	read, err := fs.OpenBlob(digest)
	archive := tar.NewReader(io.NewSectionReader(read, 0, math.MaxInt64))
	for err == nil {
		var h *tar.Header
		if h, err = archive.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			break
		}
		if name, isSaved := strings.CutPrefix(h.Name, "checkpoint/"); isSaved && h.Typeflag == tar.TypeReg { // see package bundle
			err = do(name, h.Size, archive)
		}
	}
	return err
}

// BlobReader returns up to limit bytes of a blob from the offset on; none at the end.
type BlobReader func(offset int64, limit int) ([]byte, error)

// ReadAt implements [io.ReaderAt].
func (read BlobReader) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) && err == nil {
		var b []byte
		if b, err = read(offset+int64(n), len(p)-n); len(b) == 0 && err == nil {
			err = io.EOF
		}
		n += copy(p[n:], b)
	}
	return n, err
}
