//go:build unix

package worker

import (
	"strings"
	"testing"
)

// A program that ignores a parameter still succeeds. The outcome says how to pass the parameter.
func TestIgnoredParameterIsReported(t *testing.T) {
	t.Parallel()
	c := newCoordinator(t)
	run(t, newAgent(t, c, t.TempDir(), nil))
	m := shellTrial(0, "echo No match for -lr; echo loss=1")
	c.start(m)
	if out := c.ended(m.Ref); !out.OK() || !strings.Contains(out.Hint.Text, `ignored a parameter: "No match for -lr"`) {
		t.Errorf("outcome is %+v", out)
	}
	c.check()
}
