//go:build system

// Package schedulers_test follows the guides for Ray and for adapters on a real Ray and a real Grid Engine.
package schedulers_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// rayPython has the package ray[default].
var rayPython = os.Getenv("SWATH_RAY")

func TestMain(m *testing.M) {
	harness.Inputs = []string{"testdata", "../../docs/guides", "../../packaging/adapters"}
	harness.Main(m, "127.0.0.1:7420")
}

// isolated runs a test again in its own namespaces, and reports whether this is that run. There, the scheduler can reach only loopback,
// fixed ports are free, and all daemons end with the test. HOME and TMPDIR are a temporary directory.
func isolated(t *testing.T) bool {
	t.Helper()
	const marker = "TEST_SWATH_ISOLATED"
	if os.Getenv(marker) != "" {
		interfaces, err := net.Interfaces()
		if err != nil || slices.ContainsFunc(interfaces, func(i net.Interface) bool { return i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 }) {
			t.Fatalf("the network is not only loopback: %v, %v", interfaces, err)
		}
		return true
	}
	// The shell remains as process 1, which reaps orphans.
	unshare := []string{"--net", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", `ip link set lo up && hostname localhost && "$@"; exit`, "sh"}
	if err := exec.Command("unshare", append(unshare, "true")...).Run(); err != nil {
		t.Skipf("namespaces are unavailable: %v", err)
	}
	dir, err := os.MkdirTemp("/tmp", "swath") // short, because Ray's sockets are in it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // a leftover is no failure
	cmd := exec.Command("unshare", append(unshare, harness.TestBinary(t), "-test.run=^"+t.Name()+"$", "-test.timeout=12m")...)
	cmd.Env = []string{marker + "=1", testutil.EnvIsolated + "=1", "SWATH_RAY=" + rayPython, "HOME=" + dir, "TMPDIR=" + dir, "PATH=" + os.Getenv("PATH")}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return false
}

// run runs a program, and returns its output. Its descendants can run the test binary as swath.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := try(t, name, args...)
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return out
}

func try(t *testing.T, name string, args ...string) (string, error) {
	t.Helper()
	out, err := os.CreateTemp("", "output") // daemons would keep a pipe open
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }() // only the program wrote to it
	cmd := exec.Command(name, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), harness.AsProgram+"=1"), out, out
	err = cmd.Run()
	return read(t, out.Name()), err
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// block returns the first fenced block of a guide with the given language.
func block(t *testing.T, guide, language string) string {
	t.Helper()
	m := regexp.MustCompile("(?s)```" + language + "[^\n]*\n(.*?)```").FindStringSubmatch(read(t, "../../docs/guides/"+guide))
	if m == nil {
		t.Fatalf("%s has no %s block", guide, language)
	}
	return m[1]
}

// secret is the value of HF_TOKEN that trials expect.
const secret = "made-up-secret"

// trainScript runs until the file free exists. After SIGTERM it takes longer to save a checkpoint than Ray allows by default. Its loss is
// 0 if it has resumed.
const trainScript = `import argparse, json, os, pathlib, signal, sys, time
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.parse_args()
home, checkpoint = pathlib.Path(HOME), pathlib.Path(os.environ["SWATH_CHECKPOINT_DIR"], "model")
stopped = []
signal.signal(signal.SIGTERM, lambda *_: stopped.append(True))
assert os.environ.get("HF_TOKEN") == SECRET
with open(home / "started", "a") as started:
    print("gpus=" + os.environ.get("CUDA_VISIBLE_DEVICES", ""), file=started)
while not stopped and not (home / "free").exists():
    time.sleep(0.1)
if stopped:
    time.sleep(4)
    checkpoint.write_text("weights")
    with open(os.environ["SWATH_REPORT"], "a") as report:
        print(json.dumps({"step": 1, "checkpoint": "model"}), file=report)
    (home / "saved").touch()
    sys.exit(143)
print(f"loss={0 if checkpoint.exists() else 1}")
`

// follow runs a guide's commands in the home directory, and returns the launcher.
func follow(t *testing.T, commands, sweep string) (launcher *harness.Process) {
	t.Helper()
	home := os.Getenv("HOME")
	t.Chdir(home)
	t.Setenv("SWATH_HOME", filepath.Join(home, ".swath"))
	write(t, "sweep.yaml", sweep)
	write(t, "train.py", strings.NewReplacer("HOME", `"`+home+`"`, "SECRET", `"`+secret+`"`).Replace(trainScript))
	for line := range strings.Lines(commands) {
		switch args := strings.Fields(line)[1:]; args[0] {
		case "coordinator":
			harness.Start(t, args[:len(args)-1]...).AwaitStdout("coordinator ready")
		case "launch":
			launcher = harness.Start(t, slices.Insert(args, 2, "--idle-exit=3s")...)
		default:
			harness.RunInProcess(t, args...).Want(t, 0)
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the launcher's output:\n%s\n%s", launcher.Stderr(), harness.RunInProcess(t, "status", "lr-search").Out)
		}
	})
	return launcher
}

