//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/internal/testutil"
	"swath/test/harness"
)

// startHeldSweep starts a trial that runs until the file "go" exists in dir, and half a second longer.
func startHeldSweep(t *testing.T, keys string) (s timedSweep, run *harness.Process, dir string) {
	t.Helper()
	dir = t.TempDir()
	script := harness.WriteTempFile(t, "train.sh", fmt.Sprintf("cd %q; sleep 0.5; touch began; until [ -e go ]; do sleep 0.05; done; sleep 0.5; echo acc=1", dir))
	s = timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml",
		fmt.Sprintf("name: s\nmethod: grid\ncommand: [sh, %q]\nparameters: {n: {value: 1}}\nmetrics: [duration_s]\n%s%s", script, maximizeAccuracy, keys))}
	run = harness.Start(t, "run", s.file, "--slots", "1", "--home", s.home)
	testutil.WaitUntil(t, "the script", func() bool { return fileio.Exists(filepath.Join(dir, "began")) })
	return s, run, dir
}

func TestSuspensionsDoNotCountAsTraining(t *testing.T) {
	t.Parallel()
	// As in gang scheduling, each suspension is short. Together they exceed the limit.
	const suspensions, length = 4, 3 * time.Second
	for name, c := range map[string]struct {
		keys        string
		warningTime time.Duration // between SIGTSTP and SIGSTOP
	}{
		"timeout":    {keys: "timeout: 10s"},
		"train_time": {keys: "train_time: 10s"},
		"Slurm":      {keys: "timeout: 10s", warningTime: 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			s, run, dir := startHeldSweep(t, c.keys)
			signalJob := func(sig syscall.Signal) {
				for _, pid := range harness.ProcessesOf(t, s.home) {
					_ = syscall.Kill(pid, sig) // it may have ended
				}
			}
			for range suspensions {
				if c.warningTime > 0 {
					signalJob(syscall.SIGTSTP)
					time.Sleep(c.warningTime)
				}
				signalJob(syscall.SIGSTOP)
				time.Sleep(length - c.warningTime)
				signalJob(syscall.SIGCONT)
				time.Sleep(300 * time.Millisecond)
			}
			if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			run.Wait().Want(t, 0)
			atMost := (time.Since(began) - suspensions*length/2).Seconds()
			if seconds, _ := s.values("duration_s"); seconds[0] < 1 || seconds[0] > atMost {
				t.Errorf("the time is %g s, want 1 to %g s", seconds[0], atMost)
			}
			s.swath("results", "s", "--where", fmt.Sprintf("duration_s >= 1 && duration_s <= %g", atMost), "--columns", "n", "--format", "jsonl").
				WantStdout(t, `{"n":1}`)
			if accuracy, _ := s.values("acc"); accuracy[0] != 1 {
				t.Error("the script was stopped before its end")
			}
		})
	}
}

// Ctrl-Z stops swath, but neither its keeper nor its trials.
func TestTimeCountsWhileOnlyTheAgentIsAway(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			s, run, dir := startHeldSweep(t, "")
			run.Signal(sig)
			time.Sleep(2 * time.Second)
			if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			if sig == syscall.SIGSTOP {
				run.Signal(syscall.SIGCONT)
				run.Wait().Want(t, 0)
			} else {
				run.Wait()
				s.run("1")
			}
			if seconds, _ := s.values("duration_s"); seconds[0] < 3 {
				t.Errorf("the time is %g s, but the script has run for at least 3 s", seconds[0])
			}
		})
	}
}

func TestGPUMemoryLeavesOutADesktop(t *testing.T) {
	// The driver counts its calls, so that the script can wait for samples. The desktop has 2 GiB at first.
	driver := harness.WriteTempFile(t, "nvidia-smi", `#!/bin/sh
cd "$(dirname "$0")"
case "$1" in
--query-gpu=index,*) echo >>calls; echo "0, GPU-a, 00000000:01:00.0, NVIDIA RTX A5000, 24564, $(cat used 2>/dev/null || echo 2048)";;
--query-gpu=*) echo "GPU-a, Default, 572.16, [N/A], 2, 30.1";;
--query-compute-apps=*) cat apps 2>/dev/null || true;;
esac
`)
	if err := os.Chmod(driver, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(driver)+":"+os.Getenv("PATH"))
	script := harness.WriteTempFile(t, "train.sh", fmt.Sprintf(`cd %q
use() { echo $1 >new; mv new used; : >calls; until [ $(wc -l <calls) -ge 4 ]; do sleep 0.1; done; }
use 2048
if [ $1 = listed ]; then use 4096; echo "GPU-a, $$, sh, 1024" >apps; use 5120; rm apps; else use 3072; fi
use 2048
echo acc=1
`, filepath.Dir(driver)))
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", fmt.Sprintf("name: s\nmethod: grid\ncommand: [sh, %q, '${process}']\n"+
		"parameters: {process: {values: [listed, hidden]}}\nresources: {gpus: 1}\nmetrics: [system.gpu_memory.max]\n%s", script, maximizeAccuracy))}
	s.run("1")
	if gibibytes, _ := s.values("system.gpu_memory.max"); gibibytes[0] != 1 || gibibytes[1] != 1 {
		t.Errorf("the trials used 1 GiB each, but were measured at %v", gibibytes)
	}
}
