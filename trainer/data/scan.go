package data

import (
	"cmp"
	"fmt"
	"image"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"swath/internal/fileio"
	"swath/internal/plural"
)

const (
	testFraction    = 0.1 // without a directory of test images, every tenth image is a test image
	singleClassName = "images"
)

// The names of the directories of a split, in any letter case. Test images come from the first directory in this order that
// fits the training images.
var (
	trainDirNames = []string{"train", "training"}
	testDirNames  = []string{"test", "val", "valid", "validation", "testing", "dev", "eval"}
)

// imageDir is the listing of a directory of images: paths and labels, sorted by name.
type imageDir struct {
	root        string
	classes     []string
	train, test fileList
	notes       []string // what was left out, and why
}

type fileList struct {
	paths  []string
	labels []int
}

func (l fileList) subset(idx []int) fileList {
	var out fileList
	for _, i := range idx {
		out.paths = append(out.paths, l.paths[i])
		out.labels = append(out.labels, l.labels[i])
	}
	return out
}

// toSet returns what is known about the directory, under the name that the user gave it.
func (f *imageDir) toSet(name string) Set {
	s := Set{Name: name, Channels: imageDirChannels, MinSize: 1, MaxSize: maxSize, Classes: f.classes, Notes: f.notes}
	for _, part := range []struct {
		labels []int
		counts *[]int
	}{{f.train.labels, &s.Train}, {f.test.labels, &s.Test}} {
		for _, members := range indicesByClass(part.labels, len(f.classes)) {
			*part.counts = append(*part.counts, len(members))
		}
	}
	return s
}

// filterClass drops the images of all classes but one.
func (f *imageDir) filterClass(class string) error {
	label := slices.Index(f.classes, class)
	if label < 0 {
		return unknownClassError(imageDirPrefix+f.root, f.classes, class)
	}
	for _, l := range []*fileList{&f.train, &f.test} {
		*l = l.subset(indicesByClass(l.labels, len(f.classes))[label])
	}
	return nil
}

// scanImageDir lists the images below root. It opens only files whose extension is unknown, to find out whether they are
// images.
func scanImageDir(root string) (*imageDir, error) {
	info, err := os.Stat(root)
	if err != nil {
		return nil, fmt.Errorf("read image directory: %w", err)
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("read image directory: %s is a file; hint: specify the directory that contains train/CLASS/*.jpg or CLASS/*.jpg", root)
	}
	l := &lister{root: root, skippedByReason: map[string][]string{}}
	splits, err := findSplitDirs(root)
	if err != nil {
		return nil, err
	}
	dir := cmp.Or(splits.train, root)
	train, err := l.listClasses(dir)
	if err != nil {
		return nil, err
	}
	if len(train.paths) == 0 {
		return nil, fmt.Errorf("read image directory: no images (%s) in %s or in its class directories%s", formats, dir, l.skippedFilesSuffix())
	}
	f := &imageDir{root: root, classes: train.classes, train: train.fileList}
	if dir != root {
		err = f.findTestImages(l, train, splits)
	} else if inner := train.wrapperDir(); inner != "" {
		return nil, fmt.Errorf("read image directory: %s contains only the directory %s, which contains the image directories; hint: write %s%s", root, filepath.Base(inner), imageDirPrefix, inner)
	}
	if err == nil && len(f.test.paths) == 0 {
		err = f.holdOutTestImages()
	}
	f.notes = l.skippedFileNotes()
	return f, err
}

// splitDirs are the directories below a root that hold its splits.
type splitDirs struct {
	train     string   // empty: root itself holds the training images
	test      []string // the best name first
	otherDirs []string // all other directories
}

// findSplitDirs finds the directories of the splits. A directory with the name train is always the training split, and directories
// with the names of test images beside it are splits, too. Without a directory train, directories with such names could also
// be classes. They are splits only if there is no other directory beside them.
func findSplitDirs(root string) (s splitDirs, err error) {
	entries, err := os.ReadDir(root)
	if err != nil {
		return s, fmt.Errorf("read image directory: %w", err)
	}
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") && fileio.IsDir(filepath.Join(root, e.Name())) {
			names = append(names, e.Name())
		}
	}
	rank := func(name string, of []string) int { return slices.Index(of, strings.ToLower(name)) }
	hasTrainDir := slices.Contains(names, trainDirNames[0])
	for _, name := range names {
		switch {
		case name == trainDirNames[0], !hasTrainDir && rank(name, trainDirNames) >= 0 && s.train == "":
			s.train = filepath.Join(root, name)
		case rank(name, testDirNames) >= 0:
			s.test = append(s.test, filepath.Join(root, name))
		default:
			s.otherDirs = append(s.otherDirs, filepath.Join(root, name))
		}
	}
	if !hasTrainDir && len(s.otherDirs) > 0 {
		return splitDirs{}, nil
	}
	slices.SortStableFunc(s.test, func(a, b string) int {
		return rank(filepath.Base(a), testDirNames) - rank(filepath.Base(b), testDirNames)
	})
	return s, nil
}

