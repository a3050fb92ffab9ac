package progress

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// tableRows is the maximum number of trials in the final table.
const tableRows = 20

// report prints the results as text. Remarks come first, so that the output ends with the result and the next steps.
func (r *reporter) report(ctx context.Context, cl *home.Client, end *ending) error {
	file := r.f.Spec
	width, height, onTerminal := console.TerminalSize(r.a.Stdout)
	opt := analysis.ReportOptions{Limit: tableRows, MaxWidth: width, Answer: end.summary, MayBe: end.MayBe, Derived: file.IsDerived(file.Objective.Name), SeedHint: end.worthRepeating(file) > 0}
	if end.Created.After(r.a.Began) && end.State.Terminal() { // an older sweep may have been idle for days
		opt.Took = console.Duration(end.Sweep.Ended.Sub(end.Created))
	}
	for _, line := range r.a.DescribeOutput(ctx, cl, end.Sweep, file, end.ranking(file).Winners()) {
		opt.Output = append(opt.Output, r.a.WithConnFlags(line))
	}
	var text bytes.Buffer
	if err := analysis.Report(&text, end.data, end.rows, opt); err != nil {
		return err
	}

	warnings := end.warnings(file)
	r.warn(warnings)
	r.a.suggestWarm(ctx, cl, end.ID, r.f)
	if end.Reused > 0 {
		r.a.Note("%s reused the results of identical trials in other sweeps", console.TrialCount(end.Reused))
	}
	for _, w := range end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnEarlier && len(file.WarmStart) > 0 }) {
		r.a.Note("%s", w.Message())
	}
	r.a.Note("")
	if _, err := r.a.Stdout.Write(text.Bytes()); err != nil {
		return fmt.Errorf("print the results of sweep %s: %w", end.Name, err)
	}
	const closingLines = 6
	if onTerminal && bytes.Count(text.Bytes(), []byte("\n"))+closingLines > height { // the table has pushed the warnings off the screen
		r.warned = nil
		r.warn(warnings)
	}
	if end.Reason != "" {
		r.a.Note("%s: %s", end.State, end.Reason)
	}
	if file.OutOfTime(end.Sweep) {
		r.a.Note("hint: to continue the sweep, raise `time_limit` or --time-limit")
	}
	if best := end.worthRepeating(file); best > 0 {
		r.a.Note("hint: to check the ranking with more seeds, run `swath extend %s --best %d --seeds 5`", command.Quoted(end.Name), best)
	}
	if next := end.nextSteps(file); len(next) > 0 {
		r.a.Note("next: `swath %s`", strings.Join(next, "`, `swath "))
	}
	return nil
}

// ranking returns the ranking of the sweep's trials.
func (e *ending) ranking(file *spec.Spec) analysis.Ranking {
	if e.summary != nil {
		return e.summary.Ranking()
	}
	ranking, err := analysis.RankDataset(e.data)
	if err != nil {
		return analysis.Rank(file, e.rows)
	}
	return ranking
}

// worthRepeating returns how many of the best trials are worth repeating with more seeds. It is 0 if the sweep has no ranking, or
// already has repeats.
func (e *ending) worthRepeating(file *spec.Spec) int {
	// Trials of multi-fidelity methods continue each other, and imported trials cannot run.
	plain := !slices.Contains([]spec.Method{spec.ASHA, spec.Hyperband, spec.PBT}, file.Method) && file.Trainer != spec.Imported
	if !plain || e.State != sweeps.SweepFinished || len(e.MayBe) > 0 || file.Front() != nil || e.ranking(file).Summary(e.rows).Alike {
		return 0
	}
	if !file.CanSet("seed") {
		return 0 // swath extend would refuse, because the script cannot get a seed
	}
	for _, name := range results.Varying(file) {
		if file.RoleOf(name).Role != spec.Tune {
			return 0
		}
	}
	seen := map[string]bool{}
	for i := range e.rows {
		if _, ok := e.rows[i].Contends(file.Objective.Name); ok {
			key := e.rows[i].Params.Setting()
			if seen[key] {
				return 0
			}
			seen[key] = true
		}
	}
	if len(seen) < 2 {
		return 0
	}
	return min(len(seen), 3)
}

// allReplaced reports whether the search has replaced every failed trial, so that there is nothing to rerun.
func (e *ending) allReplaced(file *spec.Spec) bool {
	if !file.Replaces() {
		return false
	}
	trials := make([]*sweeps.Trial, len(e.rows))
	for i, r := range e.rows {
		trials[i] = &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: r.Index}, State: r.State, Params: r.Params, Outcome: sweeps.Outcome{Class: r.Class, Message: r.Error},
		}
	}
	replaced := spec.Replaced(trials)
	return !slices.ContainsFunc(e.rows, func(r results.Row) bool { return r.State == sweeps.TrialFailed && !replaced[r.Index] })
}

// nextSteps returns up to three commands, without the word swath, the most urgent first.
func (e *ending) nextSteps(file *spec.Spec) (steps []string) {
	name := command.Quoted(e.Name)
	failed := slices.IndexFunc(e.rows, func(r results.Row) bool { return r.State == sweeps.TrialFailed })
	if failed >= 0 {
		steps = append(steps, "logs "+command.Quoted(fmt.Sprintf("%s/%d", e.Name, e.rows[failed].Index)))
	}
	switch {
	case file.Trainer == spec.Imported:
	case e.State == sweeps.SweepPaused:
		steps = append(steps, "resume "+name)
	case failed >= 0 && !e.allReplaced(file):
		steps = append(steps, "rerun "+name+" --failed")
	}
	if file.Front() != nil || len(e.rows) > tableRows { // the table does not have all trials
		steps = append(steps, "results "+name)
	}
	if len(e.rows) > 0 {
		steps = append(steps, "ui "+name)
	}
	if !e.noValue && results.Metric(file.Objective, e.rows) != "" {
		if len(steps) == 1 {
			steps = append(steps, "plot "+name)
		}
		steps = append(steps, "report "+name+" -o report.html")
	}
	return steps[:min(len(steps), 3)]
}
