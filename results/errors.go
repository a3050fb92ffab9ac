package results

import (
	"fmt"

	"swath/sweeps"
)

// ErrUnknownName means that a query names a column that does not exist. Over gRPC, only its class remains.
var ErrUnknownName = fmt.Errorf("%w: unknown name", sweeps.ErrInvalid)

// usageError is a mistake in the user's input. It wraps its kind without printing that error's text
// before the message.
type usageError struct{ kind, err error }

func (e *usageError) Error() string { return e.err.Error() }

func (e *usageError) Unwrap() []error { return []error{e.kind, e.err} }

func invalidf(format string, args ...any) error {
	return &usageError{kind: sweeps.ErrInvalid, err: fmt.Errorf(format, args...)}
}

func unknownNamef(format string, args ...any) error {
	return &usageError{kind: ErrUnknownName, err: fmt.Errorf(format, args...)}
}
