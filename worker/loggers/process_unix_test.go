//go:build unix

package loggers

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// startWrapper starts a shell script as a trial's leader. Its child runs until end is called.
func startWrapper(t *testing.T, of *Trial) (child int, end func()) {
	t.Helper()
	cmd := osexec.Command("sh", "-c", `sh -c 'echo $$; exec cat'; exit`)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end = func() { _, _ = in.Close(), cmd.Wait() }
	t.Cleanup(end)
	if _, err := fmt.Fscan(out, &child); err != nil {
		t.Fatal(err)
	}
	of.PID = cmd.Process.Pid
	return child, end
}

func TestEventFileBehindAWrapperScript(t *testing.T) {
	content, err := os.ReadFile(filepath.Join("testdata", "pytorch", "both_a", "events.out.tfevents.1.host.2.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, writerHasEnded := range []bool{false, true} {
		w, writer, neighbor := newWatcher(t), newTrial(t, "writer"), newTrial(t, "neighbor")
		neighbor.WorkDir = writer.WorkDir
		child, end := startWrapper(t, &writer)
		startWrapper(t, &neighbor)
		w.Watch(writer)
		w.Watch(neighbor)
		if writerHasEnded {
			w.pollTrials(w.trialsToPoll())
			end()
		}
		name := fmt.Sprintf("events.out.tfevents.%d.%s.%d.0", time.Now().Unix(), currentHostName(), child)
		if err := os.WriteFile(filepath.Join(writer.WorkDir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
		for _, of := range []Trial{neighbor, writer} {
			if found, doubt := w.Finish(of, true); found != (of.Key == writer.Key) || doubt != "" {
				t.Errorf("the writer has ended: %t; the %s has metrics: %t, %q", writerHasEnded, of.Key, found, doubt)
			}
		}
	}
}
