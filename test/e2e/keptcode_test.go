//go:build e2e && linux

package e2e_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/internal/testutil"
	"swath/test/harness"
)

// gatedScript adds three numbers that an edit can change, each of them 100 at first. The second trial waits for the test.
const gatedScript = `import json, multiprocessing, os, sys, time
from pkg import lib

OWN = 100


def own():
    return OWN + lib.NUMBER


if __name__ == "__main__":
    with open("conf.yaml") as file:
        config = json.load(file)["number"]
    if "--debug" in sys.argv:
        open("debug.yaml")
    gates = os.environ["GATES"]
    total = config + own()
    if sys.argv[1] == "2":
        time.sleep(1.1)
        open(gates + "/reached", "w").close()
        while not os.path.exists(gates + "/go"):
            time.sleep(0.05)
    if sys.argv[1] == "4":
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            total = config + pool.apply(own)
    print(f"files={sum(len(names) for _, _, names in os.walk('data'))}")
    with open("log.txt", "a") as file:
        file.write(sys.argv[1])
    print(f"loss={total + int(sys.argv[1])}")
`

type gatedProject struct {
	editedProject
	gates string
}

func newGatedProject(t *testing.T, keys string, files map[string]string) gatedProject {
	// Installed packages may import modules at startup, which hides faults of the overlay.
	gates, venv := t.TempDir(), t.TempDir()
	if out, err := exec.Command("python3", "-m", "venv", "--without-pip", venv).CombinedOutput(); err != nil {
		t.Skipf("cannot create a virtual environment: %v: %s", err, out)
	}
	env := fmt.Sprintf("env: {GATES: %q, PATH: %q, PYTHONDONTWRITEBYTECODE: ''}\n", gates, venv+"/bin:"+os.Getenv("PATH"))
	all := map[string]string{
		"s.yaml":   "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3, 4]}}\n" + env + keys,
		"train.py": gatedScript, "pkg/__init__.py": "", "pkg/lib.py": "NUMBER = 100\n", "conf.yaml": `{"number": 100}`, "data/a/1.csv": "", "data/2.csv": "", "log.txt": "", "debug.yaml": "",
	}
	maps.Copy(all, files)
	p := gatedProject{editedProject{t, sweepIn(t, all), t.TempDir()}, gates}
	for name := range all {
		_ = os.Chtimes(filepath.Join(filepath.Dir(p.file), name), time.Time{}, time.Now().Add(-time.Hour))
	}
	return p
}

// runWith runs the sweep, and calls a function during its second trial.
func (p gatedProject) runWith(edit func()) harness.Outcome { return p.runOn("1", edit) }

func (p gatedProject) runOn(slots string, edit func()) harness.Outcome {
	run := harness.Start(p.t, "run", p.file, "--slots", slots, "--home", p.home)
	testutil.WaitUntil(p.t, "the second trial", func() bool { return fileio.Exists(filepath.Join(p.gates, "reached")) })
	edit()
	_ = os.WriteFile(filepath.Join(p.gates, "go"), nil, 0o644)
	return run.Wait()
}

func (p gatedProject) editAll() {
	p.edit("train.py", strings.Replace(gatedScript, "OWN = 100", "OWN = 10", 1))
	p.edit("pkg/lib.py", "NUMBER = 10\n")
	p.edit("conf.yaml", `{"number": 10}`)
	p.edit("debug.yaml", "unused: 1")
}

func (p gatedProject) hasLosses(want string) {
	p.t.Helper()
	p.swath("results", "s", "--columns", "metrics.loss", "--sort", "index", "--format", "csv").WantStdout(p.t, "\n"+strings.ReplaceAll(want, " ", "\n")+"\n")
}

const runsTrain = "command: [python3, train.py, '${x}']\n"

func TestALocalSweepKeepsTheSubmittedCode(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{
		"a script":  runsTrain,
		"a module":  "command: [python3, -m, train, '${x}']\n",
		"a wrapper": "command: [sh, run.sh, '${x}']\n",
		"a view":    runsTrain + "outputs: [last.pt]\n",
		"warm":      runsTrain + "warm: true\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newGatedProject(t, keys, map[string]string{"run.sh": "exec python3 train.py $1\n"})
			o := p.runWith(func() {
				p.editAll()
				p.edit("run.sh", "echo loss=0\n")
			}).Want(t, 0)
			if strings.Count(o.Err, "keep the earlier version") != 1 {
				t.Errorf("the run says:\n%s", o.Err)
			}
			p.hasLosses("301 302 303 304")
			p.swath("best", "s").WantStdout(t, "x: 1")
			p.swath("results", "s", "--columns", "metrics.files", "--format", "csv").WantStdout(t, "2\n2\n2\n2\n")
			for name, want := range map[string]string{"log.txt": "1234", "pkg/lib.py": "NUMBER = 10\n"} {
				if text, _ := os.ReadFile(filepath.Join(filepath.Dir(p.file), name)); string(text) != want {
					t.Errorf("the project's %s is %q, want %q", name, text, want)
				}
			}

			p.edit("run.sh", "exec python3 train.py $1\n")
			p.swath("rerun", "s/2-3", "--slots", "1")
			p.hasLosses("301 302 33 34")
		})
	}
}

func TestATrialThatHasMissedAnEditHasNoWarning(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, runsTrain, nil)
	p.runWith(func() { p.edit("pkg/lib.py", "NUMBER = 10\n") }).Want(t, 0)
	if o := p.swath("best", "s"); strings.Contains(o.Err, "warning") {
		t.Error(o.Err)
	}
}

