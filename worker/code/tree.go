package code

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/bytesize"
	"swath/internal/fileio"
)

// Tree is the part of a program's directory that is copied for machines without the directory.
type Tree struct {
	Root         string      // the directory that is copied: the git repository, or the program's directory
	Dir          string      // the program's directory in it, with slashes
	Files        []string    // with slashes, in order
	Size         int64       // of all files, in bytes
	data         []string    // directories and files that are not copied, from Root
	OmittedFiles []SizedFile // files that are not copied: git does not track them, and they are neither the program's nor look like code
	Credentials  []string    // further files that are not copied: git does not track them, and they look like credentials
}

// SizedFile is a file with its size.
type SizedFile struct {
	Name string
	Size int64
}

const (
	// maxUntracked is the largest size of a file that git does not track: larger files count as data.
	maxUntracked = 10 << 20
	// maxTreeFiles bounds the files of a tree.
	maxTreeFiles = 50_000
	// listTimeout is how long git may take to list the files of a repository.
	listTimeout = time.Minute
)

// ErrTooLarge says that a directory is too large to be copied. The message names the largest files.
var ErrTooLarge = errors.New("too large to copy")

// FindTree chooses the files to copy for a program that runs in a directory. In a git repository these
// are all files that git does not ignore, in the whole repository, as they are now. If the
// repository is too large, only its files in the directory are chosen. Outside of a repository all
// files of the directory are chosen. Some files are copied only if git tracks them: hidden files,
// credentials, environments, caches, checkpoints and files of more than 10 MiB. The program's
// own files are always copied. Nothing is copied of data, whose paths begin at the program's directory.
func FindTree(dir string, own, data []string, limit int64) (Tree, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return Tree{}, err
	}
	top, inGit := git(dir, "rev-parse", "--show-toplevel")
	top = filepath.FromSlash(strings.TrimRight(top, "\r\n"))
	if inGit && top != "" {
		t, err := gitTree(top, dir, data)
		if err != nil {
			return t, err
		}
		if t.hasFilesInDir() { // else git ignores the directory as a whole
			err := t.addOwnFilesAndCheckSize(own, limit)
			if errors.Is(err, ErrTooLarge) && top != dir {
				if part, partErr := gitTree(dir, dir, data); partErr == nil && part.addOwnFilesAndCheckSize(own, limit) == nil {
					return part, nil
				}
			}
			return t, err
		}
	}
	t, err := walkTree(dir, data, limit)
	return t, cmp.Or(err, t.addOwnFilesAndCheckSize(own, limit))
}

// hasFilesInDir reports whether any of the files is in the program's directory.
func (t *Tree) hasFilesInDir() bool {
	return slices.ContainsFunc(t.Files, func(name string) bool { return t.Dir == "." || strings.HasPrefix(name, t.Dir+"/") })
}

// gitTree lists the files of a directory that git tracks or would track.
func gitTree(root, dir string, data []string) (Tree, error) {
	in, err := filepath.Rel(root, dir)
	if err != nil {
		return Tree{}, err
	}
	t := Tree{Root: root, Dir: filepath.ToSlash(in)}
	for _, name := range data {
		t.data = append(t.data, path.Join(t.Dir, filepath.ToSlash(name)))
	}
	tracked, others, err := gitFiles(root)
	if err != nil {
		return t, err
	}
	for _, name := range tracked {
		t.add(name, true)
	}
	isGenerated := map[string]bool{} // whether a directory is a cache or an environment
	for _, name := range others {
		if t.mayCopyUntracked(name, isGenerated) {
			t.add(name, false)
		}
	}
	return t, nil
}

// mayCopyUntracked reports whether neither a file nor one of its directories is hidden or generated. known caches the directories.
func (t *Tree) mayCopyUntracked(name string, known map[string]bool) bool {
	return !isHiddenOrGenerated(path.Base(name)) && !t.isInGeneratedDir(path.Dir(name), known)
}

// gitFiles returns the files of a directory that git tracks, and the others that it does not ignore.
func gitFiles(root string) (tracked, others []string, err error) {
	cached, ok := gitWithTimeout(listTimeout, root, "ls-files", "-z", "--cached", "--recurse-submodules")
	if !ok {
		cached, ok = gitWithTimeout(listTimeout, root, "ls-files", "-z", "--cached")
	}
	rest, okToo := gitWithTimeout(listTimeout, root, "ls-files", "-z", "--others", "--exclude-standard")
	if !ok || !okToo {
		return nil, nil, fmt.Errorf("git cannot list the files of %s", root)
	}
	isEnd := func(r rune) bool { return r == 0 }
	return strings.FieldsFunc(cached, isEnd), strings.FieldsFunc(rest, isEnd), nil
}

