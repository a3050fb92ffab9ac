//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// The command that explain shows prints what the trial printed, however the program gets its parameters.
func TestTheExplainedCommandRepeatsTheTrial(t *testing.T) {
	for _, rest := range []string{
		`command: [sh, -c, 'echo "$x $fast $MODE"']` + "\nenv: {MODE: 'a b ${index}'}",
		`command: [sh, -c, 'cat "$SWATH_PARAMS"']`,
		`command: [cat, "${args_json_file}"]`,
		`command: [sh, -c, 'test -d "$1" && echo "$2"', sh, "${artifacts}", "${x}-${fast}"]`,
	} {
		home := t.TempDir()
		file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nparameters: {x: {value: 'run-${index}'}, fast: {values: [true, false]}}\n"+rest+"\n")
		harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0)
		for i := range 2 {
			trial := fmt.Sprintf("s/%d", i)
			checkExplainedCommand(t, trial, "--home", home)
		}
	}
}

// On a worker that does not have the project, the command finds the copies of the code and data, the environment of setup, and the GPU.
func TestTheExplainedCommandWorksOnAnotherMachine(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("no python3")
	}
	standInGPUs(t)
	t.Setenv("API_KEY", apiKey)
	t.Setenv("VIRTUAL_ENV", "")
	t.Setenv("CONDA_PREFIX", "")
	project := t.TempDir()
	for name, text := range map[string]string{
		"s.yaml": `name: s
program: train.py
method: grid
metric: {name: loss, goal: minimize}
parameters: {seed: {value: 7}, prompt: {value: "it's\ntwo lines"}}
resources: {gpus: 1}
code: snapshot
data: [rows.csv]
env: {MODE: a b, AUTH: "Bearer ${envvar:API_KEY}"}
setup:
  - echo 'loss = 0.25' > "$(echo "$VIRTUAL_ENV"/lib/python*/site-packages)/installed.py"
command: [python, train.py]
`,
		"rows.csv": "1,2",
		"train.py": `import json, os, installed
from pathlib import Path
print([os.environ[name] for name in ("MODE", "AUTH", "CUDA_VISIBLE_DEVICES", "SWATH_SEED", "SWATH_INDEX", "SWATH_DATA")])
print(Path("rows.csv").read_text(), json.loads(Path(os.environ["SWATH_PARAMS"]).read_text()))
for name in "SWATH_CHECKPOINT_DIR", "SWATH_ARTIFACT_DIR":
    Path(os.environ[name], "model").write_text(os.environ.get("PASTED", "trained"))
with open(os.environ["SWATH_REPORT"], "a") as report:
    print(json.dumps({"checkpoint": "model", "step": 1}), file=report)
print(f"loss={installed.loss}")
`,
	} {
		if err := os.WriteFile(filepath.Join(project, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	_, addr := harness.StartCoordinator(t, t.TempDir())
	t.Chdir(project)
	harness.RunInProcess(t, "submit", "s.yaml", "--coordinator", addr).Want(t, 0)
	t.Chdir(t.TempDir())
	if err := os.RemoveAll(project); err != nil {
		t.Fatal(err)
	}
	home := harness.WorkerHome(t)
	t.Cleanup(func() { _ = exec.Command("chmod", "-R", "u+w", home).Run() }) // copies of data are read-only
	harness.StartWorker(t, addr, "--home", home, "--gpus", "device=1")
	harness.RunInProcess(t, "watch", "s", "--coordinator", addr).Want(t, 0).WantStdout(t, "1 finished")

	checkExplainedCommand(t, "s/0", "--coordinator", addr)
	if files, _ := exec.Command("grep", "-rl", pasted, home).Output(); len(files) > 0 { // grep fails if nothing matches
		t.Errorf("the command wrote to the worker's home:\n%s", files)
	}
}

const (
	apiKey = "not-to-be-recorded"
	pasted = "written-by-the-pasted-command"
)

// checkExplainedCommand runs the command of explain in a fresh shell, and compares its output with the trial's.
func checkExplainedCommand(t *testing.T, trial string, flags ...string) {
	t.Helper()
	swath := func(subcommand string) string {
		return harness.RunInProcess(t, append([]string{subcommand, trial}, flags...)...).Want(t, 0).Out
	}
	said := swath("explain")
	m := regexp.MustCompile(`(?m)^  command: (.* mkdir -p (\S+)/artifacts .*)$`).FindStringSubmatch(said)
	if m == nil || strings.Contains(m[1], apiKey) {
		t.Fatalf("no command, or one with a secret, in\n%s", said)
	}
	cmd := exec.Command("sh", "-c", strings.ReplaceAll(m[1], m[2], t.TempDir()))
	cmd.Dir, cmd.Stderr = t.TempDir(), os.Stderr
	cmd.Env = []string{"PATH=/usr/bin:/bin", "API_KEY=" + apiKey, "PASTED=" + pasted}
	got, err := cmd.Output()
	if want := swath("logs"); err != nil || want == "" || string(got) != want {
		t.Errorf("%s prints %q (%v), but the trial printed %q", m[1], got, err, want)
	}
}