// isSplitName reports whether a directory has the name of a split.
func isSplitName(name string) bool {
	name = strings.ToLower(name)
	return slices.Contains(trainDirNames, name) || slices.Contains(testDirNames, name)
}

// findTestImages takes the test images from the first directory with such a name that fits the training images. It adds notes
// about images in other directories.
func (f *imageDir) findTestImages(l *lister, train *classDirs, s splitDirs) error {
	var firstErr error
	for _, dir := range s.test {
		if len(f.test.paths) > 0 {
			s.otherDirs = append(s.otherDirs, dir)
			continue
		}
		test, err := l.listClasses(dir)
		switch {
		case err != nil: // recorded below; the next directory may fit
		case len(test.paths) == 0:
			err = fmt.Errorf("read image directory: no images (%s) in the subdirectories of %s%s", formats, dir, l.skippedFilesSuffix())
		default:
			f.test, err = test.relabel(train)
		}
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			s.otherDirs = append(s.otherDirs, dir)
		}
	}
	if len(f.test.paths) == 0 && firstErr != nil {
		return firstErr
	}
	for _, dir := range s.otherDirs {
		paths, err := (&lister{root: f.root, skippedByReason: map[string][]string{}}).listImages(dir, nil)
		if err == nil && len(paths) > 0 {
			l.recordSkipped(fmt.Sprintf("directory %s is used neither for training nor for test images", filepath.Base(dir)), paths...)
		}
	}
	return nil
}

// holdOutTestImages moves every tenth image of each class from train to test.
func (f *imageDir) holdOutTestImages() error {
	kept, held := holdOut(f.train.labels, len(f.classes), testFraction)
	f.train, f.test = f.train.subset(kept), f.train.subset(held)
	if len(f.test.paths) == 0 {
		return fmt.Errorf("read image directory: %s has no directory of test images, and each class has too few images to hold out every tenth; "+
			"hint: add images, or put them in the directories train and test", f.root)
	}
	return nil
}

// classDirs is the contents of a split's directory: either one directory of images for each class, or only images, as a
// single class.
type classDirs struct {
	dir     string
	flat    bool // only images
	classes []string
	fileList
}

// listClasses lists the images in dir's directories, one directory for each class, or the images in dir itself. It fails if there
// are both.
func (l *lister) listClasses(dir string) (*classDirs, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("read image directory: %w", err)
	}
	c := &classDirs{dir: dir}
	for _, e := range entries { // sorted by name
		class := e.Name()
		if !fileio.IsDir(filepath.Join(dir, class)) || strings.HasPrefix(class, ".") {
			continue
		}
		paths, err := l.listImages(filepath.Join(dir, class), nil)
		if err != nil {
			return nil, err
		}
		if len(paths) == 0 {
			continue
		}
		if dir == l.root && isSplitName(class) && filepath.Dir(paths[0]) != filepath.Join(dir, class) {
			l.recordSkipped(fmt.Sprintf("%s contains image directories, but there is no directory train next to it", class), paths...)
			continue
		}
		c.add(class, paths)
	}
	own, _, err := l.listDir(dir)
	if err != nil || len(own) == 0 {
		return c, err
	}
	if len(c.classes) > 0 {
		names := make([]string, len(own))
		for i, p := range own {
			names[i] = filepath.Base(p)
		}
		return nil, fmt.Errorf("read image directory: %s contains both images (%s) and class directories (%s); "+
			"hint: move the images into class directories, or move one of the two elsewhere", dir, JoinFirstFew(names), JoinFirstFew(c.classes))
	}
	c.flat = true
	c.add(singleClassName, own)
	return c, nil
}

func (c *classDirs) add(class string, paths []string) {
	for _, p := range paths {
		c.paths = append(c.paths, p)
		c.labels = append(c.labels, len(c.classes))
	}
	c.classes = append(c.classes, normalizeClassName(class))
}

// normalizeClassName normalises a name to the form in which users type it. macOS stores accented letters as two characters
// ("e" and an accent), and files copied from there keep such names.
func normalizeClassName(name string) string { return norm.NFC.String(name) }

// wrapperDir returns the directory of the only class, if it has no images of its own but several directories of images, or one
// with the name of a split. These are more likely to be the classes or splits. Otherwise it returns "".
func (c *classDirs) wrapperDir() string {
	if c.flat || len(c.classes) != 1 {
		return ""
	}
	dir := filepath.Join(c.dir, c.classes[0])
	subdirs := map[string]bool{}
	hasSplitName := false
	for _, p := range c.paths {
		below, err := filepath.Rel(dir, p)
		first, _, deeper := strings.Cut(filepath.ToSlash(below), "/")
		if err != nil || !deeper {
			return ""
		}
		subdirs[first] = true
		hasSplitName = hasSplitName || isSplitName(first)
	}
	if len(subdirs) < 2 && !hasSplitName {
		return ""
	}
	return dir
}

