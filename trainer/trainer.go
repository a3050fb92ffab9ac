// Package trainer is what the built-in trainers share: how they describe and check
// their parameters and datasets, the loop over epochs, and how a run ends.
//
// # Vocabulary
//
//   - A [Trainer] is a named program that trains one trial in this process.
//   - A [Param] is one of its hyperparameters, with a default and the values it allows.
//   - A [Metric] is something that a trainer reports.
//   - [Values] are the checked parameters of one trial.
//   - A [Loop] runs epochs, starting at a [Position].
//   - A [History] is what a training run has reported. It is saved in checkpoints (package
//     checkpoint), so that a later attempt can report it again.
//
// # Rules
//
//   - Checking parameters is pure and fast, and opens no file. So the command line checks a
//     sweep's trials before it submits the sweep; of a large sweep only the first 10,000.
//   - A trainer checks its parameters again when it runs. Wrong ones that nobody checked
//     before end the trial there, as a failure that no retry would fix.
//   - A trainer takes all it needs from its arguments, reports through a protocol.Session, and
//     keeps nothing at package level. It returns promptly with the context's error once the
//     context is done.
package trainer

import (
	"context"

	"swath/trainer/data"
	"swath/trainer/protocol"
)

// Trainer is a built-in training program.
type Trainer struct {
	Name    string
	Summary string // one line
	Params  []Param
	Metrics []Metric

	// Validate checks the parameters of one trial without opening a file. The error lists everything that is wrong, each with
	// what to do about it.
	Validate func(params map[string]any) error

	// CheckData checks whether a dataset has what the parameters need. The parameters have passed Validate. It opens no file
	// either. Nil: any dataset will do.
	CheckData func(params map[string]any, set data.Set) error

	// Continues says whether a trial may resume from the last checkpoint of another trial that differs only in a lower value of
	// param. The results must be the same as if the trial had started from the beginning. The error says why not. Nil: no trial
	// may.
	Continues func(param string, params map[string]any) error

	// Run trains the session's trial. The error wraps protocol.ErrDiverged if the loss became NaN or infinite, and protocol.ErrSpec
	// if the parameters cannot work. If the context ended the run, it is the context's error.
	Run func(ctx context.Context, session *protocol.Session) error
}
