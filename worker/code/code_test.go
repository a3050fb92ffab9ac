package code

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// testProject is a program's directory of a test.
type testProject struct {
	t   *testing.T
	dir string
}

func (f testProject) write(name, text string) {
	f.t.Helper()
	path := filepath.Join(f.dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		f.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		f.t.Fatal(err)
	}
}

// look returns the version as it is, however short ago the last poll was.
func look(p *Program) Version {
	p.mu.Lock()
	if !p.lastCheck.IsZero() {
		p.lastCheck = time.Now().Add(-versionValidity)
	}
	p.mu.Unlock()
	return p.Version()
}

func TestWhichFilesAreTheProgram(t *testing.T) {
	for _, c := range []struct {
		name    string
		command []string
		files   []string // that count
		others  []string // that do not
	}{
		{"script and its modules", []string{"python", "train.py", "${args}", "--data=data.csv"},
			[]string{"train.py", "model.py", "nets/__init__.py", "nets/vit.py", "nets/blocks.py", "nets/deep/norm.py", "src/lib/util.py"},
			[]string{"other.py", "data.csv", "nets/unused.py"}},
		{"module", []string{"python", "-m", "nets.vit"}, []string{"nets/__init__.py", "nets/vit.py", "nets/blocks.py"}, []string{"train.py"}},
		{"settings and data", []string{"python", "other.py", "--config", "base.yaml", "-o", "data.csv"}, []string{"other.py", "base.yaml"}, []string{"data.csv"}},
		{"data alone", []string{"cat", "data.csv"}, nil, []string{"data.csv"}},
		{"a script and the programs that it runs", []string{"./run.sh", "${args}"}, []string{"run.sh", "train.py", "model.py"}, []string{"other.py", "data.csv"}},
		{"rules for make", []string{"make", "all", "LR=${lr}"}, []string{"Makefile", "other.py", "train.py"}, []string{"run.sh", "data.csv"}},
		{"a script in the command", []string{"sh", "-c", "cd nets && python -m vit >../data.csv"}, []string{"nets/vit.py"}, []string{"train.py", "data.csv"}},
		{"nothing", []string{"echo", "hello"}, nil, []string{"train.py"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for name, counts := range counting(c.files, c.others) {
				f := newPackages(t)
				p := Open(f.dir, c.command)
				before := look(p).Digest
				if (before == "") != (c.files == nil) {
					t.Fatalf("the digest is %q", before)
				}
				f.write(name, packages[name]+"# edited\n")
				if changed := look(p).Digest != before; changed != counts {
					t.Errorf("%s was edited, and that the version changed is %t", name, changed)
				}
			}
		})
	}
}

func counting(files, others []string) map[string]bool {
	m := map[string]bool{}
	for _, name := range files {
		m[name] = true
	}
	for _, name := range others {
		m[name] = false
	}
	return m
}

// packages is a directory of programs.
var packages = map[string]string{
	"train.py":          "import os, model as m\nfrom nets import (vit,\n  deep)\nif 1:\n    from lib.util import x # nets.unused\n",
	"model.py":          "from nets.deep import norm\n",
	"nets/__init__.py":  "",
	"nets/vit.py":       "from . import blocks\nfrom .deep import norm\n",
	"nets/blocks.py":    "from ..model import y\n",
	"nets/deep/norm.py": "",
	"nets/unused.py":    "",
	"src/lib/util.py":   "",
	"other.py":          "import train\n",
	"data.csv":          "1,2\n",
	"base.yaml":         "lr: 1\n",
	"Makefile":          "all: data.csv\n\t@python other.py --lr $(LR)\n",
	"run.sh":            "cd \"$(dirname \"$0\")\"\n# python other.py\npython train.py >data.csv\n",
}

func newPackages(t *testing.T) testProject {
	f := testProject{t, t.TempDir()}
	for name, text := range packages {
		f.write(name, text)
	}
	return f
}

