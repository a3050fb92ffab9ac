package code

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func newModules(t *testing.T) testProject {
	f := testProject{t, t.TempDir()}
	for _, name := range strings.Fields(`go.mod go.sum main.go main_test.go .#main.go cmd/train/main.go internal/target/a.go vendor/x/x.go
		Cargo.toml Cargo.lock src/main.rs target/debug/build/out.rs train.py base.yaml`) {
		f.write(name, "")
	}
	f.write("train-go", "\x7fELF")
	f.write("run.sh", "cd cmd/train\ngo build -o /tmp/train . && /tmp/train \"$@\"\n")
	f.write("Makefile", "all:\n\t@cargo run\n")
	return f
}

func TestCompiledSourcesCountIfTheCommandCompiles(t *testing.T) {
	const goFiles, rustFiles = "cmd/train/main.go go.mod internal/target/a.go main.go", "Cargo.toml src/main.rs"
	for _, c := range []struct{ dir, command, want string }{
		{".", "go run . ${args}", goFiles},
		{".", "go run main.go", goFiles},
		{".", "env A=1 nice go run ./cmd/train", goFiles},
		{".", "go -C cmd/train run .", goFiles},
		{"cmd/train", "go run .", goFiles},
		{".", "sh run.sh", goFiles + " run.sh"},
		{".", "cargo run --release -- ${args}", rustFiles},
		{".", "cargo +nightly -q run", rustFiles},
		{".", "make", "Cargo.toml Makefile src/main.rs"},
		{".", "python train.py --game go --mode run main.go", "train.py"},
		{".", "./train-go run", "train-go"},
	} {
		f := newModules(t)
		var names []string
		for _, file := range Open(filepath.Join(f.dir, c.dir), strings.Fields(c.command)).versionedFiles() {
			names = append(names, filepath.ToSlash(file.path[len(f.dir)+1:]))
		}
		slices.Sort(names)
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("the files of %q are %s, want %s", c.command, got, c.want)
		}
	}
}

func TestAMessageAboutACompilerCompilesNothing(t *testing.T) {
	f := newModules(t)
	f.write("run.sh", "echo 'for the curves: go run ./tools'\n")
	if files := Open(f.dir, []string{"sh", "run.sh"}).Files(); len(files) != 1 {
		t.Errorf("the program's files are %v", files)
	}
	f.write("run.sh", "sh -c 'go run . --fast'\n")
	if files := Open(f.dir, []string{"sh", "run.sh"}).Files(); len(files) == 1 {
		t.Error("the argument of sh -c compiles nothing")
	}
}

// Releases that know no compiled sources have recorded the version without them.
func TestCompiledSourcesHaveTheirOwnPartOfTheVersion(t *testing.T) {
	f := newModules(t)
	p := Open(f.dir, []string{"go", "run", "main.go", "base.yaml"})
	before := p.Digest()
	if released := Open(f.dir, []string{"cat", "base.yaml"}).Digest(); !strings.HasPrefix(before, released+compiledPart) {
		t.Errorf("the version %q does not extend %q", before, released)
	}
	if named := NamedFilesVersion(f.dir, []any{"run.sh"}, ""); strings.Contains(named, "compiled") {
		t.Errorf("the version of a script that a parameter names is %q", named)
	}
	f.write("main.go", "// edited")
	if after := p.Digest(); sweeps.SameCode(before, after) {
		t.Errorf("the version is %q before an edit, and %q after it", before, after)
	}
}

func TestStoredRecordGainsNoCompiledSources(t *testing.T) {
	p := Open(newModules(t).dir, []string{"go", "run", "."})
	for version, want := range map[string]bool{"": false, p.Digest(): true} {
		task := &sweeps.Task{Sources: &sweeps.SourceText{}, Code: sweeps.Code{Version: version}}
		files := p.Record(RecordOptions{Task: task}).Files
		if has := slices.ContainsFunc(files, func(f sweeps.SourceFile) bool { return f.Path == "main.go" }); has != want {
			t.Errorf("for the submitted version %q, the record has main.go: %t", version, has)
		}
	}
}

func TestLargeProgramIsNotCalledOmitted(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, map[string]int{"train": maxUntracked + 1, "best.pt": 10})
	tree, err := FindTree(dir, []string{filepath.Join(dir, "train")}, nil, 2*maxUntracked)
	if err != nil || !slices.Equal(tree.Files, []string{"train"}) || !slices.Equal(tree.OmittedFiles, []SizedFile{{"best.pt", 10}}) {
		t.Errorf("copied %q and omitted %v: %v", tree.Files, tree.OmittedFiles, err)
	}
}
