//go:build unix

package view

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/internal/fileio"
	"swath/sweeps"
)

// userFiles are in each test's directory, which has the repository "my [repo]". The working directory is code.
var userFiles = map[string]string{
	"data/train.csv":                       "data",
	"my [repo]/lib/util.py":                "source",
	"my [repo]/code/train.py":              "source",
	"my [repo]/code/config.yaml":           "config",
	"my [repo]/code/model_old.pt":          "old",
	"my [repo]/code/checkpoints/a/old.pt":  "old",
	"my [repo]/code/checkpoints/.gitkeep":  "",
	"my [repo]/code/checkpoints/loader.py": "source",
	"my [repo]/code/out/pretrained.pt":     "input",
}

var listed = sweeps.Outputs{"checkpoints", "model_*.pt", "out/best.pt", "../results"}

type fixture struct {
	t          *testing.T
	user, home string
}

func newFixture(t *testing.T) fixture {
	f := fixture{t, t.TempDir(), t.TempDir()}
	for name, text := range userFiles {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(f.user, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(f.user, name), []byte(text), 0o644))
	}
	return f
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f fixture) work() string { return filepath.Join(f.user, "my [repo]", "code") }

// create builds the view of a trial, whose checkpoint directory may exist already.
func (f fixture) create(trial string) *View {
	f.t.Helper()
	store := filepath.Join(f.home, "trials", trial)
	must(f.t, os.MkdirAll(store, 0o755))
	v, err := Create(filepath.Join(f.home, "views", trial), Project{Dir: f.work(), Root: filepath.Dir(f.work()), Outputs: listed}, store, trial)
	must(f.t, err)
	return v
}

func (f fixture) run(v *View, script string) {
	f.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = v.Dir()
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// want checks the files below a directory.
func (f fixture) want(dir string, want map[string]string) {
	f.t.Helper()
	got := map[string]string{}
	must(f.t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		got[relativeName(dir, path)] = strings.TrimSpace(string(b))
		return err
	}))
	if diff := cmp.Diff(want, got); diff != "" {
		f.t.Errorf("the files in %s (-want +got):\n%s", dir, diff)
	}
}

func (f fixture) remove(v *View) {
	f.t.Helper()
	must(f.t, Remove(v.dir, filepath.Join(f.home, "refuge")))
	if _, err := os.Stat(v.dir); !errors.Is(err, fs.ErrNotExist) {
		f.t.Errorf("the view remains: %v", err)
	}
}

func TestOutputsArePrivate(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]map[string]string{
		`test "$(ls -A checkpoints)" = loader.py; test ! -e model_old.pt; test ! -e ../results; test ! -L train.py; test ! -L ../lib/util.py`: {},
		`cat ../../data/train.csv config.yaml out/pretrained.pt >out/best.pt`:                                                                 {"out/best.pt": "dataconfiginput"},
		`echo 1 >tmp; mv tmp model_1.pt; echo 2 >model_old.pt`:                                                                                {"model_1.pt": "1", "model_old.pt": "2"},
		`rm -rf checkpoints; mkdir checkpoints checkpoints/a; echo 1 >checkpoints/a/old.pt`:                                                   {"checkpoints/a/old.pt": "1"},
		`mkdir ../results; echo 1 >../results/r.txt`:                                                                                          {"_up/results/r.txt": "1"},
		`echo 1 >checkpoints/7.pt; ln -s "$(pwd -P)/checkpoints/7.pt" checkpoints/last.pt`:                                                    {"checkpoints/7.pt": "1", "checkpoints/last.pt": "1"},
	} {
		f := newFixture(t)
		v := f.create("0")
		f.run(v, script)
		if v.HasLeakedOutputs() {
			t.Errorf("%s: the view has leaked", script)
		}
		f.remove(v) // as the next agent does after a crash
		f.want(v.Store, want)
		f.want(f.user, userFiles)
	}
}

func TestTheCheckpointDirectoryFollowsTheOutputs(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	must(t, os.WriteFile(filepath.Join(v.Store, "model_a.pt"), []byte("own"), 0o644)) // the script also uses ${checkpoints}
	f.run(v, `mkdir checkpoints/1; echo 1 >checkpoints/1/m; echo 1 >model_a.pt; echo 1 >model_b.pt`)
	must(t, v.Sync())
	f.run(v, `rm -r checkpoints/1; echo 2 >tmp; mv tmp model_a.pt; echo 2 >model_b.pt`)
	must(t, v.Sync())
	f.want(v.Store, map[string]string{"model_a.pt": "own", "model_a.pt.2": "2", "model_b.pt": "2"})
	if fileio.IsDir(filepath.Join(v.Store, "checkpoints")) || !v.IsStored(filepath.Join(v.Store, "model_b.pt")) || v.IsStored(filepath.Join(v.Store, "model_a.pt")) {
		t.Errorf("the stored outputs are %v", v.Stored)
	}
}

