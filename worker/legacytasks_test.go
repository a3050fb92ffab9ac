//go:build unix

package worker

import (
	"fmt"
	"testing"

	"swath/proto/wire"
	"swath/sweeps/spec"
)

// A released coordinator sends the sweep file with each Start, and no task.
func TestReleasedCoordinatorSendsFiles(t *testing.T) {
	t.Parallel()
	c := newCoordinator(t)
	c.released = true
	run(t, newAgent(t, c, t.TempDir(), func(cfg *Config) { cfg.ReadTask = spec.ReadTask }))
	for i := range int64(2) {
		m := shellTrial(i, "echo loss=$SWATH_INDEX; echo $0 $NAME")
		m.Sweep.Source = append(m.Sweep.Source, "  - ${sweep}/${index}\nenv: {NAME: \"${sweep}\"}\n"...)
		c.start(m)
		if out := c.ended(m.Ref); !out.OK() {
			t.Fatalf("outcome %+v", out)
		}
		if got, want := c.log(m.Ref, wire.Stdout), fmt.Sprintf("loss=%d\ntests/%[1]d tests\n", i); got != want {
			t.Errorf("trial %d printed %q, want %q", i, got, want)
		}
		if got := c.values(m.Ref, "loss"); len(got) != 1 || got[0] != float64(i) {
			t.Errorf("trial %d: loss %v", i, got)
		}
	}
	c.check()
}
