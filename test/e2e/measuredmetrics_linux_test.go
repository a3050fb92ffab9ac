//go:build e2e

package e2e_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/internal/testutil"
	"swath/sweeps"
	"swath/test/harness"
)

// The bounds of these tests hold on any machine: a script runs for at least as long as it sleeps, and for no longer than its whole sweep.

// timedScript trains for 0.2 s per epoch. In its first attempt, it loses 3 s of work after epoch 2 if crash is set.
const timedScript = `import argparse, json, os, sys, time
p = argparse.ArgumentParser()
p.add_argument("--epochs", type=int, default=4)
p.add_argument("--crash", default="")
p.add_argument("--penalty", type=float, default=0)
p.add_argument("--megabytes", type=int, default=0)
a = p.parse_args()
directory = os.path.dirname(__file__) if a.crash == "own-directory" else os.environ["SWATH_CHECKPOINT_DIR"]
path, crashed = os.path.join(directory, "state"), os.path.join(os.path.dirname(__file__), "crashed")
done = int(open(path).read()) if os.path.exists(path) and a.crash != "start-over" else 0
for epoch in range(done + 1, a.epochs + 1):
    if a.crash and epoch == 3 and not os.path.exists(crashed):
        open(crashed, "w").close()
        time.sleep(3)
        sys.exit(1)
    time.sleep(0.2)
    with open(path, "w") as f:
        f.write(str(epoch))
    with open(os.environ["SWATH_REPORT"], "a") as f:
        print(json.dumps({"step": epoch, "metrics": {"acc": 1 - 1 / (1 + epoch) - a.penalty}}), file=f)
        if a.crash != "own-directory":
            print(json.dumps({"step": epoch, "checkpoint": "state"}), file=f)
spike = b"1" * (a.megabytes << 20)
os._exit(0)
`

const maximizeAccuracy = "metric: {name: acc, goal: maximize}\n"

// timedSweep is a sweep of timedScript, which is named s.
type timedSweep struct {
	t          *testing.T
	home, file string
}

func newTimedSweep(t *testing.T, keys string) timedSweep {
	t.Helper()
	script := harness.WriteTempFile(t, "train.py", timedScript)
	s := timedSweep{t, t.TempDir(), filepath.Join(filepath.Dir(script), "s.yaml")}
	s.write(keys)
	return s
}

