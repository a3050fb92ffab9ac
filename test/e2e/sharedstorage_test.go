//go:build e2e && unix

package e2e_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// sharedCluster is a coordinator that does not see its workers' shared directory, with a sweep of one trial. The first attempt saves a
// model when it is stopped, and a later attempt succeeds only if it gets that model.
type sharedCluster struct {
	*testing.T
	shared, model string
	addr          string       // of a proxy in front of the coordinator
	bytes         atomic.Int64 // that have passed through the proxy, in both directions
}

const sharedScript = `dir=$SWATH_CHECKPOINT_DIR
if [ "$SWATH_ATTEMPT" != 1 ]; then
	cmp "$MODEL" "$dir/model" && echo '{"step": 2, "metrics": {"loss": 1}}' >>"$SWATH_REPORT"
	exit
fi
save() {
	cp "$MODEL" "$dir/model"
	printf '%s\n' '{"step": 1, "metrics": {"loss": 2}}' '{"checkpoint": "model", "step": 1}' >>"$SWATH_REPORT"
	exit 143
}
trap save TERM
touch "$MODEL.ready"
while :; do sleep 0.1; done
`

func newSharedCluster(t *testing.T) *sharedCluster {
	c := &sharedCluster{T: t, shared: t.TempDir(), model: harness.WriteTempFile(t, "model", harness.RandomBytes(t, 5<<20))}
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--http", "off")
	c.addr = c.proxy(addr)
	first := c.worker("first", c.shared)
	c.swath("submit", harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {value: 1}}
env: {MODEL: `+c.model+`}
command: [sh, `+harness.WriteTempFile(t, "train.sh", sharedScript)+`, "${x}"]
`)).Want(t, 0)
	testutil.WaitUntil(t, "the trial to start", func() bool { _, err := os.Stat(c.model + ".ready"); return err == nil })
	first.Stop().Want(t, 0)
	c.swath("checkpoints", "s").WantStdout(t, "(shared storage)")
	return c
}

func (c *sharedCluster) Write(p []byte) (int, error) {
	c.bytes.Add(int64(len(p)))
	return len(p), nil
}

func (c *sharedCluster) proxy(to string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	c.Cleanup(func() { l.Close() })
	pass := func(to, from net.Conn) {
		io.Copy(io.MultiWriter(c, to), from)
		to.Close()
	}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			if server, err := net.Dial("tcp", to); err == nil {
				go pass(client, server)
				go pass(server, client)
			}
		}
	}()
	return l.Addr().String()
}

func (c *sharedCluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *sharedCluster) worker(name, shared string) *harness.Process {
	return harness.StartWorker(c.T, c.addr, "--name", name, "--slots", "1", "--gpus", "none", "--grace", "1m", "--checkpoint-every", "200ms", "--shared-checkpoints", shared)
}

func (c *sharedCluster) swath(args ...string) harness.Outcome {
	c.Helper()
	return harness.RunInProcess(c.T, append(args, "--coordinator", c.addr)...)
}

func (c *sharedCluster) awaitStatus(text string) {
	c.Helper()
	testutil.WaitUntil(c.T, "the status to have "+text, func() bool { return strings.Contains(c.swath("status", "s", "--json").Out, text) })
}

// get fetches the trial's checkpoint, and compares it with the model.
func (c *sharedCluster) get(flags ...string) {
	c.Helper()
	out := c.TempDir()
	c.swath(append([]string{"checkpoints", "get", "s/0", "--out", out}, flags...)...).Want(c.T, 0)
	got, err1 := os.ReadFile(filepath.Join(out, "model"))
	want, err2 := os.ReadFile(c.model)
	if c.must(errors.Join(err1, err2)); !bytes.Equal(got, want) {
		c.Error("the fetched model differs")
	}
}

func sharedFiles(dir string) []string {
	files, _ := filepath.Glob(filepath.Join(dir, "swath-checkpoints", "*", "*"))
	return files
}

func TestResumeFromSharedStorageBypassesTheCoordinator(t *testing.T) {
	t.Parallel()
	c := newSharedCluster(t)
	c.swath("checkpoints", "get", "s/0", "--out", t.TempDir()).WantStderr(t, "no connected worker has the directory", "--shared-checkpoints DIR")
	c.get("--shared-checkpoints", c.shared)

	elsewhere := filepath.Join(t.TempDir(), "mount")
	c.must(os.Symlink(c.shared, elsewhere))
	c.worker("second", elsewhere)
	c.swath("watch", "s").Want(t, 0)
	c.awaitStatus(`"finished":1`)
	if n := c.bytes.Load(); n >= 1e6 {
		t.Errorf("%d bytes passed through the coordinator", n)
	}

	c.get() // from the worker
	c.swath("backup", filepath.Join(t.TempDir(), "backup.tar")).Want(t, 0).WantStderr(t, "does not include", "on shared storage")
	c.swath("rm", "s", "--yes").Want(t, 0)
	testutil.WaitUntil(t, "the worker to free the shared storage", func() bool { return len(sharedFiles(c.shared)) == 0 })
}

func TestTrialWaitsForUnmountedSharedStorage(t *testing.T) {
	t.Parallel()
	c, mount := newSharedCluster(t), t.TempDir()
	c.worker("second", mount)
	c.awaitStatus(`"unrestored"`)
	c.awaitStatus(`"shared-storage"`)
	c.must(os.Rename(filepath.Join(c.shared, "swath-checkpoints"), filepath.Join(mount, "swath-checkpoints")))
	c.swath("watch", "s").Want(t, 0)
	c.awaitStatus(`"finished":1`)
	c.get()
}

func TestWorkerWithoutSharedStorageIsServedThroughAnother(t *testing.T) {
	t.Parallel()
	c := newSharedCluster(t)
	c.worker("second", "")
	c.awaitStatus(`"unrestored"`)
	c.swath("pause", "s", "--yes").Want(t, 0)
	c.worker("supplier", c.shared)
	c.swath("drain", "supplier").Want(t, 0)
	c.swath("resume", "s").Want(t, 0)
	c.awaitStatus(`"finished":1`)
	c.swath("results", "s", "--columns", "worker").WantStdout(t, "second")
}

func TestDamagedOrDeletedSharedCheckpointIsReported(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(file string) error{
		"deleted": os.Remove,
		"damaged": func(file string) error { return errors.Join(os.Chmod(file, 0o644), os.Truncate(file, 1<<20)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSharedCluster(t)
			c.must(damage(sharedFiles(c.shared)[0]))
			c.swath("checkpoints", "get", "s/0", "--out", t.TempDir(), "--shared-checkpoints", c.shared).WantStderr(t, "check the shared directory")
			c.worker("second", c.shared)
			c.awaitStatus(`"kind":"missing"`)
		})
	}
}

func TestHomesOnOneSharedDirectoryKeepEachOthersCheckpoints(t *testing.T) {
	t.Parallel()
	shared, one, other, restored := t.TempDir(), t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "home")
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [3, 1, 2]}}
checkpoints: {keep_last: 0}
command: [sh, -c, 'echo $0 >$SWATH_CHECKPOINT_DIR/model; echo loss=$0', "${x}"]
`)
	swath := func(home string, files int, args ...string) harness.Outcome {
		t.Helper()
		o := harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
		if got := sharedFiles(shared); len(got) != files {
			t.Fatalf("after %v, the shared files are %v, want %d", args, got, files)
		}
		return o
	}
	swath(one, 1, "run", file, "--shared-checkpoints", shared)
	swath(other, 2, "run", file, "--shared-checkpoints", shared)
	backup := filepath.Join(t.TempDir(), "backup.tar")
	swath(one, 2, "backup", backup, "--json").WantStdout(t, "does not include 1 checkpoint")
	swath(restored, 2, "restore", backup, "--json").WantStderr(t, "does not include 1 checkpoint").WantStdout(t, "does not include 1 checkpoint")
	swath(restored, 2, "checkpoints", "get", "s/best", "--out", t.TempDir(), "--shared-checkpoints", shared)
	swath(restored, 3, "run", file, "--name", "later", "--set", "x=7", "--shared-checkpoints", shared)
	swath(restored, 3, "rm", "s", "--yes")
	swath(restored, 3, "restore", backup, "--sweep", "s", "--json")
	swath(restored, 3, "checkpoints", "get", "s/best", "--out", t.TempDir())

	copied, moved := filepath.Join(t.TempDir(), "copy"), filepath.Join(t.TempDir(), "moved")
	if err := errors.Join(exec.Command("cp", "-R", one, copied).Run(), os.Rename(other, moved)); err != nil {
		t.Fatal(err)
	}
	swath(copied, 3, "checkpoints", "get", "s/best", "--out", t.TempDir())
	swath(copied, 4, "run", file, "--name", "own", "--set", "x=8", "--shared-checkpoints", shared)
	swath(copied, 4, "rm", "s", "--yes")
	swath(one, 4, "run", file, "--name", "reused", "--reuse", "--shared-checkpoints", shared)
	swath(one, 4, "checkpoints", "get", "reused/best", "--out", t.TempDir())
	swath(one, 4, "rm", "reused", "--yes")
	swath(copied, 3, "rm", "own", "--yes")
	swath(moved, 2, "rm", "s", "--yes")
	out := t.TempDir()
	swath(one, 2, "checkpoints", "get", "s/best", "--out", out)
	if model, _ := os.ReadFile(filepath.Join(out, "model")); string(model) != "1\n" {
		t.Errorf("the best model is %q", model)
	}
	swath(one, 1, "clean", "s", "--checkpoints", "--yes")

	shared = t.TempDir() // a directory that the user has newly named is not taken for an empty mount point
	swath(one, 1, "run", file, "--name", "moved", "--set", "x=7", "--shared-checkpoints", shared)
}

