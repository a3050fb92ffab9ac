package chunk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// lay writes files. A name that ends in a slash is a directory, and content that begins with -> is a link.
func lay(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if to, link := strings.CutPrefix(text, "->"); strings.HasSuffix(name, "/") {
			err = errors.Join(err, os.MkdirAll(file, 0o755))
		} else if link {
			err = errors.Join(err, os.Symlink(strings.ReplaceAll(to, "DIR", dir), file))
		} else {
			err = errors.Join(err, os.WriteFile(file, []byte(text), 0o644))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func nothing(int64) {}

// removed removes a file of a directory that cannot be written.
func removed(file string) error {
	return errors.Join(os.Chmod(filepath.Dir(file), 0o755), os.Remove(file))
}

func describe(t *testing.T, dir string) *Manifest {
	t.Helper()
	f, err := Scan(dir)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.BuildManifest(t.Context(), filepath.Join(t.TempDir(), "known"), nothing)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// travel writes a copy of a directory, and returns it with the number of chunks transferred.
func travel(t *testing.T, m *Manifest, from, to string) (taken int) {
	t.Helper()
	text := m.Encode()
	read, err := Parse(text)
	if err != nil || !bytes.Equal(read.Encode(), text) {
		t.Fatalf("the manifest is read as another one: %v", err)
	}
	t.Cleanup(func() { _ = Remove(to) }) // a test's own clean-up cannot remove what cannot be written
	got := make(chan string, len(m.Pieces))
	err = read.Write(t.Context(), to, func(_ context.Context, p Piece) ([]byte, error) {
		got <- p.Digest
		i := slices.Index(m.Pieces, p)
		return m.ReadPiece(from, i, nil)
	}, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	return len(got)
}

func TestADirectoryIsCopiedCompletely(t *testing.T) {
	outside := lay(t, map[string]string{"a/b": "from outside", "one": "a file"})
	names := map[string]string{
		"plain.txt": "x", "sub/deeper/file": "text", "empty": "", "none/": "", "new\nline \"quoted\"": "y",
		"to-file": "->plain.txt", "sub/up": "->../plain.txt", "sub/whole": "->DIR/sub/deeper", "gone": "->nothing-there",
		"out": "->" + outside, "out-file": "->" + filepath.Join(outside, "one"),
		"large": strings.Repeat("0123456789abcdef", 3<<20), // in several pieces
	}
	if runtime.GOOS == "linux" {
		names["not\xff\xfeutf8"] = "z"
	}
	from := lay(t, names)
	if err := os.Chmod(filepath.Join(from, "plain.txt"), 0o755); err != nil {
		t.Fatal(err)
	}
	m := describe(t, from)
	to := filepath.Join(t.TempDir(), "copy")
	if n := travel(t, m, from, to); n != len(m.Pieces) || n < 4 {
		t.Errorf("%d of %d pieces travelled", n, len(m.Pieces))
	}
	err := filepath.WalkDir(from, func(file string, _ fs.DirEntry, err error) error {
		name, relErr := filepath.Rel(from, file)
		copied := filepath.Join(to, name)
		was, statErr := os.Stat(file)
		is, copiedErr := os.Stat(copied)
		switch {
		case err != nil || relErr != nil:
			return errors.Join(err, relErr)
		case (statErr == nil) != (copiedErr == nil):
			t.Errorf("%q: %v, and in the copy %v", name, statErr, copiedErr)
		case statErr == nil && (was.IsDir() != is.IsDir() || is.Mode()&0o222 != 0 || !was.IsDir() && was.Mode()&0o111 != is.Mode()&0o111):
			t.Errorf("%q has mode %v, and in the copy %v", name, was.Mode(), is.Mode())
		case statErr == nil && !was.IsDir():
			a, errA := os.ReadFile(file)
			b, errB := os.ReadFile(copied)
			if !bytes.Equal(a, b) || errA != nil || errB != nil {
				t.Errorf("%q differs: %v, %v", name, errA, errB)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	if b, err := os.ReadFile(filepath.Join(to, "out", "a", "b")); string(b) != "from outside" || err != nil {
		t.Errorf("behind a link that leads out is %q, %v", b, err)
	}
	again := describe(t, to)
	for i, e := range m.Entries {
		if again.Entries[i] != e {
			t.Errorf("%+v became %+v", e, again.Entries[i])
		}
	}
	if !slices.Equal(again.Pieces, m.Pieces) {
		t.Error("the copy has another content")
	}
}

// A copy that was interrupted or damaged gets what it lacks. What trials wrote beside the data stays.
func TestACopyIsCompletedAndRepaired(t *testing.T) {
	from := lay(t, map[string]string{"a": strings.Repeat("a", 5<<20), "b/c": strings.Repeat("c", 5<<20), "b/d": "", "l": "->a"})
	m := describe(t, from)
	to := filepath.Join(t.TempDir(), "copy")
	cut := errors.New("the connection broke")
	err := m.Write(t.Context(), to, func(_ context.Context, p Piece) ([]byte, error) {
		if p.Digest == m.Pieces[1].Digest {
			time.Sleep(100 * time.Millisecond) // the other piece arrives
			return nil, cut
		}
		return m.ReadPiece(from, 0, nil)
	}, func(int) {})
	if !errors.Is(err, cut) {
		t.Fatal(err)
	}
	if n := travel(t, m, from, to); n != 1 {
		t.Errorf("after the cut %d pieces travelled again, instead of the missing one", n)
	}
	if err := makeTreeWritable(to); err != nil {
		t.Fatal(err)
	}
	damage := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	damage(os.Chmod(filepath.Join(to, "b", "c"), 0o644))
	damage(os.WriteFile(filepath.Join(to, "b", "c"), []byte("overwritten"), 0o644))
	damage(os.WriteFile(filepath.Join(to, "b", "more"), []byte("of a trial"), 0o644))
	stamp := func() string {
		f, err := m.StatIn(to)
		if err != nil {
			return err.Error()
		}
		return f.Fingerprint()
	}
	damaged := stamp()
	damage(os.Remove(filepath.Join(to, "l")))
	damage(os.Mkdir(filepath.Join(to, "l"), 0o755))
	if n := travel(t, m, from, to); n != 1 {
		t.Errorf("%d pieces repaired the copy, instead of one", n)
	}
	repaired := stamp()
	if more := filepath.Join(to, "b", "more"); repaired == damaged || removed(more) != nil {
		t.Errorf("the stamp is %s, and was %s; and beside the data is no %s", repaired, damaged, more)
	}
	if got := describe(t, to); !bytes.Equal(got.Encode(), m.Encode()) || stamp() != repaired {
		t.Errorf("repaired, the copy has\n%.500s", got.Encode())
	}
}

// What changes costs the pieces that it is in, and the rest is not even read.
func TestAChangeCostsItsChunk(t *testing.T) {
	files := map[string]string{}
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 2000 {
		files[fmt.Sprintf("%d/%d.png", i%10, i)] = strings.Repeat(string(rune('a'+i%26)), 10_000+r.IntN(30_000))
	}
	dir := lay(t, files)
	old := time.Now().Add(-time.Hour)
	known := filepath.Join(t.TempDir(), "known")
	pieces := func() map[Piece]bool {
		t.Helper()
		f, err := Scan(dir)
		if err != nil {
			t.Fatal(err)
		}
		m, err := f.BuildManifest(t.Context(), known, nothing)
		if err != nil {
			t.Fatal(err)
		}
		all := map[Piece]bool{}
		for _, p := range m.Pieces {
			all[p] = true
		}
		return all
	}
	before := pieces()
	if len(before) < 5 || len(before) > 40 {
		t.Fatalf("%d MB are %d pieces", 50, len(before))
	}
	changed := func(what string, most int) {
		t.Helper()
		fresh := 0
		now := pieces()
		for p := range now {
			if !before[p] {
				fresh++
			}
		}
		if fresh == 0 || fresh > most {
			t.Errorf("%s: %d of %d pieces are new", what, fresh, len(now))
		}
		before = now
	}
	file := filepath.Join(dir, "3", "1003.png")
	if err := os.WriteFile(file, []byte(strings.Repeat("?", 12_345)), 0o644); err != nil {
		t.Fatal(err)
	}
	changed("a file was edited", 2)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	changed("a file was removed", 2)
	// A change within the clock's resolution, which keeps the length and the time.
	file = filepath.Join(dir, "3", "1013.png")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b[0] = '!'
	if err := errors.Join(os.WriteFile(file, b, 0o644), os.Chtimes(file, old, old)); err != nil {
		t.Fatal(err)
	}
	changed("a file was edited", 1)
	b[0] = '?'
	if err := errors.Join(os.WriteFile(file, b, 0o644), os.Chtimes(file, old, old)); err != nil {
		t.Fatal(err)
	}
	changed("a file was edited and got its old time", 1)
}

func TestOddDirectories(t *testing.T) {
	if m := describe(t, lay(t, map[string]string{"only/": ""})); len(m.Pieces) != 0 || len(m.Entries) != 1 {
		t.Errorf("a folder without files has %+v", m)
	}
	one := lay(t, map[string]string{"table.csv": "1,2\n", "other": "x"})
	f, err := Scan(filepath.Join(one, "table.csv"))
	if err != nil {
		t.Fatal(err)
	}
	if f.File != "table.csv" || f.Size() != 4 {
		t.Errorf("scanned %q with %d bytes, want table.csv with 4", f.File, f.Size())
	}
	if len(f.Entries) != 1 || f.FileCount() != 1 {
		t.Errorf("scanned %d entries and %d files, want one of each", len(f.Entries), f.FileCount())
	}
	loop := lay(t, map[string]string{"in/x": "1", "in/back": "->DIR"})
	for name, dir := range map[string]string{
		"points to":        lay(t, map[string]string{"a": "->/no/such/folder"}),
		"that contains it": lay(t, map[string]string{"b": "->" + loop}),
		"no such file":     filepath.Join(one, "missing"),
	} {
		if _, err := Scan(dir); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("the error is %v, and says nothing about %q", err, name)
		}
	}
}

func TestNoManifestLeadsOut(t *testing.T) {
	for _, line := range []string{
		`file 0 "../x"`, `file 0 "/x"`, `dir 0 "a/../.."`, `link 0 "a" "../x"`, `link 0 "a/b" "../../x"`, `link 0 "a" "/etc"`, `file 3 "x"`, `piece 3 00`,
		`piece 99999999999 00`, `file -1 "x"`, `dir 5 "x"`, `file 0 x`, `socket 0 "x"`, "file 0 \"a\\x00b\"", `file 9223372036854775807 "x"`,
	} {
		if m, err := Parse([]byte(Header + line + "\n")); err == nil {
			t.Errorf("%s is read as %+v", line, m)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(Header + "piece 3 aa\nfile 3 \"x\"\nlink 0 \"l\" \"x\"\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := Parse(text)
		if err != nil {
			return
		}
		for i, p := range m.Pieces {
			n := int64(0)
			for _, s := range m.spans(i) {
				n += s.size
			}
			if n != p.Size {
				t.Errorf("piece %d has %d bytes of %d", i, n, p.Size)
			}
		}
	})
}

func TestADirectoryThatChangesIsAnError(t *testing.T) {
	dir := lay(t, map[string]string{"a": "1", "b": "2"})
	f, err := Scan(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "b"), []byte("longer"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := f.BuildManifest(t.Context(), filepath.Join(t.TempDir(), "known"), nothing); !errors.Is(err, ErrChanged) || !strings.Contains(err.Error(), filepath.Join(filepath.Base(dir), "b")) {
		t.Errorf("the error is %v", err)
	}
}

// Holes need not travel, and take no space in the copy.
func TestHolesStayHoles(t *testing.T) {
	dir := lay(t, map[string]string{"a": "text"})
	if err := os.Truncate(filepath.Join(dir, "a"), 100<<20); err != nil {
		t.Fatal(err)
	}
	m := describe(t, dir)
	to := filepath.Join(t.TempDir(), "copy")
	if n := travel(t, m, dir, to); n != 1 {
		t.Errorf("%d pieces travelled, and one has more than zeros", n)
	}
	if again := describe(t, to); !slices.Equal(again.Pieces, m.Pieces) {
		t.Error("the copy has another content")
	}
}
