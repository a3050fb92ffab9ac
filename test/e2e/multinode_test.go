//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// together is a program that runs on two machines. The first one waits for a word of the second, and trains until a
// file appears. In its first attempt the second machine fails.
const together = `import os, socket, sys, time
here = os.path.dirname(os.path.abspath(__file__))
rank, attempt = int(os.environ["NODE_RANK"]), os.environ["SWATH_ATTEMPT"]
assert os.environ["NNODES"] == os.environ["WORLD_SIZE"] == os.environ["PET_NNODES"] == "2"
meet = os.environ["MASTER_ADDR"], int(os.environ["MASTER_PORT"])
with open(os.path.join(here, "began"), "a") as f:
    f.write(f"{rank}/{attempt} ")
if rank == 0:
    with socket.create_server(("", meet[1])) as s:
        other = s.accept()[0]
    print("loss=0." + other.recv(1).decode(), flush=True)
    if attempt == "1":
        other.recv(1)
        sys.exit("the other machine is gone")
else:
    while True:
        try:
            first = socket.create_connection(meet)
            break
        except OSError:
            time.sleep(0.05)
    print("loss=999", flush=True)
    first.sendall(attempt.encode())
    if attempt == "1":
        sys.exit("the disk is broken")
while not os.path.exists(os.path.join(here, "go")):
    time.sleep(0.02)
`

// A multi-node trial runs on two workers. It is retried as a whole when it fails on one of them, and keeps running while agents and the
// coordinator are replaced.
func TestATrialOnTwoMachines(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("there is no python3 here")
	}
	dir, home, homeB := t.TempDir(), t.TempDir(), harness.WorkerHome(t)
	for name, text := range map[string]string{
		"train.py": together,
		"sweep.yaml": `name: together
method: grid
metric: {name: loss}
command: [python3, train.py]
program: train.py
resources: {machines: 2}
retries: 1
parameters: {x: {values: [1]}}
`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(dir, "sweep.yaml")
	t.Cleanup(func() { _ = os.WriteFile(filepath.Join(dir, "go"), nil, 0o644) })
	began := func(what string) {
		t.Helper()
		testutil.WaitUntil(t, what+" to begin", func() bool {
			b, _ := os.ReadFile(filepath.Join(dir, "began"))
			return strings.Contains(string(b), what)
		})
	}
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "needs 2 machines, but swath run uses only this one")

	c, addr := harness.StartCoordinator(t, home)
	ask := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	harness.StartWorker(t, addr, "--name", "a", "--slots", "1", "--address", "127.0.0.1")
	ask("submit", file).Want(t, 0).WantStderr(t, "only 1 of the connected workers qualify")
	ask("explain", "together/0").Want(t, 0).WantStdout(t, "it needs 2 machines at the same time, but only 1 have a suitable worker")
	startB := func() *harness.Process {
		p := harness.Start(t, "worker", "--home", homeB, "--coordinator", addr, "--name", "b", "--slots", "1", "--address", "127.0.0.1")
		p.AwaitStdout(`worker \S+ ready`)
		return p
	}
	b := startB()
	began("0/2")
	began("1/2")
	testutil.WaitUntil(t, "the value of the first machine", func() bool { return strings.Contains(ask("logs", "together/0").Out, "loss=0.2") })
	testutil.WaitUntil(t, "the output of the second machine", func() bool { return strings.Contains(ask("logs", "together/0", "--machine", "2").Out, "loss=999") })
	ask("logs", "together/0", "--machine", "3").Want(t, 2).WantStderr(t, "has no machine 3")
	ask("explain", "together/0").Want(t, 0).WantStdout(t, "machine 2 of 2, worker ", ": exit code 1: the disk is broken")

	b.Kill()
	startB()
	c.Kill()
	coordinatorOn := harness.Start(t, "coordinator", "--home", home, "--listen", addr)
	coordinatorOn.AwaitStdout(`coordinator ready at (\S+)`)
	testutil.WaitUntil(t, "both workers to be back", func() bool { return strings.Count(ask("workers").Out, "busy") == 2 })
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	ask("watch", "together").Want(t, 0).WantStdout(t, "1 trial: 1 finished")
	rows := harness.ParseRows(t, ask("results", "together", "--format", "jsonl").Want(t, 0))
	if got := harness.AttemptCounts(t, rows); len(got) != 1 || got[0] != 2 || fmt.Sprint(rows[0].Metrics["loss"]) != "0.2" {
		t.Errorf("attempts %v, rows %+v: want the metrics of the first machine in attempt 2", got, rows)
	}
	if w := rows[0].Worker; !strings.Contains(w, "a") || !strings.Contains(w, "b") {
		t.Errorf("the trial ran on %q, want both workers", w)
	}
}
