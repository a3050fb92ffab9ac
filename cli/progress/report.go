package progress

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// pipeWidth is the width of the results if they do not go to a terminal.
const pipeWidth = 80

// unwrappedLine matches the lines that scripts read, or that users search a log for: the winner, errors, and entries for the sweep file.
var unwrappedLine = lazyregexp.New(`^best trial|^  trial \d|file: `)

// printResults prints the results as text. Remarks come first, so that the output ends with the result and the next step.
func (r *reporter) printResults(ctx context.Context, cl *home.Client, end *sweepOutcome) error {
	file := r.f.Spec
	width, onTerminal := console.TerminalWidth(r.a.Stdout)
	opt := analysis.ReportOptions{MaxWidth: cmp.Or(width, pipeWidth), Conclusion: end.summary, ObjectiveCandidates: end.MayBe, Derived: file.IsDerived(file.Objective.Name)}
	opt.HasMixedResults = end.HasMixedResults()
	opt.ErrorsSince = r.errors.since
	opt.WorkerFaults = queryWorkerFaults(ctx, cl, end.Sweep)
	opt.LogsCommand = func(trial int64) string {
		return r.a.WithConnFlags(fmt.Sprintf("`swath logs %s`", shell.Quote(fmt.Sprintf("%s/%d", end.Name, trial))))
	}
	opt.CompareCommand = r.a.WithConnFlags(fmt.Sprintf("`swath compare %s`", shell.Quote(end.Name)))
	if r.hasSeenWholeSweep(end.Sweep) && end.State.Terminal() {
		opt.Duration = console.Duration(end.Sweep.Ended.Sub(end.Created))
	}
	winners := end.ranking(file).SelectWinners("")
	if end.HasMixedResults() {
		winners = nil
	}
	const fewParts = 4 // a longer comparison fills the screen
	hasRoom := len(winners) <= 1 && (end.summary == nil || len(end.summary.Parts) <= fewParts)
	if end.BestLine != nil && hasRoom {
		opt.Output = append(opt.Output, analysis.Line{Label: "printed", Text: end.bestLineExcerpt(file.Objective.Name, width-len(tabular.LabeledLine("", "")))})
		if rule := end.BestLine.Rule; rule != "" {
			opt.Output = append(opt.Output, analysis.Line{Label: "printed", Text: rule})
		}
	}
	opt.Output = append(opt.Output, r.a.DescribeWinnerOutputs(ctx, cl, &end.SweepStatus, file, winners)...)
	if len(winners) == 1 {
		opt.EarlierModel = earlierModelStep(ctx, cl, end.ID, file)
	}
	if text := end.describeUntriedValues(file); text != "" && len(winners) > 0 {
		opt.Output = append(opt.Output, analysis.Line{Label: "untried", Text: r.a.WithConnFlags(text)})
	}
	var text bytes.Buffer
	if err := analysis.Report(&text, end.data, end.rows, opt); err != nil {
		return err
	}

	for _, w := range end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnGPUFault }) {
		delete(r.printedWarnings, warningKey(w)) // the GPU needs repair, and the results show no trace of it
	}
	r.printUrgentAdvice(end.AllWarnings)
	r.printNewWarnings(end.warnings(file).WithoutKind(sweeps.WarnReplacedFiles), "") // that note follows the results
	if end.ReusedTrials > 0 {
		r.a.Note("%s reused the results of identical trials in other sweeps", console.TrialCount(end.ReusedTrials))
	}
	for _, w := range end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnEarlier && len(file.WarmStart) > 0 }) {
		r.a.Note("%s", w.Message())
	}
	notes := []sweeps.WarningKind{sweeps.WarnFinalValue, sweeps.WarnCheckout, sweeps.WarnExtraData, sweeps.WarnGPUSharing}
	for _, w := range end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return slices.Contains(notes, k) }) {
		r.a.Note("note: %s", sweeps.BreakMessageIntoLines(w.String()))
	}
	r.a.Note("")
	lines := strings.Split(r.a.WithConnFlags(text.String()), "\n")
	for i, line := range lines {
		if onTerminal || !unwrappedLine().MatchString(line) {
			lines[i] = console.Wrap(line, opt.MaxWidth)
		}
	}
	if _, err := io.WriteString(r.a.Stdout, strings.Join(lines, "\n")); err != nil {
		return fmt.Errorf("print the results of sweep %s: %w", end.Name, err)
	}
	if end.Reason != "" {
		r.a.Note("%s: %s", end.State, end.Reason)
	}
	lostModels := end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnReplacedModel })
	repeated := end.resultWarnings().WithoutKind(sweeps.WarnMixedResults) // the results have just said that
	for _, w := range slices.Concat(lostModels, repeated) {               // they may have been printed hours ago
		text := w.Message()
		if w.Kind == sweeps.WarnTiedObjectives { // the next step does not give its hint
			text = w.String()
		}
		r.a.Warn("%s", text)
	}
	for _, w := range end.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnReplacedFiles }) {
		r.a.PrintWarning("", w)
	}
	if step := end.nextStep(file, r.slotsFlag()); step != "" {
		r.a.Note("%s", tabular.LabeledLine("next", step))
	}
	return nil
}

