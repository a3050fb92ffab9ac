//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// outputsProject is a directory with a script, which gets x as $1 and a directory outside the project as $MARKS.
type outputsProject struct {
	t                *testing.T
	dir, home, marks string
}

func newOutputsProject(t *testing.T, script, keys string) outputsProject {
	p := outputsProject{t, t.TempDir(), t.TempDir(), t.TempDir()}
	p.write("train.sh", script)
	p.write("s.yaml", "name: s\nmetric: {name: score, goal: maximize}\nenv: {MARKS: "+p.marks+"}\n"+keys+"\n")
	return p
}

const twoTrials = "method: grid\ncommand: [sh, train.sh, '${x}']\nparameters: {x: {values: [1, 2]}}\n"

// meetOther makes both trials wait for each other.
const meetOther = `touch $MARKS/$1; until test -e $MARKS/1 -a -e $MARKS/2; do sleep 0.02; done; `

func (p outputsProject) write(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

func (p outputsProject) swath(args ...string) harness.Outcome {
	p.t.Helper()
	return harness.RunInProcess(p.t, append(args, "--home", p.home)...)
}

func (p outputsProject) run(args ...string) harness.Outcome {
	p.t.Helper()
	return p.swath(append([]string{"run", filepath.Join(p.dir, "s.yaml")}, args...)...).Want(p.t, 0)
}

// check checks the scores, that no warning accompanies them, and a file of the winner.
func (p outputsProject) check(scores, file, content string) {
	p.t.Helper()
	results := p.swath("results", "s", "--columns", "score", "--sort", "index", "--format", "csv").Want(p.t, 0)
	if got := strings.Join(strings.Fields(results.Out)[1:], " "); got != scores || strings.Contains(results.Err, "warning") {
		p.t.Errorf("the scores are %s, want %s without a warning\n%s", got, scores, results.Err)
	}
	out := filepath.Join(p.t.TempDir(), "best")
	p.swath("checkpoints", "get", "s/best", "--out", out).Want(p.t, 0)
	if got, err := os.ReadFile(filepath.Join(out, file)); err != nil || strings.TrimSpace(string(got)) != content {
		p.t.Errorf("the winner's %s has %q, want %q: %v", file, got, content, err)
	}
	if views, _ := os.ReadDir(filepath.Join(p.home, "worker", "views")); len(views) > 0 {
		p.t.Errorf("the view %s remains", views[0].Name())
	}
}

func TestEachTrialReadsItsOwnOutputs(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"printed":             `echo $1 >model; ` + meetOther + `echo score=$(cat "$PWD/model")`,
		"a listed result":     `echo $1 >model; mkdir out; echo "{\"score\": $1}" >out/result.json; ` + meetOther,
		"an unlisted result":  `echo $1 >model; echo "{\"score\": $1}" >result.json; ` + meetOther,
		"beside the resolved": `cd "$(dirname "$(realpath "$0")")"; echo $1 >model; ` + meetOther + `echo score=$(cat model)`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newOutputsProject(t, script, twoTrials+"outputs: [model, out]")
			p.write("model", "the user's")
			p.run("--slots", "2").WantStderr(t, "hidden from the trials: model")
			p.check("1 2", "model", "2")
			if got, _ := os.ReadFile(filepath.Join(p.dir, "model")); string(got) != "the user's" {
				t.Errorf("the user's model has %q", got)
			}
		})
	}
}

func TestAbsolutePathsOfOutputs(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `echo $1 >"$2"; echo $1 >"$(sed 's/.*: //' c.yaml)"; echo score=$(($1 + $(cat "$3")))`, "")
	p.write("s.yaml", fmt.Sprintf("name: s\nmetric: {name: score, goal: maximize}\nmethod: grid\nparameters: {x: {values: [1, 2]}}\n"+
		"command: [sh, train.sh, '${x}', %[1]s/model, %[1]s/out/input]\noutputs: [model, log, out]\nsettings: c.yaml\n", p.dir))
	p.write("c.yaml", "log: "+p.dir+"/log\n")
	if err := os.Mkdir(filepath.Join(p.dir, "out"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"model", "log", "out/input"} {
		p.write(name, "10")
	}
	p.run().WantStderr(t, "outputs does not protect "+p.dir+"/out/input")
	p.check("11 12", "log", "2")
	for _, name := range []string{"model", "log"} {
		if got, _ := os.ReadFile(filepath.Join(p.dir, name)); string(got) != "10" {
			t.Errorf("the user's %s has %q", name, got)
		}
	}
}

