//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestRepeatedRun is the table of what the same command does: a row for each change since the first run, and a column for each state of its sweep. The
// program notes the trials that it runs. A cell says which trials run at the second command, and whether they are of a new sweep.
func TestRepeatedRun(t *testing.T) {
	t.Parallel()
	const (
		program = "echo ${2#--x=} >> ran\n[ ! -e fail$2 ] || exit 1\n[ ! -e wait$2 ] || sleep 60\necho loss=${2#--x=} # 1\n"
		file    = "name: s\nprogram: t.sh\nmethod: grid\nrepeat: 1\nmetric: {name: loss}\ndata: [d]\nrun_cap: 3\nparameters: {x: {values: [1, 2, 3, 4]}}\n"
	)
	type edit struct{ name, old, new string }
	for _, row := range []struct {
		change                        string
		edits                         []edit
		interrupted, failed, finished string
		says                          string // by all that begin a new sweep
	}{
		{"nothing", nil, "2 3", "3", "new: 1 2 3", "s has all trials of this sweep file and program"},
		{"a comment in the file", []edit{{"s.yaml", "name: s\n", "name: s # mine\n"}}, "2 3", "3", "new: 1 2 3", ""},
		{"the program", []edit{{"t.sh", "# 1", "# 2"}}, "new: 1 2 3", "new: 1 2 3", "new: 1 2 3", "ran another version of the program"},
		{"its data", []edit{{"d/a", "1", "12"}}, "new: 1 2 3", "new: 1 2 3", "new: 1 2 3", "had other data in d"},
		{"parameters", []edit{{"s.yaml", "[1, 2, 3, 4]", "[1, 5, 3, 4]"}}, "new: 1 3 5", "3 4 5", "4 5", "s.yaml differs from the sweep file of s in parameters"},
		{"constraints", []edit{{"s.yaml", "run_cap", "constraints: [x != 2]\nrun_cap"}}, "new: 1 3 4", "3 4", "4", "s.yaml differs from the sweep file of s in constraints"},
		{"exclude the winner", []edit{{"s.yaml", "run_cap", "exclude: [{x: 1}]\nrun_cap"}}, "new: 2 3 4", "new: 2 3 4", "new: 2 3 4", "--reuse"},
		{"include", []edit{{"s.yaml", "run_cap: 3", "include: [{x: 5}]\nrun_cap: 5"}}, "new: 1 2 3 4 5", "3 4 5", "4 5", "s.yaml differs from the sweep file of s in include"},
		{"a higher run_cap", []edit{{"s.yaml", "run_cap: 3", "run_cap: 4"}}, "2 3 4", "3 4", "4", ""},
		{"a higher repeat", []edit{{"s.yaml", "repeat: 1", "repeat: 2"}, {"s.yaml", "run_cap: 3", "run_cap: 8"}}, "1 2 2 3 3 4 4", "1 2 3 3 4 4", "1 2 3 4 4", ""},
		{"metric", []edit{{"s.yaml", "{name: loss}", "{name: loss, goal: maximize}"}}, "2 3", "3", "", ""},
		{"a setting", []edit{{"s.yaml", "run_cap", "timeout: 100\nrun_cap"}}, "2 3", "3", "", ""},
		{"method", []edit{{"s.yaml", "grid", "random"}}, "new: 3 3 4", "new: 3 3 4", "new: 3 3 4", "s.yaml differs from the sweep file of s in method"},
		{"command", []edit{{"s.yaml", "program: t.sh", "command: [sh, t.sh, \"${args}\"]"}}, "new: 1 2 3", "new: 1 2 3", "new: 1 2 3", "s.yaml differs from the sweep file of s in program, command"},
		{"seed", []edit{{"s.yaml", "run_cap", "seed: 7\nrun_cap"}}, "new: 1 2 3", "new: 1 2 3", "new: 1 2 3", "s.yaml differs from the sweep file of s in seed"},
		{"env", []edit{{"s.yaml", "run_cap", "env: {A: b}\nrun_cap"}}, "new: 1 2 3", "new: 1 2 3", "new: 1 2 3", "s.yaml differs from the sweep file of s in env"},
	} {
		for state, want := range map[string]string{"interrupted": row.interrupted, "failed": row.failed, "finished": row.finished} {
			t.Run(row.change+"/"+state, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				put := func(name, text string) string {
					path := filepath.Join(dir, name)
					if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
						t.Fatal(err)
					}
					if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
						t.Fatal(err)
					}
					return path
				}
				get := func(name string) string {
					b, _ := os.ReadFile(filepath.Join(dir, name)) // nothing if no trial ran
					return string(b)
				}
				put("t.sh", program)
				put("d/a", "1")
				run := []string{"run", put("s.yaml", file), "--home", filepath.Join(dir, "h"), "--slots", "1", "--grace", "1s"}
				switch state {
				case "interrupted":
					wait := put("wait--x=2", "")
					first := harness.Start(t, run...)
					testutil.WaitUntil(t, "the second trial", func() bool { return strings.Contains(get("ran"), "2") })
					first.Signal(os.Interrupt)
					first.Wait().Want(t, 130)
					if err := os.Remove(wait); err != nil {
						t.Fatal(err)
					}
				case "failed":
					fail := put("fail--x=3", "") // it stays until the end, so the second chance fails too
					harness.RunInProcess(t, run...).Want(t, 1)
					if err := os.Remove(fail); err != nil {
						t.Fatal(err)
					}
				default:
					harness.RunInProcess(t, run...).Want(t, 0)
				}
				put("ran", "")
				for _, e := range row.edits {
					if !strings.Contains(get(e.name), e.old) {
						t.Fatalf("%s has no %q", e.name, e.old)
					}
					put(e.name, strings.Replace(get(e.name), e.old, e.new, 1))
				}
				o := harness.RunInProcess(t, run...).Want(t, 0)
				got := strings.Join(slices.Sorted(slices.Values(strings.Fields(get("ran")))), " ")
				if strings.Contains(o.Err, "starting a new sweep, s-2") {
					got = "new: " + got
					if slices.Contains([]string{"parameters", "constraints", "include"}, row.change) {
						o.WantStderr(t, "--reuse", "`swath edit s")
					}
					o.WantStderr(t, row.says, map[string]string{"interrupted": "`swath resume s", "failed": "`swath rerun s"}[state])
				}
				if got != want {
					t.Errorf("the second command ran %q, want %q. It said\n%s", got, want, o.Err)
				}
			})
		}
	}
}

