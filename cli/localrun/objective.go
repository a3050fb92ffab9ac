package localrun

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"golang.org/x/term"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// promptForObjective lets the user press the number of the candidate that is the objective, if there is a terminal. The recorded output is then read
// again, and the sweep file gets the entry. outcome is the error of the run, which is returned unless the choice has supplied the missing result.
func (a *Runner) promptForObjective(ctx context.Context, cl *home.Client, id sweeps.SweepID, f *sweepfile.File, outcome error) error {
	st, err := cl.Sweep(ctx, string(id))
	if err != nil {
		return err
	}
	// MayBe lists the printed numbers that could be the objective.
	needsChoice := st.MayBe.WithholdWinner() && st.MayBe[0].Name == "" && !f.Spec.IsDerived(f.Spec.Objective.Name)
	_, isTerminal := console.TerminalWidth(a.Stderr)
	if !needsChoice || !isTerminal || !a.CanPrompt() {
		return outcome
	}

	a.Note("Press 1 to %d to choose now, or any other key to decide later", len(st.MayBe))
	in := int(a.Stdin.(*os.File).Fd())
	before, err := term.MakeRaw(in)
	if err != nil {
		return fmt.Errorf("read a key: %w", err)
	}
	pressed := make(chan int, 1)
	go func() {
		key := []byte{0}
		_, _ = a.Stdin.Read(key) // without a key, nothing is chosen
		pressed <- int(key[0]) - '1'
	}()
	choice := -1
	select {
	case choice = <-pressed:
	case <-ctx.Done(): // the process ends, and the read with it
	}
	_ = term.Restore(in, before) // nothing else can be done
	if choice < 0 || choice >= len(st.MayBe) {
		return outcome
	}
	err = a.applyObjectiveChoice(ctx, cl, st, st.MayBe[choice], f)
	if err == nil && st.Counts.Failed > 0 {
		return outcome
	}
	return err
}

// applyObjectiveChoice makes a candidate the objective of a sweep, and writes it into the sweep file. A file that was changed, or that has metrics, stays.
func (a *Runner) applyObjectiveChoice(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, choice sweeps.ObjectiveCandidate, f *sweepfile.File) error {
	objective := f.Spec.Objective.Name
	if _, err := cl.Reread(ctx, string(st.ID), []sweeps.MetricRule{choice.Rule(objective)}, true); err != nil {
		return err
	}
	entry := choice.SweepFileEntry(objective)
	written, unchanged := f.ReadOriginal()
	edited := fmt.Appendf(bytes.TrimRight(written, "\n"), "\n%s\n", entry)
	var err error
	if _, parseErr := spec.Parse(edited, f.Path); parseErr == nil && len(f.Spec.Metrics) == 0 && unchanged {
		err = sweepfile.Rewrite(f.Path, edited)
		a.Note("added to %s: %s", f.DisplayName(), entry)
	} else {
		a.Note("hint: add to the sweep file: %s", entry)
	}
	best := progress.BestTrialOf(ctx, cl, st.ID, f.Spec)
	fmt.Fprintf(a.Stdout, "best trial: %s\n", best.FormatResult())
	fmt.Fprint(a.Stdout, analysis.FormatLines(a.progress.DescribeWinnerOutputs(ctx, cl, st, f.Spec, nil)))
	return err
}