// The same files are the same version wherever they lie.
func TestVersionIsThatOfTheContent(t *testing.T) {
	var versions []Version
	for range 2 {
		f := testProject{t, t.TempDir()}
		f.write("a/train.py", "import b\n")
		f.write("a/b.py", "")
		versions = append(versions, look(Open(f.dir, []string{"python3", "a/train.py"})))
	}
	if versions[0] != versions[1] || len(versions[0].Digest) != 8 {
		t.Errorf("two copies are %+v", versions)
	}
}

// A file of settings counts for the trials whose parameters name it.
func TestNamedFilesAreOfTheVersion(t *testing.T) {
	f := testProject{t, t.TempDir()}
	dir := f.dir
	f.write("a.yaml", "lr: 1")
	f.write("b c.py", "lr = 1")
	f.write("data.csv", "1,2")
	before := NamedFilesVersion(dir, []any{"a.yaml", "b c.py", "data.csv", "a.yaml", "adam", "", int64(3)}, "")
	f.write("a.yaml", "lr: 10")
	after := NamedFilesVersion(dir, []any{"a.yaml", "b c.py"}, "x a.yaml:1")
	if parts := strings.Fields(before); len(parts) != 2 || !strings.HasPrefix(parts[0], "a.yaml:") || !strings.HasPrefix(parts[1], "b_c.py:") || sweeps.SameCode(before, after) {
		t.Errorf("the version is %q, and after an edit %q", before, after)
	}
	if other := NamedFilesVersion(dir, []any{"b c.py"}, ""); !sweeps.SameCode(before, other) {
		t.Errorf("the version of a file that was not edited is %q, and was in %q", other, before)
	}
}

func TestCommit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("no git here")
	}
	f := testProject{t, t.TempDir()}
	run := func(args ...string) {
		t.Helper()
		cmd := exec.Command("git", append([]string{"-C", f.dir, "-c", "user.name=a", "-c", "user.email=a@example.org"}, args...)...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %v: %v: %s", args, err, out)
		}
	}
	f.write("train.py", "1\n")
	f.write("README", "1\n")
	run("init", "-q")
	p := Open(f.dir, []string{"python", "train.py"})
	if v := look(p); v.Commit != "" || v.Dirty {
		t.Errorf("before the first commit it is %+v", v)
	}
	run("add", ".")
	run("commit", "-q", "-m", "one")
	one := look(p)
	if len(one.Commit) != 40 || one.Dirty {
		t.Errorf("committed, it is %+v", one)
	}
	f.write("train.py", "22\n")
	if v := look(p); v.Commit != one.Commit || !v.Dirty || v.Digest == one.Digest {
		t.Errorf("edited, it is %+v, and was %+v", v, one)
	}
	run("commit", "-q", "-a", "-m", "two")
	if v := look(p); v.Commit == one.Commit || v.Dirty {
		t.Errorf("committed again, it is %+v", v)
	}
}

// Where a program is copied, its command has to name it relative to its directory.
func TestIsRelocatable(t *testing.T) {
	dir := t.TempDir()
	lay(t, dir, map[string]int{"train.py": 1, ".venv/bin/python": 1, "pkg/run.py": 1})
	abs := func(name string) string { return filepath.Join(dir, filepath.FromSlash(name)) }
	for _, tc := range []struct {
		command []string
		local   bool
		fixed   string
	}{
		{[]string{"python", "train.py", "--x=${x}"}, true, ""},
		{[]string{abs(".venv/bin/python"), "train.py"}, true, ""},
		{[]string{"python", "-m", "pkg.run"}, true, ""},
		{[]string{"python", abs("train.py")}, false, abs("train.py")},
		{[]string{"python", "gone.py"}, false, ""},
		{[]string{"sleep", "1"}, false, ""},
	} {
		p := Open(dir, tc.command)
		if p.IsRelocatable() != tc.local || p.AbsolutelyNamedFile() != tc.fixed {
			t.Errorf("%q: %v, %q; want %v, %q", tc.command, p.IsRelocatable(), p.AbsolutelyNamedFile(), tc.local, tc.fixed)
		}
	}
}

