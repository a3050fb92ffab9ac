package launch

import (
	"testing"
	"time"
)

func TestMissing(t *testing.T) {
	t.Parallel()
	small, big := Need{CPUs: 1}, Need{CPUs: 8, GPUs: 1}
	for name, c := range map[string]struct {
		waiting      []Demand
		jobs         []Job
		slots, limit int
		small, big   int // workers to ask for
	}{
		"nothing waits":               {slots: 1, limit: 9},
		"one for each trial":          {waiting: []Demand{{Need: small, Waiting: 3}}, slots: 1, limit: 9, small: 3},
		"as many as the limit allows": {waiting: []Demand{{Need: small, Waiting: 30}}, slots: 1, limit: 9, small: 9},
		"several trials share one":    {waiting: []Demand{{Need: small, Waiting: 5}}, slots: 2, limit: 9, small: 3},
		"those on their way count":    {waiting: []Demand{{Need: small, Waiting: 3}}, jobs: []Job{{ID: "1", Need: small}, {ID: "2", Need: small}}, slots: 1, limit: 9, small: 1},
		"the busy do not":             {waiting: []Demand{{Need: small, Waiting: 1}}, jobs: []Job{{ID: "busy", Need: small}}, slots: 1, limit: 9, small: 1},
		"but take from the limit":     {waiting: []Demand{{Need: small, Waiting: 1}}, jobs: []Job{{ID: "busy", Need: small}}, slots: 1, limit: 1},
		"no sweep takes all":          {waiting: []Demand{{Need: small, Waiting: 100}, {Need: big, Waiting: 100}}, slots: 1, limit: 4, small: 2, big: 2},
		"others' workers are no use":  {waiting: []Demand{{Need: big, Waiting: 1}}, jobs: []Job{{ID: "1", Need: small}}, slots: 1, limit: 9, big: 1},
	} {
		got := map[Need]int{}
		for _, d := range Missing(c.waiting, c.jobs, map[string]bool{"busy": true}, c.slots, c.limit) {
			got[d.Need]++
		}
		if got[small] != c.small || got[big] != c.big {
			t.Errorf("%s: got %d small and %d big workers, want %d and %d", name, got[small], got[big], c.small, c.big)
		}
	}
}

// A trial that ran out of memory gets a job with twice as much, within bounds.
func TestOutgrown(t *testing.T) {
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
		n := Need{Memory: c.asked}.Outgrown(c.worker, c.largest)
		if n.Memory != c.want || n.More != (c.want > c.asked) {
			t.Errorf("%+v: the next job gets %+v", c, n)
		}
		if again := (Need{Memory: c.asked}).Outgrown(n.WorkerName("slurm")+"14", 0); c.want > c.asked && again.Memory != min(2*c.want, 8*c.asked) {
			t.Errorf("%+v: after a job with %+v comes one with %+v", c, n, again)
		}
	}
}

// What a job is for is in its name, so that another process knows it.
func TestSlurmJobNames(t *testing.T) {
	t.Parallel()
	s := Slurm{Name: "abc"}
	for _, n := range []Need{{}, {CPUs: 4, Memory: 3 << 30, GPUs: 2, Time: 90 * time.Minute}, {Memory: 2 << 30, More: true}} {
		if got, ours := s.need(s.jobName(n)); !ours || got != n {
			t.Errorf("the name %s is read as %+v, %v", s.jobName(n), got, ours)
		}
	}
	for _, name := range []string{"", "train", "swath-abcd-1c-0m-0g-0t", "swath-abc-other"} {
		if _, ours := s.need(name); ours {
			t.Errorf("%q is taken for a job of ours", name)
		}
	}
}
