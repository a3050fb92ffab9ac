//go:build system && linux

// Package kubernetes_test follows the Kubernetes guide on a real cluster, which cluster.sh provides. `.ci/run kubernetes` runs it.
package kubernetes_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"swath/internal/testutil"
)

// shell runs command lines as a user with a copy of the manifests.
type shell struct {
	t     *testing.T
	dir   string
	began time.Time
}

// newShell skips the test unless cluster.sh started it, so that it never uses the developer's own cluster.
func newShell(t *testing.T) shell {
	state := os.Getenv("SWATH_TEST_CLUSTER")
	if state == "" {
		t.Skip("run it with .ci/run kubernetes")
	}
	s := shell{t, filepath.Join(state, "user"), time.Now()}
	if err := os.CopyFS(filepath.Join(s.dir, "packaging/kubernetes"), os.DirFS("../../packaging/kubernetes")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		for _, line := range []string{
			"kubectl get pods,jobs,pvc,endpointslices -o wide", "kubectl get events --sort-by .lastTimestamp | tail -n 30",
			"kubectl logs swath-0 --all-containers --prefix --tail 30", "kubectl logs --selector swath-home --prefix --tail 10",
		} {
			out, _ := s.try(line) // an error is part of the output
			t.Logf("$ %s\n%s", line, out)
		}
	})
	return s
}

func (s shell) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", line)
	cmd.Dir, cmd.WaitDelay = s.dir, time.Second
	return cmd
}

func (s shell) try(line string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Patience)
	defer cancel()
	out, err := s.command(ctx, line).CombinedOutput()
	return string(out), err
}

func (s shell) run(line string) string {
	s.t.Helper()
	out, err := s.try(line)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return out
}

// await repeats a command until it succeeds and its output matches the pattern. It returns the pattern's last group, or the whole match.
func (s shell) await(line, pattern string) string {
	s.t.Helper()
	re := regexp.MustCompile(pattern)
	for end := time.Now().Add(testutil.Patience); ; time.Sleep(500 * time.Millisecond) {
		out, err := s.try(line)
		if match := re.FindStringSubmatch(out); err == nil && match != nil {
			return match[len(match)-1]
		}
		if time.Now().After(end) {
			s.t.Fatalf("%s: timed out waiting for %q: %v\n%s", line, pattern, err, out)
		}
	}
}

// background keeps a command line that ends in & running until stop is called. It restarts the command, because
// `kubectl port-forward` exits when a connection is reset.
func (s shell) background(line string) (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			_ = s.command(ctx, "exec "+strings.TrimSuffix(line, "&")).Run() // the commands that depend on it report a lasting failure
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (s shell) step(what string) {
	s.t.Helper()
	s.t.Logf("%3.0f s: %s", time.Since(s.began).Seconds(), what)
}

func (s shell) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// edit replaces a text that must be in the file.
func (s shell) edit(name, old, text string) {
	s.t.Helper()
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil || !strings.Contains(string(content), old) {
		s.t.Fatalf("%s does not contain %q: %v", name, old, err)
	}
	s.write(name, strings.Replace(string(content), old, text, 1))
}

// guide returns the first command line of the Kubernetes guide that starts with prefix.
func (s shell) guide(prefix string) string {
	s.t.Helper()
	text, err := os.ReadFile("../../docs/guides/kubernetes.md")
	if err != nil {
		s.t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, prefix) {
			return strings.TrimSpace(line)
		}
	}
	s.t.Fatalf("the guide has no command that starts with %q", prefix)
	return ""
}
