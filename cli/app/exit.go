package app

import (
	"errors"
	"fmt"
)

// Exit codes. Scripts depend on these values.
const (
	ExitOK          = 0
	ExitFailed      = 1   // trials failed, or a run gave up on a full disk
	ExitUsage       = 2   // bad usage, a bad file, a home that cannot be written
	ExitUnavailable = 3   // the coordinator cannot be reached
	ExitInterrupted = 130 // as a shell reports SIGINT
	ExitPipe        = 141 // as a shell reports SIGPIPE: the reader of the output has gone
)

// ErrTrialsFailed means that the sweep ended with failed trials. It is not printed, because the results already show
// them.
var ErrTrialsFailed = errors.New("trials failed")

// ErrInterrupted means that the user interrupted the command. It is not printed, because the command already reported
// it.
var ErrInterrupted = errors.New("interrupted")

// ExitCode is an error that carries only an exit code.
type ExitCode int

// Error implements the error interface.
func (c ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }
