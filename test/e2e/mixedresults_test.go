//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/test/harness"
)

// editsDataOnce changes the data during the second trial, as a user might. The pause lets the worker record the first trial.
const editsDataOnce = `echo $1 >$SWATH_CHECKPOINT_DIR/model; if test $1 = 2 -a ! -e edited; then sleep 0.5; touch edited; echo 22 >faces/a.csv; fi`

func (p editedProject) hasNoWinner(cause string) {
	p.t.Helper()
	for _, command := range []string{"best s", "checkpoints get s/best --out " + p.t.TempDir(), "extend s --best 1 x=7", "run " + p.file + " --from s/best"} {
		harness.RunInProcess(p.t, append(strings.Fields(command), "--home", p.home)...).Want(p.t, 2).WantStderr(p.t, cause, "`swath rerun s/", "`swath resume s ")
	}
}

func TestDataThatChangesMeanwhileWithholdsTheWinner(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, editsDataOnce, "data: faces\nnotify: [c]\n")
	out := t.TempDir()
	config := harness.WriteTempFile(t, "config.yaml", "channel: {c: 'cat >>"+filepath.Join(out, "notification")+"'}\n")
	p.swath("run", p.file, "--slots", "1", "--config", config).WantStdout(t, "best trial: in doubt").WantStderr(t, "faces/a.csv changed", "rerun s/0-1", "resume s")
	p.hasNoWinner("faces/a.csv changed")
	p.swath("report", "s", "-o", filepath.Join(out, "report.md"))
	outputs := map[string]string{}
	for _, name := range []string{"notification", "report.md"} {
		text, _ := os.ReadFile(filepath.Join(out, name))
		outputs[name] = string(text)
	}
	for _, command := range []string{"status s", "status s --json", "watch s --json", "results s"} {
		o := p.swath(strings.Fields(command)...)
		outputs[command] = o.Out + o.Err
	}
	for name, text := range outputs {
		namesWinner := strings.Contains(strings.ToLower(text), "best trial") || strings.Contains(text, `"answer"`) || strings.Contains(text, `"best":{"index"`)
		if namesWinner || !strings.Contains(text, "the winner is withheld") {
			t.Errorf("%s has:\n%s", name, text)
		}
	}
	if python := os.Getenv("SWATH_PYTHON"); python != "" {
		if text := readInPython(t, python, p.home); !strings.Contains(text, "the winner is withheld") || !strings.HasSuffix(text, "None\n") {
			t.Errorf("Python prints:\n%s", text)
		}
	}
	if list := p.swath("ls").Out; strings.Contains(list, "loss 11") {
		t.Errorf("the list has a winner:\n%s", list)
	}

	// Neither a rerun that selects nothing nor one of some outdated trials resolves the mix.
	p.swath("rerun", "s", "--where", "x > 9", "--yes")
	p.swath("rerun", "s/1")
	p.hasNoWinner("faces/a.csv changed")
	p.swath("discard", "s/0", "--yes")
	p.swath("checkpoints", "get", "s/best", "--out", filepath.Join(out, "model"))
	p.hasNoChange("s")
}

func TestCachesAndTouchedDataKeepTheWinner(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "sleep 0.2; touch faces/a.csv; test $1 != 1 || echo fresh >faces/labels.cache", "data: faces\n")
	p.edit("faces/labels.cache", "stale")
	p.swath("run", p.file, "--slots", "1")
	p.swath("best", "s")
}

// A trial that loses to outdated results may still win.
func TestAMixDeletesNoModel(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, editsDataOnce, "data: faces\n")
	p.edit("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 0, 2, 3, 4, 5, 6, 7, 8, 9]}}\ncommand: [sh, t.sh, '${x}']\n"+
		"data: faces\ncheckpoints: {keep_best: 1}\n")
	p.swath("run", p.file, "--slots", "1")
	p.swath("checkpoints", "get", "s/9", "--out", filepath.Join(t.TempDir(), "model"))
}

