//go:build system

package system_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// labMachines adds machines to a lab that has others: one with GPUs, one whose driver fails, and one whose worker is a service, which may
// read users' directories and not write there.
func labMachines(t *testing.T, lab, addr string, as func(user string, args ...string) harness.Outcome) {
	t.Helper()
	machine := func(name, driver string) *harness.Process {
		bin := t.TempDir()
		if err := os.WriteFile(filepath.Join(bin, "nvidia-smi"), []byte("#!/bin/sh\n"+driver+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		args := []string{"worker", "--join", harness.CreateToken(t, lab, addr, "--name", name), "--home", harness.WorkerHome(t), "--name", name, "--label", "kind=gpu", "--grace", "1s"}
		p := harness.StartCommand(t, exec.Command("env", append([]string{"PATH=" + bin + ":" + os.Getenv("PATH"), harness.TestBinary(t)}, args...)...), args)
		p.AwaitStdout("worker .* ready")
		return p
	}
	works := machine("works", `case "$1" in --query-gpu=*) echo "0, GPU-a, 00000000:01:00.0, NVIDIA H200, 143771, 0";; esac`)
	fails := machine("fails", `echo "Failed to initialize NVML: Driver/library version mismatch"; exit 18`)
	as("anna", "submit", harness.WriteTempFile(t, "gpus.yaml", "method: grid\ncommand: [sh, -c, 'echo loss=1']\nrequires: labels.kind == \"gpu\"\nparameters: {x: {distribution: int_uniform, min: 1, max: 12}}\n")).Want(t, 0)
	as("anna", "watch", "gpus").Want(t, 0)
	if on := as("anna", "results", "gpus", "--columns", "worker", "--format", "csv").Want(t, 0).Out; strings.Count(on, "works") != 12 {
		t.Errorf("trainings ran where the driver fails:\n%s", on)
	}
	works.Stop()
	fails.Stop()

	// Anna's program needs her virtual environment, and writes its model beside itself.
	anna, service := accounts(t)
	const python = "/usr/bin/python3" // one that all accounts can run
	env := filepath.Join(anna.dir, "env")
	if out, err := exec.Command(python, "-m", "venv", "--without-pip", env).CombinedOutput(); err != nil {
		t.Logf("no virtual environment here, and so no program that needs one: %v: %s", err, out)
		return
	}
	packages, _ := filepath.Glob(filepath.Join(env, "lib", "python*", "site-packages")) // there is one
	if err := os.WriteFile(filepath.Join(packages[0], "annas.py"), []byte("loss = 0.5\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	anna.writes("train.py", "import annas\nopen('model.pt', 'w').write('weights')\nprint('loss =', annas.loss)\n")
	anna.writes("beside.yaml", "program: train.py\nmethod: grid\nmetric: {name: loss}\nrequires: labels.kind == \"service\"\nparameters: {x: {values: [1, 2]}}\n")
	w := service.start("worker", "--join", harness.CreateToken(t, lab, addr, "--name", "service"), "--home", service.dir, "--label", "kind=service", "--gpus", "none", "--grace", "1s")
	w.AwaitStdout("worker .* ready")
	home := filepath.Join(anna.dir, "home")
	anna.swath("login", harness.CreateToken(t, lab, addr, "--role", "researcher", "--name", "anna-too", "--uses", "1"), "--home", home).Want(t, 0)
	args := []string{"submit", "beside.yaml", "--home", home}
	submit := exec.Command("env", append([]string{"VIRTUAL_ENV=" + env, "PATH=" + filepath.Join(env, "bin") + ":/usr/bin:/bin", "HOME=" + anna.dir, anna.self}, args...)...)
	submit.Dir, submit.SysProcAttr = anna.dir, anna.credential()
	harness.StartCommand(t, submit, args).Wait().Want(t, 0)
	if o := anna.swath("watch", "beside", "--home", home); o.Code != 0 {
		t.Errorf("Anna's program does not run in the lab:\n%s%s", o.Out, anna.swath("logs", "beside/0", "--home", home).Out)
	}
	w.Stop()
}