// A file's sweep is the one that was run in the same directory, regardless of which names are taken.
func TestRepeatedRunInAnotherDirectory(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	run := func(dir string, says ...string) {
		t.Helper()
		file := filepath.Join(dir, "sweep.yaml")
		if err := os.WriteFile(filepath.Join(dir, "t.sh"), []byte("echo loss=1\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("program: t.sh\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {value: 1}}\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStderr(t, says...)
	}
	cats, dogs := t.TempDir(), t.TempDir()
	run(cats)
	run(dogs, fmt.Sprintf("starting a new sweep, sweep-2, because the name sweep belongs to a sweep in %s", cats))
	run(dogs, "sweep-2 has all trials of this sweep file", "starting a new sweep, sweep-3")
	run(cats, "sweep has all trials of this sweep file", "starting a new sweep, sweep-4")
	harness.RunInProcess(t, "rm", "sweep-2", "--yes", "--home", home).Want(t, 0)
	run(dogs, "sweep-3 has all trials of this sweep file", "starting a new sweep, sweep-2")
}

// If a script is fixed after submission, the fixed version runs.
func TestRerunOfAFixedProgram(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "")
	p.Write("exp/trial.sh", "[ $SWATH_INDEX = 0 ] || exit 1; echo loss=1")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "1", "--workdir", t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).Want(t, 1)
	p.Write("exp/trial.sh", "echo loss=2")
	harness.RunInProcess(t, "rerun", "travels", "--failed", "--coordinator", addr).Want(t, 0).WantStdout(t, "3 trials of travels will run again").
		WantStderr(t, "the program has changed")
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).Want(t, 0)
	o := harness.RunInProcess(t, "results", "travels", "--coordinator", addr, "--format", "csv", "--columns", "loss", "--sort", "index").Want(t, 0)
	if want := "loss\n1\n2\n2\n2\n"; o.Out != want {
		t.Errorf("the results are\n%swant\n%s", o.Out, want)
	}
}
