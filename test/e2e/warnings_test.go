//go:build e2e && unix

package e2e_test

import (
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/coordinator/boltstore"
	"swath/coordinator/dispatch"
	"swath/internal/testutil"
	"swath/sweeps"
	"swath/test/harness"
)

// marker is the text of the injected warning of a kind. Markdown and HTML do not escape it.
func marker(kind sweeps.WarningKind) string {
	return "injected" + strings.ReplaceAll(string(kind), "-", "") + "problem"
}

func injectEveryKind(t *testing.T, home string) {
	t.Helper()
	editRecord(t, home, func(sw *sweeps.Sweep) {
		for _, kind := range sweeps.WarningKinds() {
			w := sweeps.Warning{Kind: kind, Trial: 1, Problem: marker(kind), Fix: "fix it"}
			switch kind {
			case sweeps.WarnOldCode: // it would withhold the winner, which is trial 1
				w.Trial = 2
			case sweeps.WarnHiddenInput: // any other trial with a model would refute it
				w.Others = []int64{0, 2}
			case sweeps.WarnMixedResults: // several commands would refuse; see TestDataThatChangesMeanwhileWithholdsTheWinner
				continue
			}
			sw.Warnings.Add(w)
		}
	})
}

// editRecord changes the stored record of the sweep s.
func editRecord(t *testing.T, home string, edit func(*sweeps.Sweep)) {
	t.Helper()
	stores, err := boltstore.Open(home, boltstore.Options{LockTimeout: testutil.Patience})
	if err != nil {
		t.Fatal(err)
	}
	sw, err := stores.State.Sweep("s")
	if err != nil {
		t.Fatal(err)
	}
	edit(sw)
	if err := errors.Join(stores.State.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}), stores.Close()); err != nil {
		t.Fatal(err)
	}
}

// Each output shows exactly the warnings of its level or a higher one.
func TestEveryKindOfWarningReachesEveryOutput(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [3, 1, 2]}}
command: [sh, -c, 'echo $0 >$SWATH_CHECKPOINT_DIR/model; echo step=1 loss=9; echo step=2 loss=$0', "${x}"]
notify: [c]
`)
	swath := func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		return string(text)
	}
	config := harness.WriteTempFile(t, "config.yaml", "channel: {c: 'cat >>"+filepath.Join(dir, "notification")+"'}\n")
	swath("run", file, "--config", config)
	swath("run", file, "--config", config, "--name", "other")
	injectEveryKind(t, home)
	notesOfRuns := []sweeps.WarningKind{
		sweeps.WarnFinalValue, sweeps.WarnCheckout, sweeps.WarnExtraData, sweeps.WarnGPUUnneeded, sweeps.WarnAddedOutputs, sweeps.WarnEditApplied, sweeps.WarnEditIgnored,
		sweeps.WarnInterference, sweeps.WarnGPUSharing,
	}
	withdrawn := []sweeps.WarningKind{sweeps.WarnMixedResults, sweeps.WarnSavedModel} // the latter is only for sweeps without models
	// ownAmbiguity says that the output shows an ambiguous objective with its candidates instead of the warning.
	check := func(output, text string, level sweeps.Level, ownAmbiguity bool) {
		t.Helper()
		for _, kind := range sweeps.WarningKinds() {
			want := (kind.Level() >= level || kind == sweeps.WarnFilesChanged || kind == sweeps.WarnReplacedFiles || kind == sweeps.WarnAssumedGoal) && !(ownAmbiguity && kind == sweeps.WarnAmbiguous)
			if output == "the notification" && kind == sweeps.WarnSilent { // it has one of its own, unless the trial ends first
				continue
			}
			if strings.HasPrefix(output, "checkpoints get") && (kind == sweeps.WarnReplacedFiles || kind == sweeps.WarnUnlistedLimit) {
				want = false // they affect neither the ranking nor the model
			}
			if hasSummary := output == "watch s" || output == "rerun"; hasSummary && slices.Contains(notesOfRuns, kind) {
				want = true
			}
			if strings.Contains(text, marker(kind)) != want && !slices.Contains(withdrawn, kind) {
				t.Errorf("%s shows the kind %s: %v, want %v", output, kind, !want, want)
			}
		}
	}
	for _, c := range []struct {
		command      string
		level        sweeps.Level
		ownAmbiguity bool
	}{
		{"status s", sweeps.LevelNote, true},
		{"status s --json", sweeps.LevelNote, false},
		{"watch s", sweeps.LevelWarning, true},
		{"watch s --json", sweeps.LevelWarning, true},
		{"results s", sweeps.LevelResults, false},
		{"results s --json", sweeps.LevelResults, false},
		{"results s --group-by x --format csv", sweeps.LevelResults, false},
		{"results --sweeps s,other", sweeps.LevelResults, false},
		{"importance s", sweeps.LevelResults, false},
		{"series s --metric loss", sweeps.LevelResults, false},
		{"compare s other", sweeps.LevelResults, false},
		{"plot s", sweeps.LevelResults, false},
		{`replay s --early-terminate {"type":"median"}`, sweeps.LevelResults, false},
		{"export s -o " + filepath.Join(dir, "s.csv"), sweeps.LevelResults, false},
		{"checkpoints get s/best --out " + filepath.Join(dir, "model"), sweeps.LevelResults, false},
	} {
		o := swath(strings.Fields(c.command)...)
		text := o.Out + o.Err
		if strings.Contains(c.command, "--json") {
			text = o.WantStdout(t, `"kind":"shared"`).Out
		}
		check(c.command, text, c.level, c.ownAmbiguity)
	}
	swath("status", "s").WantStdout(t, "\nwarning  ")
	for _, name := range []string{"report.md", "report.html"} {
		swath("report", "s", "-o", filepath.Join(dir, name))
		check(name, read(name), sweeps.LevelResults, true)
	}
	if python := os.Getenv("SWATH_PYTHON"); python != "" {
		check("Python", readInPython(t, python, home), sweeps.LevelResults, false)
	}

	withdrawn = append(withdrawn, sweeps.WarnHiddenInput) // by a trial that stores its model
	o := swath("rerun", "s/0", "--config", config)
	check("rerun", o.Err, sweeps.LevelWarning, true)
	check("the notification", read("notification"), sweeps.LevelResults, false)

	ui := harness.Start(t, "ui", "--home", home, "--no-browser", "--http", "127.0.0.1:0")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, ui.AwaitStdout(`(http://127\.0\.0\.1:\d+)`)+"/api/sweeps/s", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(response.Body)
	if err = errors.Join(err, response.Body.Close()); err != nil {
		t.Fatal(err)
	}
	check("the dashboard", string(body), sweeps.LevelNote, false)
}

// readInPython returns what Python prints when it reads the best trial of the sweep.
func readInPython(t *testing.T, python, home string) string {
	t.Helper()
	bin := t.TempDir()
	if err := os.Symlink(harness.TestBinary(t), filepath.Join(bin, "swath")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, "-B", "-c", "import swath, sys; best = swath.sweep('s', home=sys.argv[1]).best; print(best and best.params)", home)
	cmd.Env = append(os.Environ(), harness.AsProgram+"=1", "PYTHONPATH="+harness.InCheckout("python"), "PATH="+bin+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
