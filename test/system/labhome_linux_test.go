//go:build system

package system_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"swath/internal/testutil"
	"swath/test/harness"
)

// withoutLocks is the variable of a process whose locks reach nobody: flock always succeeds, as on file systems where locks count on one
// machine only.
const withoutLocks = "TEST_WITHOUT_LOCKS"

func init() {
	if os.Getenv(withoutLocks) == "" {
		return
	}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, Jf: 1, K: unix.SYS_FLOCK},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO}, // with the error 0
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, err := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program))); err != 0 {
		fmt.Fprintln(os.Stderr, "cannot switch off the locks:", err)
		os.Exit(1)
	}
}

// onMachine starts swath on a machine of its own, with other processes and without locks.
func onMachine(t *testing.T, name string, args ...string) *harness.Process {
	t.Helper()
	command := []string{"--uts", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", `hostname "$0" && exec "$@"`, name, "env", withoutLocks + "=1", harness.TestBinary(t)}
	p := harness.StartCommand(t, exec.Command("unshare", append(command, args...)...), args)
	t.Cleanup(func() { signalWithin(p, syscall.SIGKILL) })
	return p
}

// signalWithin sends a signal to the swath that onMachine started, and to its child: the first process of a machine only collects
// the ends of others. It reports whether they run.
func signalWithin(p *harness.Process, signal syscall.Signal) bool {
	child := childOf(p.Cmd.Process.Pid)
	works := childOf(child)
	return child > 0 && works > 0 && syscall.Kill(works, signal) == nil && syscall.Kill(child, signal) == nil
}

// childOf returns a child of a process; 0 if it has none.
func childOf(pid int) (child int) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // there are none after its end
	for _, thread := range threads {
		children, _ := os.ReadFile(thread) // the same
		if _, err := fmt.Sscan(string(children), &child); err == nil {
			return child
		}
	}
	return 0
}

// TestLabHome: machines use one home, and their locks do not reach each other.
func TestLabHome(t *testing.T) {
	t.Parallel()
	if out, err := exec.Command("unshare", "--uts", "--pid", "--fork", "--mount-proc", "true").CombinedOutput(); err != nil {
		t.Skipf("no machines of our own here: %v: %s", err, out)
	}
	home := t.TempDir()
	serve := []string{"coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", "off"}
	submit := func(name, addr string) {
		t.Helper()
		harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, name, "method: grid\nparameters: {x: {values: [1, 2]}}"), "--coordinator", addr).Want(t, 0)
	}
	first := onMachine(t, "laptop", serve...)
	submit("monday", first.AwaitStdout(`coordinator ready at (\S+)`))
	onMachine(t, "desk", serve...).Wait().Want(t, 2).WantStderr(t, "in use", "on the machine laptop", "try again after")

	// The laptop sleeps. Another machine takes over, and the laptop notices that when it wakes up.
	if !signalWithin(first, syscall.SIGSTOP) {
		t.Fatal("the laptop cannot sleep")
	}
	second := onMachine(t, "desk", serve...)
	addr := second.AwaitStdout(`coordinator ready at (\S+)`)
	submit("tuesday", addr)
	if !signalWithin(first, syscall.SIGCONT) {
		t.Fatal("the laptop does not wake up")
	}
	if o := first.Wait(); o.Code == 0 || !strings.Contains(o.Err, "another process took over the home") {
		t.Errorf("the laptop ends with code %d:\n%s", o.Code, o.Err)
	}
	submit("wednesday", addr)
	harness.RunInProcess(t, "ls", "--coordinator", addr).Want(t, 0).WantStdout(t, "monday", "tuesday", "wednesday")
}

// TestLabTakeover: the machine of the coordinator dies, another one takes over from its backups, and then the first one is plugged in again.
func TestLabTakeover(t *testing.T) {
	t.Parallel()
	old, next, box, backups, began := t.TempDir(), filepath.Join(t.TempDir(), "home"), harness.WorkerHome(t), t.TempDir(), filepath.Join(t.TempDir(), "began")
	sweep := func(name, day string) string {
		return harness.WriteTempFile(t, name+".yaml", fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, %q]\nparameters: {day: {value: %s}, x: {values: [1, 2]}}\n",
			name, "echo $SWATH_TRIAL >> '"+began+"'; echo loss=1", day))
	}
	serve := func(home string, args ...string) (*harness.Process, string) {
		p := harness.Start(t, append([]string{"coordinator", "--home", home, "--listen", "0.0.0.0:0", "--http", "off"}, args...)...)
		return p, "127.0.0.1:" + p.AwaitStdout(`coordinator ready at \S+:(\d+)`)
	}
	toNAS := []string{"--backup-to", backups, "--backup-every", "100ms"}
	first, addr := serve(old, toNAS...)
	token := harness.CreateToken(t, old, addr)
	w := harness.Start(t, "worker", "--home", box, "--join", token, "--gpus", "none")
	w.AwaitStdout("worker .* ready")
	harness.RunInProcess(t, "submit", sweep("monday", "1"), "--home", old).Want(t, 0)
	harness.RunInProcess(t, "watch", "monday", "--home", old).Want(t, 0)
	ended := time.Now().UTC().Format("2006-01-02T15-04-05Z")
	testutil.WaitUntil(t, "a backup of the results", func() bool {
		list, _ := filepath.Glob(filepath.Join(backups, "*.backup"))
		return len(list) > 0 && filepath.Base(list[len(list)-1]) > ended+".backup"
	})
	harness.RunInProcess(t, "coordinator", "--home", t.TempDir(), "--restore", backups).Want(t, 2).WantStderr(t, "is still running")
	first.Kill()

	_, addr = serve(next, "--restore", backups)
	harness.RunInProcess(t, "login", addr, "--home", box).Want(t, 0)
	harness.RunInProcess(t, "submit", sweep("tuesday", "2"), "--home", next).Want(t, 0)
	harness.RunInProcess(t, "watch", "tuesday", "--home", next).Want(t, 0)
	harness.RunInProcess(t, "log", "--home", next).Want(t, 0).WantStdout(t, "restore", "from the backup of", "are missing")

	// The first machine is back, with the directory of its backups and without it. A worker's service has the old address.
	harness.Start(t, append([]string{"coordinator", "--home", old, "--listen", "0.0.0.0:0"}, toNAS...)...).Wait().Want(t, 3).
		WantStderr(t, "was replaced by", addr[strings.LastIndex(addr, ":"):])
	first, addr = serve(old)
	w.Stop()
	w = harness.Start(t, "worker", "--home", box, "--coordinator", addr, "--gpus", "none")
	if o := first.Wait(); o.Code != 3 || !strings.Contains(o.Err, "was replaced by") {
		t.Errorf("the first coordinator ends with code %d:\n%s", o.Code, o.Err)
	}
	testutil.WaitUntil(t, "the worker to go to the second coordinator", func() bool { return strings.Contains(harness.RunInProcess(t, "workers", "--home", next).Out, "idle") })
	w.Stop()
	if twice := repeated(t, began); len(twice) > 0 {
		t.Errorf("trials %v began twice", twice)
	}
}
