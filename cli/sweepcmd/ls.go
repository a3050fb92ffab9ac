package sweepcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/results"
	"swath/results/analysis"
	"swath/results/apijson"
	"swath/sweeps"
)

// lsOptions are the flags of `swath ls`.
type lsOptions struct {
	filter sweepFilter
}

func (a *commands) lsCommand() *cobra.Command {
	var opt lsOptions
	cmd := &cobra.Command{
		Use:   "ls [SWEEP...]",
		Short: "List sweeps",
		Long: `List sweeps. BEST is the result of the winning configuration: its mean over seeds and folds, as in the summary.
PROJECT is the end of the sweep's working directory, and VARIED lists its hyperparameters. CHANGED names the files,
config keys, data and parameters that differ from the previous sweep of that directory; swath compare shows how.`,
		Example: `  swath ls
  swath ls 'vit-*' --state running
  swath ls --project .`,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.filter.names = args
			return a.listSweeps(cmd.Context(), opt)
		},
	}
	cmd.Flags().StringSliceVar(&opt.filter.states, "state", nil, "list only sweeps in these states, such as running,paused")
	cmd.Flags().StringVar(&opt.filter.by, "by", "", "list only the sweeps of this `user`")
	cmd.Flags().StringVar(&opt.filter.project, "project", "", "list only the sweeps in or below this `directory`, or of the project with this name")
	a.AddJSONFlag(cmd.Flags(), "print each sweep as a line of JSON")
	return cmd
}

// sweepFilter says which sweeps are listed. What is empty selects all.
type sweepFilter struct {
	names, states []string // the names may be patterns
	by, project   string
}

func (f sweepFilter) matches(st *sweeps.SweepStatus) bool {
	return (len(f.names) == 0 || query.MatchesName(f.names, st)) &&
		(len(f.states) == 0 || slices.Contains(f.states, string(st.State))) && (f.by == "" || f.by == st.By) &&
		(f.project == "" || inProject(st.WorkDir, f.project))
}

// inProject reports whether a working directory is in or below a directory, or ends with a project's name.
func inProject(dir, project string) bool {
	const slash = string(filepath.Separator)
	if abs, err := filepath.Abs(project); err == nil && strings.HasPrefix(dir+slash, strings.TrimSuffix(abs, slash)+slash) {
		return true
	}
	return strings.HasSuffix(dir, slash+filepath.Clean(project))
}

// projectName returns the shortest end of a sweep's working directory that no other directory in the list has.
func projectName(dir string, list []*sweeps.SweepStatus) string {
	for i := len(dir) - 2; i > 0; i-- {
		shared := func(s *sweeps.SweepStatus) bool { return s.WorkDir != dir && strings.HasSuffix(s.WorkDir, dir[i:]) }
		if dir[i] == filepath.Separator && !slices.ContainsFunc(list, shared) {
			return dir[i+1:]
		}
	}
	return cmp.Or(dir, "-")
}