var printedNumber = lazyregexp.New(`-?\d*\.?\d+(?:[eE][-+]?\d+)?`)

// bestLineExcerpt returns the part of the best trial's printed line that fits into a width, if that part has its result. A width below 1 is no limit.
func (e *sweepOutcome) bestLineExcerpt(objective string, width int) string {
	line := e.BestLine.Line
	i := slices.IndexFunc(e.rows, func(r results.Row) bool { return r.Index == e.BestLine.Trial })
	if width < 1 || i < 0 || tabular.Width(line) <= width {
		return line
	}
	for _, at := range slices.Backward(printedNumber().FindAllStringIndex(line, -1)) {
		if value, _ := strconv.ParseFloat(line[at[0]:at[1]], 64); value != e.rows[i].Best[objective] { // the pattern matches only numbers
			continue
		}
		head := line[:at[1]]
		for tabular.Width(head) > width-2 && strings.Contains(head, " ") {
			_, rest, _ := strings.Cut(head, " ")
			head = "…" + rest
		}
		if at[1] < len(line) {
			head += " …"
		}
		return head
	}
	return line
}

// ranking returns the ranking of the sweep's trials.
func (e *sweepOutcome) ranking(file *spec.Spec) analysis.Ranking {
	if e.summary != nil {
		return e.summary.Ranking()
	}
	ranking, err := analysis.RankDataset(e.data, 0) // a baseline runs first
	if err != nil {
		return analysis.Rank(file, e.rows)
	}
	return ranking
}

// suggestedRankingCheck returns the check that the ranking needs, or nil.
func (e *sweepOutcome) suggestedRankingCheck(file *spec.Spec) *analysis.SeedCheck {
	if !e.canExtend(file) || e.Code.SeedCannotVary {
		return nil
	}
	return e.ranking(file).SuggestSeedCheck()
}

// canExtend reports whether swath extend would accept the best trials. It refuses if a part of the grid has not run.
func (e *sweepOutcome) canExtend(file *spec.Spec) bool {
	plan, err := file.Plan()
	return e.State == sweeps.SweepFinished && !e.WithholdsWinner() && err == nil && !plan.DisplacesPlannedTrial(e.Next)
}

// describeUntriedValues names the values of the user's own line if no trial has them, because they may beat the winner.
func (e *sweepOutcome) describeUntriedValues(file *spec.Spec) string {
	var trials []sweeps.Params
	for _, r := range e.rows {
		trials = append(trials, r.Params)
	}
	values := shell.Quote(file.UntriedLineValues(trials)...)
	switch {
	case values == "":
		return ""
	case !e.canExtend(file):
		return "your line has " + values
	}
	return fmt.Sprintf("your line has %s; try that with `swath extend %s --best 1 %[1]s`", values, shell.Quote(e.Name))
}

// allFailuresReplaced reports whether the search has replaced every failed trial, so that there is nothing to rerun.
func (e *sweepOutcome) allFailuresReplaced(file *spec.Spec) bool {
	if !file.ReplacesTransientFailures() {
		return false
	}
	trials := make([]*sweeps.Trial, len(e.rows))
	for i, r := range e.rows {
		trials[i] = &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: r.Index}, State: r.State, Params: r.Params, Outcome: r.Outcome(),
		}
	}
	replaced := spec.ReplacedFailures(trials)
	return !slices.ContainsFunc(e.rows, func(r results.Row) bool { return r.State == sweeps.TrialFailed && !replaced[r.Index] })
}

// resultWarnings returns the warnings that put the results in question, except those that follow from the user's own choices.
func (e *sweepOutcome) resultWarnings() sweeps.Warnings {
	return Warnings(&e.SweepStatus).AtLeastLevel(sweeps.LevelResults).WithoutKind(sweeps.WarnContinued).WithoutKind(sweeps.WarnBetterEarlier)
}

// firstWarningFix returns the remedy for the first of resultWarnings, which matters more than adding trials; empty for none.
// A tie of objectives needs no remedy if swath's choice is right, and the check of the ranking may resolve it.
func (e *sweepOutcome) firstWarningFix() string {
	for _, w := range e.resultWarnings().WithoutKind(sweeps.WarnTiedObjectives) {
		if strings.Contains(w.Fix, "\n") {
			return fmt.Sprintf("follow the hints of that warning, which `swath status %s` repeats", shell.Quote(e.Name))
		} else if w.Fix != "" {
			return w.Fix
		}
	}
	return ""
}