func TestAnOutputOptionBelowAnEntryIsRedirected(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `set -e; echo $1 >"$3/best.pt"; echo score=$(($1 + $(cat "$5")))`, "")
	p.write("s.yaml", fmt.Sprintf("name: s\nmetric: {name: score, goal: maximize}\nmethod: grid\nparameters: {x: {values: [1, 2]}}\n"+
		"command: [sh, train.sh, '${x}', --workdir, %[1]s/exp/a, --init, %[1]s/exp/a/best.pt]\noutputs: [exp]\n", p.dir))
	if err := os.MkdirAll(filepath.Join(p.dir, "exp/a"), 0o755); err != nil {
		t.Fatal(err)
	}
	p.write("exp/a/best.pt", "10")
	p.run()
	p.check("11 12", "exp/a/best.pt", "2")
	if got, _ := os.ReadFile(filepath.Join(p.dir, "exp/a/best.pt")); string(got) != "10" {
		t.Errorf("the user's model has %q", got)
	}
}

func TestADatasetIsDownloadedOnce(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `test -d data || { mkdir data; echo $1 >data/set; }; echo $1 >model; echo $1 >>log; echo score=$(($1 + $(cat data/set)))`,
		twoTrials+"outputs: model")
	p.run("--slots", "1")
	p.check("2 3", "model", "2")
	if got, _ := os.ReadFile(filepath.Join(p.dir, "log")); string(got) != "1\n2\n" {
		t.Errorf("the log has %q", got)
	}
}

func TestUVStaysInTheProject(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `echo "$UV_PROJECT" >model; echo score=$1`, twoTrials+"outputs: model")
	p.write("pyproject.toml", "")
	p.run()
	p.check("1 2", "model", p.dir)
}

func TestOutputsThatAreNotPrivate(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, "", twoTrials+"outputs: [model]")
	p.write("train.sh", fmt.Sprintf(`echo $1 >'%s/model'; echo score=$1`, p.dir))
	p.run()
	p.swath("best", "s").Want(t, 0).WantStderr(t, "changed in the project itself")

	p = newOutputsProject(t, `echo score=$1`, twoTrials+"outputs: [modle]")
	p.run()
	p.swath("best", "s").Want(t, 0).WantStderr(t, "finished without writing to a path of outputs (modle)")
}

// countsEpochs adds its epochs to the model that it finds, so it equals a plain run only if it starts over.
const countsEpochs = `n=$(cat model 2>/dev/null || echo 0)
for i in $(seq ${2:-3}); do n=$((n + 1)); echo $n >model; echo epoch=$i score=$((n * $1)); test $1$i$SWATH_ATTEMPT != "$FAIL" || exit 1; done`

func TestOutputsAreNotRestoredUnasked(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, "FAIL=221\n"+countsEpochs,
		"method: grid\ncommand: [sh, train.sh, '${x}', '${epochs}']\nparameters: {x: {values: [1, 2]}, epochs: {value: 3}}\noutputs: [model]\nretries: 1\nretry_delay: 1ms")
	if run := p.run(); strings.Contains(run.Err, "resume") {
		t.Errorf("a trial that starts over needs no advice:\n%s", run.Err)
	}
	p.check("3 6", "model", "3")
	p.swath("extend", "s/best", "epochs=5").Want(t, 0)
	p.check("3 6 10", "model", "5")

	p = newOutputsProject(t, countsEpochs, "method: asha\nbudget: {parameter: epochs, eta: 2}\nrun_cap: 3\ninclude: [{x: 2}, {x: 1}]\n"+
		"command: [sh, train.sh, '${x}', '${epochs}']\nparameters: {x: {min: 1, max: 9}, epochs: {values: [2, 4]}}\noutputs: [model]")
	p.run("--slots", "1")
	p.check("4 2 8", "model", "4")
}

// The script outlives its worker, and the next one stores what it wrote.
func TestOutputsSurviveTheirWorker(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `echo $1 >model; echo $1 >other; touch $MARKS/began; until test -e $MARKS/go; do sleep 0.02; done; echo score=$1`,
		"method: grid\ncommand: [sh, train.sh, '${x}']\nparameters: {x: {values: [7]}}\noutputs: [model]")
	run := harness.Start(t, "run", filepath.Join(p.dir, "s.yaml"), "--home", p.home)
	testutil.WaitUntil(t, "the trial to begin", func() bool { _, err := os.Stat(filepath.Join(p.marks, "began")); return err == nil })
	run.Kill()
	if err := os.WriteFile(filepath.Join(p.marks, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	p.run()
	p.check("7", "model", "7")
	if got, _ := os.ReadFile(filepath.Join(p.dir, "other")); string(got) != "7\n" {
		t.Errorf("the project's new file has %q", got)
	}
}

func TestOneWarningForSharedFiles(t *testing.T) {
	t.Parallel()
	p := newOutputsProject(t, `mkdir -p saved; echo $1 >saved/weights; echo $1 >>log; test -e cache.pt || echo $1 >cache.pt; echo score=$1`,
		"method: grid\ncommand: [sh, train.sh, '${x}']\nparameters: {x: {values: [1, 2, 3, 4]}}\n")
	p.run("--slots", "1")
	best := p.swath("best", "s").Want(t, 0).WantStderr(t, "each trial overwrites saved/weights, so", `outputs: ["saved"]`)
	if n := strings.Count(best.Err, "warning:"); n != 1 {
		t.Errorf("there are %d warnings:\n%s", n, best.Err)
	}
}