func (s timedSweep) write(keys string) {
	source := fmt.Sprintf("name: s\ncommand: [python3, %q, '${args}']\nretries: 1\nretry_delay: 10ms\n%s", filepath.Join(filepath.Dir(s.file), "train.py"), keys)
	if err := os.WriteFile(s.file, []byte(source), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s timedSweep) swath(args ...string) harness.Outcome {
	return harness.RunInProcess(s.t, append(args, "--home", s.home)...)
}

func (s timedSweep) run(slots string) {
	harness.Start(s.t, "run", s.file, "--slots", slots, "--home", s.home).Wait().Want(s.t, 0)
}

// values returns a metric of each trial, which is 0 if it has none, and the warnings about the results.
func (s timedSweep) values(metric string) (list []float64, warnings string) {
	o := s.swath("results", "s", "--format", "jsonl", "--sort", "index").Want(s.t, 0)
	for _, row := range harness.ParseRows(s.t, o) {
		value, _ := row.Metrics[metric].(float64)
		list = append(list, value)
	}
	return list, o.Err
}

func TestMeasuredTimeLeavesOutLostWork(t *testing.T) {
	t.Parallel()
	for crash, c := range map[string]struct {
		atLeast, lost float64
		warning       string
	}{
		"resume":        {atLeast: 0.8, lost: 3},
		"start-over":    {atLeast: 0.8, lost: 3.4},
		"own-directory": {atLeast: 3.8, warning: "its duration_s is only an estimate"},
	} {
		t.Run(crash, func(t *testing.T) {
			t.Parallel()
			s := newTimedSweep(t, maximizeAccuracy+"method: grid\nmetrics: [duration_s]\nparameters: {crash: {value: "+crash+"}}")
			began := time.Now()
			s.run("1")
			atMost := time.Since(began).Seconds() - c.lost
			seconds, warnings := s.values("duration_s")
			if seconds[0] < c.atLeast || seconds[0] > atMost {
				t.Errorf("the time is %g s, want %g to %g s", seconds[0], c.atLeast, atMost)
			}
			if !strings.Contains(warnings, c.warning) || strings.Contains(warnings, "duration_s") != (c.warning != "") {
				t.Errorf("the warnings are %q, want %q", warnings, c.warning)
			}
		})
	}
}

func TestMeasuredTimeIncludesParents(t *testing.T) {
	t.Parallel()
	s := newTimedSweep(t, maximizeAccuracy+"method: asha\nrun_cap: 9\nmetrics: [duration_s]\nbudget: {parameter: epochs, resume: true}\n"+
		"parameters: {epochs: {min: 1, max: 9}, penalty: {min: 0.0, max: 0.1}}")
	s.run("1")
	o := s.swath("results", "s", "--format", "jsonl", "--where", "epochs == 9 && metrics.duration_s >= 1.8").Want(t, 0)
	if len(harness.ParseRows(t, o)) == 0 || o.Err != "" {
		t.Errorf("want a promoted trial with the time of all nine epochs, and no warning:\n%s", o.Transcript())
	}
}

func TestPromotionsResumeAfterASoftTimeLimit(t *testing.T) {
	t.Parallel()
	// The first generation takes at least 1.6 s, so the limit passes before the second one begins.
	const search = maximizeAccuracy + "method: pbt\nbudget: {parameter: epochs, population: 4}\nparameters: {epochs: {values: [2, 3]}, penalty: {min: 0.0, max: 0.1}}\n"
	s := newTimedSweep(t, search+"time_limit: {soft: 1s}")
	s.run("1")
	s.write(search + "time_limit: {soft: 1h}")
	s.run("1")
	if scores, warnings := s.values("acc"); len(scores) != 8 || strings.Contains(warnings+s.swath("status", "s").Transcript(), "no longer stored") {
		t.Errorf("want eight trials, of which the promoted ones had their checkpoints; got %v:\n%s", scores, warnings)
	}
}

func TestAPrunedTrialDoesNotWinByBeingShort(t *testing.T) {
	t.Parallel()
	const grid = "method: grid\nearly_terminate: {type: median}\nparameters: {epochs: {value: 8}, penalty: {values: [0, 0.01, 0.02, 0.03, 0.04, 0.05, 0.5]}}\n"
	s := newTimedSweep(t, maximizeAccuracy+grid+"constraints: [duration_s <= 3600]")
	s.run("1")
	if seconds, _ := s.values("duration_s"); seconds[0] < 1.6 || seconds[6] != 0 {
		t.Errorf("the times are %v, want one for the first trial, and none for the last, which is pruned", seconds)
	}
	s.write(maximizeAccuracy + strings.Replace(grid, "median", "plateau", 1) + "constraints: [duration_s <= 1.5]")
	s.swath("edit", "s", s.file, "--yes").Want(t, 0)
	s.swath("best", "s").Want(t, 2).WantStderr(t, "has no winner")

	s = newTimedSweep(t, maximizeAccuracy+"method: grid\nearly_terminate: {type: median}\nmetrics: [{name: duration_s, goal: minimize}]\nparameters: {epochs: {value: 4}}")
	s.run("1")
	s.swath("status", "s").WantStdout(t, "early_terminate cannot compare running trials")
}

func TestMeasuredMetricsAreObjectives(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{
		"plain":   "metric: {name: system.memory.max}\n",
		"derived": "metric: {name: score, goal: maximize}\nmetrics: [{name: score, expr: 'duration_s / 1e6 + acc - system.memory.max'}]\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newTimedSweep(t, keys+"method: grid\nparameters: {epochs: {value: 2}, megabytes: {values: [512, 0]}}")
			s.run("1")
			if peaks, warnings := s.values("system.memory.max"); peaks[0] < 0.5 || peaks[1] <= 0 || peaks[1] > 0.25 || strings.Contains(warnings, "warning") {
				t.Errorf("the peaks are %v GiB, want 0.5 from the last moment, a small one, and no warning:\n%s", peaks, warnings)
			}
			s.swath("best", "s", "--json").Want(t, 0).WantStdout(t, `"best_trial":1`)
			s.swath("checkpoints", "get", "s/best", "--out", t.TempDir()).Want(t, 0)
		})
	}
}

