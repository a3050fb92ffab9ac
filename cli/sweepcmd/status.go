package sweepcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/query"
	"swath/cli/sweepfile"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/results/apijson"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// statusJSON is the output of `swath status --json` and `swath submit --json`.
type statusJSON struct {
	apijson.Sweep
	WaitReasons []string      `json:"waiting,omitempty"` // what the next trial waits for
	Errors      []string      `json:"errors,omitempty"`  // of the failed trials, each kind once
	Warnings    []app.Message `json:"warnings,omitempty"`
	Notes       []string      `json:"notes,omitempty"` // all remarks of the text form, such as on silent workers or backups
}

func (a *commands) statusCommand() *cobra.Command {
	var source bool
	cmd := &cobra.Command{
		Use:     "status SWEEP",
		Short:   "Show a sweep's progress and its running trials",
		Example: `  swath status quickstart`,
		Args:    app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if source {
				return a.printSweepFile(cmd.Context(), args[0])
			}
			return a.runStatus(cmd.Context(), args[0])
		},
	}
	a.AddJSONFlag(cmd.Flags(), "print one JSON object")
	cmd.Flags().BoolVar(&source, "source", false, "print the sweep file instead, without its secrets")
	cmd.MarkFlagsMutuallyExclusive("json", "source")
	return cmd
}

