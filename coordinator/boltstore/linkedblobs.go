package boltstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// A linked blob is a directory of segments, whose concatenation in the order of their names is the content. The large segments are hard
// links to the files that a trial has saved. The directory gets and loses its name by a rename, so it is complete as long as it has that name.
// A plain file counts as a blob of one segment.

const (
	segmentSuffix = ".segment"
	// tempDirSuffix ends the name of a linked blob that is being made or removed.
	tempDirSuffix = ".tmp"
)

// Link implements files.BlobStore.
func (c *blobStore) Link(digest string, content *io.SectionReader, links []fileio.Extent) error {
	path, err := c.path(digest)
	if err != nil {
		return err
	}
	if c.readOnly {
		return errors.ErrUnsupported
	}
	if err := c.Remove(digest); err != nil { // an earlier try may have left a part
		return err
	}
	temp := path + tempDirSuffix
	if err := writeSegments(temp, content, links); err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	return fileio.RenameDurably(temp, path)
}

// writeSegments durably fills a new directory with the links, and with copies of the content between them.
func writeSegments(dir string, content *io.SectionReader, links []fileio.Extent) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	segmentAt := func(offset int64) string { return filepath.Join(dir, fmt.Sprintf("%016d%s", offset, segmentSuffix)) }
	copyRange := func(from, to int64) error {
		if from == to {
			return nil
		}
		f, err := os.Create(segmentAt(from))
		if err != nil {
			return err
		}
		_, err = io.Copy(f, io.NewSectionReader(content, from, to-from))
		return errors.Join(err, f.Sync(), f.Close())
	}
	done := int64(0)
	for _, link := range links {
		if err := link.LinkDurably(segmentAt(link.Offset)); err != nil {
			return err
		}
		if err := copyRange(done, link.Offset); err != nil {
			return err
		}
		done = link.Offset + link.Size
	}
	return errors.Join(copyRange(done, content.Size()), fileio.SyncDir(dir))
}

// removeLinkedBlob removes the blob at path if it is a linked one, and also what an interrupted call or Link has left.
func removeLinkedBlob(path string) error {
	temp := path + tempDirSuffix
	if err := os.RemoveAll(temp); err != nil || !fileio.IsDir(path) {
		return err
	}
	if err := fileio.RenameDurably(path, temp); err != nil {
		return err
	}
	return os.RemoveAll(temp)
}

// blobInfo describes a blob of either kind as if it were a plain file.
type blobInfo struct {
	fs.FileInfo
	segments []segment
	size     int64
}

type segment struct {
	path   string
	offset int64
}

func (b *blobInfo) Size() int64 { return b.size }

// statBlob lists the segments of a blob. If the blob is removed meanwhile, the error wraps fs.ErrNotExist.
func statBlob(path string) (*blobInfo, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return &blobInfo{info, []segment{{path, 0}}, info.Size()}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	b := &blobInfo{FileInfo: info}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != segmentSuffix {
			continue // such as a file manager's
		}
		s := segment{filepath.Join(path, e.Name()), b.size}
		info, err := os.Stat(s.path)
		if err != nil {
			return nil, err
		}
		b.segments = append(b.segments, s)
		b.size += info.Size()
	}
	if len(b.segments) == 0 {
		return nil, fs.ErrNotExist
	}
	return b, nil
}

// readBlob returns up to limit bytes from an offset on. It stops at the end of a segment.
func readBlob(path string, offset int64, limit int) ([]byte, error) {
	b, err := statBlob(path)
	if err != nil {
		return nil, err
	}
	s := b.segments[0]
	for _, next := range b.segments {
		if next.offset <= offset {
			s = next
		}
	}
	f, err := os.Open(s.path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	data := make([]byte, limit)
	n, err := f.ReadAt(data, offset-s.offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return data[:n], err
}

// blobFile is an open linked blob. All its segments are open, so it stays whole if the blob is removed.
type blobFile struct {
	io.Reader
	info  *blobInfo
	files []*os.File
}

// openAsFile opens a plain file, or a linked blob as one file.
func openAsFile(path string) (fs.File, error) {
	if !fileio.IsDir(path) {
		return os.Open(path)
	}
	info, err := statBlob(path)
	if err != nil {
		return nil, err
	}
	b := &blobFile{Reader: io.MultiReader(), info: info}
	for _, s := range info.segments {
		f, err := os.Open(s.path)
		if err != nil {
			return nil, errors.Join(err, b.Close())
		}
		b.files = append(b.files, f)
		b.Reader = io.MultiReader(b.Reader, f)
	}
	return b, nil
}

func (b *blobFile) Stat() (fs.FileInfo, error) { return b.info, nil }

func (b *blobFile) Close() (err error) {
	for _, f := range b.files {
		err = errors.Join(err, f.Close())
	}
	return err
}
