//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
	"swath/trainer/device/devicetest"
)

// standInGPUs puts a stand-in for nvidia-smi into PATH that tells of two devices, and says
// what runs on them as the file that is returned has it.
func standInGPUs(t *testing.T) (apps string) {
	t.Helper()
	dir := t.TempDir()
	apps = filepath.Join(dir, "apps")
	script := `#!/bin/sh
case "$1" in
--query-gpu=*) echo "0, GPU-aaaa, 00000000:01:00.0, NVIDIA H200, 143771, 0"; echo "1, GPU-bbbb, 00000000:02:00.0, NVIDIA H200, 143771, 0";;
--query-compute-apps=*) cat "$(dirname "$0")/apps";;
esac
`
	for name, text := range map[string]string{"nvidia-smi": script, "apps": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	return apps
}

// stranger returns the PID of a process that has nothing to do with swath. A worker does not wait for the test, which has started it.
func stranger(t *testing.T) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sleep", "3600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd.Process.Pid
}

const showGPUs = "method: grid\nparameters: {i: {values: [1, 2, 3]}}\ncommand: [sh, -c, 'echo \"sees $CUDA_VISIBLE_DEVICES\"']\n"

// TestGPUs runs a cluster of a machine with two GPUs, of which somebody uses one.
func TestGPUs(t *testing.T) {
	apps, pid := standInGPUs(t), stranger(t)
	if err := os.WriteFile(apps, fmt.Appendf(nil, "GPU-bbbb, %d, python, 30000\n", pid), 0o644); err != nil {
		t.Fatal(err)
	}
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--name", "box", "--label", "zone=lab")
	at := []string{"--coordinator", addr}
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, at...)...) }

	do("workers").Want(t, 0).
		WantStdout(t, "2 x NVIDIA H200 (140.4 GiB), 1 unavailable", "zone=lab", fmt.Sprintf("box: GPU 1 is unavailable: used by pid %d (python), 29.3 GiB", pid))
	var w struct {
		GPUs   []struct{ ID, Busy string }
		Labels map[string]string
	}
	if err := json.Unmarshal([]byte(do("workers", "--json").Want(t, 0).Out), &w); err != nil {
		t.Fatal(err)
	}
	if len(w.GPUs) != 2 {
		t.Fatalf("the GPUs are %+v, want two", w.GPUs)
	}
	if w.GPUs[0].Busy != "" || w.GPUs[1].Busy == "" {
		t.Errorf("the GPUs are %+v, want only the second one busy", w.GPUs)
	}
	if w.Labels["gpu"] != "NVIDIA H200" || w.Labels["zone"] != "lab" {
		t.Errorf("the labels are %v, want gpu=NVIDIA H200 and zone=lab", w.Labels)
	}

	do("submit", harness.WriteTempFile(t, "shares.yaml", showGPUs+"resources: {gpu_memory: 60GiB}\nrequires: labels.zone == \"lab\"\n")).Want(t, 0)
	do("watch", "shares").Want(t, 0)
	for _, trial := range []string{"shares/0", "shares/1", "shares/2"} {
		if got := do("logs", trial).Want(t, 0).Out; got != "sees 0\n" {
			t.Errorf("trial %s printed %q", trial, got)
		}
	}
	for name, c := range map[string]struct{ ask, want string }{
		"three":  {"resources: {gpus: 3}", "it requests gpus 3, but the largest worker has 2"},
		"both":   {"resources: {gpus: 2}", "GPU 1 of worker box is unavailable: used by pid"},
		"attic":  {"requires: labels.zone == \"attic\"", `no worker meets requires: labels.zone == "attic" (labels seen: `},
		"memory": {"resources: {gpu_memory: 200GiB}", "it requests gpu_memory 200 GiB, but the largest worker has 140.4 GiB on a GPU"},
	} {
		do("submit", harness.WriteTempFile(t, name+".yaml", showGPUs+c.ask+"\n")).Want(t, 0)
		do("status", name).Want(t, 0).WantStdout(t, c.want)
		do("explain", name+"/1").Want(t, 0).WantStdout(t, c.want)
	}
}

// TestAnIdleWorkerGivesItsGPUsBack: the command ends after --idle-exit, as on a machine without GPUs.
func TestAnIdleWorkerGivesItsGPUsBack(t *testing.T) {
	standInGPUs(t)
	_, addr := harness.StartCoordinator(t, t.TempDir())
	// On a busy machine, the worker may be idle for that long before it has connected, so it may never print that it is ready.
	harness.Start(t, "worker", "--home", harness.WorkerHome(t), "--coordinator", addr, "--idle-exit", "100ms").Wait().Want(t, 0)
}

