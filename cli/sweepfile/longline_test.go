package sweepfile

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// Allocated bytes stand for time. The test is not parallel, because other tests would add to them.
func TestTheWorkForALineGrowsLinearlyWithItsWords(t *testing.T) {
	dir := writeProject(t, commandLineProject)
	for _, script := range []string{"t.py", "f.py"} { // argparse and Fire
		allocatedFor := func(count int) uint64 {
			var source strings.Builder
			source.WriteString("method: grid\nmetric: loss\nbaseline: defaults\nparameters: {lr: {values: [1, 2]}}\ncommand: python " + script)
			for i := range count {
				fmt.Fprintf(&source, " data/%d.txt", i)
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			if _, _, err := rewriteFile(dir, []byte(source.String())); err != nil {
				t.Fatal(err)
			}
			runtime.ReadMemStats(&after)
			return after.TotalAlloc - before.TotalAlloc
		}
		allocatedFor(1) // compiles the regular expressions
		if small, large := allocatedFor(500), allocatedFor(2000); large > 6*small {
			t.Errorf("%s: four times the words allocate %d times the bytes", script, large/small)
		}
	}
}
