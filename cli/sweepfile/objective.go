package sweepfile

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// This file chooses the objective of a sweep whose file leaves its metric open.

// maxTrialsForObjective is how many finished trials may lack a likely objective before swath stops looking.
const maxTrialsForObjective = 100

// ChooseObjective sets the objective of a sweep that specifies none, once a trial has finished. It picks the most
// likely of the metrics that the program prints, and reports whether the sweep changed.
func (a *Loader) ChooseObjective(ctx context.Context, cl *home.Client, f *File, p *sweeps.Progress) bool {
	if p.Counts.Finished <= f.trialsWithoutObjective {
		return false
	}
	// A script may give up on a bad configuration before it prints a result, so later trials count too.
	var finished *sweeps.Trial
	var printed, likely []string
	isFirstRunning := false
	err := cl.Trials(ctx, string(p.ID), func(t *sweeps.Trial) bool {
		isFirstRunning = isFirstRunning || (t.Index == 0 && t.State == sweeps.TrialRunning)
		if t.State == sweeps.TrialFinished {
			finished, printed = t, slices.Sorted(maps.Keys(t.Metrics))
			likely = sweeps.LikelyObjectives(printed)
		}
		return likely == nil
	})
	if err != nil || finished == nil {
		return false // the next message tries again
	}
	// A search cannot change its objective later, and a trial that ends early may have given up before its validation.
	if f.Spec.AwaitsObjective() && isFirstRunning && !slices.ContainsFunc(likely, sweeps.IsValidationMetric) {
		if hasIdleSlots := p.Counts.Running == 1 && p.Counts.Finished > 1; hasIdleSlots && !f.hasNotedWait {
			f.hasNotedWait = true
			a.Note("the search waits for trial 0 before it chooses the objective; naming `metric` in %s avoids that", f.Path)
		}
		return false
	}
	slices.SortStableFunc(printed, func(a, b string) int {
		return strings.Compare(string(sweeps.InferGoal(b)), string(sweeps.InferGoal(a)))
	}) // metrics whose name implies a goal come first
	program := cmp.Or(code.ScriptPath(f.Spec.Task()), f.Spec.Program, "the program")
	f.ObjectiveOpen = likely == nil && p.Counts.Finished < maxTrialsForObjective
	if likely == nil {
		if f.trialsWithoutObjective == 0 {
			a.warnOfNoObjective(f.Path, program, printed, earlierRunHint(ctx, cl, finished))
		}
		f.trialsWithoutObjective = p.Counts.Finished
		return false
	}

	o := sweeps.LikelyObjective(likely)
	// The user's file lacks the flags' values, and may have been edited meanwhile. It changes first, so that editedKeys does not blame the user.
	path := f.Path
	if f.isRecorded { // this command may run in another directory
		path = PathOf(p.Sweep)
	}
	if written, err := os.ReadFile(path); err == nil && spec.HasEmptyMetricKey(written) {
		if err := fileio.Replace(path, spec.WithObjective(written, o)); err != nil {
			a.Warn("cannot write the objective to %s: %s", f.Path, console.ErrorLine(err))
		}
	}
	st, _, err := cl.Edit(ctx, string(p.ID), sweeps.Edit{Source: spec.WithObjective(f.Source, o), File: f.Path, Resumes: true})
	if err != nil {
		a.Warn("cannot make %s the objective: %s", o.Name, console.ErrorLine(err))
		return false
	}
	choice := fmt.Sprintf("chosen from what %s prints (%s)", program, plural.List(printed))
	if len(likely) > 1 {
		choice = fmt.Sprintf("the first of several equally likely metrics that %s prints (%s)", program, strings.Join(likely, ", "))
	}
	a.Note("the objective is to %s %s, %s. To use another one, change `metric` in %s, and repeat `swath run %s`", o.Goal, o.Name, choice, f.Path, shell.Quote(f.Path))
	current, err := ParseRecorded(st)
	if err != nil {
		return false
	}
	current.OutputsRemedy = f.OutputsRemedy
	*f = *current
	return true
}

// warnOfNoObjective says what to do if none of the printed metrics has a name that implies a goal.
func (a *Loader) warnOfNoObjective(file, program string, printed []string, firstHint string) {
	const nameless = "name the objective in %s, as in `metric: {name: loss, goal: minimize}`, and repeat the command, so that swath looks for the number"
	if len(printed) == 0 {
		a.Warn("%s prints no named metric\nhint: %s\nhint: otherwise, "+nameless, program, firstHint, file)
		return
	}
	example := "NAME"
	if i := slices.IndexFunc(printed, func(name string) bool { return sweeps.ClassifyName(name) != sweeps.NamesSetting }); i >= 0 {
		example = printed[i]
	}
	a.Warn("cannot tell the objective: %s prints %s\nhint: %s\nhint: otherwise, choose one with `metric: {name: %s, goal: %s}` in %s. If it is none of them, "+nameless,
		program, plural.List(printed), firstHint, example, cmp.Or(sweeps.InferGoal(example), sweeps.Maximize), file, file)
}

// earlierRunHint is [sweeps.EarlierRunHint] for a trial's recorded output.
func earlierRunHint(ctx context.Context, cl *home.Client, t *sweeps.Trial) string {
	const maxBytes = 4 << 10
	tails := map[string][]byte{}
	_ = cl.Log(ctx, fmt.Sprintf("%s/%d", t.Sweep, t.Index), 0, 0, false, func(piece wire.LogPiece) bool { // without the output, nothing is quoted
		tail := append(tails[piece.Stream], piece.Data...)
		tails[piece.Stream] = tail[max(len(tail)-maxBytes, 0):]
		return true
	})
	return sweeps.EarlierRunHint(t.Index, tails[wire.Stdout], tails[wire.Stderr])
}

// ReadOriginal returns the text of the sweep file, and reports whether it still gives the sweep that was read.
func (f *File) ReadOriginal() (text []byte, unchanged bool) {
	text, err := os.ReadFile(f.Path)
	listed, _, _ := withCommandList(text, f.Path, Options{NoCheck: true}) // after an error, the files differ
	return text, err == nil && bytes.Equal(withInferredDefaults(listed, f.Path, Options{}), f.Source)
}
