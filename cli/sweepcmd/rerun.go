package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/results/apijson"
	"swath/sweeps"
)

// rerunOptions are the flags of `swath rerun`.
type rerunOptions struct {
	failed bool
	fresh  bool
	where  string
}

func (a *commands) rerunCommand() *cobra.Command {
	var opt rerunOptions
	cmd := &cobra.Command{
		Use:         "rerun SWEEP (--failed | --where EXPR) | rerun SWEEP/INDEX...",
		Short:       "Run failed or selected trials again",
		Annotations: app.LongLivedAnnotation,
		Long: `Run trials again, with their full number of retries. In a cancelled sweep, trials that never started count as
cancelled. A trial given as SWEEP/INDEX or SWEEP/FIRST-LAST runs again even if it finished, and its old model
and artifacts are kept under replaced/ among its artifacts. An unfinished trial resumes from its latest
checkpoint. To run all remaining trials of a cancelled sweep, use swath resume.

The trials run your current code. To reproduce a result with its own code, use swath explain --code.

If no coordinator is running, this process runs the sweep to its end, like swath run. The flags for slots, resources, disk
and the dashboard apply only in that case.`,
		Example: `  swath rerun quickstart --failed
  swath rerun quickstart --where 'class == "oom" and embed_dim == 64'
  swath rerun quickstart/3 quickstart/7`,
		Args: app.AtLeastOneArg("a sweep or trials"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.rerunTrials(cmd.Context(), args, opt) },
	}
	cmd.Flags().BoolVar(&opt.failed, "failed", false, "rerun the failed trials")
	cmd.Flags().StringVar(&opt.where, "where", "", "rerun the failed and cancelled trials that match this `filter`")
	cmd.Flags().BoolVar(&opt.fresh, "fresh", false, "discard the trials' checkpoints, and train from the beginning")
	a.local.AddFlags(cmd.Flags())
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print events as JSON lines")
	return cmd
}

// rerunTrials runs the selected trials again.
func (a *commands) rerunTrials(ctx context.Context, args []string, opt rerunOptions) error {
	sweep, indices, err := a.parseTrialArgs(ctx, "rerun", args)
	if err != nil {
		return err
	}
	selections := 0
	for _, isGiven := range []bool{len(indices) > 0, opt.failed, opt.where != ""} {
		if isGiven {
			selections++
		}
	}
	if selections != 1 {
		return errors.New("rerun needs exactly one selection of trials\nhint: pass either --failed or --where EXPR, or list trials as SWEEP/INDEX")
	}
	return a.local.ApplyAndRun(ctx, sweep, a.JSON, func(ctx context.Context, cl *home.Client) (*sweeps.SweepStatus, error) {
		return a.rerun(ctx, cl, sweep, opt.where, sweeps.Rerun{Failed: opt.failed, Indices: indices, Finished: len(indices) > 0, Fresh: opt.fresh})
	})
}

// parseTrialArgs parses the arguments of a command: one sweep, or several trials of one sweep as SWEEP/INDEX or SWEEP/best.
func (a *commands) parseTrialArgs(ctx context.Context, commandName string, args []string) (sweep string, indices []int64, err error) {
	return a.resolveTrials(ctx, commandName, args, false)
}

// resolveTrials is parseTrialArgs. With needsModel, another seed stands in for SWEEP/best if its model is gone.
func (a *commands) resolveTrials(ctx context.Context, commandName string, args []string, needsModel bool) (sweep string, indices []int64, err error) {
	for i, arg := range args {
		name, index, named := strings.Cut(arg, "/")
		if !named && len(args) == 1 {
			return arg, nil, nil
		}
		if all := parseIndexRange(index); all != nil && (i == 0 || name == sweep) {
			sweep = name
			indices = append(indices, all...)
			continue
		}
		n, err := strconv.ParseInt(index, 10, 64)
		_, isBest := sweeps.ParseBestTrialName(index)
		isMalformed := err != nil && !isBest
		isOfOtherSweep := i > 0 && name != sweep
		if isMalformed || n < 0 || isOfOtherSweep {
			return "", nil, fmt.Errorf("%s cannot select trials by %q\nhint: list trials of one sweep, as SWEEP/INDEX, SWEEP/FIRST-LAST or SWEEP/best", commandName, strings.Join(args, " "))
		}
		if isBest {
			if n, err = a.trialIndex(ctx, arg, needsModel); err != nil {
				return "", nil, err
			}
		}
		sweep = name
		indices = append(indices, n)
	}
	return sweep, indices, nil
}

// parseIndexRange returns the indices of a text such as 3-7; nil if it is no such range.
func parseIndexRange(text string) (indices []int64) {
	const maxLength = 10_000_000
	from, to, _ := strings.Cut(text, "-")
	first, errFirst := strconv.ParseInt(from, 10, 64)
	last, errLast := strconv.ParseInt(to, 10, 64)
	if errFirst != nil || errLast != nil || last < first || last-first > maxLength {
		return nil
	}
	for i := range last - first + 1 {
		indices = append(indices, first+i)
	}
	return indices
}

// parseTrialArgsWithIDs is parseTrialArgs for commands that take only trials, and can therefore also accept trial IDs.
func (a *commands) parseTrialArgsWithIDs(ctx context.Context, commandName string, args []string) (sweep string, indices []int64, err error) {
	names := make([]string, len(args))
	for i, arg := range args {
		if names[i], err = a.resolveTrialID(ctx, arg); err != nil {
			return "", nil, err
		}
	}
	return a.parseTrialArgs(ctx, commandName, names)
}

