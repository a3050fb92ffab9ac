package storetest

import (
	"fmt"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// FaultMode decides the result of a write.
type FaultMode int

// The modes. Every failure returns the same error, which wraps sweeps.ErrStorage, so that the caller cannot tell the
// failures apart.
const (
	// Pass lets the write through.
	Pass FaultMode = iota
	// FailBefore fails without writing.
	FailBefore
	// FailHalf writes the first half of an append to a log and then fails, like a disk that fills up. A commit cannot
	// be written in part, so there it means FailBefore.
	FailHalf
	// FailAfter writes and then fails, like an answer that was lost.
	FailAfter
)

// errInjected is the error of every injected failure.
var errInjected = fmt.Errorf("%w: injected failure", sweeps.ErrStorage)

// applyToWrite calls the function write or fails, as the mode says.
func (v FaultMode) applyToWrite(write func() error) error {
	if v == FailBefore || v == FailHalf {
		return errInjected
	}
	if err := write(); err != nil {
		return err
	}
	if v == FailAfter {
		return errInjected
	}
	return nil
}

// FaultStore is a store whose commits fail as Decide says.
type FaultStore struct {
	coordinator.Store
	// Decide is called for every commit, on the goroutine that commits. A nil Decide lets all commits through.
	Decide func(dispatch.Changes) FaultMode
	// Unreadable makes every read of a single sweep fail.
	Unreadable bool
}

// Sweep implements coordinator.Store.
func (f *FaultStore) Sweep(nameOrID string) (*sweeps.Sweep, error) {
	if f.Unreadable {
		return nil, errInjected
	}
	return f.Store.Sweep(nameOrID)
}

// Commit implements coordinator.Store.
func (f *FaultStore) Commit(c dispatch.Changes) error {
	verdict := Pass
	if f.Decide != nil {
		verdict = f.Decide(c)
	}
	return verdict.applyToWrite(func() error { return f.Store.Commit(c) })
}

// FaultMetrics is a metric store in which points fail to be recorded as Decide says.
type FaultMetrics struct {
	coordinator.MetricStore
	// Decide is as in FaultStore.
	Decide func([]curves.Batch) FaultMode
}

// Append implements coordinator.MetricStore.
func (f *FaultMetrics) Append(batches []curves.Batch) (next []int64, err error) {
	verdict := Pass
	if f.Decide != nil {
		verdict = f.Decide(batches)
	}
	err = verdict.applyToWrite(func() error {
		next, err = f.MetricStore.Append(batches)
		return err
	})
	if err != nil {
		return nil, err
	}
	return next, nil
}

// FaultLogs is a log store in which output fails to be recorded as Decide says.
type FaultLogs struct {
	coordinator.LogStore
	// Decide is as in FaultStore.
	Decide func(ref sweeps.AttemptRef, stream string) FaultMode
}

// Append implements coordinator.LogStore.
func (f *FaultLogs) Append(ref sweeps.AttemptRef, stream string, offset int64, data []byte) (next int64, err error) {
	verdict := Pass
	if f.Decide != nil {
		verdict = f.Decide(ref, stream)
	}
	if verdict == FailHalf {
		if next, err = f.LogStore.Append(ref, stream, offset, data[:len(data)/2]); err == nil {
			err = errInjected
		}
		return next, err
	}
	err = verdict.applyToWrite(func() error {
		next, err = f.LogStore.Append(ref, stream, offset, data)
		return err
	})
	return next, err
}
