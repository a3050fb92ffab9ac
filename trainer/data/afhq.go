package data

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// AFHQ is the directory of the animal faces that the library's DCGAN sweeps use. Its license is not commercial and its authors publish
// no checksum, so the user downloads it.
const AFHQ = "afhq"

// AFHQCredit names the dataset's authors and its license.
const AFHQCredit = "AFHQ is by Choi et al. (https://github.com/clovaai/stargan-v2), under the non-commercial license CC BY-NC 4.0"

const afhqURL = "https://www.dropbox.com/s/t9l9o3vsx2jai3z/afhq.zip?dl=1"

// UnpackAFHQ unpacks the authors' archive in the data directory, unless the images are there, and returns their directory. Without the
// archive, the error says where to get it.
func UnpackAFHQ(ctx context.Context, dir string) (string, error) {
	root, archive := filepath.Join(dir, AFHQ), filepath.Join(dir, AFHQ+".zip")
	if entries, _ := os.ReadDir(root); len(entries) > 0 { // an empty directory is replaced
		if !fileio.IsDir(filepath.Join(root, "train", "dog")) {
			return "", fmt.Errorf("%s exists, but has no directory train/dog; hint: rename it, and repeat the command", root)
		}
		return root, nil
	}
	hint := fmt.Sprintf("hint: download %s as %s, and repeat the command", afhqURL, archive)
	r, err := zip.OpenReader(archive)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("the archive of AFHQ is not in the data directory; %s", hint)
	} else if err != nil {
		return "", fmt.Errorf("read %s: %w; %s", archive, err, hint)
	}
	defer func() { _ = r.Close() }()          // opened for reading
	for _, top := range []string{AFHQ, "."} { // the second version has no directory at the top
		images, _ := fs.Sub(r, top) // the name is valid
		if _, err := fs.Stat(images, "train/dog"); err != nil {
			continue
		}
		if err := copyDirAtomically(root, interruptibleFS{images, ctx.Err}); err != nil {
			return "", fmt.Errorf("unpack %s: %w", archive, err)
		}
		return root, nil
	}
	return "", fmt.Errorf("%s has no directory afhq/train/dog; %s", archive, hint)
}

// copyDirAtomically creates a directory with all files or not at all, because a part of the images would look like a smaller dataset.
func copyDirAtomically(root string, files fs.FS) error {
	partial, err := os.MkdirTemp(filepath.Dir(root), ".unpacking-")
	if err != nil {
		return err
	}
	complete := filepath.Join(partial, AFHQ) // unlike a temporary directory, other users can read it
	if err = os.CopyFS(complete, files); err == nil {
		if fileio.IsDir(root) {
			_ = os.Remove(root) // unless it is empty, renaming reports the error
		}
		err = fileio.RenameDurably(complete, root)
	}
	return errors.Join(err, os.RemoveAll(partial))
}

// interruptibleFS is a file system that fails once err does.
type interruptibleFS struct {
	files fs.FS
	err   func() error
}

func (i interruptibleFS) Open(name string) (fs.File, error) {
	if err := i.err(); err != nil {
		return nil, err
	}
	return i.files.Open(name)
}
