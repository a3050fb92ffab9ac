package files

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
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
	if err != nil {
		return err
	}
	return EachEntry(io.NewSectionReader(read, 0, math.MaxInt64), func(h *tar.Header, content io.Reader) error {
		if name, isSaved := strings.CutPrefix(h.Name, CheckpointPrefix); isSaved && h.Typeflag == tar.TypeReg {
			return do(name, h.Size, content)
		}
		return nil
	})
}

// CheckpointPrefix begins the names of the files that a script has saved, in the archive of a checkpoint; see package bundle.
const CheckpointPrefix = "checkpoint/"

// EachEntry calls do for each entry of a checkpoint's archive.
func EachEntry(r io.Reader, do func(h *tar.Header, content io.Reader) error) error {
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = do(h, archive)
		}
		if err != nil {
			return err
		}
	}
}

// DamageError says that a checkpoint lacks its digest.
func DamageError(digest string) error {
	return fmt.Errorf("the checkpoint is damaged: its SHA-256 is not %.12s\nhint: check the disk that has it, or rerun the trial", digest)
}

// SweepWithCheckpoint returns the sweep whose trial has saved a checkpoint.
func (fs *Files) SweepWithCheckpoint(digest string) (sweeps.SweepID, bool) {
	return fs.blobs.sweepWith(digest)
}

func (k *blobIndex) sweepWith(digest string) (sweeps.SweepID, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for by, owned := range k.owners {
		if by.Index != ownsData && slices.Contains(owned.digests, digest) {
			return by.Sweep, true
		}
	}
	return "", false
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