func (a *commands) listSweeps(ctx context.Context, opt lsOptions) error {
	for _, state := range opt.filter.states {
		if _, err := sweeps.ParseSweepState(state); err != nil {
			return err
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if errors.Is(err, sweeps.ErrUnavailable) && a.Config.IsFirstUse() {
		a.Note("no sweeps yet\nhint: try `swath run @quickstart`")
		return nil
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	list, err := cl.SweepsWithDiskUsage(ctx)
	if err != nil {
		return err
	}
	for _, note := range cl.PruneBackupsOfRemovedSweeps(ctx, list) {
		a.PrintWarning("", note)
	}
	a.query.NoteOmittedLocalSweeps(ctx, cl, opt.filter.matches)

	all := slices.Clone(list)
	list = slices.DeleteFunc(list, func(st *sweeps.SweepStatus) bool { return !opt.filter.matches(st) })
	if a.JSON {
		return app.PrintJSONLines(a.App, list, apijson.FromSweep)
	}
	if len(all) > 0 && len(list) == 0 {
		a.Note("none of the %d sweeps matches", len(all))
		return nil
	}
	if len(list) == 0 && a.query.UsesTokenLogin(cl) {
		a.Note("no sweeps yet at the coordinator %s", cl.Addr)
		return nil
	}
	if len(list) == 0 {
		a.Note("no sweeps yet\nhint: try `swath run @quickstart`")
		return nil
	}
	for _, st := range list {
		markIfInterrupted(cl, st)
	}

	heads, rows := sweepTable(list, cl.User())
	heads = append(slices.Insert(heads, bestColumn, "BEST"), "PROJECT", "VARIED", "AGE", "CHANGED")
	history := linkToPreviousSweeps(ctx, cl, all)
	width, _ := console.TerminalWidth(a.Stdout)
	var wg sync.WaitGroup
	for i, st := range list {
		wg.Go(func() {
			best := "-"
			varied := "-"
			changed := ""
			if i < maxDetailedSweeps {
				best = a.formatWinnerValue(ctx, cl, history[st.ID])
				varied = history[st.ID].describeVariedParams(width)
				changed = history[st.ID].describeChanges(width)
			}
			rows[i] = append(slices.Insert(rows[i], bestColumn, best), projectName(st.WorkDir, all), varied, formatAge(console.Now().Sub(st.Created)), changed)
		})
	}
	wg.Wait()

	for _, head := range []string{"RUNNING", "FAILED"} { // on a terminal, zeros would take the room of the changes
		at := slices.Index(heads, head)
		if width > 0 && !slices.ContainsFunc(rows, func(row []string) bool { return row[at] != "0" }) {
			heads = slices.Delete(heads, at, at+1)
			for i := range rows {
				rows[i] = slices.Delete(rows[i], at, at+1)
			}
		}
	}
	optional := []string{"VARIED", "RUNNING", "DISK"}
	if !slices.ContainsFunc(list, func(st *sweeps.SweepStatus) bool { return st.WorkDir != list[0].WorkDir }) {
		optional = append(optional, "PROJECT")
	}
	return a.PrintTable(heads, rows, optional...)
}

const (
	bestColumn        = 4
	maxDetailedSweeps = 30 // only this many sweeps have their best value, hyperparameters and changes in the list: each takes three requests
)

// formatAge formats how long ago a sweep was created.
func formatAge(d time.Duration) string {
	switch hours := int(d.Hours()); {
	case hours < 1:
		return "<1h"
	case hours < 48:
		return fmt.Sprintf("%dh", hours)
	default:
		return fmt.Sprintf("%dd", hours/24)
	}
}

// formatWinnerValue returns the objective's name and the result of the sweep's winner, as its summary states it.
func (a *commands) formatWinnerValue(ctx context.Context, cl *home.Client, listed *listedSweep) string {
	st, file := listed.file()
	if file == nil || st.Counts.Finished == 0 {
		return "-"
	}
	if st.WithholdsWinner() || file.ParetoObjectives() != nil { // it has no single winner
		return "-"
	}
	found, err := a.query.QueryWithStatus(ctx, cl, st, results.Question{Sort: "index", Shortlist: true}, "", "")
	if err != nil {
		return "-"
	}
	winner := analysis.Rank(file, found.Rows).Winner()
	switch {
	case winner.Configuration == nil:
		return "-"
	case !winner.Feasible:
		return "infeasible"
	}
	return file.Objective.Name + " " + results.FormatSignificant(float64(winner.Score.Value), 4)
}

// markIfInterrupted marks a running sweep as interrupted if no process works on it.
func markIfInterrupted(cl *home.Client, st *sweeps.SweepStatus) {
	if cl.Offline && st.State == sweeps.SweepRunning {
		st.State = "interrupted"
	}
}

// sweepTable returns the list of sweeps as a table. If somebody else than the user submitted one, the table says who
// submitted each.
func sweepTable(list []*sweeps.SweepStatus, user string) (heads []string, rows [][]string) {
	heads = []string{"NAME", "ID", "STATE", "TRIALS", "RUNNING", "FAILED", "DISK", "CREATED"}
	shared := slices.ContainsFunc(list, func(s *sweeps.SweepStatus) bool { return s.By != "" && s.By != user })
	if shared {
		heads = append(heads, "BY")
	}
	for _, s := range list {
		row := app.Cells(s.Name, s.ID, s.State, console.EndedOfTotal(s), s.Begun, s.Counts.Failed, console.ByteSize(s.Disk), s.Created.Local().Format(time.DateTime))
		if shared {
			row = append(row, cmp.Or(s.By, "-"))
		}
		rows = append(rows, row)
	}
	return heads, rows
}