// isInGeneratedDir reports whether a directory, or one of its parents, is hidden or was made by tools.
func (t *Tree) isInGeneratedDir(dir string, known map[string]bool) bool {
	if dir == "." {
		return false
	}
	generated, cached := known[dir]
	if !cached {
		generated = isHiddenOrGenerated(path.Base(dir)) || isVenvOrSwathHome(filepath.Join(t.Root, filepath.FromSlash(dir))) || t.isInGeneratedDir(path.Dir(dir), known)
		known[dir] = generated
	}
	return generated
}

// walkTree lists the files of a directory that is in no repository.
func walkTree(dir string, data []string, limit int64) (Tree, error) {
	t := Tree{Root: dir, Dir: "."}
	for _, name := range data {
		t.data = append(t.data, path.Clean(filepath.ToSlash(name)))
	}
	err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if file == dir {
			return err
		}
		name, relErr := filepath.Rel(dir, file)
		isData := relErr == nil && t.isData(filepath.ToSlash(name))
		if isHiddenOrGenerated(d.Name()) || (d.IsDir() && isVenvOrSwathHome(file)) || isData {
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if relErr == nil && !d.IsDir() {
			t.add(filepath.ToSlash(name), false)
		}
		if len(t.Files) > maxTreeFiles || t.Size > 4*limit {
			return fs.SkipAll
		}
		return nil
	})
	return t, err
}

// addOwnFilesAndCheckSize adds the program's own files that are in the directory, as git may ignore them. It sorts all
// files, and returns an error if they are too many or too large.
func (t *Tree) addOwnFilesAndCheckSize(own []string, limit int64) error {
	slices.Sort(t.Files)
	listed := slices.Compact(t.Files)
	t.Files = listed
	for _, file := range own {
		dir, err := filepath.EvalSymlinks(filepath.Dir(file))
		if err != nil {
			continue
		}
		name, err := filepath.Rel(t.Root, filepath.Join(dir, filepath.Base(file)))
		if err != nil || !filepath.IsLocal(name) {
			continue
		}
		name = filepath.ToSlash(name)
		if _, is := slices.BinarySearch(listed, name); !is {
			t.addNeeded(name)
		}
	}
	slices.Sort(t.Files)
	t.Files = slices.Compact(t.Files)
	if t.Size <= limit && len(t.Files) <= maxTreeFiles {
		return nil
	}
	return t.tooLargeError(limit)
}

// addNeeded adds a file even if it was omitted.
func (t *Tree) addNeeded(name string) {
	t.add(name, true)
	t.OmittedFiles = slices.DeleteFunc(t.OmittedFiles, func(f SizedFile) bool { return f.Name == name })
	t.Credentials = slices.DeleteFunc(t.Credentials, func(other string) bool { return other == name })
}

// add adds a file, if it exists. A file that git does not track has to look like code.
func (t *Tree) add(name string, tracked bool) {
	if name == "" || t.isData(name) {
		return
	}
	file := filepath.Join(t.Root, filepath.FromSlash(name))
	st, err := os.Lstat(file)
	if err != nil || (!st.Mode().IsRegular() && st.Mode()&fs.ModeSymlink == 0) {
		return
	}
	if !tracked && (st.Size() > maxUntracked || slices.Contains(checkpointExtensions, strings.ToLower(filepath.Ext(name)))) {
		t.OmittedFiles = append(t.OmittedFiles, SizedFile{name, st.Size()})
		return
	}
	if !tracked && LooksLikeCredentials(file) {
		t.Credentials = append(t.Credentials, name)
		return
	}
	t.Files = append(t.Files, name)
	t.Size += st.Size()
}

// Omits reports whether neither the copy nor the data has a file, or some file of a directory. The path is relative to the program's directory.
// Hidden and generated files do not count. Nor do the credentials in a directory, because listing it under `data` would send them.
func (t *Tree) Omits(name string) bool {
	name = path.Join(t.Dir, name)
	if _, isCopied := slices.BinarySearch(t.Files, name); isCopied || t.isData(name) {
		return false
	}
	file := filepath.Join(t.Root, filepath.FromSlash(name))
	if isHiddenOrGenerated(path.Base(name)) || isVenvOrSwathHome(file) {
		return false
	}
	if filepath.IsLocal(name) && t.isInGeneratedDir(path.Dir(name), map[string]bool{}) {
		return false
	}
	if info, err := os.Lstat(file); err != nil || !info.IsDir() {
		return err == nil
	}
	entries, _ := os.ReadDir(file) // an unreadable directory cannot be sent either
	inRoot := Tree{Root: t.Root, Files: t.Files, data: t.data}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return inRoot.Omits(path.Join(name, e.Name())) && !LooksLikeCredentials(filepath.Join(file, e.Name()))
	})
}

