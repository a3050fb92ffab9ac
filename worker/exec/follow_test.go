package exec

import (
	"os"
	"testing"
	"time"
)

func TestAQuietAttemptIsProbedFourTimesASecond(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1, 0)
	f := Follow(dir, nil)
	for _, file := range []string{logFile(dir, Stdout), logFile(dir, Stderr), ReportFile(dir)} {
		probes, quiet := map[time.Time]bool{}, false
		for range 6000 {
			var probed time.Time
			now = now.Add(10 * time.Millisecond)
			quiet, probed = f.IsQuiet(now)
			probes[probed] = true
		}
		if !quiet || len(probes) > 4*60+1 {
			t.Errorf("after a silent minute with %d probes, quiet is %t", len(probes), quiet)
		}
		if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
		now = now.Add(probeEvery)
		if quiet, _ := f.IsQuiet(now); quiet {
			t.Errorf("the attempt is quiet after it wrote to %s", file)
		}
	}
}