// relabel returns the images with the labels that the training images have for the same classes.
func (c *classDirs) relabel(train *classDirs) (fileList, error) {
	labels := make([]int, len(c.classes))
	for i, class := range c.classes {
		labels[i] = slices.Index(train.classes, class)
		switch {
		case labels[i] >= 0: // the training images have this class
		case c.flat:
			return fileList{}, fmt.Errorf("read image directory: %s has images without class directories, but %s has class directories (%s); "+
				"hint: move the images into directories with the same names", c.dir, train.dir, JoinFirstFew(train.classes))
		case train.flat:
			return fileList{}, fmt.Errorf("read image directory: %s has class directories (%s), but %s has images without class directories; "+
				"hint: move the images into directories with the same names", c.dir, JoinFirstFew(c.classes), train.dir)
		default:
			return fileList{}, fmt.Errorf("read image directory: %s is a class without training images (the classes are %s)", filepath.Join(c.dir, class), JoinFirstFew(train.classes))
		}
	}
	out := fileList{paths: c.paths, labels: make([]int, len(c.labels))}
	for i, l := range c.labels {
		out.labels[i] = labels[l]
	}
	return out, nil
}

// formats lists the extensions of the images that can be read, for messages. supportedExtensions has these extensions and some
// rare ones. unsupportedExtensions has the extensions of images that cannot be read.
const formats = ".jpg, .jpeg, .png, .gif, .bmp, .tif, .tiff or .webp"

var (
	supportedExtensions   = []string{".jpg", ".jpeg", ".jpe", ".jfif", ".png", ".gif", ".bmp", ".tif", ".tiff", ".webp"}
	unsupportedExtensions = []string{".avif", ".heic", ".heif", ".jp2", ".j2k", ".jxl", ".svg", ".ico", ".psd", ".tga", ".exr", ".hdr",
		".pbm", ".pgm", ".ppm", ".pnm", ".raw", ".dng", ".cr2", ".cr3", ".nef", ".arw"}
)

// lister lists images, and records which files it leaves out.
type lister struct {
	root            string
	skippedByReason map[string][]string // paths relative to root, by the reason
}

// listImages returns the images in dir, sorted by name, followed by the images in its directories. ancestors are the directories
// around dir. They serve to detect links that lead in a circle.
func (l *lister) listImages(dir string, ancestors []os.FileInfo) ([]string, error) {
	here, err := os.Stat(dir)
	if err != nil {
		return nil, fmt.Errorf("read image directory: %w", err)
	}
	if slices.ContainsFunc(ancestors, func(a os.FileInfo) bool { return os.SameFile(a, here) }) {
		return nil, nil
	}
	paths, subdirs, err := l.listDir(dir)
	if err != nil {
		return nil, err
	}
	for _, subdir := range subdirs {
		more, err := l.listImages(subdir, append(slices.Clone(ancestors), here))
		if err != nil {
			return nil, err
		}
		paths = append(paths, more...)
	}
	return paths, nil
}

// listDir returns the images directly in dir, and the directories in dir, both sorted by name. It ignores hidden files.
// macOS leaves such a file beside every image on disks of other systems.
func (l *lister) listDir(dir string) (images, subdirs []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("read image directory: %w", err)
	}
	for _, e := range entries {
		path, extension := filepath.Join(dir, e.Name()), strings.ToLower(filepath.Ext(e.Name()))
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		isSubdir := e.IsDir()
		if e.Type()&fs.ModeSymlink != 0 {
			target, err := os.Stat(path)
			if err != nil {
				l.recordSkipped("the links are broken", path)
				continue
			}
			isSubdir = target.IsDir()
		}
		switch {
		case isSubdir:
			subdirs = append(subdirs, path)
		case slices.Contains(supportedExtensions, extension):
			images = append(images, path)
		case slices.Contains(unsupportedExtensions, extension):
			l.recordSkipped("this format is not supported; convert the images to JPEG or PNG", path)
		case isImage(path): // recognised by its contents, for instance if it has no extension
			images = append(images, path)
		}
	}
	return images, subdirs, nil
}

// isImage reports whether a file has the header of an image that can be read.
func isImage(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	_, _, err = image.DecodeConfig(f)
	return err == nil
}

func (l *lister) recordSkipped(reason string, paths ...string) {
	for _, p := range paths {
		if below, err := filepath.Rel(l.root, p); err == nil {
			p = below
		}
		l.skippedByReason[reason] = append(l.skippedByReason[reason], p)
	}
}

// skippedFileNotes returns one note for each reason why files were left out.
func (l *lister) skippedFileNotes() []string {
	var notes []string
	for reason, paths := range l.skippedByReason {
		subject := "files are"
		if len(paths) == 1 {
			subject = "file is"
		}
		notes = append(notes, fmt.Sprintf("%s %s skipped (%s): %s", plural.Thousands(len(paths)), subject, JoinFirstFew(paths), reason))
	}
	slices.Sort(notes)
	return notes
}

// skippedFilesSuffix returns the notes as an addition to an error that says that no images were found.
func (l *lister) skippedFilesSuffix() string {
	if notes := l.skippedFileNotes(); len(notes) > 0 {
		return "; " + strings.Join(notes, "; ")
	}
	return ""
}