// isData reports whether a file or directory belongs to the data.
func (t *Tree) isData(name string) bool {
	return slices.ContainsFunc(t.data, func(data string) bool { return name == data || strings.HasPrefix(name, data+"/") })
}

// tooLargeError says what makes the tree so large.
func (t *Tree) tooLargeError(limit int64) error {
	var list []SizedFile
	filesPerDir := map[string]int{}
	for _, name := range t.Files {
		if st, err := os.Lstat(filepath.Join(t.Root, filepath.FromSlash(name))); err == nil {
			list = append(list, SizedFile{name, st.Size()})
		}
		first, _, _ := strings.Cut(name, "/")
		filesPerDir[first]++
	}
	if t.Size <= limit {
		fullest := slices.MaxFunc(t.Files, func(a, b string) int {
			x, _, _ := strings.Cut(a, "/")
			y, _, _ := strings.Cut(b, "/")
			return cmp.Compare(filesPerDir[x], filesPerDir[y])
		})
		fullest, _, _ = strings.Cut(fullest, "/")
		return fmt.Errorf("%w: %s has more than %d files, most of them in %s", ErrTooLarge, t.Root, maxTreeFiles, fullest)
	}
	return fmt.Errorf("%w: the files in %s exceed %s; the largest are %s", ErrTooLarge, t.Root, bytesize.Format(limit), DescribeLargest(list))
}

// DescribeLargest names the three largest files, but none that is a hundred times smaller than the first.
func DescribeLargest(list []SizedFile) string {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b SizedFile) int { return cmp.Or(cmp.Compare(b.Size, a.Size), cmp.Compare(a.Name, b.Name)) })
	var words []string
	for _, l := range list[:min(3, len(list))] {
		if l.Size < list[0].Size/100 {
			break
		}
		words = append(words, fmt.Sprintf("%s (%s)", l.Name, bytesize.Format(l.Size)))
	}
	return strings.Join(words, ", ")
}

// OmissionReason says why a copy may lack a file that the user has.
func OmissionReason(name string) string {
	switch extension := strings.ToLower(filepath.Ext(name)); {
	case slices.Contains(checkpointExtensions, extension):
		return extension + " files unless git tracks them"
	case slices.ContainsFunc(strings.Split(filepath.ToSlash(name), "/"), func(part string) bool { return part != ".." && isHiddenOrGenerated(part) }):
		return "hidden and generated files unless git tracks them"
	}
	return "files outside the project, files that git ignores, credentials and large files"
}

// checkpointExtensions are the extensions of files with trained models.
var checkpointExtensions = []string{".pt", ".pth", ".ckpt", ".safetensors", ".h5", ".hdf5", ".keras", ".onnx", ".npz"}

// isHiddenOrGenerated reports whether a file or directory of this name is hidden, or made by tools that can make it again.
func isHiddenOrGenerated(name string) bool {
	switch name {
	case "__pycache__", "node_modules", "wandb", "mlruns", "lightning_logs":
		return true
	}
	return strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".pyc")
}

// isVenvOrSwathHome reports whether a directory is a virtual environment, or a home of swath.
func isVenvOrSwathHome(dir string) bool {
	return fileio.IsFile(filepath.Join(dir, "pyvenv.cfg")) || fileio.IsDir(filepath.Join(dir, "conda-meta")) || isHome(dir)
}

// isHome reports whether a directory is the swath home of a coordinator or a worker.
func isHome(dir string) bool {
	return fileio.IsFile(filepath.Join(dir, "state.db")) || fileio.IsDir(filepath.Join(dir, "worker", "0", "attempts"))
}

// OwnedBySwath reports whether swath manages the files of a directory inside a project. That is a swath home or, if the
// project directory is itself the home, one of the subdirectories that hold the files of trials.
func OwnedBySwath(dir string) bool {
	hasNameInHome := slices.Contains([]string{"worker", "artifacts", "checkpoints", "logs", "code"}, filepath.Base(dir))
	return isHome(dir) || (hasNameInHome && isHome(filepath.Dir(dir)))
}
