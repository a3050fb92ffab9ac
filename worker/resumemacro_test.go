//go:build unix

package worker

import (
	"bytes"
	"testing"
)

// The first attempt gets no option. The next one, on another worker, gets the path of the checkpoint that the report names.
func TestResumeMacroNamesTheRestoredCheckpoint(t *testing.T) {
	t.Parallel()
	const script = saves + `if [ $# -gt 0 ]; then echo "$1"; cat "$2"; exit; fi
echo 7 > $dir/state; say '{"checkpoint": "state", "step": 7}'; exit 3`
	d := &depot{}
	for attempt, want := range []string{"", "--from\n7\n"} {
		c, _ := d.setup(t, t.TempDir())
		m := shellTrial(0, script)
		m.Sweep.Source = append(bytes.Clone(m.Sweep.Source), "  - sh\n  - --from\n  - ${resume}\n"...)
		if m.Ref.Attempt += attempt; attempt > 0 {
			from := d.last
			m.From = &from
		}
		c.start(m)
		if out := c.ended(m.Ref); out.OK() != (attempt > 0) {
			t.Fatalf("attempt %d ended as %+v", attempt+1, out)
		}
		if got := c.log(m.Ref, "stdout"); got != want {
			t.Errorf("attempt %d printed %q, want %q", attempt+1, got, want)
		}
	}
}
