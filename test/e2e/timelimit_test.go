//go:build e2e && unix

package e2e_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestTimeLimitCountsWhileTrialsRun: a sweep that waited longer for a worker than it may run begins all the same. When
// its time is up, all that tells of it says so.
func TestTimeLimitCountsWhileTrialsRun(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	do("submit", harness.WriteTempFile(t, "brief.yaml", "method: grid\ncommand: [sleep, '600']\nparameters: {x: {min: 1, max: 9}}\ntime_limit: 300ms\n")).Want(t, 0)
	time.Sleep(400 * time.Millisecond) // longer than the limit
	do("status", "brief").Want(t, 0).WantStdout(t, "running")
	harness.StartWorker(t, addr, "--slots", "1")
	const why = "it reached its time limit of 300ms"
	do("watch", "brief").Want(t, 1).WantStderr(t, "cancelled: "+why)
	do("status", "brief").Want(t, 0).WantStdout(t, "cancelled: "+why)
	do("explain", "brief/0").Want(t, 0).WantStdout(t, "the sweep ended, because "+why)
	do("explain", "brief/8").Want(t, 0).WantStdout(t, why)
	do("resume", "brief").Want(t, 0).WantStderr(t, "the time limit of brief restarts, so it may run for another 0.3s")
	do("watch", "brief").Want(t, 1).WantStderr(t, "cancelled: "+why)
}

// After a soft limit, the running trial finishes and no other starts, until the limit is raised. An edit lowers the limit while the first
// trial waits at its gate, so that nothing depends on timing.
func TestSoftTimeLimit(t *testing.T) {
	t.Parallel()
	const why = "it reached its soft time limit of 1ms"
	dashboard := harness.ReserveAddress(t)
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--http", dashboard)
	harness.StartWorker(t, addr, "--slots", "1")
	wantOneStartEach := func(t *testing.T, g harness.GatedSweep, trials int) {
		t.Helper()
		if counts := g.StartCounts(); len(counts) != trials || counts[0] != 1 {
			t.Fatalf("the trials started %v times, want %d trials once each", counts, trials)
		}
	}

	t.Run("run", func(t *testing.T) {
		g := harness.NewGatedSweep(t, "local", 3, "time_limit: {soft: 1h, hard: 2h}")
		home := t.TempDir()
		do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
		do("run", g.File, "--time-limit", "30m").Want(t, 2).WantStderr(t, "must be above the soft limit of 1h")
		run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1")
		g.AwaitAttempts(1)
		g.ReplaceInFile("soft: 1h", "soft: 1ms")
		do("edit", "local", g.File, "--yes").Want(t, 0)
		g.ReleaseTrials()
		run.Wait().Want(t, 0).WantStdout(t, "1 finished").WantStderr(t, "cancelled: "+why, "raise `time_limit.soft` above")
		do("run", g.File, "--time-limit", "3h").Want(t, 0).WantStderr(t, "does not continue")
		wantOneStartEach(t, g, 1)
		g.ReplaceInFile("soft: 1ms", "soft: 1h")
		do("run", g.File).Want(t, 0).WantStdout(t, "3 finished")
		wantOneStartEach(t, g, 3)
	})

	t.Run("submit", func(t *testing.T) {
		g := harness.NewGatedSweep(t, "remote", 3, "time_limit: {soft: 1h}")
		do := func(args ...string) harness.Outcome {
			return harness.RunInProcess(t, append(args, "--coordinator", addr)...).Want(t, 0)
		}
		do("submit", g.File)
		g.AwaitAttempts(1)
		g.ReplaceInFile("soft: 1h", "soft: 1ms")
		do("edit", "remote", g.File, "--yes")
		do("pause", "remote")
		do("resume", "remote")
		do("status", "remote").WantStdout(t, "running: "+why)
		do("explain", "remote/2").WantStdout(t, "starts no new trials, because "+why)
		g.ReplaceInFile("soft: 1ms", "soft: 1h") // before the sweep has ended
		do("edit", "remote", g.File, "--yes")
		g.ReleaseTrials()
		do("watch", "remote").WantStdout(t, "3 finished")
		wantOneStartEach(t, g, 3)
	})

	t.Run("HTTP", func(t *testing.T) {
		g := harness.NewGatedSweep(t, "web", 3, "time_limit: {soft: 1ms}")
		s := paritySweep{t: t, client: "http", address: addr, dashboard: dashboard}
		source, err := os.ReadFile(g.File)
		s.must(err)
		post := func(path string, body map[string]any) error {
			_, err := s.request(nil, path, body, nil)
			return err
		}
		misspelled := strings.Replace(string(source), "soft:", "hard: 1h, sotf:", 1)
		if err := post("", map[string]any{"source": misspelled, "work_dir": g.Dir}); err == nil || !strings.Contains(err.Error(), "sotf") {
			t.Errorf("a misspelled key gives %v", err)
		}
		s.must(post("", map[string]any{"source": string(source), "work_dir": g.Dir}))
		testutil.WaitUntil(t, "the soft limit", func() bool { return strings.Contains(s.swath("status", "web").Out, why) })
		g.ReleaseTrials()
		s.swath("watch", "web").WantStderr(t, "cancelled: "+why)
		s.must(post("/web/edit", map[string]any{"source": strings.Replace(string(source), "soft: 1ms", "soft: 1h", 1)}))
		s.swath("watch", "web").Want(t, 0).WantStdout(t, "3 finished")
		wantOneStartEach(t, g, 3)
	})
}
