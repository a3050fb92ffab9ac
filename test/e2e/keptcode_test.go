//go:build e2e && linux

package e2e_test

import (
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
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
	gates := t.TempDir()
	all := map[string]string{
		"s.yaml":   "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3, 4]}}\nenv: {GATES: " + gates + "}\n" + keys,
		"train.py": gatedScript, "pkg/__init__.py": "", "pkg/lib.py": "NUMBER = 100\n", "conf.yaml": `{"number": 100}`, "data/a/1.csv": "", "data/2.csv": "", "log.txt": "",
	}
	maps.Copy(all, files)
	p := gatedProject{editedProject{t, sweepIn(t, all), t.TempDir()}, gates}
	for name := range all {
		_ = os.Chtimes(filepath.Join(filepath.Dir(p.file), name), time.Time{}, time.Now().Add(-time.Hour))
	}
	return p
}

// runWith runs the sweep, and calls a function during its second trial.
func (p gatedProject) runWith(edit func()) harness.Outcome {
	run := harness.Start(p.t, "run", p.file, "--slots", "1", "--home", p.home)
	testutil.WaitUntil(p.t, "the second trial", func() bool { return fileio.Exists(filepath.Join(p.gates, "reached")) })
	edit()
	_ = os.WriteFile(filepath.Join(p.gates, "go"), nil, 0o644)
	return run.Wait()
}

func (p gatedProject) editAll() {
	p.edit("train.py", strings.Replace(gatedScript, "OWN = 100", "OWN = 10", 1))
	p.edit("pkg/lib.py", "NUMBER = 10\n")
	p.edit("conf.yaml", `{"number": 10}`)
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
			if strings.Count(o.Err, "keep running the earlier version") != 1 {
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
	if os.Getenv("PYTHONDONTWRITEBYTECODE") != "" {
		t.Skip("only bytecode shows when a module was imported")
	}
	p := newGatedProject(t, runsTrain, nil)
	p.runWith(func() { p.edit("pkg/lib.py", "NUMBER = 10\n") }).Want(t, 0)
	if o := p.swath("best", "s"); strings.Contains(o.Err, "warning") {
		t.Error(o.Err)
	}
}

func TestResumeTakesTheEditForARunningSweep(t *testing.T) {
	t.Parallel()
	p := newGatedProject(t, runsTrain, nil)
	p.runWith(func() {
		p.editAll()
		p.swath("resume", "s")
	}).Want(t, 0)
	p.hasLosses("301 302 33 34")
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
