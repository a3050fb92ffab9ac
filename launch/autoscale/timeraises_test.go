package autoscale

import (
	"context"
	"errors"
	"strings"
	"testing"

	"swath/launch"
	"swath/sweeps"
)

// limitedQueue refuses jobs with too many raises.
type limitedQueue struct {
	*cluster
	maxRaises int
	submitted launch.Need
}

func (q *limitedQueue) Submit(ctx context.Context, n launch.Need, join string) (string, error) {
	if n.TimeRaises > q.maxRaises {
		return "", errors.New("too long")
	}
	q.submitted = n
	n.IsLongest, n.MayShorten = false, false // a queue does not list them
	return q.cluster.Submit(ctx, n, join)
}

func TestRaisingTheTime(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "")
	queue := &limitedQueue{cluster: c, maxRaises: launch.MaxTimeRaises}
	var k *Autoscaler
	restart := func(raisesTime bool) {
		k = c.autoscaler()
		k.queue, k.options.RaisesTime = queue, raisesTime
	}
	announce := func(factor string) {
		c.sweep.AllWarnings = sweeps.Warnings{{Kind: sweeps.WarnTimeLimit, NextJobTime: factor}}
	}
	want := func(when string, n launch.Need) {
		t.Helper()
		if _, err := k.reconcile(t.Context()); err != nil || len(c.jobs) != 1 || queue.submitted != n {
			t.Fatalf("%s: the jobs are %+v (%v), want one with %+v\n%s", when, c.jobs, err, n, c.printed)
		}
	}
	announce("4x")
	restart(false)
	want("with the user's time", launch.Need{})
	restart(true)
	want("after a warning", launch.Need{TimeRaises: 1})
	c.sweep.AllWarnings = nil
	want("after the retry", launch.Need{TimeRaises: 1})
	c.trial = &sweeps.Trial{WorkerName: "test-longer1-2"}
	restart(true)
	want("after a restart", launch.Need{TimeRaises: 1})

	announce("16x")
	c.refusal = errors.New("the controller is down")
	if _, err := k.reconcile(t.Context()); err == nil {
		t.Error("the refusal is not reported")
	}
	c.refusal = nil
	want("after an outage", launch.Need{TimeRaises: 2, IsLongest: true})
	c.jobs[0].State, c.jobs[0].Reason = launch.Stuck, "PartitionDown"
	want("stuck for another reason", launch.Need{TimeRaises: 2, IsLongest: true})
	c.jobs[0].Reason = "QOSMaxWallDurationPerJobLimit"
	want("stuck because of its time", launch.Need{TimeRaises: 1, IsLongest: true})

	c.jobs, c.connected, c.forgets, queue.maxRaises = nil, true, true, 0
	restart(true)
	want("refused", launch.Need{IsLongest: true})
	for _, text := range []string{"up to 4x the original", "refused: QOSMaxWall", "refused: too long"} {
		if !strings.Contains(c.printed, text) {
			t.Errorf("%q is not printed:\n%s", text, c.printed)
		}
	}
	if got := k.maxRaises(launch.Need{}); got != 0 {
		t.Errorf("later jobs may have %d raises", got)
	}
}

func TestReplacingAJobThatIsTooLong(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 5, "")
	queue := &limitedQueue{cluster: c}
	want := func(when, ids string, mayShorten bool) {
		t.Helper()
		k := c.autoscaler()
		k.queue = queue
		err := k.RunOnce(t.Context(), c.file)
		var got []string
		for _, j := range c.jobs {
			got = append(got, j.ID)
		}
		if strings.Join(got, " ") != ids || queue.submitted.MayShorten != mayShorten || len(c.tokens) != len(got) {
			t.Fatalf("%s: the jobs are %v (%v) with the tokens %v, and the last has %+v; want %s", when, got, err, c.tokens, queue.submitted, ids)
		}
	}
	want("at first", "1 2", false)
	c.jobs[0].IsTooLong = true
	c.denial = errors.New("forbidden")
	want("if the job cannot be canceled", "1 2", false)
	c.denial = nil
	want("before a reservation", "2 3", true)
	want("in the next pass", "2 3", true)
	c.sweep.Total = 1
	c.jobs[1].IsTooLong = true
	want("if no trial needs the job", "2", true)
	c.sweep.Total = 2
	want("after the reservation", "2 4", false)
}
