package sweeps

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Machine is the part of an attempt that runs on one of several machines.
type Machine struct {
	Worker WorkerID
	Name   string // of the worker
	// Port is free for the programs of the attempt on the first machine. Only the first machine has one.
	Port int
	// Ended is when the program ended on this machine, and Outcome is how. Both are zero before.
	Ended   time.Time
	Outcome Outcome
}

// Rendezvous tells one machine of a multi-node attempt its rank, and where the attempt's processes connect to each other.
type Rendezvous struct {
	Rank     int `json:"rank"`     // of this machine, from 0
	Machines int `json:"machines"` // the number of machines
	// Address and Port are the rendezvous endpoint, which is on the machine of rank 0.
	Address string `json:"address"`
	Port    int    `json:"port"`
}

// MachineIndex returns the index of the worker among the attempt's machines; -1 if it is none of them.
func (t *Trial) MachineIndex(id WorkerID) int {
	return slices.IndexFunc(t.Machines, func(m Machine) bool { return m.Worker == id })
}

// RunsOn reports whether the worker runs the trial's live attempt, or a part of it that has not ended.
func (t *Trial) RunsOn(id WorkerID) bool {
	if len(t.Machines) == 0 {
		return t.Worker == id
	}
	i := t.MachineIndex(id)
	return i >= 0 && t.Machines[i].Ended.IsZero()
}

// CombinedOutcome returns how an attempt ended that has ended on all of its machines. If the first machine's program finished, or was
// cancelled alone, that counts. Otherwise the cause is the likeliest root cause: the loss of a machine explains the failures
// of the others. Machines that were only stopped because of the others do not count.
func (t *Trial) CombinedOutcome() Outcome {
	first := t.Machines[0].Outcome
	if first.Class.FinishesTrial() {
		return first
	}
	var failed []int
	for i, m := range t.Machines {
		if m.Outcome.Class != ClassCancelled && !m.Outcome.Class.FinishesTrial() {
			failed = append(failed, i)
		}
	}
	if len(failed) == 0 {
		return first
	}
	slices.SortStableFunc(failed, func(i, j int) int {
		a, b := t.Machines[i], t.Machines[j]
		if c := rootCauseRank(b.Outcome.Class) - rootCauseRank(a.Outcome.Class); c != 0 {
			return c
		}
		return a.Ended.Compare(b.Ended)
	})
	out := t.Machines[failed[0]].Outcome
	var messages []string
	for _, i := range failed {
		worker := "worker " + t.Machines[i].Name
		message := t.Machines[i].Outcome.Describe()
		if !strings.HasPrefix(message, worker+" ") {
			message = worker + ": " + message
		}
		messages = append(messages, fmt.Sprintf("machine %d of %d, %s", i+1, len(t.Machines), message))
	}
	out.Message = strings.Join(messages[:min(len(messages), maxListedFailures)], "; ")
	return out
}

// maxListedFailures limits the machines that an outcome's message lists.
const maxListedFailures = 3

// rootCauseRank orders the classes of failures by how likely they are the cause of the other machines' failures.
func rootCauseRank(c Class) int {
	switch c {
	case ClassLost:
		return 3
	case ClassPreempted:
		return 2
	case ClassExit, ClassSignal:
		return 0
	default:
		return 1
	}
}
