//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// settling is a sweep whose two best configurations are close. The trials that settling adds wait for the file "go" in a directory.
type settling struct {
	t         *testing.T
	dir, home string
}

func newSettling(t *testing.T) settling {
	s := settling{t, t.TempDir(), t.TempDir()}
	t.Cleanup(func() { s.open() })
	return s
}

func (s settling) file(more string) string {
	return harness.WriteTempFile(s.t, "s.yaml", fmt.Sprintf(`name: s
method: grid
repeat: 2
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2, 30]}}
%s
command:
  - sh
  - -c
  - |
    if [ "$seed" -gt 1000 ]; then
      touch '%[2]s/began'
      while [ ! -e '%[2]s/go' ]; do sleep 0.02; done
    fi
    echo "loss=$((100 + x + (seed * x * 7 + seed * seed) %% 5))"
`, more, s.dir))
}

func (s settling) do(args ...string) harness.Outcome {
	return harness.RunInProcess(s.t, append(args, "--home", s.home)...)
}

func (s settling) open() {
	if err := os.WriteFile(filepath.Join(s.dir, "go"), nil, 0o644); err != nil {
		s.t.Error(err)
	}
}

func (s settling) awaitRound() {
	testutil.WaitUntil(s.t, "an added trial", func() bool { _, err := os.Stat(filepath.Join(s.dir, "began")); return err == nil })
}

func (s settling) await(state string) {
	testutil.WaitUntil(s.t, "the state "+state, func() bool { return strings.Contains(s.do("status", "s", "--json").Out, `"state":"`+state+`"`) })
}

func (s settling) trials() string {
	return s.do("results", "s", "--format", "csv", "--columns", "index,state,x,seed,loss", "--sort", "index").Want(s.t, 0).Out
}

// However a sweep comes to settle, and whatever interrupts it, it runs the same trials.
func TestSettle(t *testing.T) {
	t.Parallel()
	const key = "settle: {within: 1, max_seeds: 12}"
	plain := newSettling(t)
	plain.open()
	plain.do("run", plain.file(key)).Want(t, 0).WantStdout(t, "ettled", "3 fresh seeds")
	want := plain.trials()
	if !strings.Contains(want, ",100001,") || strings.Count(want, ",20000") != 3 || strings.Contains(want, ",30,100001") {
		t.Fatalf("want a race of the close configurations, and three fresh seeds:\n%s", want)
	}
	same := func(s settling) {
		s.t.Helper()
		if got := s.trials(); got != want {
			s.t.Errorf("the trials are\n%swant\n%s", got, want)
		}
	}

	t.Run("extend", func(t *testing.T) {
		s := newSettling(t)
		s.open()
		s.do("run", s.file("")).Want(t, 0)
		s.do("extend", "s/0", "--settle").Want(t, 2).WantStderr(t, "takes only a sweep")
		s.do("extend", "s", "--settle", "--max-seeds", "5000").Want(t, 2).WantStderr(t, "max_seeds must be")
		s.do("extend", "s", "--settle", "--within", "1", "--max-seeds", "12", "--json").Want(t, 0).WantStdout(t, `"event":"extend"`, "3 fresh seeds")
		same(s)
		s.do("extend", "s", "--settle").Want(t, 0).WantStdout(t, "gets no more seeds")
		s.do("rerun", "s/0").Want(t, 0)
		same(s)
	})
	t.Run("edit, pause, kill and cancel", func(t *testing.T) {
		s := newSettling(t)
		coordinator, address := harness.StartCoordinator(t, s.home)
		harness.StartWorker(t, address, "--slots", "1")
		s.do("submit", s.file("")).Want(t, 0)
		s.await("finished")
		s.do("edit", "s", s.file(key), "--yes").Want(t, 0).WantStdout(t, "until the best configuration is settled")
		s.awaitRound()
		s.do("cancel", "s").Want(t, 0)
		s.await("cancelled")
		s.do("resume", "s").Want(t, 0)
		s.do("pause", "s").Want(t, 0)
		coordinator.Kill()
		s.open()
		harness.Start(t, "coordinator", "--home", s.home, "--listen", address).AwaitStdout(`coordinator ready at (\S+)`)
		s.do("resume", "s").Want(t, 0)
		s.do("watch", "s").Want(t, 0)
		same(s)
	})
}

func TestASettledWinnerHasOneValue(t *testing.T) {
	t.Parallel()
	s := newSettling(t)
	s.do("run", harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
repeat: 3
settle: true
metric: {name: loss, goal: minimize}
constraints: [metrics.size <= 1]
parameters: {m: {values: [1, 2], role: compare}}
command: [sh, -c, 'echo "loss=$((100 + seed / 1000 + seed % 10)) size=$m"']
`)).Want(t, 0)
	s.do("compare", "s", "--format", "csv").Want(t, 0).WantStdout(t, "\n1,302")
	s.do("best", "s").Want(t, 0).WantStdout(t, "loss 302", "(mean of 3 fresh seeds)")
	s.do("best", "s", "--json").Want(t, 0).WantStdout(t, `"mean":101`, `"fresh":{"mean":302`)
	s.do("checkpoints", "get", "s/best:2", "--out", filepath.Join(s.dir, "model")).WantStderr(t, `no best trial for "2"`)

	report := filepath.Join(s.dir, "r.md")
	s.do("report", "s", "--claims", harness.WriteTempFile(t, "c.yaml", "claims: [{claim: small wins, best: {m: 1}}]"), "-o", report).Want(t, 0)
	text, err := os.ReadFile(report)
	if err != nil || strings.Count(string(text), "| 302.0 ± 1.6 |") != 2 || !strings.Contains(string(text), "small wins") {
		t.Errorf("the report is %s (%v)", text, err)
	}
}
