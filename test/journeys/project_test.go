//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// allTrials is the run_cap of the README's sweep.
const allTrials = 20

// clutter is what a user's account has. ~/.bashrc prints a greeting, and activates a general environment after its early return. The
// project's own environment has an editable installation of a checkout, which is outdated except on the laptop.
const clutter = `set -e
mkdir -p "my project/src/network"
printf '[project]\nname = "network"\n' >"my project/pyproject.toml"
echo 'BASELINE = 0' >"my project/src/network/__init__.py"
python3 -m venv --without-pip "my envs/general" "my envs/project"
site=$(echo "my envs"/project/lib/python*/site-packages)
echo 'EPOCHS = (1, 2, 3)' >"$site/framework.py"
echo "$HOME/my project/src" >"$site/__editable__.network-0.pth"
echo '. ~/.bashrc' >.profile
cat >.bashrc <<'END'
echo 'Welcome! Your quota:'; printf '12 GB'; echo 'module: no such module' >&2
case $- in *i*) ;; *) return ;; esac
. ~/.interactive
END
cat >.interactive <<'END'
. ~/'my envs'/general/bin/activate
export WANDB_MODE=offline DATASETS=~/datasets
END`

func (m *machine) addClutter() {
	m.t.Helper()
	m.start(clutter).Wait().Want(m.t, 0)
}

func readmeFile(t *testing.T) string {
	t.Helper()
	readme, err := os.ReadFile("../../README.md")
	must(t, err)
	_, rest, _ := strings.Cut(string(readme), "```yaml\n")
	file, _, _ := strings.Cut(rest, "```")
	return file
}

// createProject saves the README's sweep file on the laptop, with a script for it. ~/project is a link to its directory. The script writes
// nothing in the project, so the line with outputs is deleted, as its comment says.
func (l *lab) createProject() {
	file := regexp.MustCompile(`(?m)^outputs: .*\n`).ReplaceAllString(readmeFile(l.t), "")
	script, err := os.ReadFile("testdata/train.py")
	must(l.t, err)
	l.laptop.ok(`ln -s "my project" ~/project`)
	l.laptop.write("project/src/network/__init__.py", "BASELINE = 0.8\n")
	l.laptop.write(".interactive", l.laptop.read(".interactive")+". ~/'my envs'/project/bin/activate\n")
	l.laptop.write("project/sweep.yaml", file)
	l.laptop.write("project/train.py", string(script))
	l.allow(allTrials)
}

// accuracy is what train.py prints.
func accuracy(params map[string]any, epoch float64) float64 {
	distance := math.Log10(params["lr"].(float64)) + 2
	return 0.8 + params["width"].(float64)/1000 - distance*distance/10 - 0.1/epoch
}

func (l *lab) machines() []*machine { return append([]*machine{l.laptop}, l.servers...) }

// allow lets the first n trials of each sweep train. The others start, and wait.
func (l *lab) allow(n int) {
	for _, m := range l.machines() {
		must(l.t, os.WriteFile(m.path("allowed"), []byte(strconv.Itoa(n)), 0o644)) // the machine may be off
	}
}

// logged returns the indices of a sweep's trials in a log of train.py: "started" or "trained".
func logged(log, sweep string, machines ...*machine) (indices []int) {
	for _, m := range machines {
		for line := range strings.Lines(m.read(log)) {
			var index int
			if _, err := fmt.Sscanf(line, sweep+" %d\n", &index); err == nil {
				indices = append(indices, index)
			}
		}
	}
	slices.Sort(indices)
	return indices
}

// awaitStarted waits until n trials of a sweep have started. If that fills all slots with trials that wait, the others have ended.
func (l *lab) awaitStarted(sweep string, n int) {
	l.t.Helper()
	testutil.WaitUntil(l.t, fmt.Sprint(n, " trials of ", sweep, " to start"), func() bool { return len(logged("started", sweep, l.machines()...)) >= n })
}

// checkResults checks from the laptop that each trial was trained once and has its value, and that the winner's model can be fetched.
func (l *lab) checkResults(sweep string) []harness.Row {
	l.t.Helper()
	t := l.t
	if trained := logged("trained", sweep, l.machines()...); len(trained) != allTrials || len(slices.Compact(slices.Clone(trained))) != allTrials {
		t.Errorf("the trials %v of %s were trained, want each of %d once", trained, sweep, allTrials)
	}
	results := l.laptop.ok("swath results " + sweep + " --format jsonl")
	if strings.Contains(results.Err, "environment") || strings.Contains(results.Err, "snapshot") {
		t.Errorf("the results have a false warning: %s", results.Err)
	}
	rows := harness.ParseRows(t, results)
	if len(rows) != allTrials {
		t.Fatalf("%s has %d trials, want %d", sweep, len(rows), allTrials)
	}
	best := 0.0
	for _, r := range rows {
		value, _ := r.Metrics["val_acc"].(float64)
		printedAt := func(epoch float64) bool { return math.Abs(value-accuracy(r.Params, epoch)) < 1e-8 }
		if r.State != "finished" || !slices.ContainsFunc([]float64{1, 2, 3}, printedAt) { // it may have been stopped early
			t.Errorf("trial %+v, want it finished with the accuracy %v", r, accuracy(r.Params, 3))
		}
		best = max(best, accuracy(r.Params, 3))
	}
	l.laptop.ok("rm -rf ~/best && swath checkpoints get " + sweep + "/best --out ~/best")
	var model map[string]any
	must(t, json.Unmarshal([]byte(l.laptop.read("best/model.json")), &model))
	if accuracy(model, 3) < best-1e-8 || !maps.Equal(model, rows[0].Params) {
		t.Errorf("the model has %v and the accuracy %v, want %v and %v", model, accuracy(model, 3), rows[0].Params, best)
	}
	return rows
}

// browser prints the status and the body of a request, after it has logged in with the key in the address, if there is one.
const browser = `import json, sys, urllib.error, urllib.request as r
address, _, key = sys.argv[1].partition("/#key=")
browser = r.build_opener(r.HTTPCookieProcessor())
try:
    if key:
        browser.open(r.Request(address + "/api/login", json.dumps({"key": key}).encode(), {"Content-Type": "application/json"}))
    print(200, browser.open(address + sys.argv[2]).read().decode())
except urllib.error.HTTPError as e:
    print(e.code, e.read().decode())
`

// checkDashboard opens the dashboard on a machine, and checks that it names the winner, but only with the secret.
func (l *lab) checkDashboard(m *machine, sweep string, winner harness.Row) {
	l.t.Helper()
	m.write("browser.py", browser)
	ui := m.start("swath ui --no-browser")
	address := ui.AwaitStdout(`http://\S+`)
	base, _, _ := strings.Cut(address, "/#")
	m.ok("python3 ~/browser.py "+address+" /").WantStdout(l.t, "200 ", "app.js")
	m.ok("python3 ~/browser.py "+address+" /api/sweeps/"+sweep+"/best").WantStdout(l.t, "200 ", fmt.Sprint(winner.Params["lr"]))
	m.ok("python3 ~/browser.py "+base+" /api/sweeps").WantStdout(l.t, "401 ")
	m.pressCtrlC(ui).Want(l.t, 0)
}