func (a *commands) printSweepFile(ctx context.Context, sweep string) error {
	cl, st, err := a.Config.ConnectToSweep(ctx, home.ToRead, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	_, err = a.Stdout.Write(spec.HideInFile(st.Source, spec.SecretsOf(st.Sweep, nil)))
	return err
}

// explainIdleSweep explains why a sweep waits, one sentence per string. It returns nil if it does not.
func (a *commands) explainIdleSweep(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) ([]string, error) {
	switch {
	case st.State.Terminal():
		return nil, nil
	case cl.Offline && cl.OverSSH():
		return []string{console.ErrorLine(cl.StoppedError())}, nil
	case cl.Offline && home.ConfiguredScheduler(a.Config.Home) != "":
		return []string{"no coordinator runs in this swath home; `swath up` starts it, collects the results of its jobs, and resumes the sweep"}, nil
	case cl.Offline:
		return []string{fmt.Sprintf("no coordinator runs in this swath home; resume the sweep with `swath resume %s`, or start `swath coordinator` and `swath worker`",
			shell.Quote(st.Name))}, nil
	}
	wait, err := st.ExplainWait(ctx, cl.ExplainNext)
	return wait.Sentences, err
}

func (a *commands) withConnFlags(texts []string) (list []string) {
	for _, text := range texts {
		list = append(list, a.WithConnFlags(text))
	}
	return list
}

func (a *commands) runStatus(ctx context.Context, sweep string) error {
	cl, st, err := a.Config.ConnectToSweep(ctx, home.ToRead, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	summary := a.query.Summarize(ctx, cl, st, "")
	why, err := a.explainIdleSweep(ctx, cl, st)
	if err != nil {
		return err
	}
	file, parseErr := spec.ParseSweep(st.Sweep) // another version of swath may have written it
	warnings := st.AllWarnings.AtLeastLevel(sweeps.LevelWarning)
	if parseErr == nil {
		missing := progress.MissingMetricWarnings(ctx, cl, st, file)
		warnings = append(warnings, missing...)
		if !a.JSON { // the other warnings are rows of the status
			for _, w := range slices.Backward(missing) {
				defer a.PrintWarning("", w)
			}
		}
	}

	if a.JSON {
		status := statusJSON{Sweep: apijson.FromSweep(st), WaitReasons: a.withConnFlags(why), Notes: a.withConnFlags(st.AllWarnings.Notes())}
		status.Errors = progress.FailureLines(ctx, cl, st)
		status.Interrupted = cl.Offline && !st.State.Terminal()
		if parseErr == nil {
			status.Objective = file.Objective.Name
		}
		if summary != nil {
			status.Answer = summary.TruncateForJSON()
		}
		for _, w := range warnings {
			status.Warnings = append(status.Warnings, a.WarningMessage(w))
		}
		return json.NewEncoder(a.Stdout).Encode(status)
	}

	workers, err := cl.Workers(ctx)
	if err != nil {
		return err
	}
	violations := ""
	best := progress.BestTrial{}
	if parseErr == nil {
		best = progress.BestTrialOf(ctx, cl, st.ID, file)
		violations = describeConstraintViolations(ctx, cl, st, file)
	}
	left := describeTimeLeft(ctx, cl, st)
	if st.By == cl.User() {
		st.By = "" // the user knows
	}
	markIfInterrupted(cl, st)
	a.printStatus(st, cl.Offline, workers, left, &best, summary, violations, describeLastAction(ctx, cl, st.ID), why, progress.FailureLines(ctx, cl, st))
	if summary != nil && summary.Answer != "" && summary.Table == nil && finalScores(st, summary) == "" {
		width, _ := console.TerminalWidth(a.Stdout)
		fmt.Fprintln(a.Stdout)
		if err := summary.WriteConfigurations(a.Stdout, nil, width); err != nil {
			return err
		}
	}
	if cl.Offline { // the trials that were running may have ended long ago
		return nil
	}
	return a.printRunningTrials(st, a.sparklines(ctx, cl, st))
}

// finalScores returns the sentence that replaces the summary of a final model; empty for other sweeps.
func finalScores(st *sweeps.SweepStatus, summary *analysis.Conclusion) string {
	if summary == nil || st.Total != 1 {
		return ""
	}
	return summary.FinalScoresSentence()
}

// describeTimeLeft estimates the remaining time of a sweep; empty if there is no estimate.
func describeTimeLeft(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) (left string) {
	if f, err := sweepfile.ParseRecorded(st); err == nil && !cl.Offline { // else another version wrote it
		times := progress.TrialTimesOf(ctx, cl, st.ID)
		times.FetchCurveTimings(ctx, cl, st, f, console.Now())
		if o, ok := times.ETA(st, f, console.Now()); ok {
			left = o.String()
		} else if st.Total < 0 && st.State == sweeps.SweepRunning && times.Trials > 0 {
			left = fmt.Sprintf("unlimited, because run_cap is not set; a trial takes %s", console.FineDuration(times.MeanDuration()))
		}
	}
	return left
}

// describeConstraintViolations describes how many trials violate metric constraints.
func describeConstraintViolations(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) string {
	if len(file.MetricConstraints) == 0 {
		return ""
	}
	q := wire.Question{Sweeps: []string{string(st.ID)}, Where: `state == "finished" and breaks != ""`, GroupBy: "breaks", Agg: "count()"}
	groups, _, err := cl.QueryGroups(ctx, q)
	if err != nil {
		return ""
	}
	d := results.Summary{Counts: st.Counts}
	for _, g := range groups.Groups {
		d.InfeasibleCount += int64(g.Aggregates[0])
		d.Violations = append(d.Violations, results.ViolationCount{Constraint: sweeps.FormatValue(g.By["breaks"]), Trials: int64(g.Aggregates[0])})
	}
	return d.ViolationsSentence()
}

// printStatus prints the status of a sweep. timeLeft is an estimate, and violations counts the trials that violate metric
// constraints. lastAction is the latest audit log entry. waitReasons explain what the next trial waits for, if the sweep waits.
// failures are the errors of failed trials.
func (a *commands) printStatus(
	st *sweeps.SweepStatus, isOffline bool, workers []sweeps.WorkerStatus, timeLeft string, best *progress.BestTrial, summary *analysis.Conclusion,
	violations, lastAction string, waitReasons, failures []string,
) {
	w := tabwriter.NewWriter(a.Stdout, 0, 0, 2, ' ', 0)
	const keyWidth = 14
	width, _ := console.TerminalWidth(a.Stdout)
	width = max(width-keyWidth, 0)
	printRow := func(key, format string, args ...any) {
		for line := range strings.SplitSeq(a.WithConnFlags(sweeps.BreakMessageIntoLines(fmt.Sprintf(format, args...))), "\n") { // a hint has its own line
			for _, part := range tabular.Wrap(tabular.Clean(line), width) {
				fmt.Fprintf(w, "%s\t%s\n", key, part)
				key = ""
			}
		}
	}
	printRows := func(key string, lines []string) {
		for _, line := range lines {
			printRow(key, "%s", line)
			key = ""
		}
	}

	printRow("sweep", "%s (%s)", st.Name, st.ID)
	if isOffline { // the missing coordinator explains all the other rows
		printRows("coordinator", waitReasons)
		waitReasons = nil
	}
	state := string(st.State)
	if st.Reason != "" {
		state += ": " + st.Reason
	}
	printRow("state", "%s", state)
	active := fmt.Sprint(st.Begun, " running")
	if isOffline && st.Counts.Running > 0 { // the records may also lack the start of a trial
		active = fmt.Sprint(st.Counts.Running, " in an unknown state")
	}
	printRow("trials", "%s ended: %d finished%s, %d failed%s, %d cancelled; %s, %d to retry",
		console.EndedOfTotal(st), st.Counts.Finished, summary.DescribeFinerStates(sweeps.TrialFinished),
		st.Counts.Failed, summary.DescribeFinerStates(sweeps.TrialFailed), st.Counts.Cancelled, active, st.Counts.Retrying)
	printRows("failed", failures)
	if st.ReusedTrials > 0 {
		printRow("reused", "%s reused the result of an identical trial of another sweep", console.TrialCount(st.ReusedTrials))
	}
	if st.ExcludedTrials > 0 {
		by := "by constraints or when"
		if len(st.Versions) > 0 {
			by = "by constraints or when, or because they had started before an edit"
		}
		printRow("excluded", "%d configurations, %s", st.ExcludedTrials, by)
	}
	printRow("created", "%s", st.Created.Local().Format(time.DateTime))
	if st.By != "" {
		printRow("submitted by", "%s", st.By)
	}
	if n := len(st.Versions); n > 0 {
		printRow("edited", "%s: version %d of the file applies", st.Versions[n-1].EditedAt.Local().Format(time.DateTime), n+1)
	}
	if !st.Ended.IsZero() {
		printRow("ended", "%s, after %s", st.Ended.Local().Format(time.DateTime), console.Duration(st.Ended.Sub(st.Created)))
	}
	if lastAction != "" {
		printRow("last action", "%s", lastAction)
	}
	if timeLeft != "" {
		printRow("time", "%s", timeLeft)
	}

	hasSeveralWinners := summary != nil && (len(summary.ParetoFront) > 0 || summary.Parts != nil)
	if best.Trial != nil && !st.WithholdsWinner() && !hasSeveralWinners {
		printRow("best", "%s:%s", best, best.FormatParameters())
	}
	if scores := finalScores(st, summary); scores != "" {
		printRow("summary", "%s", scores)
	} else if summary != nil && summary.Answer != "" {
		printRow("summary", "%s", summary.LeadSentence())
		if summary.Table != nil {
			printRows("", summary.Table.Lines(width))
		}
		for _, line := range summary.Lines() {
			printRow(line.Label, "%s", line.Text)
		}
		printRows("note", summary.LastValueWinnerNotes())
		printRows("scores", summary.OtherMetricLines())
		for _, line := range summary.ConstantsLine() {
			printRow("printed", "%s", line.Text)
		}
		printRows("effects", summary.MainEffectSentences())
		if settings := summary.PrintedSettings(); settings != "" {
			printRow("settings", "%s", settings)
		}
	}
	if violations != "" {
		printRow("constraints", "%s", violations)
	}
	if st.ReadFrom != nil {
		printRow("metric", "%s", progress.MetricSourceNote(st.ReadFrom, st.BestLine))
		others := st.ReadFrom.Others
		if summary != nil {
			others = slices.DeleteFunc(slices.Clone(others), func(name string) bool { return !summary.Catalog.Kind(name).IsMeasured() })
		}
		if len(others) > 0 {
			printRow("others", "the script also prints %s", plural.List(others))
		}
	}

	slots := 0
	for _, x := range workers {
		if x.Connected {
			slots += x.Slots
		}
	}
	printRow("workers", "%d, with %s", len(workers), plural.Count(slots, "slot"))
	notes := st.AllWarnings.Notes()
	for _, remark := range st.AllWarnings.WithoutKind(sweeps.WarnAmbiguous) {
		if remark.Kind.Level() >= sweeps.LevelWarning {
			printRow("warning", "%s", remark)
		} else {
			printRow("note", "%s", remark)
		}
	}
	for _, sentence := range waitReasons {
		if !slices.Contains(notes, sentence) {
			printRow("next trial", "%s", sentence)
		}
	}
	_ = w.Flush() // errors are ignored, as for all prints to standard output
}

// printRunningTrials prints a table of the running trials, with the objective and the parameters that vary. sparks has the
// curves of some trials, by index.
func (a *commands) printRunningTrials(st *sweeps.SweepStatus, sparks map[int64]string) error {
	metrics := []string{""}
	var names []string
	if file, err := spec.ParseSweep(st.Sweep); err == nil { // else another version wrote it
		metrics = []string{file.Objective.Name}
		names = results.SweptParams(file)
		for i, goal := range file.ParetoObjectives() {
			metrics = append(metrics[:i], goal.Name) // the goals replace the single objective
		}
	}
	heads := []string{"TRIAL", "ATTEMPT", "WORKER", "STEP"}
	for _, metric := range metrics {
		heads = append(heads, "LAST "+cmp.Or(metric, "METRIC"))
	}
	if len(sparks) > 0 {
		heads = append(heads, "CURVE")
	}
	heads = append(heads, "DURATION", "PARAMETERS")
	firstParam := len(heads) - 1
	heads = append(heads, make([]string, max(0, len(names)-1))...)

	var rows [][]string
	at := console.Now()
	for _, t := range st.Running {
		if t.Started.IsZero() {
			continue // the trial waits on its worker for a slot
		}
		row := app.Cells(t.Index, t.Attempt, t.WorkerName, progress.LastStep(t))
		for _, metric := range metrics {
			value := "-"
			if s, ok := t.Metrics[metric]; ok {
				value = results.FormatSignificant(s.Last, 4)
			}
			row = append(row, value)
		}
		if len(sparks) > 0 {
			row = append(row, cmp.Or(sparks[t.Index], "-"))
		}
		row = append(row, console.Duration(t.Duration(at)))
		for _, name := range names {
			row = append(row, progress.ParamCell(t, name, st.Running))
		}
		if len(names) == 0 {
			row = append(row, formatParams(t.Params))
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return nil
	}
	fmt.Fprintln(a.Stdout)
	table := tabular.Columns(heads, rows)
	table[1].Rank, table[2].Rank = 3, 2 // the attempt and the worker are omitted before the parameters
	for i, name := range names {
		c := &table[firstParam+i]
		c.NeverShorten = c.NeverShorten || progress.IsNumericParam(st.Running, name)
	}
	width, _ := console.TerminalWidth(a.Stdout)
	return tabular.Write(a.Stdout, table, width)
}

// sparklines draws the objective of running trials for a terminal, one line each. Errors are ignored, because the curves
// are optional.
func (a *commands) sparklines(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) map[int64]string {
	file, err := spec.ParseSweep(st.Sweep)
	if _, is := console.TerminalWidth(a.Stdout); !is || err != nil || file.Objective.Name == "" || st.Begun == 0 {
		return nil
	}
	curves := map[int64]string{}
	name := results.CurveName(file.Objective.Name)
	q := wire.Question{Sweeps: []string{string(st.ID)}, Where: `state == "running"`, Sort: "index", Show: "index, " + name, Limit: query.MaxSparklines}
	_, _, _ = cl.QueryColumns(ctx, q, func(n sweeps.TrialNames, b *columns.Batch) error {
		column, err := results.ParseColumns(name, results.FieldsFromNames(n, results.Objectives{}))
		if err != nil {
			return err
		}
		return results.EachRow(results.Objectives{}, b, console.Now(), func(c results.Cursor) bool {
			if curve := column[0].Text(c); curve != "" {
				curves[c.Index] = curve
			}
			return true
		})
	})
	return curves
}

func formatParams(p sweeps.Params) string {
	var names []string
	for _, l := range p.Leaves() {
		names = append(names, l.Path)
	}
	return p.Text(names)
}