// interrupt waits for two running trials, stops the job of one, and checks that the sweep finishes with that trial resumed from its
// checkpoint. It returns the GPUs of the first two trials.
func interrupt(t *testing.T, stop func(worker string)) (gpus []string) {
	t.Helper()
	testutil.WaitUntil(t, "two trials to start", func() bool {
		text, _ := os.ReadFile("started") // it may not exist yet
		gpus = strings.Fields(string(text))
		return strings.Count(string(text), "\n") >= 2
	})
	results := func(args ...string) []harness.Row {
		return harness.ParseRows(t, harness.RunInProcess(t, append([]string{"results", "lr-search", "--format", "jsonl"}, args...)...).Want(t, 0))
	}
	var running []harness.Row
	testutil.WaitUntil(t, "the trials to be reported", func() bool {
		running = results("--where", `state == "running"`)
		return len(running) == 2
	})
	stop(running[0].Worker)
	testutil.WaitUntil(t, "the stopped trial to save a checkpoint", func() bool {
		_, err := os.Stat("saved")
		return err == nil
	})
	write(t, "free", "")
	harness.Start(t, "watch", "lr-search").Wait().Want(t, 0).WantStdout(t, "3 finished")
	for _, row := range results() {
		if resumed := row.Metrics["loss"] == 0.0; resumed != (row.Index == running[0].Index) {
			t.Errorf("trial %d was stopped, and trial %d has the metrics %v", running[0].Index, row.Index, row.Metrics)
		}
	}
	slices.Sort(gpus)
	return gpus
}

// killSupervisor kills the parent of a job's worker, as an out-of-memory kill does, and checks that the job's trial ends.
func killSupervisor(t *testing.T) {
	t.Helper()
	file := filepath.Join(os.Getenv("HOME"), "pid")
	write(t, "long.yaml", fmt.Sprintf("name: long\nmethod: grid\ncommand: [sh, -c, 'echo $$ >>%s; exec sleep 900']\nparameters: {x: {value: 1}}\n", file))
	harness.RunInProcess(t, "submit", "long.yaml").Want(t, 0)
	var trial string
	testutil.WaitUntil(t, "the trial to start", func() bool {
		text, _ := os.ReadFile(file) // it may not exist yet
		var complete bool
		trial, _, complete = strings.Cut(string(text), "\n")
		return complete
	})
	supervisor := trial
	for range 3 { // the keeper, the worker and its parent
		supervisor = regexp.MustCompile(`PPid:\s*(\d+)`).FindStringSubmatch(read(t, "/proc/"+supervisor+"/status"))[1]
	}
	if name := read(t, "/proc/"+supervisor+"/cmdline"); !strings.Contains(name, "JobSupervisor") && !strings.Contains(name, "shepherd") {
		t.Fatalf("the worker's parent is %q", name)
	}
	run(t, "sh", "-c", "kill -9 "+supervisor)
	testutil.WaitUntil(t, "the trial to end with its job", func() bool {
		_, err := os.Stat("/proc/" + trial)
		return err != nil
	})
	harness.RunInProcess(t, "cancel", "long", "--yes").Want(t, 0)
}

// stuck submits a sweep whose job cannot start, waits for the reason in its status, and checks that the job is canceled with the sweep.
func stuck(t *testing.T, launcher *harness.Process, hold func(job string), reason string) {
	t.Helper()
	write(t, "huge.yaml", "name: huge\nmethod: grid\ncommand: ['true']\nparameters: {x: {value: 1}}\nresources: {cpus: 64}\n")
	harness.RunInProcess(t, "submit", "huge.yaml").Want(t, 0)
	var job []string
	testutil.WaitUntil(t, "a job to be queued", func() bool {
		job = regexp.MustCompile(`job (\S+) is queued for huge`).FindStringSubmatch(launcher.Stderr())
		return job != nil
	})
	hold(job[1])
	testutil.WaitUntil(t, "the reason in the status", func() bool { return strings.Contains(harness.RunInProcess(t, "status", "huge").Out, reason) })
	harness.RunInProcess(t, "cancel", "huge", "--yes").Want(t, 0)
	testutil.WaitUntil(t, "the job to be canceled", func() bool { return strings.Contains(launcher.Stderr(), "cancelled job "+job[1]) })
}