func TestScriptsInStringsCount(t *testing.T) {
	for source, counts := range map[string]bool{
		`subprocess.run([sys.executable, "eval.py"])`:    true,
		`os.system(f'python ./eval.py --lr {lr}')`:       true,
		`subprocess.run([sys.executable, "-m", "eval"])`: true,
		`importlib.import_module("eval")`:                true,
		`x = 1 # see "eval.py"`:                          false,
		`"""Trains. Run 'python eval.py' afterwards."""`: false,
	} {
		f := testProject{t, t.TempDir()}
		f.write("train.py", source)
		f.write("eval.py", "import metric")
		f.write("metric.py", "")
		p := Open(f.dir, []string{"python", "train.py"})
		before := p.Digest()
		f.write("metric.py", "x = 1")
		if differs := !sweeps.SameCode(before, p.Digest()); differs != counts {
			t.Errorf("%s: the version was %q and is %q", source, before, p.Digest())
		}
		if released, _, _ := strings.Cut(before, " "); !sweeps.SameCode(released, p.Digest()) {
			t.Errorf("%s: %q differs from the version that earlier releases recorded, %q", source, p.Digest(), released)
		}
	}
}

func TestMainFileOfAPackage(t *testing.T) {
	f := testProject{t, t.TempDir()}
	task := &sweeps.Task{Command: []string{"python", "-m", "fit", "${args}"}}
	f.write("fit/__init__.py", "tool = 'a.py'\n")
	f.write("a.py", "")
	f.write("b.py", "")
	released := Open(f.dir, task.Command).Digest() // earlier releases did not read __main__.py
	f.write("fit/__main__.py", "import a, b, argparse\np = argparse.ArgumentParser()\np.add_argument('--lr')\n")
	current := Open(f.dir, task.Command).Digest()
	if !sweeps.SameCode(released, current) {
		t.Errorf("version %q, want one that agrees with %q", current, released)
	}
	if !MacroValues(f.dir, task).Program.HasOption("lr") {
		t.Error("want the option lr from __main__.py")
	}
	f.write("b.py", "edited = True\n")
	if edited := Open(f.dir, task.Command).Digest(); sweeps.SameCode(current, edited) {
		t.Errorf("version %q after an edit, want one that differs from %q", edited, current)
	}
}

func TestLargeJSONIsOnlyReadIfNamedAsAConfig(t *testing.T) {
	f := testProject{t, t.TempDir()}
	f.write("t.py", "p = argparse.ArgumentParser()\np.add_argument('--data', default='data.json')\np.add_argument('--config', default='option.json')\np.parse_args()\n")
	task := &sweeps.Task{Command: []string{"python", "t.py", "${args}"}, Settings: []string{"listed.json"}}
	for file, want := range map[string]bool{"data.json": false, "option.json": true, "listed.json": true} {
		f.write(file, "{}"+strings.Repeat(" ", 1<<20))
		if text, err := ConfigReader(f.dir, task, nil)(file); err != nil || (len(text) > 0) != want {
			t.Errorf("%s: read %d bytes, error %v; want it read: %v", file, len(text), err, want)
		}
	}
}

func TestOutputsAreNoConfigCandidates(t *testing.T) {
	f := testProject{t, t.TempDir()}
	f.write("config.yaml", "")
	f.write("old/config.yaml", "")
	task := &sweeps.Task{Command: []string{"fit", "config.yaml"}, Outputs: sweeps.Outputs{"old"}}
	if got := strings.Join(ConfigCandidates(f.dir, task, nil, true), " "); got != "config.yaml" {
		t.Errorf("candidates %q, want config.yaml", got)
	}
}
