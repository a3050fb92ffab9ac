package sweepcmd

import (
	"fmt"

	"swath/cli/console"
	"swath/results/apijson"
	"swath/sweeps"
)

// printResult prints what a command did: the object with --json, and otherwise a line of text.
func (a *commands) printResult(object any, format string, args ...any) error {
	if a.JSON {
		return a.PrintJSON(object)
	}
	width, _ := console.TerminalWidth(a.Stdout)
	_, err := fmt.Fprintln(a.Stdout, console.Wrap(fmt.Sprintf(format, args...), width)) // unlike PrintWrapped, it reports a failed write
	return err
}

// printState prints the state of a sweep that a command has changed.
func (a *commands) printState(st *sweeps.SweepStatus) error {
	return a.printResult(apijson.FromSweep(st), "%s is %s: %s trials ended, %d running", st.Name, st.State, console.EndedOfTotal(st), st.Begun)
}

// changedTrials is the JSON output of a command that acts on trials.
type changedTrials struct {
	Sweep        string  `json:"sweep"`
	Trials       []int64 `json:"trials"`  // the indices that were selected
	ChangedCount int64   `json:"changed"` // how many of them the command changed
}

// sweepEvent is the first JSON line of a command that may then run the sweep and print its events.
type sweepEvent struct {
	Event string        `json:"event"`
	Sweep apijson.Sweep `json:"sweep"`
	Count int64         `json:"count,omitempty"` // of the trials that run again
}
