package results

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"swath/results/tabular"
	"swath/sweeps"
)

// Failure is an error that one or more trials have.
type Failure struct {
	First  *Row
	Trials int
	Worker string // on which all of them ran; empty if there are several
}

// FailureKey is equal for trials that have the same error.
func FailureKey(r *Row) string { return string(r.Class) + sweeps.ErrorKind(r.Error) }

// Failures groups the failed trials by their error, the most frequent first. It omits those that ended before since.
func Failures(rows []Row, since time.Time) (list []*Failure) {
	byKind := map[string]*Failure{}
	for i := range rows {
		if r := &rows[i]; r.State == sweeps.TrialFailed && !r.Ended.Before(since) {
			kind := FailureKey(r)
			f := byKind[kind]
			if f == nil {
				f = &Failure{First: r, Worker: r.Worker}
				byKind[kind] = f
				list = append(list, f)
			}
			f.Trials++
			if f.Worker != r.Worker {
				f.Worker = ""
			}
		}
	}
	slices.SortStableFunc(list, func(x, y *Failure) int { return cmp.Compare(y.Trials, x.Trials) })
	return list
}

// WorkerFaults has the errors that are proven to be a worker's fault. That all trials with an error ran on one worker proves nothing:
// a worker that fails fast gets the whole block of an invalid value.
type WorkerFaults map[workerError]bool

type workerError struct{ worker, kind string }

// AddFinishedTrial adds the errors that a finished trial had on other workers.
func (w WorkerFaults) AddFinishedTrial(t *sweeps.Trial) {
	for _, past := range t.Past {
		if past.WorkerName != t.WorkerName {
			w.Add(past.WorkerName, past.Outcome.Message)
		}
	}
}

// Add records that an error is a worker's fault.
func (w WorkerFaults) Add(worker, message string) {
	w[workerError{worker, sweeps.ErrorKind(message)}] = true
}

// FailureLines describes the most frequent failures, one per line. A line names a worker only if the error is its fault.
func FailureLines(list []*Failure, faults WorkerFaults) (lines []string) {
	const maxLines = 5
	for _, f := range list[:min(len(list), maxLines)] {
		who := fmt.Sprint("trial ", f.First.Index)
		all := ""
		if f.Trials > 1 {
			who = fmt.Sprintf("%s and %d more", who, f.Trials-1)
			all = "all "
		}
		if faults[workerError{f.Worker, sweeps.ErrorKind(f.First.Error)}] {
			who += fmt.Sprintf(", %son worker %s", all, f.Worker)
		}
		lines = append(lines, tabular.Clean(who+": "+cmp.Or(f.First.Error, string(f.First.Class))))
	}
	if len(list) > maxLines {
		lines = append(lines, fmt.Sprintf("... and %d other errors", len(list)-maxLines))
	}
	return lines
}

// WriteFailures lists the errors of [Failures], each kind once, the most frequent first. If logs is not nil, it returns the command that
// prints a trial's output.
func WriteFailures(b *bytes.Buffer, rows []Row, since time.Time, faults WorkerFaults, logs func(trial int64) string) {
	list := Failures(rows, since)
	if len(list) == 0 {
		return
	}
	b.WriteString("\nfailed")
	if logs != nil && list[0].First.Attempts > 0 {
		fmt.Fprintf(b, " (see %s)", tabular.Clean(logs(list[0].First.Index)))
	}
	b.WriteString(":\n")
	for _, line := range FailureLines(list, faults) {
		b.WriteString("  " + line + "\n")
	}
}
