package bundle

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"swath/internal/chunk"
	"swath/internal/fileio"
)

// Archive is the name of the file that PackTree writes.
const Archive = "program.tar"

// PackTree writes files of the directory root to a tar file. parts says how many bytes of it belong to each file, so that it can be
// transferred in chunks. The names have slashes and are sorted. Like a bundle, the same files always give the same bytes. Executable files
// stay executable. A link within the directory stays a link. A link that leads out of the directory keeps its absolute target, such as a
// directory of datasets that other machines may have, too.
func PackTree(file, root string, names []string) (info Info, parts []chunk.Entry, err error) {
	out, finish, err := createHashedFile(file)
	if err != nil {
		return info, nil, err
	}
	defer func() { info, err = finish(err) }()
	buffered := bufio.NewWriterSize(out, 1<<20)
	counter := &CountingWriter{Writer: buffered}
	entryStart := int64(0)
	w := tar.NewWriter(counter)
	for _, name := range names {
		h, content, err := readTreeEntry(root, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted but still known to git, or removed just now
		}
		if err == nil {
			err = w.WriteHeader(h)
		}
		if err == nil {
			_, err = w.Write(content)
		}
		if err = cmp.Or(err, w.Flush()); err != nil {
			return info, nil, fmt.Errorf("pack %s: %w", name, err)
		}
		parts = append(parts, chunk.Entry{Path: name, Size: counter.Count - entryStart})
		entryStart = counter.Count
	}
	err = cmp.Or(w.Close(), buffered.Flush())
	return info, append(parts, chunk.Entry{Size: counter.Count - entryStart}), err
}

// readTreeEntry reads a file or a link. The content is read as a whole first. So its length is right
// even if somebody writes to the file meanwhile.
func readTreeEntry(root, name string) (*tar.Header, []byte, error) {
	p := filepath.Join(root, filepath.FromSlash(name))
	st, err := os.Lstat(p)
	if err != nil {
		return nil, nil, err
	}
	h := &tar.Header{Name: name, Mode: 0o644, Format: tar.FormatPAX}
	if st.Mode()&fs.ModeSymlink != 0 {
		to, err := os.Readlink(p)
		if err != nil {
			return nil, nil, err
		}
		h.Typeflag, h.Linkname = tar.TypeSymlink, linkTarget(root, filepath.Dir(p), to)
		return h, nil, nil
	}
	if !st.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("it is neither a file nor a link: %w", fs.ErrNotExist)
	}
	content, err := os.ReadFile(p)
	if isExecutable(st.Mode(), content) {
		h.Mode = 0o755
	}
	h.Typeflag, h.Size = tar.TypeReg, int64(len(content))
	return h, content, err
}

// isExecutable reports whether a file must be executable on Unix. Windows has no such permission, so the content decides there.
func isExecutable(mode fs.FileMode, content []byte) bool {
	if runtime.GOOS == "windows" {
		return bytes.HasPrefix(content, []byte("#!")) || bytes.HasPrefix(content, []byte("\x7fELF"))
	}
	return mode&0o111 != 0
}

// linkTarget is where a link in the directory dir leads: relative within root, and absolute otherwise.
func linkTarget(root, dir, to string) string {
	if !filepath.IsAbs(to) {
		to = filepath.Join(dir, to)
	}
	if in, err := filepath.Rel(root, to); err == nil && filepath.IsLocal(in) {
		if rel, err := filepath.Rel(dir, to); err == nil {
			return filepath.ToSlash(rel)
		}
	}
	return to
}

// UnpackTree unpacks what PackTree wrote into the directory dir, which exists. A link that leads out of the directory is
// made only if its target exists.
func UnpackTree(r io.Reader, dir string) error {
	return unpack(r, dir, "the code directory", func(root *os.Root, t io.Reader, h *tar.Header) error {
		if h.Typeflag != tar.TypeSymlink {
			return unpackEntry(root, t, h, os.O_EXCL)
		}
		name := filepath.FromSlash(h.Name)
		if path.IsAbs(h.Linkname) || filepath.IsAbs(h.Linkname) {
			if !fileio.Exists(h.Linkname) {
				return nil
			}
		} else if !filepath.IsLocal(filepath.Join(filepath.Dir(name), filepath.FromSlash(h.Linkname))) || strings.ContainsRune(h.Linkname, 0) {
			return fmt.Errorf("the link %.200q points outside the directory", h.Name)
		}
		return errors.Join(root.MkdirAll(filepath.Dir(name), 0o755), root.Symlink(filepath.FromSlash(h.Linkname), name))
	})
}
