package app

import (
	"errors"
	"fmt"
)

// The exit codes, a contract with scripts.
const (
	ExitOK          = 0
	ExitFailed      = 1   // trials failed, or a run gave up on a full disk
	ExitUsage       = 2   // bad usage, a bad file, a home that cannot be written
	ExitUnavailable = 3   // the coordinator cannot be reached
	ExitInterrupted = 130 // as a shell reports SIGINT
	ExitPipe        = 141 // as a shell reports SIGPIPE: the reader of the output has gone
)

// ErrTrialsFailed says that the sweep ended with failed trials. The results have shown them, so the error is not
// printed.
var ErrTrialsFailed = errors.New("trials failed")

// ErrInterrupted says that the user interrupted the command. The command has said so, and the error is not printed.
var ErrInterrupted = errors.New("interrupted")

// ExitCode is an error that is nothing but an exit code.
type ExitCode int

func (c ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }
