//go:build unix

package harness

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Project is a git repository whose program is in the directory exp, and needs lib beside it.
type Project struct {
	t    *testing.T
	Dir  string
	Meet string // where trials leave a file named by their working directory
	File string // the sweep's
}

// NewProject creates and commits a project; extraYAML is appended to its sweep file.
func NewProject(t *testing.T, extraYAML string) *Project {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("no git here")
	}
	p := &Project{t: t, Dir: filepath.Join(t.TempDir(), "project"), Meet: t.TempDir()}
	p.Write("lib/say.sh", `say() { echo "step=1 loss=$1"; }`)
	p.Write("exp/trial.sh", ". ../lib/say.sh; say 0.5")
	p.Write(".gitignore", "data\n")
	p.Write("data/big.bin", "left at home")
	p.Write("exp/sweep.yaml", "name: travels\nmethod: grid\nmetric: {name: loss}\nprogram: trial.sh\ncommand: [sh, \"${program}\"]\nparameters: {x: {values: [1, 2, 3, 4]}}\n"+extraYAML)
	p.Git("init", "-q")
	p.Git("add", ".")
	p.Git("commit", "-q", "-m", "first")
	p.File = filepath.Join(p.Dir, "exp", "sweep.yaml")
	return p
}

// Git runs git in the project, and returns its output.
func (p *Project) Git(args ...string) string {
	p.t.Helper()
	out, err := exec.Command("git", append([]string{"-C", p.Dir, "-c", "user.name=x", "-c", "user.email=x@example.com"}, args...)...).CombinedOutput()
	if err != nil {
		p.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// Write creates or replaces a file of the project.
func (p *Project) Write(name, text string) {
	p.t.Helper()
	path := filepath.Join(p.Dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// SetCommand gives the sweep another command.
func (p *Project) SetCommand(words string) {
	p.t.Helper()
	text, err := os.ReadFile(p.File)
	if err != nil {
		p.t.Fatal(err)
	}
	p.Write("exp/sweep.yaml", strings.Replace(string(text), `[sh, "${program}"]`, words, 1))
}

// SubmitAndMoveAway submits the sweep and makes the directory unavailable, as if it were on another machine.
func (p *Project) SubmitAndMoveAway(addr string) Outcome {
	p.t.Helper()
	o := RunInProcess(p.t, "submit", p.File, "--coordinator", addr).Want(p.t, 0)
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		p.t.Fatal(err)
	}
	return o
}

// DataProject is a project whose trials read exp/faces, which git ignores. Each prints a checksum of what it finds there. With
// code: snapshot the coordinator keeps a copy although it is on the same machine.
func DataProject(t *testing.T, extraYAML string) *Project {
	t.Helper()
	p := NewProject(t, "data: ./faces\n"+extraYAML)
	p.Write(".gitignore", "data\nfaces\n")
	p.Write("exp/trial.sh", `. ../lib/say.sh; say "0.$(find faces/ -type f | sort | xargs cat | cksum | cut -d' ' -f1)"`)
	for i := range 40 {
		p.Write(fmt.Sprintf("exp/faces/%d/%d.png", i%4, i), RandomBytes(t, 5000))
	}
	p.Write("exp/faces/large.bin", RandomBytes(t, 20<<20))
	return p
}

// RandomBytes returns n random bytes.
func RandomBytes(t *testing.T, n int) string {
	t.Helper()
	b := make([]byte, n)
	if _, err := rand.Read(b); err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// MeasureLoss is what trials of the project report while the data is as it is now.
func (p *Project) MeasureLoss() string {
	p.t.Helper()
	o := RunInProcess(p.t, "run", p.File, "--home", p.t.TempDir(), "--name", "here").Want(p.t, 0)
	m := regexp.MustCompile(`loss=(0\.\d+)`).FindStringSubmatch(o.Out + o.Err)
	if m == nil {
		p.t.Fatalf("no loss in\n%s%s", o.Out, o.Err)
	}
	return m[1]
}

// WantLossInAllTrials fails the test unless all trials of a sweep have the loss.
func WantLossInAllTrials(t *testing.T, addr, sweep, loss string) {
	t.Helper()
	RunInProcess(t, "watch", sweep, "--coordinator", addr).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	o := RunInProcess(t, "results", sweep, "--coordinator", addr, "--format", "csv", "--columns", "loss").Want(t, 0)
	for _, line := range strings.Fields(o.Out)[1:] {
		if line != strings.TrimRight(loss, "0") {
			t.Errorf("a trial of %s read data with %s, not %s", sweep, line, loss)
		}
	}
}