func TestResumeAcceptsAMix(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, editsDataOnce+"; test $1 != 2 -o ! -e again || { sleep 0.5; echo 333 >faces/a.csv; }", "data: faces\n")
	p.swath("run", p.file, "--slots", "1")
	p.swath("resume", "s").WantStdout(t, "accepted the mixed results of s")
	p.swath("best", "s").WantStdout(t, "x: 1").WantStderr(t, "the results mix versions of the data")
	p.swath("log", "s").WantStdout(t, "accepted the mixed results")
	p.swath("results", "s", "--columns", "attempts", "--format", "csv").WantStdout(t, "1\n1\n1\n")

	p.edit("again", "")
	p.swath("rerun", "s/0-2", "--slots", "1")
	p.hasNoWinner("faces/a.csv changed")
}

func TestResumingAnInterruptedSweepAcceptsNoMix(t *testing.T) {
	t.Parallel()
	for _, isCancelled := range []bool{false, true} {
		p := newEditedProject(t, editsDataOnce+"; test $1 != 3 || { touch reached; until test -e go; do sleep 0.1; done; }", "data: faces\n")
		first := harness.Start(t, "run", p.file, "--slots", "1", "--home", p.home)
		testutil.WaitUntil(t, "the last trial", func() bool {
			_, err := os.Stat(filepath.Join(filepath.Dir(p.file), "reached"))
			return err == nil
		})
		if isCancelled {
			p.swath("cancel", "s", "--yes")
		} else {
			first.Signal(os.Interrupt)
		}
		first.Wait()
		p.edit("go", "")
		if o := p.swath("resume", "s"); isCancelled {
			o.WantStdout(t, "accepted the mixed results", "again")
			p.swath("best", "s")
			p.swath("resume", "s")
			p.swath("status", "s").WantStdout(t, "3 finished", "\nbest ")
		} else {
			p.hasNoWinner("faces/a.csv changed")
		}
	}
}

// The note that an earlier edit has reached trials stays in the record.
func TestARerunAfterAFixKeepsTheWinner(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "", "")
	p.swath("run", p.file, "--slots", "1")
	editRecord(t, p.home, func(sw *sweeps.Sweep) {
		sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnEditApplied, Trial: sweeps.WholeSweep, Problem: "the edit was applied"})
	})
	p.edit("t.sh", "echo loss=5$1\n")
	p.swath("rerun", "s/0")
	p.swath("best", "s").WantStderr(t, "the results mix versions of the code")
}

func TestAnEditDuringTheLastTrialKeepsTheWinner(t *testing.T) {
	t.Parallel()
	p := newEditedProject(t, "test $1 != 3 || { sleep 0.5; echo '# a comment' >>t.sh; }", "")
	p.swath("run", p.file, "--slots", "1")
	p.swath("best", "s").WantStderr(t, "warning: t.sh was edited while trial 2 ran, so that trial may have read the edit", "`swath rerun s/2 ")
}

func TestAPackageThatIsUpgradedMeanwhileWithholdsTheWinner(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
	site := t.TempDir()
	for _, dir := range []string{"fancy", "fancy-1.0.dist-info"} {
		if err := os.Mkdir(filepath.Join(site, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	p := editedProject{t, sweepIn(t, map[string]string{
		"s.yaml": "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\ncommand: [python3, t.py, '${x}']\nenv: {PYTHONPATH: " + site + "}\n",
		"t.py": `import os, sys, time
import fancy
old = os.environ["PYTHONPATH"] + "/fancy-1.0.dist-info"
if sys.argv[1] == "2" and os.path.exists(old):
    time.sleep(1)
    os.rename(old, old.replace("fancy-1.0", "fancy-2.0"))
print(f"loss={sys.argv[1]}")
`,
	}), t.TempDir()}
	p.swath("run", p.file, "--slots", "1")
	p.hasNoWinner("fancy (from 1.0 to 2.0) changed")
	p.swath("rerun", "s/0-1")
	p.swath("best", "s")
	p.hasNoChange("s")

	if err := os.Rename(filepath.Join(site, "fancy-2.0.dist-info"), filepath.Join(site, "fancy-3.0.dist-info")); err != nil {
		t.Fatal(err)
	}
	p.replaceInFile("3]", "3, 4]")
	p.swath("run", p.file).WantStderr(t, "starting a new sweep", "fancy (from 2.0 to 3.0)")
}