func TestAReportedTimeIsNotMeasured(t *testing.T) {
	t.Parallel()
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml",
		"name: s\nmethod: grid\nmetric: {name: duration_s}\ncommand: [sh, -c, 'sleep 0.3; echo duration_s=${x}']\nparameters: {x: {values: [70, 50]}}")}
	s.run("2")
	if seconds, warnings := s.values("duration_s"); seconds[0] != 70 || seconds[1] != 50 || strings.Contains(warnings, "warning") {
		t.Errorf("the times are %v, want the printed ones, and no warning:\n%s", seconds, warnings)
	}
}

func TestATrialThatOmitsAReportedTimeDoesNotWinSilently(t *testing.T) {
	t.Parallel()
	for values, warning := range map[string]string{
		"[70, 50, 0]": "trial 2: it ended without a value of the objective duration_s",
		"[0, 70, 50]": "trial 0: it reported no duration_s, unlike other trials",
	} {
		s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: duration_s}\n"+
			"command: [sh, -c, '[ ${x} = 0 ] || echo duration_s=${x}']\nparameters: {x: {values: "+values+"}}")}
		s.run("1")
		s.swath("status", "s").WantStdout(t, warning)
		if values == "[0, 70, 50]" {
			harness.Start(t, "rerun", "s/0", "--fresh", "--yes", "--home", s.home).Wait().Want(t, 0)
		}
		s.swath("best", "s").WantStdout(t, "x: 50")
	}
}

func TestAReportedNaNIsNotReplacedByAMeasurement(t *testing.T) {
	t.Parallel()
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: duration_s}\n"+
		"command: [sh, -c, 'if [ ${x} = 0 ]; then echo duration_s=nan; else echo duration_s=${x}; fi']\nparameters: {x: {values: [0, 70, 50]}}")}
	s.run("1")
	s.swath("best", "s").WantStdout(t, "x: 50")
}

func TestATrialWithoutAMeasuredTimeGetsNoWarningAboutIt(t *testing.T) {
	t.Parallel()
	// Trial 0 runs from before the end of trial 1 until after it, and reports no time. Trial 1 sleeps, because the worker can miss an
	// overlap of a few milliseconds.
	marker := filepath.Join(t.TempDir(), "started")
	script := harness.WriteTempFile(t, "train.sh", fmt.Sprintf(`case $1 in
0) : >%[1]q; while [ -e %[1]q ]; do sleep 0.1; done ;;
*) until [ -e %[1]q ]; do sleep 0.1; done; sleep 1; echo duration_s=$1 ;;
esac
`, marker))
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", fmt.Sprintf("name: s\nmethod: grid\nmetric: {name: duration_s}\n"+
		"command: [sh, %q, '${x}']\nparameters: {x: {values: [0, 50]}}", script))}
	run := harness.Start(t, "run", s.file, "--slots", "2", "--home", s.home)
	testutil.WaitUntil(t, "the end of trial 1", func() bool {
		return strings.Contains(s.swath("results", "s", "--where", "state == 'finished'", "--columns", "x", "--format", "csv").Out, "50")
	})
	if err := os.Remove(marker); err != nil {
		t.Fatal(err)
	}
	run.Wait().Want(t, 0)
	if o := s.swath("status", "s").WantStdout(t, "trial 0: it ended without a value"); strings.Contains(o.Transcript(), "shared its worker") {
		t.Errorf("no time was measured, but there is a warning about one:\n%s", o.Transcript())
	}
}

// runSilentSweep runs a shell script with the arguments 1 and 9, one after the other, under a silence_timeout of 8 seconds.
func runSilentSweep(t *testing.T, script, keys string) timedSweep {
	t.Helper()
	source := fmt.Sprintf("name: s\nmethod: grid\n%ssilence_timeout: 8s\ncommand: [sh, %q, '${x}']\nparameters: {x: {values: [1, 9]}}\n%s",
		maximizeAccuracy, harness.WriteTempFile(t, "train.sh", script), keys)
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", source)}
	s.run("1")
	return s
}

