package smoke_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFiltersAndStatusHaveTheStatesOfTheTable(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", `case $1 in 1) echo loss=1 size=1;; 2) echo loss=nan size=1;; 3) echo size=1;; 4) echo loss=1 size=9;; 5) exit 1;; esac`)
	write("s.yaml", "name: s\nmethod: grid\nretries: 0\nmetric: {name: loss}\nmetric_constraints: [size < 5]\ncommand: [sh, DIR/t.sh, '${x}']\nparameters: {x: {values: [1, 2, 3, 4, 5]}}\n")
	const counts = "4 finished (1 diverged, 1 with no result, 1 infeasible), 1 failed"
	swath("run FILE --http off").WantStdout(t, counts, "  diverged  ", "  no result  ")
	swath("status s").Want(t, 0).WantStdout(t, counts)
	swath("explain s/1").Want(t, 0).WantStdout(t, "it diverged")
	swath("explain s/2").Want(t, 0).WantStdout(t, "it has no result")
	for format, want := range map[string]string{
		"table": "state finished diverged no result infeasible failed",
		"csv":   "state finished finished finished finished failed", // programs get the state of the record
	} {
		o := swath("results s --columns state --sort x --format "+format).Want(t, 0)
		if got := strings.Join(strings.Fields(o.Out), " "); got != want {
			t.Errorf("the %s has %q, want %q", format, got, want)
		}
	}
	for where, want := range map[string]string{
		`state=="diverged"`: "2", `state=="no\x20result"`: "3", `"infeasible"==state`: "4", `state=="stopped"`: "",
		`state=="finished"`: "1 2 3 4", `state!="diverged"`: "1 3 4 5", `(state)in["failed","diverged"]`: "2 5", `(state)in["finished","stopped"]`: "1 2 3 4",
	} {
		o := swath("results s --format csv --columns x --sort x --where "+where).Want(t, 0)
		if got := strings.Join(strings.Fields(strings.TrimPrefix(o.Out, "x")), " "); got != want || strings.Contains(o.Err, "no trial has the state") {
			t.Errorf("%s selects %q, want %q\n%s", where, got, want, o.Err)
		}
	}
}

func TestATrialHasTheStateThatItsOwnSweepsWinnerDependsOn(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", `case $1 in 1) echo loss=1 size=9;; 2) echo loss=2 acc=nan size=1;; 3) echo loss=3 acc=1 size=9;; esac`)
	for name, keys := range map[string]string{
		"a": "metric: {name: loss}\nmetrics: [{name: acc, goal: maximize}]",
		"b": "metric: {name: acc, goal: maximize}\nmetric_constraints: [size < 5]",
	} {
		write("s.yaml", "name: same\nmethod: grid\n"+keys+"\ncommand: [sh, DIR/t.sh, '${x}']\nparameters: {x: {values: [1, 2, 3]}}\n")
		swath("run FILE --http off --name " + name)
	}
	swath("status a").Want(t, 0).WantStdout(t, "3 finished, 0 failed")
	o := swath("results --sweeps a,b --columns state --sort sweep,x").Want(t, 0)
	if got, want := strings.Join(strings.Fields(o.Out), " "), "state finished finished finished no result diverged infeasible"; got != want {
		t.Errorf("the table has %q, want %q", got, want)
	}
}

func TestAReportOfSeveralSweepsSaysWhichIsBetter(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", "echo loss=$(($1 + $2)) acc=1")
	for name, keys := range map[string]string{"a": "5}}\nmetric: {name: loss}", "b": "3}}\nmetric: {name: loss}", "c": "3}}\nmetric: {name: acc, goal: maximize}"} {
		write("s.yaml", fmt.Sprintf("# Which x?\nname: %s\nmethod: grid\ncommand: [sh, DIR/t.sh, '${x}', '${y}']\nparameters: {x: {values: [1, 2]}, y: {value: %s\n", name, keys))
		swath("run FILE --http off").Want(t, 0)
	}
	out := filepath.Join(t.TempDir(), "r.md")
	for names, wanted := range map[string][]string{
		"a b": {"The winner of b is the best, with loss 4 against 6 in a.", "may be due to noise", "loss of b is 2 ", "## a: Which x?", "## b: Which x?"},
		"a c": {"Not comparable: the sweeps have different objectives"},
	} {
		swath("report "+names+" -o "+out).Want(t, 0)
		report, err := os.ReadFile(out)
		for _, want := range wanted {
			if !strings.Contains(string(report), want) {
				t.Errorf("the report of %s lacks %q: %v\n%.600s", names, want, err, report)
			}
		}
	}
}

func TestOnlyFeasibleTrialsArePaired(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.sh", "echo loss=$((20 - $1 * $2)) violations=$1")
	for name, y := range map[string]string{"a": "1", "b": "2"} {
		write("s.yaml", "name: "+name+"\nmethod: grid\nmetric: {name: loss}\nmetric_constraints: [violations < 2]\ncommand: [sh, DIR/t.sh, '${x}', '${y}']\n"+
			"parameters: {x: {values: [1, 5]}, y: {value: "+y+"}}\n")
		swath("run FILE --http off").Want(t, 0)
	}
	swath("compare a b").Want(t, 0).WantStderr(t, "loss of b is 1 lower than that of a in one pair")
}
