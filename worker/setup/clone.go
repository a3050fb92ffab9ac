package setup

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// CloneVenv copies a virtual environment, if it exists. Packages become hard links, which take no space;
// installers replace files instead of changing them. Scripts and settings are rewritten, because they contain the environment's path.
func CloneVenv(from, to string) error {
	if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return filepath.WalkDir(from, func(source string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := to + strings.TrimPrefix(source, from)
		parent := filepath.Dir(source)
		rewritten := parent == from || parent == filepath.Join(from, "bin") || filepath.Ext(source) == ".pth"
		switch {
		case entry.IsDir() && entry.Name() == "__pycache__": // running trials write there
			return fs.SkipDir
		case entry.IsDir():
			return os.Mkdir(target, 0o755)
		case entry.Type() == fs.ModeSymlink:
			link, err := os.Readlink(source)
			if err != nil {
				return err
			}
			return os.Symlink(strings.Replace(link, from, to, 1), target)
		case !rewritten && os.Link(source, target) == nil:
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		content, err := os.ReadFile(source)
		if err != nil {
			return err
		}
		if isText := bytes.IndexByte(content, 0) < 0; isText {
			content = bytes.ReplaceAll(content, []byte(from), []byte(to))
		}
		return os.WriteFile(target, content, info.Mode())
	})
}
