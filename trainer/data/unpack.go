package data

import (
	"cmp"
	"os"
	"path/filepath"
	"time"
)

// unpackingTime is the age at which the unfinished directory of another process counts as abandoned.
const unpackingTime = time.Hour

// cacheUnpackedFiles writes a set that was read from its archive in dir into binary files beside the archive. So the next process
// that opens the set need not decompress it. If the directory is read-only, or another process is unpacking, it does
// nothing, and the archive is read again next time. The directory appears atomically.
func (c cifarReader) cacheUnpackedFiles(d *Dataset, dir string) {
	if info, err := os.Stat(dir); err != nil || info.Mode()&0o222 == 0 {
		return // root could write here, but somebody marked the directory as read-only
	}
	part := filepath.Join(dir, cifarDir+".part")
	others, err := filepath.Glob(part + "*")
	if err != nil {
		return // dir is not a valid pattern for Glob
	}
	for _, other := range others {
		if info, err := os.Stat(other); err != nil || time.Since(info.ModTime()) < unpackingTime {
			return
		}
		_ = os.RemoveAll(other) // if this fails, the next process tries again
	}
	temporary, err := os.MkdirTemp(dir, filepath.Base(part))
	if err != nil {
		return
	}
	defer func() { _ = os.RemoveAll(temporary) }() // after a successful rename there is nothing to remove
	if os.Chmod(temporary, 0o755) != nil {
		return
	}
	for i, name := range cifarFiles {
		if c.writeFile(filepath.Join(temporary, name), d, i) != nil {
			return
		}
	}
	_ = os.Rename(temporary, filepath.Join(dir, cifarDir)) // fails if another process has created the directory meanwhile
}

// writeFile writes one file of the set and syncs it. Without the sync, a crash could leave a short file that looks
// like a damaged set.
func (c cifarReader) writeFile(name string, d *Dataset, file int) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	split, first := c.splitAndOffset(d, file)
	content := make([]byte, 0, c.records*cifarRecord)
	for i := first; i < first+c.records; i++ {
		content = append(content, byte(split.Labels[i]))
		content = append(content, d.Image(split, i)...)
	}
	_, err = f.Write(content)
	if err == nil {
		err = f.Sync()
	}
	return cmp.Or(err, f.Close())
}
