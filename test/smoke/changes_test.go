package smoke_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// inProject returns functions that write a file of a new project, and that run swath in its home. FILE is the path of s.yaml.
func inProject(t *testing.T) (write func(name, text string), swath func(words string) harness.Outcome) {
	t.Helper()
	dir, home := t.TempDir(), t.TempDir()
	write = func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return write, func(words string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(strings.Fields(strings.ReplaceAll(words, "FILE", filepath.Join(dir, "s.yaml"))), "--home", home)...)
	}
}

func TestCompareShowsWhatChanged(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	const file = "method: grid\nmetric: {name: loss}\ncommand: [sh, DIR/t.sh, '${x}']\nparameters: {x: {values: [1, 2]}}\n"
	write("t.sh", "offset=1\necho loss=$(($1 + offset))\n")
	write("s.yaml", file+"env: {API_TOKEN: first-secret-value}\n")
	swath("run FILE --name a --http off").Want(t, 0)
	write("t.sh", "offset=5\necho loss=$(($1 + offset))\n")
	write("s.yaml", file+"env: {API_TOKEN: second-secret-value}\nretries: 1\n")
	swath("run FILE --name b --http off").Want(t, 0)
	write("t.sh", "neither sweep ran this\n")

	o := swath("compare a b").Want(t, 0).WantStdout(t, "--- a/t.sh\n+++ b/t.sh\n@@ -1,2 +1,2 @@\n-offset=1\n+offset=5\n", "+++ b/s.yaml\n", "\n+retries: 1\n")
	if strings.Contains(o.Out, "secret") {
		t.Errorf("a secret is shown:\n%s", o.Out)
	}
	swath("compare a b --json").Want(t, 0).WantStdout(t, `"kind":"code","path":"t.sh","sweep":"b"`, `"kind":"sweep_file"`)
}

func TestBestExportsTheValuesThatTheScriptReceived(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	write("t.py", "import argparse\np = argparse.ArgumentParser()\np.add_argument('--hidden', type=int)\np.add_argument('--scale', type=float)\n")
	write("s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: DIR/t.py\ncommand: [echo, loss=1, '${program}', '${args}']\n"+
		"parameters: {hidden: {values: [75.0]}, scale: {value: 2.0}}\n")
	swath("run FILE --http off").Want(t, 0)
	swath("best s").Want(t, 0).WantStdout(t, "hidden: 75\nscale: 2.0\n")
}

func TestAHintThatTheFileFollowsBecomesARepair(t *testing.T) {
	t.Parallel()
	write, swath := inProject(t)
	const file = "name: s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, DIR/t.sh, '${x}']\nparameters: {x: {values: [0, 1]}}\nretries: 0\n"
	// Trial 1 fails while trial 0 runs, and stays failed until its rerun.
	write("t.sh", `cd DIR; touch began$1
until [ -e began0 ]; do sleep 0.05; done
if [ $1 = 1 ] && [ ! -e refused ]; then touch refused; echo "OSError: Address already in use" >&2; exit 1; fi
until [ -e refused ]; do sleep 0.05; done; [ $1 = 1 ] || sleep 1; echo loss=$1
`)
	write("s.yaml", file)
	swath("run FILE --slots 2 --http off").Want(t, 1)
	swath("status s").Want(t, 0).WantStdout(t, "trial 1: exit code 1: OSError: Address already in use\n", "max_concurrent_trials: 1")
	write("s.yaml", file+"max_concurrent_trials: 1\n")
	swath("edit s FILE --yes").Want(t, 0)
	if o := swath("status s").Want(t, 0).WantStdout(t, "1 trial ran without it (1)", "`swath rerun s/1 "); strings.Contains(o.Out, "file: max_concurrent_trials") {
		t.Errorf("the hint is repeated:\n%s", o.Out)
	}
	swath("rerun s/1 --fresh --http off").Want(t, 0)
	if o := swath("status s").Want(t, 0); strings.Contains(o.Out, "warning") {
		t.Errorf("the warning stays:\n%s", o.Out)
	}
}
