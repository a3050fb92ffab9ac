//go:build unix

package worker

import (
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"swath/internal/testutil"
)

func TestAJobExitsOnlyAfterItHasCopiedItsResults(t *testing.T) {
	t.Parallel()
	c, node, shared := newCoordinator(t), t.TempDir(), filepath.Join(t.TempDir(), "home")
	gate := filepath.Join(t.TempDir(), "open")
	var tries atomic.Int64
	a := newAgent(t, c, node, func(cfg *Config) {
		cfg.Transfer, cfg.IdleExit = &depot{down: 1 << 30}, 200*time.Millisecond
		cfg.SharedHome = func(string) string { tries.Add(1); return shared }
	})
	for _, file := range []string{shared, filepath.Join(a.home.dir, coordinatorFile)} { // the shared home is no directory yet
		if err := os.WriteFile(file, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	m := shellTrial(0, `echo loss=2; until test -e `+gate+`; do sleep 0.02; done; echo weights >$SWATH_CHECKPOINT_DIR/model; echo loss=1`)
	c.start(m)
	a.lastAttemptChange = time.Now().Add(time.Hour) // the trial arrives before the idle timeout
	ended := make(chan error, 1)
	go func() { ended <- a.Run(t.Context()) }()
	c.until("the first value", func() bool { return len(c.points[m.Ref]) > 0 })
	c.disconnect(true)
	if err := os.WriteFile(gate, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	testutil.WaitUntil(t, "the job to try again", func() bool { return tries.Load() > 2 })
	if err := os.Remove(shared); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err != nil || CountLeftoverAttempts(node) > 0 || len(HandoverDirs(shared)) != 1 {
		t.Fatalf("the job ended with %v, and left %d attempts on its node, and %v", err, CountLeftoverAttempts(node), HandoverDirs(shared))
	}

	c.disconnect(false)
	d := &depot{}
	cfg := Config{Home: shared, Transfer: d, Dial: c.dial}
	if err := CollectHandover(t.Context(), cfg, HandoverDirs(shared)[0]); err != nil || len(HandoverDirs(shared)) > 0 {
		t.Errorf("the collection ended with %v, and left %v", err, HandoverDirs(shared))
	}
	if out := c.ended(m.Ref); !out.OK() || !slices.Equal(c.values(m.Ref, "loss"), []float64{2, 1}) || len(d.kept[m.Ref]) != 1 {
		t.Errorf("the trial ended as %+v, with %v and the models %v", out, c.values(m.Ref, "loss"), d.kept)
	}
	if hello := c.lastGreeting(); hello.Worker.ID != a.home.id || hello.RefusalReason == "" {
		t.Errorf("the collector greeted with %+v", hello)
	}
}