func TestRunRefusesWhatTheMachineHasNot(t *testing.T) {
	standInGPUs(t)
	for ask, want := range map[string]string{
		"resources: {gpus: 3}":               "a trial needs gpus 3, but this machine has 2",
		"resources: {gpu_memory: 200GiB}":    "a trial needs gpu_memory 200 GiB, but this machine has 140.4 GiB on a GPU",
		"requires: 'labels.zone == \"lab\"'": `its trials require labels.zone == "lab", which this machine does not satisfy`,
	} {
		file := harness.WriteTempFile(t, "a.yaml", showGPUs+ask+"\n")
		o := harness.RunInProcess(t, "run", file, "--home", t.TempDir())
		if o.Code == 0 || !strings.Contains(o.Err, want) {
			t.Errorf("%s: exit code %d, %s", ask, o.Code, o.Err)
		}
	}
	file := harness.WriteTempFile(t, "a.yaml", showGPUs+"requires: labels.zone == \"lab\"\nresources: {gpus: 2}\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--label", "zone=lab", "--slots", "2").Want(t, 0)
	if got := harness.RunInProcess(t, "logs", "a/2", "--home", home).Want(t, 0).Out; got != "sees 0,1\n" {
		t.Errorf("the trial printed %q", got)
	}
	for _, args := range [][]string{{"--gpus", "3"}, {"--gpus", "many"}, {"--label", "zone"}, {"--label", "a-b=c"}} {
		o := harness.RunInProcess(t, append([]string{"run", file, "--home", t.TempDir()}, args...)...)
		if o.Code == 0 || !strings.Contains(o.Err, args[0]) {
			t.Errorf("%v: exit code %d, %s", args, o.Code, o.Err)
		}
	}
}

// TestGPUsThatTheFileDoesNotMention: two trials that run at the same time have a GPU each, unless the
// user said how many run; both is said.
func TestGPUsThatTheFileDoesNotMention(t *testing.T) {
	standInGPUs(t)
	together := t.TempDir() // neither ends before the other began
	file := harness.WriteTempFile(t, "plain.yaml", `
method: grid
parameters: {i: {values: [1, 2]}}
command: [sh, -c, 'echo "sees ${CUDA_VISIBLE_DEVICES-all}"; : > "`+together+`/$SWATH_TRIAL"; while [ $(ls "`+together+`" | wc -l) -lt 2 ]; do sleep 0.01; done']
`)
	seen := func(home string) string {
		return harness.RunInProcess(t, "logs", "plain/0", "--home", home).Want(t, 0).Out + harness.RunInProcess(t, "logs", "plain/1", "--home", home).Want(t, 0).Out
	}
	home := t.TempDir()
	if o := harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0); !strings.Contains(o.Err, "GPUs: 2; a trial whose file does not mention GPUs gets its own GPU") {
		t.Errorf("the run says\n%s", o.Err)
	}
	if got := seen(home); got != "sees 0\nsees 1\n" && got != "sees 1\nsees 0\n" {
		t.Errorf("the trials printed\n%s", got)
	}
	home = t.TempDir()
	if o := harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0); !strings.Contains(o.Err, "sees all GPUs, because the number of slots is set") {
		t.Errorf("the run says\n%s", o.Err)
	}
	if got := seen(home); got != "sees all\nsees all\n" {
		t.Errorf("with --slots the trials printed\n%s", got)
	}
}

// TestASweepOnTheCPUKeepsNoGPUIdle: it has taken all slots, and a sweep on GPUs runs to its end beside it.
func TestASweepOnTheCPUKeepsNoGPUIdle(t *testing.T) {
	standInGPUs(t)
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr)
	free := filepath.Join(t.TempDir(), "free")
	slow := "method: grid\nparameters: {i: {min: 1, max: 100}}\nresources: {gpus: 0}\ncommand: [sh, -c, 'while ! test -e " + free + "; do sleep 0.05; done']\n"
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "slow.yaml", slow), "--coordinator", addr).Want(t, 0)
	testutil.WaitUntil(t, "the slow trials to run", func() bool {
		return strings.Contains(harness.RunInProcess(t, "workers", "--coordinator", addr).Out, "busy")
	})
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "quick.yaml", showGPUs), "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "quick", "--coordinator", addr).Want(t, 0).WantStdout(t, "3 finished")
	harness.RunInProcess(t, "status", "slow", "--coordinator", addr).Want(t, 0).WantStdout(t, "0/100 ended")
	harness.RunInProcess(t, "cancel", "slow", "--coordinator", addr).Want(t, 0)
}

// TestTrialsWaitWhileOthersUseAllGPUs: no trial starts beside another user's program, and the run's advice for programs
// without a GPU works.
func TestTrialsWaitWhileOthersUseAllGPUs(t *testing.T) {
	apps := standInGPUs(t)
	used := fmt.Appendf(nil, "GPU-aaaa, %d, python, 30000\nGPU-bbbb, %[1]d, python, 30000\n", stranger(t))
	if err := os.WriteFile(apps, used, 0o644); err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	run := harness.Start(t, "run", harness.WriteTempFile(t, "busy.yaml", showGPUs), "--home", home)
	testutil.WaitUntil(t, "the run says what its trials wait for", func() bool {
		said := run.Stderr()
		return strings.Contains(said, "GPU 1 of worker") && strings.Contains(said, "add resources: {gpus: 0} to the sweep file, and run `swath edit busy FILE")
	})
	harness.RunInProcess(t, "edit", "busy", harness.WriteTempFile(t, "busy.yaml", showGPUs+"resources: {gpus: 0}\n"), "--yes", "--home", home).Want(t, 0)
	run.Wait().Want(t, 0)
	if got := harness.RunInProcess(t, "logs", "busy/0", "--home", home).Want(t, 0).Out; got != "sees \n" {
		t.Errorf("the trial printed %q", got)
	}
}