// resolveTrialID converts a trial ID, or a prefix of one, to SWEEP/INDEX. It returns other names of trials and sweeps unchanged.
func (a *commands) resolveTrialID(ctx context.Context, arg string) (string, error) {
	if strings.Contains(arg, "/") {
		return arg, nil
	}
	cl, err := a.Config.Connect(ctx, home.ToRead, arg)
	if err != nil {
		return "", err
	}
	defer cl.Close()
	if _, err := cl.Sweep(ctx, arg); err == nil { // a short sweep name may also be the prefix of an ID
		return arg, nil
	}
	t, st, err := cl.FindTrialAndSweep(ctx, arg)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s/%d", st.Name, t.Index), nil
}

// trialIndex asks the coordinator for the index of a trial.
func (a *commands) trialIndex(ctx context.Context, trial string, needsModel bool) (int64, error) {
	cl, err := a.Config.Connect(ctx, home.ToRead, trial)
	if err != nil {
		return 0, err
	}
	defer cl.Close()
	t, _, err := cl.FindTrialAndSweep(ctx, trial)
	if err != nil {
		return 0, err
	}
	if needsModel {
		if t, err = progress.FindModel(ctx, a.App, cl, t); err != nil {
			return 0, err
		}
	}
	return t.Index, nil
}

func (a *commands) rerun(ctx context.Context, cl *home.Client, sweep, where string, request sweeps.Rerun) (*sweeps.SweepStatus, error) {
	before, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return nil, err
	}
	if where != "" {
		if request.Indices, err = a.matchingTrialIndices(ctx, cl, sweep, where, mayRerun); err != nil {
			return nil, err
		}
		request.Unstarted = before.Closed && matchesUnstartedTrials(before, where)
	}
	if err := a.files.RefreshSnapshot(ctx, cl, before); err != nil {
		return nil, err
	}
	resuming, err := resumingTrials(ctx, cl, before, request)
	if err != nil {
		return nil, err
	}
	if request.Failed {
		if _, err := a.local.ReportReplacedTrials(ctx, cl, before); err != nil {
			return nil, err
		}
	}

	keptBefore := replacedArtifactDirs(ctx, cl, before, request)
	st, n, err := cl.Rerun(ctx, sweep, request)
	if err != nil {
		return nil, err
	}
	if n > 0 || !st.State.Terminal() {
		a.local.ReportTimeLimitRestart(before)
	}

	rest := ""
	if request.Unstarted {
		rest = ", and the trials that never started will start"
	}
	err = a.printResult(sweepEvent{"rerun", apijson.FromSweep(st), n}, "%s of %s will run again%s", console.TrialCount(n), st.Name, rest)
	a.printReplacedFiles(st, keptBefore, replacedArtifactDirs(ctx, cl, before, request))
	a.printResumePoints(before, resuming)
	if st.State == sweeps.SweepPaused && n > 0 {
		a.Note("%s is paused, so the trials wait\nhint: to start them, run `swath resume %s`", st.Name, st.Name)
	} else if before.Closed && !request.Unstarted && len(unstartedTrials(before, 1)) > 0 {
		a.Note("%s also has trials that never started\nhint: to start them, run `swath resume %s`", st.Name, st.Name)
	}
	return st, err
}

// matchingTrialIndices returns the indices of the trials that match an expression, and for which include is true.
func (a *commands) matchingTrialIndices(ctx context.Context, cl *home.Client, sweep, where string, include func(results.Row) bool) ([]int64, error) {
	_, found, err := a.query.Query(ctx, cl, sweep, results.Question{Where: where}, "", "")
	if err != nil {
		return nil, err
	}
	a.query.PrintHints(found.Hints)
	var indices []int64
	for _, r := range found.Rows {
		if include(r) {
			indices = append(indices, r.Index)
		}
	}
	return indices, nil
}

func mayRerun(r results.Row) bool {
	return r.State == sweeps.TrialFailed || r.State == sweeps.TrialCancelled
}

// unstartedTrials returns the first trials that had not begun when their sweep was cancelled, as cancelled trials.
func unstartedTrials(st *sweeps.SweepStatus, maxTrials int) (list []*sweeps.Trial) {
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return nil
	}
	if limit := f.Plan.RunCap(); limit > 0 {
		maxTrials = int(min(int64(maxTrials), limit-st.DispatchedTrials))
	}
	for i, looked := f.Plan.NextCandidateIndex(st.Next), 0; i < f.Plan.Size() && len(list) < maxTrials && looked < 100*maxTrials; i, looked = f.Plan.NextCandidateIndex(i+1), looked+1 {
		if p, err := f.Plan.At(i); err == nil {
			list = append(list, &sweeps.Trial{
				TrialKey: sweeps.TrialKey{Sweep: st.ID, Index: i}, ID: p.ID, Params: p.Params,
				State: sweeps.TrialCancelled, Outcome: sweeps.Outcome{Class: sweeps.ClassCancelled},
			})
		}
	}
	return list
}

// matchesUnstartedTrials reports whether an expression matches the trials that had not begun when their sweep was cancelled. It
// checks the first thousand.
func matchesUnstartedTrials(st *sweeps.SweepStatus, where string) bool {
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return false
	}
	list := unstartedTrials(st, 1000)
	found, err := results.Question{Where: where}.Ask(f.Spec, results.TrialsOf(list), console.Now())
	return err == nil && len(list) > 0 && len(found.Rows) == len(list)
}
