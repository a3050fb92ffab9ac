package sweeps

import (
	"errors"
	"fmt"
)

// The classes of error that decide what a caller does. Errors of swath wrap one of
// them; proto/wire maps each to a gRPC code and back, so that errors.Is works on both
// sides of the wire.
var (
	// ErrNotFound says that the named sweep, trial or metric does not exist.
	ErrNotFound = errors.New("not found")
	// ErrConflict says that the object's current state forbids the request, such as removing a sweep that has not
	// ended.
	ErrConflict = errors.New("conflict")
	// ErrExists is the conflict that an object to be created exists already, such as a second sweep of the same name.
	// It has the text of ErrConflict.
	ErrExists = fmt.Errorf("%w", ErrConflict)
	// ErrInvalid says that the request or the file is wrong. Repeating it cannot help.
	ErrInvalid = errors.New("invalid")
	// ErrUnavailable says that the coordinator cannot be reached or is shutting
	// down; the same request may succeed later.
	ErrUnavailable = errors.New("unavailable")
	// ErrFenced says that a report came from an attempt that is no longer the
	// current one, and was refused.
	ErrFenced = errors.New("attempt superseded")
	// ErrStorage says that the store could not keep the change (a full or
	// read-only disk); nothing was changed.
	ErrStorage = errors.New("storage")
	// ErrUnauthenticated says that the coordinator does not know the caller. The call came without a certificate, or the
	// certificate has expired, was revoked or is another coordinator's.
	ErrUnauthenticated = errors.New("not a member")
	// ErrForbidden says that the caller's role does not allow the call.
	ErrForbidden = errors.New("not allowed")
	// ErrNotOwner says that the sweep belongs to another user. Only callers that want to confirm such changes receive it.
	// It has the text of ErrForbidden.
	ErrNotOwner = fmt.Errorf("%w", ErrForbidden)
	// ErrExcluded says that a constraint of the sweep excludes the point at an index of its plan, so there is no
	// trial. The error that wraps it names the constraint. It is never sent over the wire.
	ErrExcluded = errors.New("excluded")
	// ErrNotYet says that the next trial of a search can be chosen only when another trial has ended. It is never
	// sent over the wire.
	ErrNotYet = errors.New("not yet")
)

// StalledError says that a search proposes no more trials, because its results have stopped improving.
type StalledError struct{ Reason string }

func (e *StalledError) Error() string { return e.Reason }
