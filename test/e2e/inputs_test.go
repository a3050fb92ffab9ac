//go:build e2e && unix

package e2e_test

import (
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// newReadingProject has a script that gets its loss from three files which no analysis finds. The second trial runs a command, as a user might.
func newReadingProject(t *testing.T, meanwhile string) editedProject {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed")
	}
	return editedProject{t, sweepIn(t, map[string]string{
		"s.yaml": "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\ncommand: [python3, t.py, '${x}']\n",
		"t.py": `import os, sys, time
from parts import *
x, names = int(sys.argv[1]), [a + "." + b for a, b in [("conf", "json"), ("table", "csv")]]
print(f"loss={x + small.BIAS + sum(int(open(name).read()) for name in names)}")
open("model.pt", "w").write(str(x))
if x == 2 and not os.path.exists("done"):
    time.sleep(0.5)
    os.spawnlp(os.P_WAIT, "sh", "sh", "-c", "touch done; " + bytes.fromhex("` + hex.EncodeToString([]byte(meanwhile)) + `").decode())
`,
		"parts/__init__.py": "__all__ = ['sm' + 'all']\n", "parts/small.py": "BIAS = 0\n", "conf.json": "0", "table.csv": "0", "plot.py": "",
	}), t.TempDir()}
}

func (p editedProject) replaceInFile(old, with string) {
	text, _ := os.ReadFile(p.file)
	p.edit("s.yaml", strings.Replace(string(text), old, with, 1))
}

func TestTrialsKeepEveryModuleAndConfig(t *testing.T) {
	t.Parallel()
	p := newReadingProject(t, "echo -10 >conf.json; echo BIAS = -100 >parts/small.py; echo 1 >plot.py; touch table.csv")
	o := p.swath("run", p.file, "--slots", "1").WantStderr(t, "conf.json", "parts/small.py", "trials keep the earlier version")
	if strings.Contains(o.Err, "warning") {
		t.Error(o.Err)
	}
	p.swath("results", "s", "--columns", "metrics.loss", "--format", "csv").WantStdout(t, "1\n2\n3\n")

	// A command takes the edits, and the trial that then leads has no rivals of its version.
	p.swath("rerun", "s/2")
	p.hasNoWinner("conf.json")
	p.swath("rerun", "s/0-1")
	p.swath("results", "s", "--columns", "metrics.loss", "--format", "csv").WantStdout(t, "-109\n-108\n-107\n")
	p.swath("best", "s")
}

func TestAnInputThatChangesMeanwhileWithholdsTheWinner(t *testing.T) {
	t.Parallel()
	p := newReadingProject(t, "echo 5 >table.csv")
	p.swath("run", p.file, "--slots", "1").WantStdout(t, "in doubt")
	p.hasNoWinner("table.csv changed after trials 0-1")
	p.swath("rerun", "s/0-1")
	p.swath("best", "s")
}

func TestWhichChangesStartANewSweep(t *testing.T) {
	t.Parallel()
	p := newReadingProject(t, "true")
	p.swath("run", p.file, "--slots", "1")
	p.edit("plot.py", "print()")
	p.edit("table.csv", "0")
	p.replaceInFile("3]", "3, 4]")
	p.replaceInFile("name: s\n", "name: s\noutputs: [model.pt]\n")
	p.swath("run", p.file).WantStderr(t, "s continues after its 3 trials")

	p.edit("table.csv", "7")
	p.replaceInFile("4]", "4, 5]")
	p.swath("run", p.file).WantStderr(t, "starting a new sweep, s-2", "it read another version of table.csv")
	p.swath("run", p.file, "--reuse", "--name", "same")
	p.swath("results", "same", "--columns", "reused_from", "--format", "csv").WantStdout(t, "s-2/0")
	p.edit("table.csv", "9")
	p.swath("run", p.file, "--reuse", "--name", "other")
	p.swath("results", "other", "--columns", "metrics.loss", "--format", "csv").WantStdout(t, "10\n11\n12\n13\n14\n")
}

func TestAScriptThatPlainlyTrainsOnIsRefused(t *testing.T) {
	t.Parallel()
	p := newReadingProject(t, "true")
	p.edit("t.py", "import json, sys\nw = json.load(open('net.pt'))\njson.dump(w + 1, open('net.pt', 'w'))\nprint(f'loss={w + int(sys.argv[1])}')\n")
	p.edit("net.pt", "10")
	harness.RunInProcess(t, "run", p.file, "--home", p.home).Want(t, 2).WantStderr(t, `outputs: ["net.pt"]`, `data: ["net.pt"]`)
	p.replaceInFile("name: s\n", "name: s\noutputs: [net.pt]\ndata: [net.pt]\n")
	p.swath("run", p.file)
	p.swath("results", "s", "--columns", "metrics.loss", "--format", "csv").WantStdout(t, "11\n12\n13\n")
}

func TestAnEditBeforeALateImportWithholdsTheWinner(t *testing.T) {
	t.Parallel()
	p := newReadingProject(t, "true")
	p.edit("net.py", "BIAS = 0\n")
	p.edit("t.py", `import os, sys, time
if sys.argv[1] == "2" and not os.path.exists("done"):
    time.sleep(0.3)
    os.system("touch done; echo BIAS = -10 >net.py")
import net
print(f"loss={int(sys.argv[1]) + net.BIAS}")
`)
	p.swath("run", p.file, "--slots", "1").WantStdout(t, "in doubt").WantStderr(t, "hint: undo the edit, and repeat")
	p.edit("net.py", "BIAS = 0\n")
	p.replaceInFile("3]", "3, 4]")
	p.swath("run", p.file).WantStderr(t, "starting a new sweep").WantStdout(t, "best trial: 0")
}

func TestALeftoverOutsideTheProjectIsNoticed(t *testing.T) {
	t.Parallel()
	p, scratch := newReadingProject(t, "true"), t.TempDir()
	if err := os.WriteFile(filepath.Join(scratch, "checkpoint-2.pth"), []byte("2"), 0o644); err != nil {
		t.Fatal(err)
	}
	p.edit("t.py", `import glob, sys, time
epoch = int(open(max(glob.glob(sys.argv[2] + "/*.pth"))).read()) + 1
time.sleep(0.1)
open(f"{sys.argv[2]}/checkpoint-{epoch}.pth", "w").write(str(epoch))
print(f"loss={1 / epoch}")
`)
	p.replaceInFile("'${x}'", "'${x}', "+scratch)
	harness.RunInProcess(t, "run", p.file, "--slots", "1", "--home", p.home).Want(t, 1).WantStdout(t, "in doubt").WantStderr(t, "checkpoint-2.pth")
}
