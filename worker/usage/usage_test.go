//go:build linux

package usage

import (
	"bufio"
	"io"
	"os/exec"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// program runs a shell script until it prints a line. The script continues when the test ends.
func program(t testing.TB, script string) (pid int) {
	t.Helper()
	cmd := exec.Command("sh", "-c", "exec 3<&0; "+script) // a program in the background has no standard input
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close(); _ = cmd.Wait() })
	if _, err := bufio.NewReader(io.LimitReader(out, 1)).ReadByte(); err != nil {
		t.Fatal(err)
	}
	return cmd.Process.Pid
}

const burn = "i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done"

// TestProcessesOfATrial: the time of a child that has ended counts, and so does the memory of one that runs.
func TestProcessesOfATrial(t *testing.T) {
	began := time.Now()
	worked := program(t, "("+burn+"); echo; read x")
	idle := program(t, "(read x <&3) & echo; wait")
	var m Meter
	due, _ := m.Sample(began.Add(10*time.Second), []Trial{
		{Ref: sweeps.AttemptRef{Attempt: 1}, PID: worked, Began: began},
		{Ref: sweeps.AttemptRef{Attempt: 2}, PID: idle, Began: began},
		{Ref: sweeps.AttemptRef{Attempt: 3}, PID: idle, Began: began.Add(9999 * time.Millisecond)}, // too young
	})
	if len(due) != 2 {
		t.Fatalf("points of %d trials", len(due))
	}
	got := [2]map[string]float64{{}, {}}
	for i, u := range due {
		for _, p := range u.Points {
			got[i][p.Metric] = p.Value
			if p.Step != 10 || !p.Anew {
				t.Errorf("%+v", p)
			}
		}
	}
	// The loop takes some CPU time, and at most all time since the start.
	if cores := got[0][sweeps.UsageCPU]; cores < 0.005 || cores > time.Since(began).Seconds()/10 {
		t.Errorf("a program that worked kept %v cores busy", cores)
	}
	if cores := got[1][sweeps.UsageCPU]; cores > got[0][sweeps.UsageCPU]/2 {
		t.Errorf("an idle program kept %v cores busy", cores)
	}
	if one, two := got[0][sweeps.UsageMemory], got[1][sweeps.UsageMemory]; one <= 0 || two <= 0 || two > 1 {
		t.Errorf("memory: %v and %v GiB", one, two)
	}
}

// TestMemoryOfAForkCountsOnce: what a program has read before it forks is there once.
func TestMemoryOfAForkCountsOnce(t *testing.T) {
	testutil.E2E(t)
	const data = `x=$(head -c 30000000 /dev/zero | tr '\0' x); `
	whole := memoryOf([]int{program(t, data+"echo; read y")})
	var m Meter
	began := time.Now()
	forked := program(t, data+"(read y <&3; : $x) & (read y <&3; : $x) & echo; wait")
	due, _ := m.Sample(began.Add(time.Minute), []Trial{{PID: forked, Began: began}})
	for _, p := range due[0].Points {
		if all := int64(p.Value * sweeps.GiB); p.Metric == sweeps.UsageMemory && (all < 30e6 || all > whole*3/2) {
			t.Errorf("three processes use %d bytes, and one uses %d", all, whole)
		}
	}
}

// TestADayHasFewPoints: the older a trial is, the rarer its points are, and none of what was measured is lost.
func TestADayHasFewPoints(t *testing.T) {
	of := trialUsage{values: map[string]*accumulator{}}
	began := time.Now()
	n, total, greatest := 0, 0.0, 0.0
	for age := Interval; age < 24*time.Hour; age += Interval {
		cores, memory := 1.0, 1.0
		if age%(17*time.Minute) == 0 {
			cores, memory = 3, 8 // for a moment
		}
		of.add(sweeps.UsageCPU, cores, Interval.Seconds())
		of.add(sweeps.UsageMemory, memory, 1)
		for _, p := range of.takeDuePoints(began.Add(age), Trial{Began: began}) {
			if p.Metric == sweeps.UsageMemory {
				greatest = max(greatest, p.Value)
				continue
			}
			n++
			total += p.Value
		}
	}
	if n < 200 || n > 1000 {
		t.Errorf("a day has %d points, want 200 to 1000", n)
	}
	if greatest != 8 {
		t.Errorf("the peak memory in GiB is %v, want 8", greatest)
	}
	if mean := total / float64(n); mean < 1 || mean > 1.1 {
		t.Errorf("the mean is %v cores, want 1 to 1.1", mean)
	}
}

// BenchmarkLook measures a look at eight trials of five processes each. The first look also counts their memory.
func BenchmarkLook(b *testing.B) {
	var trials []Trial
	for i := range 8 {
		pid := program(b, "for i in 1 2 3 4; do (read x <&3) & done; echo; wait")
		trials = append(trials, Trial{Ref: sweeps.AttemptRef{Attempt: i}, PID: pid, Began: time.Now().Add(-time.Hour)})
	}
	var m Meter
	var pause time.Duration
	for b.Loop() {
		_, pause = m.Sample(time.Now(), trials)
	}
	b.ReportMetric(100*(pause/pauseFactor).Seconds()/Interval.Seconds(), "%core")
}
