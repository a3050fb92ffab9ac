package autoscale

import (
	"strconv"
	"testing"

	"swath/launch"
	"swath/sweeps"
)

// Each job inherits the exclusion of its predecessor, while a healthy job stays busy.
func TestExcludedJobsAreNoFreeSlotsAndLeadToThePause(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "")
	k := c.autoscaler()
	k.options.Limit = 3
	pass := func() { _, _ = k.reconcile(t.Context()) } // the end of an excluded job is an error
	pass()
	c.jobs[0].State, c.sweep.Begun = launch.Running, 1
	c.sweep.Exclusions = []sweeps.Exclusion{{Worker: "bad", Name: "test-2"}}
	healthy := sweeps.WorkerStatus{Worker: sweeps.Worker{ID: "good", Name: "test-1"}, Connected: true, Running: 1}
	for ended := range maxFailed + 1 { // the first job was submitted before the exclusion
		c.jobs[1].State = launch.Running
		c.workers = []sweeps.WorkerStatus{healthy, {Worker: sweeps.Worker{ID: "bad", Name: "test-" + strconv.Itoa(c.serial)}, Connected: true}}
		pass()
		if len(c.jobs) != 3 {
			t.Fatalf("the waiting trial should get another job, but the jobs are %v", c.jobs)
		}
		c.jobs, c.workers = []launch.Job{c.jobs[0], c.jobs[2]}, c.workers[:1]
		pass()
		if k.FailureStreak != ended {
			t.Fatalf("%d jobs count toward the pause, want %d", k.FailureStreak, ended)
		}
	}
}

func TestNodesToAvoid(t *testing.T) {
	t.Parallel()
	nodes := map[string]string{"1": "a", "2": "a", "3": "b"}
	first := launch.Demand{Exclusions: []launch.Exclusion{{Name: "test-1"}, {Name: "test-64MiB-2"}, {Name: "desk-3"}}}
	for name, test := range map[string]struct {
		startedOn string
		second    launch.Demand
		want      string
	}{
		"all exclude it":             {"test-3", launch.Demand{Exclusions: []launch.Exclusion{{Name: "test-2"}}}, "a"},
		"another sweep can use it":   {"test-3", launch.Demand{}, ""},
		"another sweep has own jobs": {"test-3", launch.Demand{Need: launch.Need{GPUs: 1}}, "a"},
		"only that node has worked":  {"test-2", first, ""},
		"no node has worked":         {"desk-3", first, ""},
	} {
		c := newCluster(t, 2, "")
		c.trial = &sweeps.Trial{WorkerName: test.startedOn, Started: c.now}
		k := c.autoscaler()
		k.options.Node = func(job string) string { return nodes[job] }
		if got := k.nodesToAvoid(t.Context(), first, []launch.Demand{first, test.second}); got != test.want {
			t.Errorf("%s: the job avoids %q, want %q", name, got, test.want)
		}
	}
}
