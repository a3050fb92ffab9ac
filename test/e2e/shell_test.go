//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// shell runs command lines as a user types them, in its own working directory ($WORK) and swath home.
type shell struct {
	t   *testing.T
	dir string
	env []string
}

func newShell(t *testing.T) *shell {
	t.Helper()
	bin, dir := t.TempDir(), t.TempDir()
	if err := os.Symlink(harness.TestBinary(t), filepath.Join(bin, "swath")); err != nil {
		t.Fatal(err)
	}
	return &shell{t, dir, []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "SWATH_HOME=" + harness.WorkerHome(t), "SWATH_LISTEN=127.0.0.1:0", "SWATH_HTTP=127.0.0.1:0",
		"SWATH_GPUS=none", "SWATH_GRACE=1s", "BROWSER=true", "WORK=" + dir,
	}}
}

func (s *shell) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o755); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shell) launch(line string) *harness.Process {
	s.t.Helper()
	cmd := exec.Command("env", slices.Concat(s.env, []string{"sh", "-c", line})...)
	cmd.Dir = s.dir
	return harness.StartCommand(s.t, cmd, []string{strings.TrimPrefix(line, "swath ")})
}

func (s *shell) run(line string) harness.Outcome {
	s.t.Helper()
	return s.launch(line).Wait()
}

// start starts one command in the background. It is stopped when the test ends, and so are the trials that it runs.
func (s *shell) start(line string) *harness.Process {
	s.t.Helper()
	p := s.launch("exec " + line)
	s.t.Cleanup(func() { p.Stop() })
	return p
}

// serve starts a coordinator, a worker or a dashboard, and waits until it is ready. $ADDR is then the last coordinator's address.
func (s *shell) serve(line string) *harness.Process {
	s.t.Helper()
	p := s.start(line)
	ready := p.AwaitStdout(`(?m)^.*(?:ready|http).*\n`)
	if m := regexp.MustCompile(`(?:coordinator ready at |"address":")\S*?:(\d+)\b`).FindStringSubmatch(ready); m != nil {
		s.env = append(s.env, "ADDR=127.0.0.1:"+m[1])
	}
	return p
}