// Each of the first trials sees a write of the code, but they do not write it themselves.
func TestEditsDuringTheFirstTrialsAreKeptOut(t *testing.T) {
	t.Parallel()
	script := strings.NewReplacer(`== "2"`, `in "12"`, `"/reached"`, `"/reached" + sys.argv[1].strip("2")`).Replace(gatedScript)
	p := newGatedProject(t, runsTrain, map[string]string{"train.py": script})
	p.runOn("2", func() { p.edit("pkg/lib.py", "NUMBER = 10\n") }).Want(t, 0)
	p.hasLosses("301 302 303 304")
}

func TestAModuleWithAComputedNameIsKeptToo(t *testing.T) {
	t.Parallel()
	script := strings.Replace(gatedScript, "from pkg import lib", `lib = __import__("importlib").import_module("models." + "mlp")`, 1)
	for _, keys := range []string{"", "outputs: [log.txt]\n"} {
		p := newGatedProject(t, runsTrain+keys, map[string]string{"train.py": script, "models/mlp.py": "NUMBER = 100\n"})
		p.runWith(func() { p.edit("models/mlp.py", "NUMBER = 10\n") }).Want(t, 0).WantStderr(t, "models/mlp.py changed, but trials keep")
		p.hasLosses("301 302 303 304")
		p.hasNoChange("s")
		p.swath("rerun", "s/2")
		p.hasLosses("301 302 213 304")
		p.swath("results", "s").WantStderr(t, "models/mlp.py changed after trials 0-1, 3")
	}
}

func TestCodeThatTrialsWriteIsNotKept(t *testing.T) {
	t.Parallel()
	computed := strings.Replace(gatedScript, "from pkg import lib", `lib = __import__("pkg.lib").lib`, 1)
	for _, script := range []string{gatedScript, computed} {
		wrapper := "name=lib; echo \"NUMBER = ${1}00\" >pkg/$name.py; python3 -B train.py $1\n"
		p := newGatedProject(t, "command: [sh, run.sh, '${x}']\n", map[string]string{"train.py": script, "run.sh": wrapper})
		if o := p.runWith(func() {}).Want(t, 0); strings.Contains(o.Err, "earlier version") {
			t.Error(o.Err)
		}
		p.hasLosses("301 402 503 604")
		p.swath("best", "s")
	}
}

func TestAConfigThatTrialsUpdateIsNotKept(t *testing.T) {
	t.Parallel()
	const inPlace, byRenaming = `save("conf" + ".yaml")`, `save("new"); os.replace("new", "conf" + ".yaml")`
	for name, c := range map[string]struct{ keys, skips, write, want string }{
		"the third trial does not": {skips: "3", write: inPlace, want: "301 312 323 324"},
		"the first trial does not": {skips: "1", write: inPlace, want: "301 302 313 324"},
		"by renaming":              {write: byRenaming, want: "301 312 323 334"},
		"warm":                     {keys: "warm: true\n", write: inPlace, want: "301 312 323 334"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := gatedScript + fmt.Sprintf(`    def save(path):
        with open(path, "w") as file:
            json.dump({"number": config + 10}, file)
    if sys.argv[1] != %q:
        %s
`, c.skips, c.write)
			p := newGatedProject(t, runsTrain+c.keys, map[string]string{"train.py": script})
			if o := p.runWith(func() {}).Want(t, 0); strings.Contains(o.Err, "earlier version") {
				t.Error(o.Err)
			}
			p.hasLosses(c.want)
			p.swath("best", "s")
		})
	}
}

func TestAWrapperKeepsItsDefaultForPythonPath(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, "command: [sh, run.sh, '${x}']\n", map[string]string{
		"run.sh": `PYTHONPATH="${PYTHONPATH:-src}" exec python3 train.py $1`, "src/extra.py": "", "train.py": "import extra\n" + gatedScript,
	})
	p.runWith(func() {}).Want(t, 0)
	p.hasLosses("301 302 303 304")
}

// The file's time is the same as if the trial had written it.
func TestAConfigEditDuringTheFirstTrialReachesNoTrial(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, runsTrain, map[string]string{"train.py": strings.Replace(gatedScript, `== "2"`, `== "1"`, 1)})
	p.runWith(func() { p.edit("conf.yaml", `{"number": 10}`) }).Want(t, 0)
	p.hasLosses("301 302 303 304")
	p.swath("best", "s").WantStdout(t, "x: 1")
}

func TestResumeTakesTheEditForARunningSweep(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, runsTrain, nil)
	p.runWith(func() {
		p.editAll()
		p.swath("resume", "s")
	}).Want(t, 0)
	p.hasLosses("301 302 33 34")
	p.hasNoWinner("changed after trials 0-1")
	p.swath("resume", "s")
	p.swath("best", "s").WantStdout(t, "x: 3").WantStderr(t, "the results mix versions of the code")
}

func TestAnEditFixesASweepWhoseTrialsAllFail(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, runsTrain, map[string]string{"train.py": strings.Replace(gatedScript, "total + int", "totl + int", 1)})
	p.runWith(func() { p.edit("train.py", gatedScript) })
	p.swath("rerun", "s", "--failed")
	p.hasLosses("301 302 303 304")
	p.swath("best", "s").WantStdout(t, "x: 1")
}

func TestAnEditThatCannotBeKeptOutWithholdsTheWinner(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, "command: [sh, run.sh, '${x}']\n", map[string]string{"run.sh": "PYTHONPATH=. python3 train.py $1\n"})
	p.runWith(p.editAll).WantStdout(t, "best trial: in doubt")
	p.hasLosses("301 302 33 34")
	p.hasNoWinner("the results mix versions of the code")
}