func TestAHungTrialIsTimedUntilItsLastOutput(t *testing.T) {
	t.Parallel()
	// Trial 1 ignores SIGTERM, so it runs for at least 23 seconds.
	s := runSilentSweep(t, "sleep 0.2\necho acc=0.$1\ntrap '' TERM\n[ $1 = 1 ] || sleep 600\n", "grace: 15s\nconstraints: [duration_s <= 8]")
	if o := s.swath("best", "s").Want(t, 0).WantStdout(t, "x: 9"); strings.Contains(o.Transcript(), "estimate") {
		t.Errorf("the time was not measured:\n%s", o.Transcript())
	}
}

func TestATrialThatPrintsAfterItsSilenceGetsOnlyAnEstimate(t *testing.T) {
	t.Parallel()
	s := runSilentSweep(t, "trap 'echo acc=0.9; exit' TERM\necho start\n[ $1 = 1 ] || { sleep 600 & wait; }\necho acc=0.1\n", "constraints: [duration_s <= 3600]")
	s.swath("best", "s").Want(t, 0).WantStdout(t, "x: 9").WantStderr(t, "its duration_s is only an estimate")
}

func TestAReusedTrialShowsThatTheScriptReportsItsTime(t *testing.T) {
	t.Parallel()
	const file = "method: grid\nmetric: {name: duration_s}\nreuse: true\ncommand: [sh, -c, '[ $0 = 0 ] || echo duration_s=$0', '${x}']\n"
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", file+"name: a\nparameters: {x: {values: [70, 50]}}")}
	s.run("1")
	if err := os.WriteFile(s.file, []byte(file+"name: s\nparameters: {x: {values: [70, 50, 0]}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Start(t, "run", s.file, "--slots", "1", "--home", s.home).Wait().Want(t, 0).WantStderr(t, "2 trials reused")
	s.swath("best", "s").WantStdout(t, "x: 50")
}

func TestAnEditThatCannotRereadKeepsAPrintedTime(t *testing.T) {
	t.Parallel()
	const file = "name: s\nmethod: grid\n" + maximizeAccuracy + "command: [echo, 'acc=${x} duration_s=${x}']\nparameters: {x: {min: 1, max: 2001, step: 1}}\n"
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", file)}
	s.run("2")
	edited := harness.WriteTempFile(t, "s.yaml", file+"constraints: [metrics.duration_s <= 60]")
	if o := s.swath("edit", "s", edited, "--yes").Want(t, 0); !strings.Contains(o.Transcript(), "swath reread s") {
		t.Errorf("the edit does not say how to get the values:\n%s", o.Transcript())
	}
	s.swath("reread", "s").Want(t, 0)
	s.swath("best", "s").Want(t, 0).WantStdout(t, "x: 60")
}

func TestAConvergedTrialIsMeasured(t *testing.T) {
	t.Parallel()
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\n"+maximizeAccuracy+
		"early_terminate: {type: plateau, patience: 2}\nconstraints: [duration_s <= 3600]\nparameters: {x: {values: [1, 9]}}\n"+
		"command: [sh, -c, 'for e in $(seq 3000); do echo epoch=$e acc=0.${x}; [ ${x} = 9 ] || exit 0; sleep 0.2; done']")}
	s.run("1")
	s.swath("best", "s").Want(t, 0).WantStdout(t, "x: 9")
	s.swath("results", "s", "--where", "x == 9", "--columns", "class", "--format", "csv").WantStdout(t, "stopped")
}

