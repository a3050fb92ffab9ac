package launch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// Need is what the waiting trials of a sweep need of a worker's machine. A field of zero leaves the amount to the cluster.
type Need struct {
	CPUs          int           `json:"cpus,omitempty"`
	Memory        int64         `json:"memory,omitempty"` // bytes
	GPUs          int           `json:"gpus,omitempty"`
	Time          time.Duration `json:"time,omitempty"`
	Grace         time.Duration `json:"grace,omitempty"` // of the sweep file, in whole seconds
	HasMoreMemory bool          `json:"more,omitempty"`  // Memory is more than the sweep file asks for: see [Need.WithMoreMemory]
	// TimeRaises is how often the time of the sweep's jobs was raised, because trials outlasted them. Only Slurm's jobs have any.
	TimeRaises int `json:"time_raises,omitempty"`
	// IsLongest says that the scheduler would refuse another raise. It is set only for [Queue.Submit].
	IsLongest bool `json:"-"`
	// AvoidNodes lists nodes, separated by commas, that the job should not get. It is set only for [Queue.Submit].
	AvoidNodes string `json:"-"`
	// MayShorten lets the scheduler lower the job's time to that of one trial. It is set only for [Queue.Submit].
	MayShorten bool `json:"-"`
}

// uploadTime is how long a job may live after its trials' grace period, to upload their checkpoints.
const uploadTime = time.Minute

// shutdownDuration returns how long a job needs between SIGTERM and SIGKILL. workerGrace applies to sweeps without a grace period of their own,
// whose trials the job's worker may also get.
func (n Need) shutdownDuration(workerGrace time.Duration) time.Duration {
	return (max(n.Grace, workerGrace) + uploadTime + time.Second - 1).Truncate(time.Second)
}

// maxGrowth bounds the memory of a job, as a multiple of what the sweep file asks for.
const maxGrowth = 8

// WithMoreMemory returns the need of a trial that ran out of memory on a worker: twice the memory of that worker's job, but no more than
// maxGrowth allows, or than the largest machine has. That is 0 if it is not known. Without an amount in the sweep file, it is unknown how
// much the trial had, and the need stays as it is.
func (n Need) WithMoreMemory(worker string, largest int64) Need {
	had := n.Memory
	for part := range strings.SplitSeq(worker, "-") {
		var mib int64
		if _, err := fmt.Sscanf(part, "%dMiB", &mib); err == nil {
			had = max(had, mib<<20)
		}
	}
	more := min(2*had, maxGrowth*n.Memory)
	if largest > 0 {
		more = min(more, largest)
	}
	if more > n.Memory {
		n.Memory, n.HasMoreMemory = more, true
	}
	return n
}

// WorkerNamePrefix returns the start of the name of a job's worker, which the job's id follows. The records of trials keep the name. So it has
// the memory and the raises of the time, which the sweep file does not say.
func (n Need) WorkerNamePrefix(kind string) string {
	kind += n.raisesSuffix()
	if n.HasMoreMemory {
		return fmt.Sprintf("%s-%dMiB-", kind, n.Memory>>20)
	}
	return kind + "-"
}

// Demand is how many trials wait for workers with the same need.
type Demand struct {
	Need
	WaitingTrials int64
	// HeldTrials are those of the waiting trials that get no new jobs. Their queued jobs keep their places.
	HeldTrials int64
	Sweep      string // the sweep of the first waiting trial
	Note       string // for the user; may be empty
	// MayUseGPU says that the sweep file does not mention GPUs, so its trials would get one on an ordinary worker.
	MayUseGPU bool
	// WantedRaises is the [Need.TimeRaises] that the sweep's current warnings announce.
	WantedRaises int
	// Exclusions are the workers that get no trials of the sweep.
	Exclusions []Exclusion
	// ReplacesLongJob says that the job takes the place of one for which [Job.IsTooLong] holds.
	ReplacesLongJob bool
}

// Exclusion identifies an excluded worker. A later job on the same node may inherit its ID, but has another name.
type Exclusion struct {
	Worker, Name string
	StartFailed  bool // the cause may be temporary
}

// runTool runs a command-line tool of a cluster, with env added to its environment, and returns its standard output. The
// error has the last lines of its standard error, because a general message often follows the reason.
func runTool(ctx context.Context, env []string, stdin []byte, args ...string) ([]byte, error) {
	return runToolWithEnv(ctx, append(os.Environ(), env...), stdin, args...)
}

// runToolWithEnv is runTool with a whole environment.
func runToolWithEnv(ctx context.Context, env []string, stdin []byte, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stdin = bytes.NewReader(stdin)
	cmd.Env = env
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	err := cmd.Run()
	if err == nil {
		return out.Bytes(), nil
	}
	if errors.Is(err, exec.ErrNotFound) {
		return nil, fmt.Errorf("%s is not installed here\nhint: run this command on a machine from which you submit jobs", args[0])
	}
	const maxLines = 5
	var lines []string
	for line := range strings.Lines(stderr.String()) {
		if text := strings.TrimSpace(line); text != "" {
			lines = append(lines, text)
		}
	}
	if len(lines) > 0 {
		return nil, errors.New(strings.Join(lines[max(0, len(lines)-maxLines):], "; "))
	}
	return nil, fmt.Errorf("%s: %w", args[0], err)
}
