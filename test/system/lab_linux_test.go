//go:build system

package system_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestLab: five users share a coordinator, two machines with one home, and their usual mistakes. Nobody loses a trial, ends another
// user's work, or takes over what is not theirs.
func TestLab(t *testing.T) {
	t.Parallel()
	var n *network
	var b *boxes
	if *labEvents > 0 {
		n, b = labNetwork(t)
	} else {
		b = newBoxes(t)
	}
	if b.crate == nil {
		t.Skip("a second host name is not allowed here")
	}
	b.crate()
	const disk = 64 << 20
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%d", disk), "none", b.home).CombinedOutput(); err != nil {
		t.Skipf("the machines' home cannot be a small disk: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("umount", "-l", b.home).Run() }) // it was mounted above
	b.hasProgram()

	// The operator's coordinator, and a worker on each machine.
	lab, dir := t.TempDir(), t.TempDir()
	began, free := filepath.Join(dir, "began"), filepath.Join(dir, "free")
	serve := func(listen string) *harness.Process {
		return harness.Start(t, "coordinator", "--home", lab, "--listen", listen, "--http", "off", "--lease", "5s")
	}
	c := serve("0.0.0.0:0")
	addr := "127.0.0.1:" + c.AwaitStdout(`coordinator ready at \S+:(\d+)`)
	t.Cleanup(func() { b.swath("down", "--home", lab) })
	b.swath("up", "box", "crate", "--slots", "2", "--gpus", "none", "--home", lab).Want(t, 0).WantStdout(t, "box: worker ", "crate: worker ")

	laptop := map[string]string{}
	for _, name := range []string{"anna", "ben", "cleo", "dan", "eve"} {
		laptop[name] = t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, lab, addr, "--role", "researcher", "--name", name, "--uses", "1"), "--home", laptop[name]).Want(t, 0)
	}
	as := func(user string, args ...string) harness.Outcome {
		return b.swath(append(args, "--home", laptop[user])...)
	}
	sweep := func(name string, trials int) string { // whose trials take until the file free is there
		script := fmt.Sprintf(`echo "$SWATH_TRIAL $SWATH_ATTEMPT" >> '%s'; until [ -e '%s' ]; do sleep 0.1; done; echo loss=1`, began, free)
		return harness.WriteTempFile(t, name+".yaml", fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, %q]\nparameters: {person: {value: %s}, x: {distribution: int_uniform, min: 1, max: %d}}\n",
			name, script, filepath.Base(t.TempDir())+name, trials))
	}

	// Anna and Ben call their sweeps alike. Ben cancels the wrong one, and Cleo removes, resumes and edits what is not hers.
	as("anna", "submit", sweep("lr", 24)).Want(t, 0)
	if o := as("ben", "submit", sweep("lr", 24)).Want(t, 0); strings.TrimSpace(o.Out) != "lr-ben" {
		t.Errorf("Ben's sweep is %s", o.Out)
	}
	as("ben", "submit", sweep("lr", 24)).Want(t, 2).WantStderr(t, "choose another name")
	as("ben", "cancel", "lr").Want(t, 2).WantStderr(t, "belongs to anna")
	as("cleo", "rerun", "lr", "--failed").Want(t, 2).WantStderr(t, "belongs to anna")
	as("cleo", "rm", "lr").Want(t, 2)
	as("cleo", "drain", "box").Want(t, 2).WantStderr(t, "joined as researcher")

	// Cleo is on a login node, where a coordinator of somebody else has the default address.
	node := `ip link set lo up
setpriv --reuid 54321 --inh-caps +dac_override --ambient-caps +dac_override "$0" coordinator --home "$1" --http off & coordinator=$!
until "$0" ls --coordinator ` + defaultAddress + ` --home "$2"; do sleep 0.1; done
"$0" submit "$3" --home "$2"; code=$?
kill $coordinator; wait; exit $code`
	harness.StartCommand(t, exec.Command("unshare", "--net", "sh", "-c", node, harness.TestBinary(t), t.TempDir(), t.TempDir(), sweep("lost", 2)), []string{"submit"}).Wait().
		Want(t, 3).WantStderr(t, "the one at "+defaultAddress+" belongs to the user with ID 54321")

	// Dan and Eve start workers on the same machines, each for a coordinator of their own. Dan stops his.
	for _, user := range []string{"dan", "eve"} {
		own := t.TempDir()
		t.Cleanup(func() { b.swath("down", "--home", own) })
		b.swath("up", "box", "crate", "--slots", "1", "--gpus", "none", "--home", own).Want(t, 0).WantStdout(t, "box: worker ", "crate: worker ")
		laptop[user+"'s own"] = own
	}
	as("dan's own", "down").Want(t, 0).WantStdout(t, "box: stopped", "crate: stopped")
	as("eve's own", "submit", sweep("own", 4)).Want(t, 0)

	// The coordinator is restarted while trials run.
	c.Kill()
	c = serve("0.0.0.0:" + addr[strings.LastIndex(addr, ":")+1:])
	c.AwaitStdout("coordinator ready")

	// Dan's laptop contributes its CPU, and goes to sleep. Its trial continues elsewhere.
	lent := harness.Start(t, "worker", "--join", harness.CreateToken(t, lab, addr, "--name", "laptop"), "--home", harness.WorkerHome(t), "--name", "laptop", "--slots", "1", "--gpus", "none")
	lent.AwaitStdout("ready")
	testutil.WaitUntil(t, "the laptop to have a trial", func() bool {
		return slices.ContainsFunc(strings.Split(as("dan", "workers").Out, "\n"), func(line string) bool {
			return strings.HasPrefix(line, "laptop") && strings.Contains(line, "busy")
		})
	})
	if err := lent.Cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}

	// So far only the laptop's trial may have begun twice.
	if twice := repeated(t, began); len(twice) > 1 {
		t.Errorf("trials %v began twice", twice)
	}

	// The machines' home is full when trials end. What they print is lost, so they run again.
	fillDisk(t, b.home, func() {
		if err := os.WriteFile(free, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second) // the duration of the fault; what the workers report meanwhile depends on the network
	})

	as("eve's own", "watch", "own").Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	for user, name := range map[string]string{"anna": "lr", "ben": "lr-ben"} {
		as(user, "watch", name).Want(t, 0).WantStdout(t, "24 trials: 24 finished")
	}
	for _, machine := range []string{"box", "crate"} {
		if status := b.swath("up", "--status", "--home", lab).Want(t, 0).Out; !strings.Contains(status, machine) || strings.Contains(status, "away") {
			t.Errorf("the operator's workers are\n%s", status)
		}
	}
	acts := as("anna", "log", "lr").Want(t, 0).Out
	if lines := slices.DeleteFunc(strings.Split(acts, "\n"), func(l string) bool { return !strings.Contains(l, "lr") }); len(lines) != 1 {
		t.Errorf("only Anna acted on her sweep, and the log says\n%s", acts)
	}
	labMachines(t, lab, addr, as)
	_ = lent.Cmd.Process.Signal(syscall.SIGCONT) // so that it can end
	if n != nil {
		lent.Stop()
		h := &hour{boxes: b, n: n, home: lab, port: addr[strings.LastIndex(addr, ":")+1:], c: c, users: laptop}
		for _, home := range []string{"dan's own", "eve's own"} {
			b.swath("down", "--home", laptop[home])
			delete(laptop, home)
		}
		h.play()
	}
}

// fillDisk fills the disk of a directory while something happens.
func fillDisk(t *testing.T, dir string, meanwhile func()) {
	t.Helper()
	ballast := filepath.Join(dir, "checkpoints-of-last-year")
	f, err := os.Create(ballast)
	if err != nil {
		t.Fatal(err)
	}
	for block := make([]byte, 1<<16); err == nil; {
		_, err = f.Write(block)
	}
	_ = f.Close() // the disk is full
	meanwhile()
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
}