func TestOutputsAreRestored(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	f.run(v, `mkdir ../results; echo 1 >../results/r; echo 1 >checkpoints/last; echo 1 >model_1.pt`)
	f.remove(v)
	v = f.create("0")
	f.run(v, `echo $(($(cat ../results/r) + $(cat checkpoints/last))) >checkpoints/last; rm model_1.pt`)
	f.remove(v)
	f.want(v.Store, map[string]string{"_up/results/r": "1", "checkpoints/last": "2"})
}

func TestOtherFilesReachTheProjectWithoutOverwriting(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	views := []*View{f.create("s-0"), f.create("s-1")}
	for _, v := range views {
		f.run(v, `mkdir -p cache/a __pycache__ empty; echo same >cache/a/x; echo `+v.Label+` | tee log.txt cache/y new; mv new config.yaml; touch __pycache__/x`)
	}
	must(t, os.WriteFile(filepath.Join(f.work(), "train.py"), []byte("edited meanwhile"), 0o644))
	want := map[string]string{}
	for name, text := range userFiles {
		want[name] = text
	}
	for name, text := range map[string]string{
		"train.py": "edited meanwhile", "cache/a/x": "same", "cache/y": "s-0", "cache/y.s-1": "s-1", "log.txt": "s-0", "log.txt.s-1": "s-1",
		"config.yaml.s-0": "s-0", "config.yaml.s-1": "s-1",
	} {
		want["my [repo]/code/"+name] = text
	}
	for _, v := range views {
		must(t, v.Close(filepath.Join(f.home, "refuge")))
		f.remove(v)
	}
	f.want(f.user, want)
}

func TestFilesThatTheProjectCannotTakeAreKept(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	long := strings.Repeat("n", 254) // too long for a suffix
	f.run(v, "echo mine >"+long)
	must(t, os.WriteFile(filepath.Join(f.work(), long), []byte("other"), 0o644))
	f.remove(v)
	f.want(filepath.Join(f.home, "refuge"), map[string]string{v.Work + "/" + long: "mine"})
}

func TestAViewThatCannotBeStoredIsNotDeleted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	f.run(v, "echo 1 >checkpoints/m")
	must(t, os.WriteFile(filepath.Join(v.Store, "checkpoints"), nil, 0o644)) // in the way
	if err := Remove(v.dir, f.home); err == nil {
		t.Fatal("no error")
	}
	if _, err := os.Stat(filepath.Join(f.home, "views", ".kept", "0", "tree", v.Work, "checkpoints", "m")); err != nil {
		t.Error(err)
	}
}

func TestHiddenFilesAreNamedAndWatched(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	if got, _ := HiddenFiles(f.work(), listed); !slices.Equal(got, []string{"model_old.pt", "checkpoints/a/old.pt"}) {
		t.Errorf("the hidden files are %q", got)
	}
	v := f.create("0")
	must(t, os.WriteFile(filepath.Join(f.work(), "checkpoints", "new.pt"), nil, 0o644)) // through an absolute path
	if !v.HasLeakedOutputs() {
		t.Error("the change was not noticed")
	}
}

func TestPathsFollowTheView(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	lib, data := filepath.Join(filepath.Dir(f.work()), "lib"), filepath.Join(f.user, "data")
	if got, want := v.SearchPath(lib+":"+data+":."), filepath.Join(v.Dir(), "../lib")+":"+data+":."; got != want {
		t.Errorf("the search path is %s, want %s", got, want)
	}
	config := filepath.Join(f.work(), "config.yaml")
	if got := v.SourceCopyOf(filepath.Join(f.work(), "train.py")); got != filepath.Join(v.Dir(), "train.py") || v.SourceCopyOf(config) != config {
		t.Errorf("the script is %s, and its config file %s", got, v.SourceCopyOf(config))
	}
}

func TestALinkIsStoredWithItsNewTarget(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	f.run(v, "cd checkpoints; echo 1 >1.pt; ln -s 1.pt last.pt")
	listed, err := v.listOutputs()
	must(t, err)
	f.run(v, "cd checkpoints; echo 2 >2.pt; ln -sf 2.pt last.pt; rm 1.pt")
	must(t, v.storeUntilStable(listed))
	f.want(v.Store, map[string]string{"checkpoints/2.pt": "2", "checkpoints/last.pt": "2"})
}

func TestAViewIsRemovedEvenIfItsStateCannotBeSaved(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	v := f.create("0")
	f.run(v, "echo 1 >checkpoints/m")
	must(t, os.MkdirAll(filepath.Join(v.dir, fmt.Sprintf("%s.%d.tmp", stateFile, os.Getpid()), "in the way"), 0o755))
	if v.save() == nil {
		t.Fatal("the state can be saved")
	}
	f.remove(v)
	f.want(v.Store, map[string]string{"checkpoints/m": "1"})
}
