//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// inProject changes to a new directory with these files, in a shell without an active environment.
func inProject(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("VIRTUAL_ENV", "")
	t.Setenv("CONDA_PREFIX", "")
	for name, text := range files {
		os.MkdirAll(filepath.Dir(name), 0o755)
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const oneShellTrial = "method: grid\nmetric: {name: loss, goal: minimize}\nparameters: {x: {value: 1}}\n"

// Each job and each snapshot gets its own variables and its own build, but the package list is installed once.
func TestSetupAcrossJobsAndEdits(t *testing.T) {
	count, home := filepath.Join(t.TempDir(), "count"), t.TempDir()
	dir := inProject(t, map[string]string{
		"s.yaml": oneShellTrial + `command: [sh, train.sh]
code: snapshot
env: {MODE: file}
setup:
  - export SCRATCH=scratch-$JOB ROOT=$PWD MODE=setup SWATH_INDEX=9 CUDA_VISIBLE_DEVICES=7
  - uv sync && cp version "$VIRTUAL_ENV/built"
  - source env.sh
`,
		"pyproject.toml": "[project]",
		"env.sh":         "export TOKEN=private-$JOB; unset UNWANTED",
		"train.sh":       `echo "$SCRATCH $(cat "$ROOT/version") $(python) $MODE $SWATH_INDEX [$CUDA_VISIBLE_DEVICES${UNWANTED+set}] ${#TOKEN}"; echo loss=1`,
		"bin/uv": `#!/bin/sh
echo once >>` + count + `
mkdir -p "$VIRTUAL_ENV/bin" && cd "$VIRTUAL_ENV/bin"
printf '#!/bin/sh\ncat %s/built' "$VIRTUAL_ENV" >python && chmod +x python`,
	})
	t.Setenv("PATH", dir+"/bin:"+os.Getenv("PATH"))
	t.Setenv("UNWANTED", "1")
	for _, c := range []struct{ job, version string }{{"a", "first"}, {"b", "second"}, {"c", "first"}} {
		t.Setenv("JOB", c.job)
		os.WriteFile("version", []byte(c.version), 0o644)
		harness.RunInProcess(t, "run", "s.yaml", "--home", home, "--name", c.job, "--gpus", "none").Want(t, 0)
		harness.RunInProcess(t, "logs", c.job+"/0", "--home", home).WantStdout(t, "scratch-"+c.job+" "+c.version+" "+c.version+" file 0 [] 9")
	}
	if got, _ := os.ReadFile(count); string(got) != "once\n" {
		t.Errorf("the packages were installed %q", got)
	}
	if files, _ := exec.Command("grep", "-rl", "private-[abc]", home).Output(); len(files) > 0 {
		t.Errorf("a variable of the setup is in\n%s", files)
	}
}

func TestWhichEnvironmentWins(t *testing.T) {
	for name, c := range map[string]struct {
		worker, setup, want, warning string
		missing                      bool
	}{
		"base":        {worker: "base", want: "submitted"},
		"by hand":     {worker: "other", want: "other", warning: "was started in another one"},
		"missing":     {worker: "base", missing: true, want: "base", warning: "does not have"},
		"setup":       {worker: "base", setup: `export PATH="$PWD/other/bin:$PATH"`, missing: true, want: "other"},
		"skipped":     {worker: "base", setup: "rm -r submitted && export NOTE=too", want: "submitted too"},
		"setup fails": {worker: "base", setup: "source absent.sh", want: "submitted", warning: "a command (source absent.sh) did not succeed"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"train.sh": "python", "s.yaml": oneShellTrial + "command: [sh, train.sh]\nsetup: '" + c.setup + "'"}
			for _, env := range []string{"base", "other", "submitted"} {
				files[env+"/bin/python"] = "#!/bin/sh\necho in " + env + " $NOTE; echo loss=1"
				files[env+"/conda-meta/history"] = ""
			}
			dir, path := inProject(t, files), os.Getenv("PATH")
			activate := func(env string) {
				t.Setenv("CONDA_DEFAULT_ENV", env)
				t.Setenv("CONDA_PREFIX", filepath.Join(dir, env))
				t.Setenv("PATH", filepath.Join(dir, env, "bin")+":"+path)
			}
			_, addr := harness.StartCoordinator(t, t.TempDir())
			t.Setenv("HOME", t.TempDir())
			activate("submitted")
			harness.RunInProcess(t, "submit", "s.yaml", "--coordinator", addr).Want(t, 0)
			if c.missing {
				os.RemoveAll("submitted")
			}
			activate(c.worker)
			harness.StartWorker(t, addr)
			harness.RunInProcess(t, "watch", "s", "--coordinator", addr).Want(t, 0)
			harness.RunInProcess(t, "logs", "s/0", "--coordinator", addr).WantStdout(t, "in "+c.want+"\n")
			harness.RunInProcess(t, "explain", "s/0", "--coordinator", addr).WantStdout(t, "Python: "+filepath.Join(dir, strings.Fields(c.want)[0]))
			if o := harness.RunInProcess(t, "best", "s", "--coordinator", addr).WantStderr(t, c.warning); c.warning == "" && strings.Contains(o.Err, "warning") {
				t.Errorf("a false warning: %s", o.Err)
			}
		})
	}
}
