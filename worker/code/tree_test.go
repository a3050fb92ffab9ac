package code

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// lay writes files of so many bytes.
func lay(t *testing.T, dir string, files map[string]int) {
	t.Helper()
	for name, size := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, make([]byte, size), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func wantTree(t *testing.T, dir string, limit int64, in string, want ...string) Tree {
	t.Helper()
	tree, err := FindTree(dir, nil, nil, limit)
	if err != nil || tree.Dir != in || !slices.Equal(tree.Files, want) {
		t.Errorf("the program runs in %q of %q, %v; want %q of %q", tree.Dir, tree.Files, err, in, want)
	}
	return tree
}

func TestTreeWithoutGit(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, map[string]int{
		"train.py": 10, "lib/net.py": 10, "data/small.csv": 10, "data/large.bin": maxUntracked + 1, "best.pt": 10,
		".venv/bin/python": 10, "env/pyvenv.cfg": 1, "env/lib/x.py": 10, "lib/__pycache__/net.pyc": 10, "home/state.db": 1, "home/logs/x": 1,
		".ssh/id_ed25519": 10, ".env": 10,
	})
	tree := wantTree(t, dir, 1<<20, ".", "data/small.csv", "lib/net.py", "train.py")
	if got := DescribeLargest(tree.OmittedFiles); got != "data/large.bin (10 MiB)" {
		t.Errorf("left out are %s", got)
	}
	if tree, err := FindTree(dir, nil, []string{"./data", "train.py"}, 1<<20); err != nil || !slices.Equal(tree.Files, []string{"lib/net.py"}) {
		t.Errorf("without data the files are %q, %v", tree.Files, err)
	}
	_, err := FindTree(dir, nil, nil, 25)
	if !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "lib/net.py (10 bytes)") {
		t.Errorf("too large: %v", err)
	}
}

func TestTreeOfARepository(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("no git here")
	}
	dir := t.TempDir()
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.Command("git", append([]string{"-C", dir, "-c", "user.name=x", "-c", "user.email=x@example.com"}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %v: %v\n%s", args, err, out)
		}
	}
	lay(t, dir, map[string]int{
		"lib/net.py": 10, "exp/train.py": 10, "exp/tracked.pt": 10, "exp/gone.py": 10, "runs/out.txt": 10, "ignored/prog.py": 10, "old.py": 100,
	})
	if err := os.WriteFile(filepath.Join(dir, ".gitignore"), []byte("runs\nignored\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	run("init", "-q")
	run("add", ".")
	run("commit", "-q", "-m", "first")
	// Changes that are not committed are included.
	lay(t, dir, map[string]int{"exp/new.py": 20, "exp/new.ckpt": 10, "exp/venv/pyvenv.cfg": 1, "exp/venv/lib/x.py": 1})
	if err := os.Remove(filepath.Join(dir, "exp", "gone.py")); err != nil {
		t.Fatal(err)
	}
	exp := filepath.Join(dir, "exp")
	wantTree(t, exp, 1<<20, "exp", ".gitignore", "exp/new.py", "exp/tracked.pt", "exp/train.py", "lib/net.py", "old.py")
	// Of a repository that is too large, the directory alone.
	wantTree(t, exp, 60, ".", "new.py", "tracked.pt", "train.py")
	// Data is transferred separately, wherever in the repository it is.
	if tree, err := FindTree(exp, nil, []string{"../lib", "new.py"}, 1<<20); err != nil || !slices.Equal(tree.Files, []string{".gitignore", "exp/tracked.pt", "exp/train.py", "old.py"}) {
		t.Errorf("without data the files are %q, %v", tree.Files, err)
	}
	// Of a directory that git ignores, everything; and the program's own files wherever they are.
	wantTree(t, filepath.Join(dir, "ignored"), 1<<20, ".", "prog.py")
	own, err := FindTree(exp, []string{filepath.Join(dir, "runs", "out.txt"), filepath.Join(exp, "train.py"), "/etc/passwd"}, nil, 1<<20)
	if err != nil || !slices.Contains(own.Files, "runs/out.txt") || len(own.Files) != 7 || own.Size != 173 {
		t.Errorf("with the program's own files: %v, %v", own, err)
	}
}
