//go:build e2e && unix

package e2e_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// runHintedCommands runs the commands in a message as they were printed, and returns their number.
func runHintedCommands(t *testing.T, message string) int {
	t.Helper()
	commands := regexp.MustCompile("`swath ([^`]+)`").FindAllStringSubmatch(message, -1)
	for _, m := range commands {
		harness.RunInProcess(t, strings.Fields(m[1])...).Want(t, 0)
	}
	return len(commands)
}

func appendToSweepFile(t *testing.T, p *harness.Project, line string) {
	t.Helper()
	text, err := os.ReadFile(p.File)
	if err != nil {
		t.Fatal(err)
	}
	p.Write("exp/sweep.yaml", string(text)+line+"\n")
}

func TestSubmitNamesUnsentData(t *testing.T) {
	p := harness.NewProject(t, "")
	p.Write("exp/trial.sh", `cat "table.npz"`)
	p.Write("exp/table.npz", "step=1 loss=0.5\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0).WantStderr(t, "data: [table.npz]")

	appendToSweepFile(t, p, "data: [table.npz]\ncode: snapshot")
	refusal := harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 2)
	if n := runHintedCommands(t, refusal.Err); n != 2 {
		t.Fatalf("want the commands submit and cancel in\n%s", refusal.Err)
	}
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	harness.StartWorker(t, addr)
	harness.WantLossInAllTrials(t, addr, "travels-2", "0.5")
}

func TestSubmitSaysHowToBringLocalTrials(t *testing.T) {
	p := harness.NewProject(t, "")
	p.Write("exp/sweep.yaml", "name: s\nmethod: bayes\nrun_cap: 2\nmetric: {name: loss}\ncommand: [sh, trial.sh]\nparameters: {x: {min: 0.0, max: 1.0}}\n")
	server := t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, server)
	t.Chdir(t.TempDir())
	t.Setenv("SWATH_HOME", t.TempDir())
	harness.RunInProcess(t, "run", p.File).Want(t, 0)
	harness.RunInProcess(t, "login", harness.CreateToken(t, server, addr, "--role", "user")).Want(t, 0)

	o := harness.RunInProcess(t, "submit", p.File).Want(t, 0).WantStderr(t, "warm_start: [s-local]")
	appendToSweepFile(t, p, "warm_start: [s-local]")
	if n := runHintedCommands(t, o.Err); n != 3 {
		t.Fatalf("want the commands export, import and edit in\n%s", o.Err)
	}
	if rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "s-local", "--json").Want(t, 0)); len(rows) != 2 {
		t.Errorf("the coordinator has %d of the 2 trials", len(rows))
	}
	if o := harness.RunInProcess(t, "submit", p.File, "--name", "again").Want(t, 0); strings.Contains(o.Err, "swath export") {
		t.Errorf("the file has its warm_start, but submit says\n%s", o.Err)
	}
}