func TestRestoredSweepUsesSharedCheckpointsThatWerePutBack(t *testing.T) {
	t.Parallel()
	shared, home, aside := t.TempDir(), t.TempDir(), t.TempDir()
	swath := func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	copyAll := func(from, to string) {
		t.Helper()
		if out, err := exec.Command("cp", "-Rf", from+"/.", to).CombinedOutput(); err != nil {
			t.Fatal(err, string(out))
		}
	}
	swath("run", "--shared-checkpoints", shared, harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {value: 1}}
command: [sh, -c, 'echo $0 >$SWATH_CHECKPOINT_DIR/model; echo loss=$0', "${x}"]
`))
	backup := filepath.Join(t.TempDir(), "backup.tar")
	swath("backup", backup)
	copyAll(shared, aside)
	swath("rm", "s", "--yes")
	copyAll(aside, shared)
	swath("restore", backup, "--sweep", "s")
	swath("checkpoints", "get", "s/best", "--out", t.TempDir())
	swath("rm", "s", "--yes")
	if files := sharedFiles(shared); len(files) > 0 {
		t.Errorf("%v remain", files)
	}
	swath("restore", backup, "--sweep", "s").WantStderr(t, "missing from the shared directory")
	swath("checkpoints", "s").WantStdout(t, "(missing from shared storage)").WantStderr(t, "missing from the shared directory")
	copyAll(aside, shared)
	swath("checkpoints", "get", "s/best", "--out", t.TempDir())

	if err := os.Rename(filepath.Join(shared, "swath-checkpoints"), filepath.Join(aside, "unmounted")); err != nil {
		t.Fatal(err)
	}
	_, addr := harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "doctor", "--coordinator", addr).WantStdout(t, "but cannot read its shared checkpoint directory")
	if o := harness.RunInProcess(t, "watch", "s", "--coordinator", addr); !strings.Contains(o.Out+o.Err, "the coordinator cannot read the shared directory") {
		t.Errorf("watch printed %s%s", o.Out, o.Err)
	}
}
