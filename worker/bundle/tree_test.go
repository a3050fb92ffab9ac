package bundle

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"swath/internal/chunk"
)

func write(t *testing.T, path, content string, mode fs.FileMode) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
}

func TestTree(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need rights there")
	}
	root, data := t.TempDir(), t.TempDir()
	write(t, filepath.Join(root, "train.py"), "print(1)", 0o644)
	write(t, filepath.Join(root, "bin", "run me.sh"), "echo", 0o755)
	write(t, filepath.Join(root, "src", "deep", "é.py"), "", 0o600)
	names := []string{"bin/latest", "bin/run me.sh", "data", "gone.py", "nowhere", "src/deep/é.py", "train.py"}
	for link, to := range map[string]string{"bin/latest": "../train.py", "data": data, "nowhere": "/no/such/folder"} {
		if err := os.Symlink(to, filepath.Join(root, link)); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "tree")
	first, parts, err := PackTree(file, root, names)
	if err != nil {
		t.Fatal(err)
	}
	size := int64(0)
	for _, part := range parts {
		size += part.Size
	}
	if size != first.Size {
		t.Errorf("the parts have %d bytes, and the file %d", size, first.Size)
	}
	later := time.Now().Add(time.Hour)
	if err := os.Chtimes(filepath.Join(root, "train.py"), later, later); err != nil {
		t.Fatal(err)
	}
	if again, _, err := PackTree(file, root, names); err != nil || again != first {
		t.Errorf("packed again it is %v, %v, and was %v", again, err, first)
	}
	if err := Verify(file, first.Digest); err != nil {
		t.Error(err)
	}
	to := t.TempDir()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }() // it was only read
	if err := UnpackTree(f, to); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"train.py": "print(1)", "bin/run me.sh": "echo", "src/deep/é.py": "", "bin/latest": "print(1)"} {
		if b, err := os.ReadFile(filepath.Join(to, name)); string(b) != want || err != nil {
			t.Errorf("%s is %q, %v", name, b, err)
		}
	}
	if st, err := os.Stat(filepath.Join(to, "bin", "run me.sh")); err != nil || st.Mode().Perm()&0o111 == 0 {
		t.Errorf("the script is not executable: %v, %v", st, err)
	}
	if got, err := os.Readlink(filepath.Join(to, "data")); got != data || err != nil {
		t.Errorf("data leads to %q, %v", got, err)
	}
	if _, err := os.Lstat(filepath.Join(to, "nowhere")); err == nil {
		t.Error("a link to what this machine does not have was made")
	}
}

// An edit costs the pieces around the file, also if the file becomes longer and moves all others.
func TestAnEditCostsItsPiece(t *testing.T) {
	root := t.TempDir()
	var names []string
	for i := range 400 {
		names = append(names, fmt.Sprintf("%03d.py", i))
		write(t, filepath.Join(root, names[i]), strings.Repeat(names[i], 1000+i), 0o644)
	}
	had := map[chunk.Piece]bool{}
	sent := func() (bytes int64) {
		t.Helper()
		file := filepath.Join(t.TempDir(), Archive)
		_, parts, err := PackTree(file, root, names)
		if err != nil {
			t.Fatal(err)
		}
		f, err := chunk.Scan(file)
		if err != nil {
			t.Fatal(err)
		}
		f.Parts = parts
		m, err := f.BuildManifest(t.Context(), filepath.Join(t.TempDir(), "known"), func(int64) {})
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range m.Pieces {
			if !had[p] {
				bytes += p.Size
			}
			had[p] = true
		}
		return bytes
	}
	all := sent()
	write(t, filepath.Join(root, names[200]), "edited", 0o644)
	if edit := sent(); all < 2<<20 || edit == 0 || edit > all/4 {
		t.Errorf("an edit costs %d bytes of %d", edit, all)
	}
}

// Whatever a file holds, nothing is written outside of the directory.
func TestTreesDoNotLeadOut(t *testing.T) {
	outside := t.TempDir()
	for what, entries := range map[string][]tar.Header{
		"a parent":             {{Name: "../x", Typeflag: tar.TypeReg}},
		"an absolute path":     {{Name: filepath.ToSlash(outside) + "/x", Typeflag: tar.TypeReg}},
		"a link up":            {{Name: "a/b", Typeflag: tar.TypeSymlink, Linkname: "../../x"}},
		"through a link":       {{Name: "out", Typeflag: tar.TypeSymlink, Linkname: outside}, {Name: "out/x", Typeflag: tar.TypeReg}},
		"over a link":          {{Name: "x", Typeflag: tar.TypeSymlink, Linkname: outside}, {Name: "x", Typeflag: tar.TypeReg}},
		"a hard link":          {{Name: "x", Typeflag: tar.TypeLink, Linkname: "/etc/passwd"}},
		"a device":             {{Name: "x", Typeflag: tar.TypeChar}},
		"twice the same":       {{Name: "x", Typeflag: tar.TypeReg}, {Name: "x", Typeflag: tar.TypeReg}},
		"a folder of its name": {{Name: "", Typeflag: tar.TypeReg}},
	} {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, h := range entries {
			h.Mode = 0o644
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if err := UnpackTree(&b, t.TempDir()); err == nil {
			t.Errorf("%s: unpacked", what)
		}
		if left, err := os.ReadDir(outside); err != nil || len(left) > 0 {
			t.Errorf("%s: outside of the folder there are %v, %v", what, left, err)
		}
	}
	if err := UnpackTree(strings.NewReader(strings.Repeat("no tar", 200)), t.TempDir()); err == nil {
		t.Error("what is no tar file was unpacked")
	}
}
