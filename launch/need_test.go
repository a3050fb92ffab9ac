package launch

import (
	"testing"
	"time"
)

// A trial that ran out of memory gets a job with twice as much, within bounds.
func TestWithMoreMemory(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, c := range []struct {
		asked         int64
		worker        string
		largest, want int64
	}{
		{gib, "slurm-12", 0, 2 * gib},
		{gib, "gpu-box", 0, 2 * gib},
		{gib, "slurm-2048MiB-13", 0, 4 * gib},
		{gib, "kubernetes-8192MiB-swath-ab-cd", 0, 8 * gib},
		{gib, "slurm-2048MiB-13", 3 * gib, 3 * gib},
		{4 * gib, "slurm-12", 3 * gib, 4 * gib}, // the queue says that no machine is large enough
		{0, "slurm-12", 0, 0},
	} {
		n := Need{Memory: c.asked}.WithMoreMemory(c.worker, c.largest)
		if n.Memory != c.want || n.HasMoreMemory != (c.want > c.asked) {
			t.Errorf("%+v: the next job gets %+v", c, n)
		}
		if again := (Need{Memory: c.asked}).WithMoreMemory(n.WorkerNamePrefix("slurm")+"14", 0); c.want > c.asked && again.Memory != min(2*c.want, 8*c.asked) {
			t.Errorf("%+v: after a job with %+v comes one with %+v", c, n, again)
		}
	}
}

// What a job is for is in its name, so that another process knows it.
func TestSlurmJobNames(t *testing.T) {
	t.Parallel()
	s := Slurm{Name: "abc"}
	for _, n := range []Need{{}, {CPUs: 4, Memory: 3 << 30, GPUs: 2, Time: 90 * time.Minute}, {Memory: 2 << 30, HasMoreMemory: true}} {
		if got, ours := s.parseName(s.jobName(n)); !ours || got.Need != n || got.Template != s.Template() {
			t.Errorf("the name %s is read as %+v, %v", s.jobName(n), got, ours)
		}
	}
	// The names of jobs that release 6eb4e9f4 submitted have no template.
	for name, want := range map[string]Need{"swath-abc-2c-0m-1g-5t": {CPUs: 2, GPUs: 1, Time: 5 * time.Minute}, "swath-abc-0c-1m-0g-0t-more": {Memory: 1 << 20, HasMoreMemory: true}} {
		if got, ours := s.parseName(name); !ours || got != (Job{Need: want}) {
			t.Errorf("the name %s is read as %+v, %v", name, got, ours)
		}
	}
	for _, name := range []string{"", "train", "swath-abcd-1c-0m-0g-0t", "swath-abc-other"} {
		if _, ours := s.parseName(name); ours {
			t.Errorf("%q is taken for a job of ours", name)
		}
	}
}
