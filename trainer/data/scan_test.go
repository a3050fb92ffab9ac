package data

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// TestNothingVanishes uses directory layouts that real users have. Every image is either included, or a note reports where it is and why
// it was skipped.
func TestNothingVanishes(t *testing.T) {
	for name, c := range map[string]struct {
		files   []string // .png files are pictures, the others hold a line of text
		classes string
		train   int
		test    int
		notes   []string // parts of them, one each
	}{
		"folders in class folders": {
			files: many("cat/%d.png", 9), classes: "cat dog", train: 18, test: 2,
			notes: nil,
		},
		"validation": {files: []string{"train/a/1.png", "validation/a/1.png"}, classes: "a", train: 1, test: 1},
		"valid":      {files: []string{"train/a/1.png", "valid/a/1.png"}, classes: "a", train: 1, test: 1},
		"capitals":   {files: []string{"Train/a/1.PNG", "Test/a/1.Png"}, classes: "a", train: 1, test: 1},
		"training":   {files: []string{"training/a/1.png", "testing/a/1.png"}, classes: "a", train: 1, test: 1},
		"test without labels": {
			files: []string{"train/a/1.png", "train/b/1.png", "test/1.png", "test/2.png", "val/a/1.png"}, classes: "a b", train: 2, test: 1,
			notes: []string{"2 files are skipped (test/1.png and test/2.png): directory test is used neither"},
		},
		"three splits": {
			files: []string{"train/a/1.png", "test/a/1.png", "val/a/1.png", "extra/a/1.png"}, classes: "a", train: 1, test: 1,
			notes: []string{"1 file is skipped (extra/a/1.png)", "1 file is skipped (val/a/1.png)"},
		},
		"formats that are not read": {
			files: append(many("a/%d.png", 10), "a/x.HEIC", "b/y.avif"), classes: "a", train: 9, test: 1,
			notes: []string{"2 files are skipped (a/x.HEIC and b/y.avif): this format is not supported; convert"},
		},
		"what is no image": {
			files: append(many("a/%d.png", 10), "a/Thumbs.db", "a/._1.png", "a/.DS_Store", "__MACOSX/a/._1.png", "a/labels.txt"), classes: "a", train: 9, test: 1,
		},
		"names of every kind": {
			files: append(many("Katze mit Hut/Bild %d (1).png", 10), many("犬/写真#%d.png", 10)...), classes: "Katze mit Hut 犬", train: 18, test: 2,
		},
		"a class that is called as a split is": {
			files: append(many("dog/%d.png", 10), many("train ride/%d.png", 10)...), classes: "dog train ride", train: 18, test: 2,
		},
		"a folder of test images without one of training images": {
			files: append(many("a/%d.png", 10), "test/a/1.png"), classes: "a", train: 9, test: 1,
			notes: []string{"1 file is skipped (test/a/1.png): test contains image directories, but there is no directory train"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			if name == "folders in class folders" {
				c.files = append(append(c.files, "cat/more/x.png"), many("dog/deep/deeper/%d.png", 10)...)
			}
			for i, file := range c.files {
				at := filepath.Join(root, filepath.FromSlash(file))
				if strings.EqualFold(filepath.Ext(file), ".png") && !strings.HasPrefix(filepath.Base(file), ".") {
					writePNG(t, at, picture(4, 4, i%20))
				} else {
					writeFiles(t, filepath.Dir(at), map[string][]byte{filepath.Base(at): []byte("text\n")})
				}
			}
			d := openImageDirFor(t, root, Options{Size: 4})
			if got := strings.Join(d.Classes, " "); got != c.classes || d.Train.Len() != c.train || d.Test.Len() != c.test {
				t.Errorf("classes %q, %d and %d images, want %q, %d and %d", got, d.Train.Len(), d.Test.Len(), c.classes, c.train, c.test)
			}
			found, err := Find(t.Context(), "folder:"+root, "", "")
			if err != nil || !slices.Equal(found.Notes, d.Notes) {
				t.Errorf("Find notes %q (%v), Open %q", found.Notes, err, d.Notes)
			}
			if len(d.Notes) != len(c.notes) {
				t.Fatalf("the notes are %q, want %q", d.Notes, c.notes)
			}
			for i, want := range c.notes {
				if !strings.Contains(filepath.ToSlash(d.Notes[i]), want) {
					t.Errorf("note %q lacks %q", d.Notes[i], want)
				}
			}
		})
	}
}

// many returns n names.
func many(pattern string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf(pattern, i))
	}
	return names
}

// TestAccents: the same class may be written in two ways, as macOS and everybody else do.
func TestAccents(t *testing.T) {
	const composed, apart = "caf\u00e9", "cafe\u0301"
	root := t.TempDir()
	writeClasses(t, filepath.Join(root, "train"), 3, apart, "dog")
	writeClasses(t, filepath.Join(root, "val"), 1, composed)
	set, err := Find(t.Context(), "folder:"+root, "", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, class := range []string{composed, apart} {
		if errs := set.Check(Options{Class: class}); len(errs) > 0 {
			t.Errorf("class %+q: %v", class, errs)
		}
		if d := openImageDirFor(t, root, Options{Size: 4, Class: class}); d.Train.Len() != 3 || d.Test.Len() != 1 {
			t.Errorf("class %+q has %d and %d images", class, d.Train.Len(), d.Test.Len())
		}
	}
}

// TestLinks checks that links to images and directories are followed, cycles are not, and dangling links are reported.
func TestLinks(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege there")
	}
	store, root := t.TempDir(), t.TempDir()
	writeClasses(t, store, 10, "cat", "dog")
	if err := os.Mkdir(filepath.Join(root, "dog"), 0o755); err != nil {
		t.Fatal(err)
	}
	for i := range 10 {
		name := fmt.Sprintf("%02d.png", i)
		if err := os.Symlink(filepath.Join(store, "dog", name), filepath.Join(root, "dog", name)); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{"cat": filepath.Join(store, "cat"), "dog/gone.png": filepath.Join(store, "gone.png"), "dog/round": root} {
		if err := os.Symlink(target, filepath.Join(root, filepath.FromSlash(link))); err != nil {
			t.Fatal(err)
		}
	}
	f, err := scanImageDir(root)
	if err != nil {
		t.Fatal(err)
	}
	if images := len(f.train.paths) + len(f.test.paths); !slices.Equal(f.classes, []string{"cat", "dog"}) || images < 20 {
		t.Errorf("classes %v, %d images", f.classes, images)
	}
	if len(f.notes) != 1 || !strings.Contains(f.notes[0], "gone.png): the links are broken") {
		t.Errorf("notes %q", f.notes)
	}
}

// TestWrappedImageDir checks that the user is pointed to the subdirectory if that holds the classes.
func TestWrappedImageDir(t *testing.T) {
	for _, inner := range []string{"", "train"} {
		root := t.TempDir()
		writeClasses(t, filepath.Join(root, "pets", inner), 10, "cat", "dog")
		_, err := scanImageDir(root)
		wantMessage(t, err, "contains only the directory pets", "write folder:"+filepath.Join(root, "pets"))
	}
}

// TestBrokenImagesAreFoundFirst: whoever looks for the set is told of the images that no trial can read.
func TestBrokenImagesAreFoundFirst(t *testing.T) {
	root := t.TempDir()
	writeClasses(t, root, 20, "cat", "dog")
	whole, err := os.ReadFile(filepath.Join(root, "cat", "00.png"))
	if err != nil {
		t.Fatal(err)
	}
	writeFiles(t, filepath.Join(root, "cat"), map[string][]byte{
		"a.jpg": nil, "b.jpg": []byte("<!DOCTYPE html><title>404</title>"), "c.png": whole[:len(whole)-20],
		"d.jpg": []byte("\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic"), "e.jpg": []byte("version https://git-lfs.github.com/spec/v1\n"),
		"f.jpg": []byte("nonsense"), "g.jpg": []byte("nonsense"),
	})
	set, err := Find(t.Context(), "folder:"+root, "", "")
	if err != nil {
		t.Fatal(err)
	}
	notes := strings.Join(set.Notes, "\n")
	for _, want := range []string{"a.jpg is not a readable image: the file is empty; a trial that uses this image will fail", "b.jpg is not a readable image: it is a web page",
		"c.png is not a readable image: png: invalid format: unexpected EOF", "d.jpg is not a readable image: the format heic", "e.jpg is not a readable image: it is a Git LFS pointer", "2 more images"} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}
