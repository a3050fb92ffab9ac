package app

import (
	"errors"
	"fmt"
)

// Exit codes. Scripts depend on these values. The comments are the table in docs/reference/exit-codes.md.
const (
	ExitOK          = 0   // Success.
	ExitFailed      = 1   // Trials failed, no finished trial has a value of the objective, the sweep was cancelled before a trial finished, it has no objective and swath asks you to name one, or it paused because swath cannot keep its trials' models apart. For `extend`, only the added trials count. With `--strict`, a constrained metric has no value; with `--exit-on-pause`, the sweep is paused. Also if a run gave up on a full disk, or `swath doctor` found a problem.
	ExitUsage       = 2   // Invalid usage, an invalid file, or another error, such as a home directory that is not writable.
	ExitUnavailable = 3   // The coordinator is unreachable.
	ExitTimeout     = 4   // `swath watch --timeout` expired before the sweep ended. The sweep keeps running.
	ExitInterrupted = 130 // The command was interrupted, for example by Ctrl-C. Shells report SIGINT with this code.
	ExitPipe        = 141 // The reader closed the output pipe, as `head` does. Shells report SIGPIPE with this code.
)

// ErrTrialsFailed means that the sweep ended with failed trials, or without a result. It is not printed, because the results
// already show that.
var ErrTrialsFailed = errors.New("trials failed")

// ErrTimeout means that the time limit for waiting has expired.
var ErrTimeout = errors.New("timed out")

// ErrInterrupted means that the user interrupted the command. It is not printed, because the command already reported
// it.
var ErrInterrupted = errors.New("interrupted")

// ExitCode is an error that carries only an exit code.
type ExitCode int

// Error implements the error interface.
func (c ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }
