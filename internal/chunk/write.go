package chunk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"swath/internal/fileio"
)

// Write makes the directory dir hold what the manifest says. get returns the content of a piece that the directory does not have yet.
// The files and directories can only be read afterwards. Other files in the directory stay. The pieces come in random order, so that
// machines that copy the same data at the same time have different pieces for each other. arrived is called for each piece that is
// present.
func (m *Manifest) Write(ctx context.Context, dir string, get func(context.Context, Piece) ([]byte, error), arrived func(piece int)) (err error) {
	if st, err := os.Lstat(dir); err == nil && !st.IsDir() {
		return fmt.Errorf("%s is not a plain directory", dir) // behind a link may be somebody's data
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := m.removeConflicts(dir); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	for _, e := range m.Entries {
		switch {
		case e.Mode.IsDir():
			err = root.Mkdir(filepath.FromSlash(e.Path), 0o755)
		case e.isFile() && (e.Size == 0 || e.Size >= meanPiece):
			err = createSparseFile(root, e)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	order := rand.Perm(len(m.Pieces))
	err = ForEachParallel(ctx, len(m.Pieces), func(turn int, buf []byte) error {
		i := order[turn]
		p := m.Pieces[i]
		if _, err := m.ReadPiece(dir, i, buf); err != nil {
			data, err := get(ctx, p)
			if err != nil {
				return err
			}
			if int64(len(data)) != p.Size || Digest(data) != p.Digest {
				return fmt.Errorf("a data chunk arrived corrupted: its digest is not %.12s", p.Digest)
			}
			if err := m.writeSpans(root, i, data); err != nil {
				return err
			}
		}
		arrived(i)
		return nil
	})
	if err != nil {
		return err
	}
	return m.linkAndMakeReadOnly(root, dir)
}

// createSparseFile makes a file of the right length without content. It takes no space on most file systems, and needs none later for
// parts that hold zeros.
func createSparseFile(root *os.Root, e Entry) error {
	f, err := openFile(root, e)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(e.Size), f.Close())
}

// openFile opens a file to be written, also one that was made read-only.
func openFile(root *os.Root, e Entry) (*os.File, error) {
	name := filepath.FromSlash(e.Path)
	f, err := root.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrPermission) && root.Chmod(name, 0o644) == nil {
		f, err = root.OpenFile(name, os.O_WRONLY, 0o644)
	}
	return f, err
}

func (m *Manifest) writeSpans(root *os.Root, piece int, data []byte) error {
	for _, s := range m.spans(piece) {
		f, err := openFile(root, s.Entry)
		if err != nil {
			return err
		}
		_, err = f.WriteAt(data[:s.size], s.from)
		if err = errors.Join(err, f.Close()); err != nil {
			return err
		}
		data = data[s.size:]
	}
	return nil
}

// linkAndMakeReadOnly makes the links, and takes away the permission to write.
func (m *Manifest) linkAndMakeReadOnly(root *os.Root, dir string) error {
	for _, e := range slices.Backward(m.Entries) { // a directory after what is in it
		name := filepath.FromSlash(e.Path)
		var err error
		switch {
		case e.Mode&fs.ModeSymlink != 0:
			if err = fileio.SymlinkIn(root, filepath.FromSlash(e.To), name); errors.Is(err, fs.ErrExist) {
				err = nil
			}
		case e.Mode.IsDir():
			err = root.Chmod(name, 0o555)
		default:
			err = root.Chmod(name, 0o444|e.Mode)
		}
		if err != nil {
			return err
		}
	}
	return os.Chmod(dir, 0o555)
}

// removeConflicts removes what is in the way of an entry, such as a file that somebody made longer, and lets the directories be written.
func (m *Manifest) removeConflicts(dir string) error {
	if err := os.Chmod(dir, 0o755); err != nil {
		return err
	}
	for _, e := range m.Entries {
		file := filepath.Join(dir, filepath.FromSlash(e.Path))
		info, err := os.Lstat(file)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
			continue
		}
		if err == nil && e.matchesFile(file, info) {
			if e.Mode.IsDir() {
				err = os.Chmod(file, 0o755)
			}
		} else if err == nil {
			err = fileio.RemoveTree(file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// matchesFile reports whether a file can be, or become, what the entry says.
func (e Entry) matchesFile(file string, info fs.FileInfo) bool {
	if e.Mode&fs.ModeSymlink != 0 {
		to, err := os.Readlink(file)
		return err == nil && filepath.ToSlash(to) == e.To
	}
	return e.Mode.Type() == info.Mode().Type() && (e.Mode.IsDir() || info.Size() <= e.Size)
}

// makeTreeWritable lets everything in a directory be written and removed again.
func makeTreeWritable(dir string) error {
	return filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if d == nil || !d.IsDir() {
			return err
		}
		return os.Chmod(file, 0o755) // before it is read: WalkDir calls this first
	})
}

// Remove removes a directory that [Manifest.Write] made.
func Remove(dir string) error {
	if err := makeTreeWritable(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return fileio.RemoveTree(dir)
}
