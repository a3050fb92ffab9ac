package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
)

// Queue is the job queue of a scheduler, restricted to the jobs of one swath home. Each job runs one worker. A Queue only reports and
// acts: package autoscale decides which jobs to submit and to cancel, in the same way for all schedulers. Calls are not concurrent.
type Queue interface {
	// Jobs returns the jobs that have not ended, oldest first, including those of earlier launcher processes. It omits jobs that are
	// being canceled.
	Jobs(ctx context.Context) ([]Job, error)
	// Template returns the [Fingerprint] of everything that defines a job except its need and its token: the worker's command line, the
	// image, the scheduler's options. Unstarted jobs with another fingerprint are replaced.
	Template() string
	// Describe returns what Submit would send to the scheduler, without a token, for --dry-run.
	Describe(ctx context.Context, n Need) (string, error)
	// Submit queues a job. The name of its worker must be [Need.WorkerNamePrefix] followed by the returned id. join is the value of the worker's
	// SWATH_JOIN, or empty if it needs none. It may differ for each job.
	Submit(ctx context.Context, n Need, join string) (id string, err error)
	// Cancel ends a job. It is no error if the job has already ended.
	Cancel(ctx context.Context, id string) error
	// Result reports how a job ended that Jobs no longer lists.
	Result(ctx context.Context, id string) Result
	// MaxNodeMemory returns the memory of the largest machine that jobs may get, or 0 if it is unknown.
	MaxNodeMemory(ctx context.Context) int64
}

// Job is a scheduler's job that runs one worker.
type Job struct {
	ID string
	Need
	Template string // [Queue.Template] when the job was submitted
	State    State
	Reason   string // the scheduler's explanation of why the job is waiting or stuck; may be empty
	// IsTooLong says that a reservation keeps the job waiting, and that one with [Need.MayShorten] would accept less time.
	IsTooLong bool
}

// State is the scheduler's view of a job that has not ended.
type State string

// The states of a job.
const (
	Waiting State = "waiting" // not started, but expected to start, such as when a node is free
	Stuck   State = "stuck"   // not started, and blocked by an error or a rule, such as a wrong image or a quota
	Running State = "running" // started, although its worker may not have connected yet
	Exited  State = "exited"  // its worker has exited, but something else keeps the job alive, such as a second container
)

// Result describes how a job ended.
type Result struct {
	Failed      bool   // also if the scheduler has forgotten the job; false if it was canceled or preempted
	Forgotten   bool   // the scheduler does not know, or no longer knows, how the job ended
	OutOfMemory bool   // the scheduler killed the job, so its worker could not report why the trial ended
	Message     string // for a failed job: the scheduler's reason, or the job's last error line
	Connected   bool   // the job's worker is known to have connected, even if it exited before the autoscaler saw it
	Remark      string // for display only: an error in the output of a forgotten job
}

// Fingerprint returns eight hexadecimal digits that identify the parts of a job template. The parts must not contain pointers.
func Fingerprint(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts)) // fmt sorts the keys of maps
	return hex.EncodeToString(sum[:4])
}

// gpuFlags returns the worker flags that keep a job away from the other GPUs of its node, which many clusters do not isolate.
func (n Need) gpuFlags() []string {
	if n.GPUs > 0 {
		return []string{"--gpus", strconv.Itoa(n.GPUs)}
	}
	return []string{"--gpus", "none"}
}
