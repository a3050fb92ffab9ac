// Package autoscale keeps as many worker jobs in the queue of a cluster as waiting trials need. It asks the coordinator for the demand,
// and the [launch.Queue] for the jobs. Workers exit by themselves when they are idle, so it never cancels a job.
package autoscale

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/launch"
	"swath/proto/wire"
	"swath/sweeps"
)

// jobState is what is known of a job.
type jobState struct {
	Met   bool   `json:"met,omitempty"`   // its worker was ever connected
	Busy  bool   `json:"busy,omitempty"`  // and had a trial
	Sweep string `json:"sweep,omitempty"` // for which it was submitted; empty if another call did that
}

// Options configure the autoscaler.
type Options struct {
	Slots  int               // of each job's worker
	Limit  int               // the maximum number of jobs
	Labels map[string]string // of the jobs' workers
	Note   func(format string, args ...any)
	// Join returns the SWATH_JOIN of the next job, or "" if workers need no token.
	Join func(context.Context) (string, error)
	// Message formats an error for Note.
	Message func(error) string
}

// Autoscaler keeps as many jobs in a cluster's queue as waiting trials need.
type Autoscaler struct {
	cl      *wire.Client
	queue   launch.Queue
	options Options
	jobs    map[string]*jobState // the queue's jobs, by id
	ranOut  []string             // the latest jobs that the cluster ended because their memory ran out
	failed  int                  // jobs in a row that ended before their worker was connected, or whose worker was of no use
	unmet   []string             // was said already
	said    string
}

const (
	lookEvery   = 5 * time.Second
	tooManyJobs = 5 // that failed in a row
)

// New returns an autoscaler for the sweeps of the coordinator behind cl.
func New(cl *wire.Client, queue launch.Queue, options Options) *Autoscaler {
	return &Autoscaler{cl: cl, queue: queue, options: options, jobs: map[string]*jobState{}}
}