// hasOnlyBaselineFailed reports whether trials have failed, and all of them ran the baseline.
func (e *sweepOutcome) hasOnlyBaselineFailed(file *spec.Spec) bool {
	failed := slices.DeleteFunc(slices.Clone(e.rows), func(r results.Row) bool { return r.State != sweeps.TrialFailed })
	return len(failed) > 0 && !slices.ContainsFunc(failed, func(r results.Row) bool { return !file.IsBaseline(r.Params) })
}

// slotsFlag repeats the user's --slots if the sweep measures time, because further trials are comparable only with the same value.
func (r *reporter) slotsFlag() string {
	if !r.a.Config.SlotsGiven || r.a.Config.Coordinator != "" || !r.f.Spec.IsMeasured(sweeps.MeasuredDuration) {
		return ""
	}
	return fmt.Sprintf(" --slots %d", r.a.Config.Slots)
}

// nextStep returns the most useful thing to do next; empty if there is none. slotsFlag is for the commands that run trials.
func (e *sweepOutcome) nextStep(file *spec.Spec, slotsFlag string) string {
	name := shell.Quote(e.Name)
	canRunTrials := file.Trainer != spec.ImportedTrainer
	hasFailures := slices.ContainsFunc(e.rows, func(r results.Row) bool {
		refused := r.Attempts == 0 && len(file.ComputedResources()) > 0 // a rerun would make the same request
		return r.State == sweeps.TrialFailed && !refused
	})
	preempted := slices.ContainsFunc(e.rows, func(r results.Row) bool { return r.State == sweeps.TrialFailed && r.Class == sweeps.ClassPreempted })
	canRunAgain := (e.File == "-" || sweepfile.PathOf(e.Sweep) != "") && file.Task().SavedFunctionDir() == ""
	check := e.suggestedRankingCheck(file)
	mostSucceeded := 2*e.Counts.Finished > int64(len(e.rows))
	checkComesFirst := check != nil && mostSucceeded && len(results.Failures(e.rows, e.commandStart)) == 0
	mayLackValue := !preempted && file.OmittedByBaseline() != nil && e.hasOnlyBaselineFailed(file)
	switch {
	case e.State == sweeps.SweepRunning:
		return "" // the note on the interruption has the step
	case e.HasMixedResults() && e.AllWarnings.Has(sweeps.WarnUsersModel): // each answer needs a line of its own
		return e.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnUsersModel })[0].Fix
	case e.HasMixedResults() && (e.State.Terminal() || e.AllWarnings.HasModelTrouble()):
		var fixes []string
		for _, w := range e.AllWarnings.AboutMix() {
			fixes = append(fixes, w.Fix)
		}
		return strings.ReplaceAll(strings.Join(fixes, "; "), "\n", "; ")
	case file.OutOfTime(e.Sweep):
		return "to continue the sweep, " + file.DescribeTimeLimitRaise(e.Sweep)
	case e.PausedForObjective && file.AwaitsObjective():
		return "" // the reason of the pause has the step
	case canRunTrials && e.State == sweeps.SweepPaused && len(e.missingMetrics) > 0:
		return fmt.Sprintf("correct the sweep file and run it again, or continue as it is with `swath resume %s`", name)
	case canRunTrials && e.State == sweeps.SweepPaused:
		return fmt.Sprintf("continue with `swath resume %s`", name)
	case canRunTrials && hasFailures && !preempted && e.Counts.Finished == 0 && canRunAgain:
		return "after fixing the script or the sweep file, run the file again" // unlike a rerun, that uses the edits
	case canRunTrials && e.firstWarningFix() != "":
		return e.firstWarningFix()
	case canRunTrials && mayLackValue && !checkComesFirst:
		return fmt.Sprintf("the baseline passes no %s; if the script needs a value, add it to `baseline` in the sweep file, or remove that key",
			strings.Join(file.OmittedByBaseline(), " or "))
	case canRunTrials && hasFailures && !checkComesFirst && !e.allFailuresReplaced(file):
		return fmt.Sprintf("after fixing the cause, run `swath rerun %s%s --failed`", name, slotsFlag)
	case len(e.rows) == 0:
		return ""
	case check != nil:
		subject := "the ranking"
		if check.Baseline {
			subject += " and the baseline"
		}
		return fmt.Sprintf("`swath extend %s --best %d --seeds %d%s` checks %s (%s)", name, check.Best, check.Seeds, slotsFlag, subject, console.TrialCount(int64(check.Trials)))
	case file.ParetoObjectives() != nil && len(e.missingMetrics) == 0:
		return fmt.Sprintf("list the whole front with `swath results %s --pareto`", name)
	}
	return fmt.Sprintf("explore the results with `swath ui %s`", name)
}