// TestFilesThatChooseTheirGPUs: what a file says of them counts, by whichever words.
func TestFilesThatChooseTheirGPUs(t *testing.T) {
	standInGPUs(t)
	t.Setenv("CUDA_VISIBLE_DEVICES", "0,1")
	for says, want := range map[string]string{
		"env: {CUDA_VISIBLE_DEVICES: '1'}": "sees 1\n",
		"resources: {gpus: 0}":             "sees \n",
		"resources: {cpus: 1}":             "sees 0\n",
	} {
		home := t.TempDir()
		harness.RunInProcess(t, "run", harness.WriteTempFile(t, "a.yaml", "method: grid\nparameters: {i: {value: 1}}\ncommand: [sh, -c, 'echo \"sees $CUDA_VISIBLE_DEVICES\"']\n"+says+"\n"), "--home", home).Want(t, 0)
		if got := harness.RunInProcess(t, "logs", "a/0", "--home", home).Want(t, 0).Out; got != want {
			t.Errorf("%s: the trial printed %q, want %q", says, got, want)
		}
	}
}

// A trial without an assigned GPU, and the sweep's setup, must not inherit GPUs that --gpus excludes.
func TestGPUsThatAreNotOfferedAreHidden(t *testing.T) {
	standInGPUs(t)
	t.Setenv("CUDA_VISIBLE_DEVICES", "0,1")
	t.Setenv("VIRTUAL_ENV", "") // an active environment would replace the setup
	t.Setenv("CONDA_PREFIX", "")
	for gpus, want := range map[string]string{"none": "[]", "device=1": "[1]", "1": "[0]", "all": "[0,1]"} {
		home, seen := t.TempDir(), filepath.Join(t.TempDir(), "seen")
		show := `echo "[$CUDA_VISIBLE_DEVICES]" >>` + seen
		setup := "setup: ['true create no VIRTUAL_ENV', '" + show + "']\n" // skips the slow creation of an environment
		file := harness.WriteTempFile(t, "a.yaml", "method: grid\nparameters: {i: {value: 1}}\ncommand: [sh, -c, '"+show+"']\n"+setup)
		harness.RunInProcess(t, "run", file, "--home", home, "--gpus", gpus, "--slots", "1").Want(t, 0)
		if got, _ := os.ReadFile(seen); string(got) != want+"\n"+want+"\n" {
			t.Errorf("--gpus %s: the setup and the trial see %q, want %s", gpus, got, want)
		}
	}
}

var deviceTests = os.Getenv(devicetest.Required)

// The step gpu runs this test.
func TestALibrarySweepTrainsOnEmulatedGPUs(t *testing.T) {
	t.Setenv(devicetest.Required, deviceTests)
	devicetest.UseCUDAEmulator(t, harness.InCheckout("trainer/device"))
	standInGPUs(t)
	t.Setenv("CUDA_VISIBLE_DEVICES", "0,1")
	run := []string{"@vit-heads", "--run-cap", "2"}
	for set := range strings.FieldsSeq("dataset=shapes train_images=20 val_fraction=0.5 test_images=10 batch_size=10 encoder_layers=1 embed_dim=12 mlp_dim=8 image_size=8 epochs=1") {
		run = append(run, "--set", set)
	}
	results := func(at []string, more ...string) []harness.Row {
		command := map[string]string{"--home": "run", "--coordinator": "submit"}[at[0]]
		harness.RunInProcess(t, slices.Concat([]string{command}, run, at, more)...).Want(t, 0)
		harness.RunInProcess(t, append(at, "watch", "vit-heads")...).Want(t, 0)
		return harness.ParseRows(t, harness.RunInProcess(t, append(at, "results", "vit-heads", "--format", "jsonl", "--sort", "index")...).Want(t, 0))
	}
	onCPU := results([]string{"--home", t.TempDir()}, "--set", "device=cpu")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr)
	for _, at := range [][]string{{"--home", t.TempDir()}, {"--coordinator", addr}} {
		onGPU := results(at, "--set", "device=gpu")
		for i := range 2 {
			harness.RunInProcess(t, append(at, "logs", fmt.Sprint("vit-heads/", i))...).Want(t, 0).WantStderr(t, "training on a GPU")
			if got, want := onGPU[i].Metrics["test_loss"].(float64), onCPU[i].Metrics["test_loss"].(float64); want == 0 || math.Abs(got-want) > 1e-3 {
				t.Errorf("trial %d has the loss %v on a GPU, and %v on the CPU", i, got, want)
			}
		}
	}
}
