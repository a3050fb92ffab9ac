//go:build unix

package worker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
)

// flakyProject is a project whose script runs $BEFORE_EXIT, on a worker of its own.
type flakyProject struct {
	t              *testing.T
	c              *coordinator
	dir            string
	retriesCrashes bool
	trials         int64
}

func newFlakyProject(t *testing.T, retriesCrashes bool) *flakyProject {
	p := &flakyProject{t: t, c: newCoordinator(t), dir: filepath.Join(t.TempDir(), "project"), retriesCrashes: retriesCrashes}
	p.must(os.Mkdir(p.dir, 0o755))
	p.must(os.WriteFile(filepath.Join(p.dir, "train.sh"), []byte(`eval "$BEFORE_EXIT"`), 0o644))
	run(t, newAgent(t, p.c, t.TempDir(), nil))
	return p
}

func (p *flakyProject) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *flakyProject) runTrial(beforeExit string) wire.Exited {
	m := shellTrial(p.trials, "")
	p.trials++
	m.RetriesCrashes, m.Sweep.WorkDir = p.retriesCrashes, p.dir
	// The worker reads the code version just after the start, so the project must not vanish before that.
	started := filepath.Join(p.t.TempDir(), "started")
	beforeExit = "until [ -e " + started + " ]; do sleep 0.01; done; " + beforeExit
	m.Sweep.Source = []byte("method: grid\nparameters: {lr: {value: 0.1}}\ncommand: [sh, train.sh]\nenv: {BEFORE_EXIT: '" + beforeExit + "'}\n")
	p.c.start(m)
	p.c.until("the trial to run or end", func() bool { _, hasEnded := p.c.exits[m.Ref]; return hasEnded || p.c.started[m.Ref] > 0 })
	p.must(os.WriteFile(started, nil, 0o644))
	p.c.ended(m.Ref)
	return p.c.report(m.Ref)
}

func TestAVanishedProjectIsATransientError(t *testing.T) {
	t.Parallel()
	for name, vanish := range map[string]string{"renamed": "mv ../project ../away", "unmounted": "mv ../project ../away; mkdir ../project"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newFlakyProject(t, true)
			wantTransient := func(out sweeps.Outcome) {
				t.Helper()
				if !out.IsTransient() || !strings.Contains(out.Message, p.dir) {
					t.Errorf("the outcome is %+v, want a transient error that names the directory", out)
				}
			}
			restore := func() {
				p.must(os.RemoveAll(p.dir))
				p.must(os.Rename(filepath.Join(p.dir, "../away"), p.dir))
			}
			version := p.runTrial("true").Run.Code
			wantSameCode := func(e wire.Exited) {
				t.Helper()
				if !e.Outcome.OK() || e.Run.Code != version {
					t.Errorf("the outcome is %+v and the code is %q, want a result of %q", e.Outcome, e.Run.Code, version)
				}
			}

			wantSameCode(p.runTrial(vanish))
			wantTransient(p.runTrial("true").Outcome)
			restore()
			wantTransient(p.runTrial(vanish + "; exit 1").Outcome)
			restore()
			wantSameCode(p.runTrial("true"))
			if out := p.runTrial("exit 1").Outcome; out.IsTransient() {
				t.Errorf("the script's own failure is transient: %+v", out)
			}
		})
	}
}

func TestAMissingProjectIsNotAlwaysAnOutage(t *testing.T) {
	t.Parallel()
	neverSeen, withoutRetries := newFlakyProject(t, true), newFlakyProject(t, false)
	withoutRetries.runTrial("true")
	for name, p := range map[string]*flakyProject{"the worker never had it": neverSeen, "the sweep has no retries": withoutRetries} {
		p.must(os.RemoveAll(p.dir))
		if out := p.runTrial("true").Outcome; out.OK() || out.IsTransient() {
			t.Errorf("%s: the outcome is %+v, want a lasting failure", name, out)
		}
	}
}
