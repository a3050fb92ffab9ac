package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
)

// FileError is a mistake in a sweep file, and where it is. It wraps [sweeps.ErrInvalid].
type FileError struct {
	File         string
	Line, Column int    // from 1
	Message      string // one line; see [sweeps.BreakMessageIntoLines]
	Kind         string // stable, for the errors and warnings that programs must recognize; otherwise empty
	Parameter    string // the parameter that a [KindGridRange] error is about
}

// The kinds of errors and warnings in a sweep file.
const (
	KindDuplicateKey = "duplicate-key" // a mapping has a key twice
	KindGridRange    = "grid-range"    // a grid cannot enumerate a parameter
)

// newFileError makes an error whose message is one line, even if a text from the file has several.
func newFileError(file string, at position, format string, args ...any) *FileError {
	message := strings.ReplaceAll(fmt.Sprintf(format, args...), "\nhint: ", "; hint: ")
	message = strings.Join(strings.Fields(message), " ")
	return &FileError{File: file, Line: at.line, Column: at.column, Message: message}
}

// Error prints the mistake as file:line:column: message.
func (e FileError) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Message)
}

// Unwrap makes every mistake in a file an ErrInvalid.
func (e FileError) Unwrap() error { return sweeps.ErrInvalid }

// FileErrors are all mistakes of a sweep file, in the order of the file. They wrap [sweeps.ErrInvalid], and errors.As
// finds the first *[FileError].
type FileErrors []*FileError

// Error prints one line for each mistake.
func (l FileErrors) Error() string {
	lines := make([]string, len(l))
	for i, e := range l {
		lines[i] = e.Error()
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the mistakes.
func (l FileErrors) Unwrap() []error {
	out := make([]error, len(l))
	for i, e := range l {
		out[i] = e
	}
	return out
}

// SortByPosition sorts mistakes by their place; mistakes at one place keep their order.
func SortByPosition(l []*FileError) {
	slices.SortStableFunc(l, func(a, b *FileError) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
}