// Run reconciles the queue with the waiting trials until ctx is done. It returns an error if several jobs in a row fail.
func (k *Autoscaler) Run(ctx context.Context) error {
	k.say("starting workers as trials need them (Ctrl-C stops this; started workers keep running)")
	wait := lookEvery
	for {
		err := k.reconcile(ctx)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // it was stopped, which is how it ends
		case k.failed >= tooManyJobs:
			return fmt.Errorf("%d jobs in a row ran no trial; the last error: %w", k.failed, err)
		case err != nil:
			k.say("%s", k.options.Message(err))
			wait = min(2*wait, 5*time.Minute)
		default:
			wait = lookEvery << k.failed
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// RunOnce submits the jobs that are missing now. The file keeps the state of the jobs between calls.
func (k *Autoscaler) RunOnce(ctx context.Context, file string) error {
	kept := struct {
		Jobs   map[string]*jobState `json:"jobs"`
		RanOut []string             `json:"ran_out"`
		Failed int                  `json:"failed"`
	}{Jobs: k.jobs}
	_ = fileio.ReadJSON(file, &kept) // the first call has none
	if k.jobs, k.ranOut, k.failed = kept.Jobs, kept.RanOut, kept.Failed; k.failed >= tooManyJobs {
		k.options.Limit = 1 // which shows whether jobs work again
	}
	err := k.reconcile(ctx)
	kept.Jobs, kept.RanOut, kept.Failed = k.jobs, k.ranOut, k.failed
	if saved := fileio.ReplaceJSON(file, kept); saved != nil {
		err = errors.Join(err, fmt.Errorf("%w: save the job list: %w", sweeps.ErrStorage, saved))
	}
	return err
}

// say prints a message, unless it was the last one printed.
func (k *Autoscaler) say(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != k.said {
		k.said = text
		k.options.Note("%s", text)
	}
}

// reconcile submits the missing jobs.
func (k *Autoscaler) reconcile(ctx context.Context) error {
	jobs, err := k.queue.Jobs(ctx)
	if err != nil {
		return fmt.Errorf("list the queue's jobs: %w", err)
	}
	workers, err := k.cl.Workers(ctx)
	if err != nil {
		return err
	}
	there, busy, waits := map[string]bool{}, map[string]bool{}, ""
	for i := range jobs {
		j := &jobs[i]
		there[j.ID] = true
		if k.jobs[j.ID] == nil { // the job is from an earlier call
			k.jobs[j.ID] = &jobState{}
		}
		for _, w := range workers {
			if w.Connected && strings.HasSuffix(w.Name, "-"+j.ID) {
				k.jobs[j.ID].Met = true
				busy[j.ID] = w.Running > 0
				k.jobs[j.ID].Busy = k.jobs[j.ID].Busy || busy[j.ID]
			}
		}
		if !k.jobs[j.ID].Met && waits == "" {
			waits = j.Reason
		}
	}
	if waits != "" {
		k.say("jobs are waiting: %s", k.options.Message(errors.New(waits)))
	}
	if err := k.reap(ctx, there); err != nil {
		return err
	}
	demands, unmet, err := Demands(ctx, k.cl, k.queue, k.options.Slots, k.options.Labels, k.ranOut)
	if err != nil {
		return err
	}
	for _, text := range unmet {
		if !slices.Contains(k.unmet, text) {
			k.say("%s", text)
		}
	}
	k.unmet = unmet
	var refused error
	for _, d := range launch.Missing(demands, jobs, busy, k.options.Slots, k.options.Limit) {
		join, err := k.options.Join(ctx)
		if err != nil {
			return err
		}
		id, err := k.queue.Submit(ctx, d.Need, join)
		if err != nil {
			refused = fmt.Errorf("cannot start a worker for %s: %w", d.Sweep, err)
			continue
		}
		k.jobs[id] = &jobState{Sweep: d.Sweep}
		if k.say("job %s is queued for %s", id, d.Sweep); d.Note != "" {
			k.say("%s: %s", d.Sweep, d.Note)
		}
	}
	return refused
}

// reap removes the jobs that have ended. It counts the jobs that failed before their worker connected, or whose worker got no trial, and
// returns the last failure.
func (k *Autoscaler) reap(ctx context.Context, there map[string]bool) error {
	var last error
	for id, job := range k.jobs {
		if !there[id] {
			delete(k.jobs, id)
			job.Busy = job.Busy || k.hadTrial(ctx, id, job.Sweep)
		}
		if job.Busy {
			job.Met, k.failed = true, 0
		}
		if there[id] {
			continue
		}
		result := k.queue.Result(ctx, id)
		if result.OutOfMemory {
			k.ranOut = append(k.ranOut[max(0, len(k.ranOut)-100):], id)
		}
		switch {
		case result.OutOfMemory || result.Failed && result.Message != "" && job.Met:
			k.say("job %s has failed: %s", id, result.Message)
		case job.Met && !job.Busy && k.waitsIn(ctx, job.Sweep):
			k.failed++ // or there would be another such job for ever
			last = fmt.Errorf("the worker of job %s got no trial of %s\nhint: `swath explain %[2]s/0` shows why; to request another machine, pass options after --, as in -- --gres=gpu:h100:1", id, job.Sweep)
		case !result.Failed || job.Met:
			k.say("job %s has ended", id)
		default:
			k.failed++
			last = fmt.Errorf("job %s ended before its worker was ready: %s", id, result.Message)
		}
	}
	return last
}

// waitsIn reports whether trials of a sweep wait for a worker, and none runs.
func (k *Autoscaler) waitsIn(ctx context.Context, sweep string) bool {
	if sweep == "" {
		return false
	}
	st, err := k.cl.Sweep(ctx, sweep)
	return err == nil && st.State == sweeps.SweepRunning && st.Counts.Running+st.Counts.Retrying == 0
}

// hadTrial reports whether the worker of a job had a trial of the sweep. A worker may come and go between two looks.
func (k *Autoscaler) hadTrial(ctx context.Context, id, sweep string) (had bool) {
	if sweep == "" {
		return false
	}
	// Without an answer nothing is known of the job.
	_, _, _ = k.cl.QueryTrials(ctx, sweep, fmt.Sprintf("worker endsWith %q", "-"+id), "", 1, func(*sweeps.Trial) bool {
		had = true
		return false
	})
	return had
}