func TestAPeakSurvivesTheKillOfItsWorker(t *testing.T) {
	t.Parallel()
	// Three processes have 100 MB each until the worker has saved their sum. The kernel knows only the peak of one.
	script := harness.WriteTempFile(t, "train.py", `import os, time
def wait_for(name):
    while not os.path.exists(os.path.join(os.path.dirname(__file__), name)):
        time.sleep(0.05)
for _ in range(3):
    if os.fork() == 0:
        memory = b"1" * (100 << 20)
        wait_for("sampled")
        os._exit(0)
for _ in range(3):
    os.wait()
open(os.path.join(os.path.dirname(__file__), "freed"), "w").close()
wait_for("killed")
`)
	s := timedSweep{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml",
		fmt.Sprintf("name: s\nmethod: grid\nmetric: {name: system.memory.max}\ncommand: [python3, %q]\nparameters: {x: {value: 1}}", script))}
	marker := func(name string) string { return filepath.Join(filepath.Dir(script), name) }
	create := func(name string) {
		if err := os.WriteFile(marker(name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := harness.Start(t, "run", s.file, "--home", s.home)
	testutil.WaitUntil(t, "a sample of the peak", func() (isSaved bool) {
		_ = filepath.WalkDir(s.home, func(path string, _ fs.DirEntry, _ error) error {
			var m sweeps.Measurement
			isSaved = isSaved || (filepath.Base(path) == "meter.json" && fileio.ReadJSON(path, &m) == nil && m.Memory > 0.28)
			return nil
		})
		return isSaved
	})
	create("sampled")
	testutil.WaitUntil(t, "the end of the peak", func() bool { _, err := os.Stat(marker("freed")); return err == nil })
	run.Signal(syscall.SIGKILL)
	run.Wait()
	create("killed")
	s.run("1")
	if peaks, warnings := s.values("system.memory.max"); peaks[0] < 0.28 || !strings.Contains(warnings, "not sampled while its worker was down") {
		t.Errorf("the peak is %g GiB, want that of all three processes, and a warning:\n%s", peaks[0], warnings)
	}
}

func TestResultsSayWhatAMeasurementLacks(t *testing.T) {
	t.Parallel()
	const grid = maximizeAccuracy + "method: grid\nparameters: {epochs: {value: 15}, penalty: {values: [0, 0.1]}}\n"
	s := newTimedSweep(t, grid+"metrics: [duration_s, system.gpu_memory.max]")
	s.run("2")
	s.swath("results", "s").WantStderr(t, "it shared its worker with other trials", "its system.gpu_memory.max could not be measured")

	s = newTimedSweep(t, grid)
	s.run("2")
	s.write(grid + "constraints: [duration_s <= 3600]")
	s.swath("edit", "s", s.file, "--yes").Want(t, 0)
	s.swath("best", "s").Want(t, 0).WantStderr(t, "its duration_s is only an estimate")
	harness.Start(t, "rerun", "s/0", "s/1", "--fresh", "--yes", "--slots", "1", "--home", s.home).Wait().Want(t, 0)
	s.run("1")
	if _, warnings := s.values("duration_s"); strings.Contains(warnings, "warning") {
		t.Errorf("a rerun has left a warning:\n%s", warnings)
	}
}

func TestGPUMemoryOnTwoKindsOfWorkers(t *testing.T) {
	driver := harness.WriteTempFile(t, "nvidia-smi", `#!/bin/sh
case "$1" in
--query-gpu=*) echo "0, GPU-$MODEL, 00000000:01:00.0, $MODEL, 40000, 0";;
--query-compute-apps=*) cat "$(dirname "$0")/$MODEL" 2>/dev/null || true;;
esac
`)
	if err := os.Chmod(driver, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(driver)+":"+os.Getenv("PATH"))
	_, addr := harness.StartCoordinator(t, t.TempDir())
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	for _, model := range []string{"A100", "H200"} {
		t.Setenv("MODEL", model)
		harness.StartWorker(t, addr, "--name", model)
	}
	// A trial tells its driver of its memory, and waits for the other trial, so that each worker runs one.
	script := harness.WriteTempFile(t, "train.sh", fmt.Sprintf(`cd %q
echo "GPU-$MODEL, $$, sh, 3072" >$MODEL
until [ -e A100 ] && [ -e H200 ]; do sleep 0.1; done
sleep 3
: >$MODEL
`, filepath.Dir(driver)))
	do("submit", harness.WriteTempFile(t, "s.yaml", fmt.Sprintf("method: grid\ncommand: [sh, %q]\nparameters: {n: {values: [1, 2]}}\nresources: {gpus: 1}\n"+
		"metric: {name: duration_s}\nmetrics: [system.gpu_memory.max]", script))).Want(t, 0)
	do("watch", "s").Want(t, 0)
	do("results", "s", "--where", "system.gpu_memory.max == 3", "--columns", "n", "--format", "jsonl").
		WantStdout(t, `{"n":1}`, `{"n":2}`).WantStderr(t, "come from different kinds of workers", "with A100; ", "with H200")
}
