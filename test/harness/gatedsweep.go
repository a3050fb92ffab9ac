//go:build unix

package harness

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"swath/internal/testutil"
)

// GatedSweep is a sweep whose trials report a value, record that they started, and wait until the test releases them.
type GatedSweep struct {
	t         *testing.T
	Dir, File string
}

// NewGatedSweep writes a gated sweep with the given number of trials; extraYAML is appended to its file.
func NewGatedSweep(t *testing.T, name string, trials int, extraYAML string) GatedSweep {
	t.Helper()
	g := GatedSweep{t: t, Dir: t.TempDir()}
	script := fmt.Sprintf(`set -eu
dir='%s'
echo "step=1 loss=0.$SWATH_ATTEMPT"
echo "$SWATH_TRIAL $SWATH_ATTEMPT $$" >> "$dir/began"
while [ ! -e "$dir/go" ] && [ ! -e "$dir/go-$SWATH_TRIAL" ]; do sleep 0.02; done
echo "step=2 loss=0.5"
`, g.Dir)
	if err := os.WriteFile(filepath.Join(g.Dir, "trial.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	values := make([]string, trials)
	for i := range values {
		values[i] = strconv.Itoa(i)
	}
	g.File = filepath.Join(g.Dir, "sweep.yaml")
	text := fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\nprogram: trial.sh\ncommand: [sh, \"${program}\", \"${args}\"]\nparameters: {x: {values: [%s]}}\n%s\n",
		name, strings.Join(values, ", "), extraYAML)
	if err := os.WriteFile(g.File, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.ReleaseTrials() }) // so that no trial that lost its worker stays behind
	return g
}

// ReleaseTrials lets the trials continue. If IDs are given, it releases only those trials.
func (g GatedSweep) ReleaseTrials(trials ...string) {
	names := []string{"go"}
	if len(trials) > 0 {
		names = names[:0]
	}
	for _, id := range trials {
		names = append(names, "go-"+id)
	}
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(g.Dir, name), nil, 0o644); err != nil && !os.IsNotExist(err) {
			g.t.Error(err)
		}
	}
}

// StartedAttempts returns three fields for each attempt that began: the trial ID, the attempt number and the PID.
func (g GatedSweep) StartedAttempts() [][]string {
	b, err := os.ReadFile(filepath.Join(g.Dir, "began"))
	if err != nil && !os.IsNotExist(err) {
		g.t.Fatal(err)
	}
	var list [][]string
	for line := range strings.Lines(string(b)) {
		if strings.HasSuffix(line, "\n") {
			list = append(list, strings.Fields(line))
		}
	}
	return list
}

// StartCounts is how often the trials began, most often first. A trial may be handed to a worker
// ahead of time, and be given back without having begun.
func (g GatedSweep) StartCounts() []int {
	n := map[string]int{}
	for _, attempt := range g.StartedAttempts() {
		n[attempt[0]]++
	}
	list := slices.Sorted(maps.Values(n))
	slices.Reverse(list)
	return list
}

// AwaitAttempts waits until n attempts began.
func (g GatedSweep) AwaitAttempts(n int) {
	g.t.Helper()
	testutil.WaitUntil(g.t, fmt.Sprintf("%d attempts to begin", n), func() bool { return len(g.StartedAttempts()) >= n })
}

// AwaitProcessesGone waits until no process of the attempts that began is alive.
func (g GatedSweep) AwaitProcessesGone() {
	g.t.Helper()
	for _, attempt := range g.StartedAttempts() {
		pid, err := strconv.Atoi(attempt[2])
		if err != nil {
			g.t.Fatal(err)
		}
		testutil.WaitUntil(g.t, "process "+attempt[2]+" to be gone", func() bool { return syscall.Kill(pid, 0) != nil })
	}
}

// ReplaceInFile puts something else in place of a part of the gated sweep's file.
func (g GatedSweep) ReplaceInFile(old, text string) {
	g.t.Helper()
	b, err := os.ReadFile(g.File)
	if err != nil {
		g.t.Fatal(err)
	}
	if !strings.Contains(string(b), old) {
		g.t.Fatalf("%s has no %q", g.File, old)
	}
	if err := os.WriteFile(g.File, []byte(strings.Replace(string(b), old, text, 1)), 0o644); err != nil {
		g.t.Fatal(err)
	}
}
