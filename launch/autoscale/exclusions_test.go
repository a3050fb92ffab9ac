package autoscale

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"swath/launch"
	"swath/sweeps"
)

// Every new job is excluded and stays, while a healthy job is busy.
func TestExcludedJobsAreReplacedSlowlyUntilThePause(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "")
	k := c.autoscaler()
	k.options.Limit = 20
	pass := func() { _, _ = k.reconcile(t.Context()) } // an excluded job is an error
	pass()
	c.jobs[0].State, c.sweep.Begun = launch.Running, 1
	c.workers = []sweeps.WorkerStatus{{Worker: sweeps.Worker{ID: "good", Name: "test-1"}, Connected: true, Running: 1}}
	excludeNewest := func() {
		name := "test-" + strconv.Itoa(c.serial)
		c.jobs[c.serial-1].State = launch.Running
		c.workers = append(c.workers, sweeps.WorkerStatus{Worker: sweeps.Worker{ID: sweeps.WorkerID(name), Name: name}, Connected: true})
		c.sweep.Exclusions = append(c.sweep.Exclusions, sweeps.Exclusion{Worker: sweeps.WorkerID(name), Name: name})
		pass()
	}
	for _, delay := range []time.Duration{0, 0, time.Minute, 2 * time.Minute, 4 * time.Minute} {
		before := c.serial
		excludeNewest()
		if delay > 0 {
			c.now = c.now.Add(delay - time.Second)
			pass()
			if c.serial != before {
				t.Fatalf("job %d was replaced before %s had passed", before, delay)
			}
			c.now = c.now.Add(time.Second)
			pass()
		}
		if c.serial != before+1 {
			t.Fatalf("job %d was not replaced after %s", before, delay)
		}
	}
	excludeNewest()
	if k.FailureStreak != maxFailed {
		t.Errorf("%d jobs count toward the pause, want %d", k.FailureStreak, maxFailed)
	}
}

func TestAvoidanceExpires(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "")
	c.sweep.Exclusions = []sweeps.Exclusion{{Name: "test-bad", StartFailed: true}}
	c.trial = &sweeps.Trial{WorkerName: "test-good", Started: c.now}
	k := c.autoscaler()
	k.options.Limit = 1
	k.options.Node = func(job string) string { return strings.TrimSuffix(job, "2") }
	pass := func(after time.Duration, want string) {
		t.Helper()
		c.now = c.now.Add(after)
		_, _ = k.reconcile(t.Context()) // the queue shows the result
		got := ""
		for i, j := range c.jobs {
			got += j.ID + j.Need.AvoidNodes + " "
			c.jobs[i].Need.AvoidNodes = "" // a scheduler does not list the nodes that a job avoids
		}
		if got != want+" " {
			t.Fatalf("the jobs, with the nodes that new ones avoid, are %q, want %q", got, want)
		}
	}
	pass(0, "1bad")
	k.options.Limit = 2
	pass(0, "1 2bad")
	pass(59*time.Second, "1 2")
	pass(time.Second, "1 3")
	c.jobs, c.connected = c.jobs[:1], true
	pass(0, "1 4bad")
	pass(119*time.Second, "1 4")
	pass(time.Second, "1 5")
	pass(time.Hour, "1 5") // a try keeps its place in the queue
	c.jobs, k.options.Limit = c.jobs[:1], 1
	pass(time.Hour, "1") // and so does the only job

	demand := launch.Demand{Sweep: "s", Exclusions: []launch.Exclusion{{Name: "test-bad", StartFailed: true}}}
	k.client = startedTrials{c, []*sweeps.Trial{c.trial, {WorkerName: "test-bad2", Started: c.now}}}
	if got := k.nodesToAvoid(t.Context(), demand, []launch.Demand{demand}, false); got != "" {
		t.Errorf("jobs avoid %q, although a trial has started there", got)
	}
	demand.Exclusions[0].StartFailed = false
	if got := k.nodesToAvoid(t.Context(), demand, []launch.Demand{demand}, true); got != "bad" {
		t.Errorf("a try avoids %q, want the node on which scripts failed", got)
	}
}

// startedTrials is a coordinator whose queries find several trials.
type startedTrials struct {
	*cluster
	trials []*sweeps.Trial
}

func (s startedTrials) QueryTrials(_ context.Context, _, _, _ string, _ int, fn func(*sweeps.Trial) bool) (sweeps.TrialNames, []string, error) {
	for _, t := range s.trials {
		fn(t)
	}
	return sweeps.TrialNames{}, nil, nil
}

func TestKilledJobWithoutAStartHasNoCheckpoints(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "")
	c.trial = &sweeps.Trial{WorkerName: "test-1"}
	c.autoscaler().warnOfKilled(t.Context(), "1", []sweeps.WorkerStatus{{Worker: sweeps.Worker{Name: "test-1"}, Running: 1}})
	if c.printed != "" {
		t.Errorf("the launcher prints %q", c.printed)
	}
}

func TestNodesToAvoid(t *testing.T) {
	t.Parallel()
	nodes := map[string]string{"1": "a", "2": "a", "3": "b"}
	first := launch.Demand{Sweep: "s", Exclusions: []launch.Exclusion{{Name: "test-1"}, {Name: "test-64MiB-2"}, {Name: "desk-3"}}}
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
		k.updateAvoidances(t.Context(), []launch.Demand{first})
		if got := k.nodesToAvoid(t.Context(), first, []launch.Demand{first, test.second}, false); got != test.want {
			t.Errorf("%s: the job avoids %q, want %q", name, got, test.want)
		}
	}
}
