package query

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// SweepSet is the set of sweeps that a query covers.
type SweepSet struct {
	Sweeps []*sweeps.SweepStatus
	Files  []*spec.Spec
}

// FindSweeps finds sweeps by name or id, or by patterns of names.
func (a *Runner) FindSweeps(ctx context.Context, cl *home.Client, names []string) (*SweepSet, error) {
	list, err := SweepsNamed(ctx, cl, names)
	if err != nil {
		return nil, err
	}
	set := &SweepSet{Sweeps: list}
	for _, st := range list {
		file, err := spec.ParseSweep(st.Sweep)
		if err != nil {
			return nil, err
		}
		file.Name = st.Name // a table finds the file of a row by its sweep's name, which --name may have changed
		set.Files = append(set.Files, file)
	}
	return set, nil
}

// SweepsNamed returns the sweeps with these names, ids or patterns of names, each once.
func SweepsNamed(ctx context.Context, cl *home.Client, names []string) (list []*sweeps.SweepStatus, err error) {
	known := map[sweeps.SweepID]bool{}
	for _, name := range names {
		ids := []string{name}
		if IsPattern(name) {
			found, err := SweepsMatching(ctx, cl, name)
			if err != nil {
				return nil, err
			}
			ids = nil
			for _, st := range found {
				ids = append(ids, string(st.ID))
			}
		}
		for _, id := range ids {
			st, err := cl.Sweep(ctx, id)
			if err != nil {
				return nil, err
			}
			if !known[st.ID] {
				known[st.ID] = true
				list = append(list, st)
			}
		}
	}
	return list, nil
}

// SweepsMatching returns the sweeps whose names match a pattern, the oldest first. There is at least one.
func SweepsMatching(ctx context.Context, cl *home.Client, pattern string) (found []*sweeps.SweepStatus, err error) {
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return nil, err
	}
	for _, st := range slices.Backward(all) {
		match, err := path.Match(pattern, st.Name)
		if err != nil {
			return nil, fmt.Errorf("%q is not a valid pattern: %w", pattern, err)
		}
		if match {
			found = append(found, st)
		}
	}
	if found == nil {
		return nil, fmt.Errorf("%w: no sweep matches %s\nhint: list the sweeps with `swath ls`", sweeps.ErrNotFound, pattern)
	}
	return found, nil
}

// IsPattern reports whether an argument is a pattern of names.
func IsPattern(name string) bool { return strings.ContainsAny(name, "*?[") }

// String names the sweeps.
func (s *SweepSet) String() string {
	names := make([]string, len(s.Sweeps))
	for i, st := range s.Sweeps {
		names[i] = st.Name
	}
	return strings.Join(names, ", ")
}

// Objective returns the name of the metric that the sweeps optimize, or "" if they have several.
func (s *SweepSet) Objective() string { return results.ObjectiveOf(s.Files...).Name }

// Question converts q into the question that is sent to the coordinator.
func (s *SweepSet) Question(q results.Question, show string) wire.Question {
	out := wire.Question{Where: q.Where, Sort: q.Sort, Limit: q.Limit, Show: show, GroupBy: q.GroupBy, Agg: q.Agg, Pareto: q.Pareto, Shortlist: q.Shortlist, ErrorsByKind: q.ErrorsByKind}
	for _, st := range s.Sweeps {
		out.Sweeps = append(out.Sweeps, string(st.ID))
	}
	return out
}

// ReturnsAtMost reports whether a query returns no more than maxTrials trials. A limit of 0 means all trials.
func (s *SweepSet) ReturnsAtMost(limit, maxTrials int) bool {
	begun := int64(0)
	for _, st := range s.Sweeps {
		begun += st.DispatchedTrials
	}
	return (limit > 0 && limit <= maxTrials) || begun <= int64(maxTrials)
}

// PrintRows prints the trials that match a query.
func (a *Runner) PrintRows(ctx context.Context, cl *home.Client, q results.Question, w *RowWriter) error {
	question := w.sweeps.Question(q, w.requestedColumns())
	w.question = q.Where + " " + q.Sort
	question.AllMetrics, question.DifferentConfig = w.AllMetrics, w.DifferentConfig
	names, hints, err := cl.QueryColumns(ctx, question, func(n sweeps.TrialNames, b *columns.Batch) error {
		if err := w.initColumns(results.FieldsFromNames(n, results.ObjectivesOf(w.sweeps.Files...))); err != nil {
			return err
		}
		return w.writeBatch(b, console.Now())
	})
	if errors.Is(err, sweeps.ErrInvalid) && w.Curve != "" { // no trial has the metric
		w.Curve = ""
		return a.PrintRows(ctx, cl, q, w)
	}
	if err == nil {
		err = w.initColumns(results.FieldsFromNames(names, results.ObjectivesOf(w.sweeps.Files...)))
	}
	if err != nil {
		return err
	}
	return w.closeWithHints(hints)
}

// TrialsOf returns an iterator over the trial records of a sweep.
func TrialsOf(ctx context.Context, cl *home.Client, id sweeps.SweepID) results.Trials {
	return func(fn func(*sweeps.Trial) bool) error { return cl.Trials(ctx, string(id), fn) }
}

// Query runs a query on the trials of a sweep, and also returns the sweep's status. If x names a column, its values are
// added to the trials' parameters. If metric names a value such as loss.at(best), it is added to their metrics.
func (a *Runner) Query(ctx context.Context, cl *home.Client, sweep string, q results.Question, x, metric string) (*sweeps.SweepStatus, *results.Answer, error) {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return nil, nil, err
	}
	found, err := a.QueryWithStatus(ctx, cl, st, q, x, metric)
	return st, found, err
}

// QueryWithStatus is [Runner.Query] for a caller that has the sweep's status, for which the coordinator would run all its checks again.
func (a *Runner) QueryWithStatus(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, q results.Question, x, metric string) (*results.Answer, error) {
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return nil, err
	}
	found := &results.Answer{Objective: file.Objective}
	objectives := results.ObjectivesOf(file)
	at := console.Now()
	show := x
	if metric != "" {
		show += "," + results.ViewName(metric)
	}
	set := SweepSet{[]*sweeps.SweepStatus{st}, []*spec.Spec{file}}
	names, hints, err := cl.QueryColumns(ctx, set.Question(q, "*, code, "+show), func(n sweeps.TrialNames, b *columns.Batch) error {
		list, err := results.ParseColumns("index, "+show, results.FieldsFromNames(n, objectives))
		if err != nil {
			return err
		}
		return results.EachRow(objectives, b, at, func(c results.Cursor) bool {
			row := c.Row()
			extra := list[1:] // the columns of x, then that of metric
			for i, column := range extra {
				param, isParam := column.ParamName()
				switch v := column.ParamValue(c); {
				case v == nil, isParam && strings.HasSuffix(param, "."+x): // the row has it under its full name
				case metric != "" && i == len(extra)-1:
					row.Metrics = maps.Clone(row.Metrics)
					row.Metrics[metric], _ = v.(float64)
				default:
					row.Params[x] = v
				}
			}
			found.Rows = append(found.Rows, row)
			return true
		})
	})
	found.Fields = results.FieldsFromNames(names, objectives)
	found.Hints = hints
	return found, err
}

// QueryMetric is like [Runner.Query] for a metric that a user has named: a listed one, an unlisted one, or a value such as loss.at(best).
// An unknown metric is no error; it is missing from the answer's fields.
func (a *Runner) QueryMetric(ctx context.Context, cl *home.Client, sweep string, q results.Question, x, metric string) (*sweeps.SweepStatus, *results.Answer, error) {
	if results.IsMetricView(metric) {
		return a.Query(ctx, cl, sweep, q, x, metric)
	}
	st, found, err := a.Query(ctx, cl, sweep, q, x, "")
	if err == nil && metric != "" && !sweeps.IsUsage(metric) && !slices.Contains(found.Fields.Metrics(), metric) {
		more, err := a.QueryWithStatus(ctx, cl, st, q, x, metric)
		if err == nil {
			return st, more, nil
		}
	}
	return st, found, err
}

// MatchesName reports whether one of some names, ids or patterns means a sweep.
func MatchesName(names []string, st *sweeps.SweepStatus) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		match, _ := path.Match(name, st.Name) // a name that is no valid pattern may still be equal
		return match || name == st.Name || name == string(st.ID)
	})
}

// UsesTokenLogin reports whether a client has its coordinator from the last login with a token.
func (a *Runner) UsesTokenLogin(cl *home.Client) bool {
	return cl.Addr != "" && cl.Addr == a.Config.TokenLoginAddress() && a.Config.Coordinator == ""
}

// NoteOmittedLocalSweeps names the matching sweeps of this machine if a command uses the coordinator of a token login. swath run still trains
// locally after such a login, so its sweeps would seem to be lost.
func (a *Runner) NoteOmittedLocalSweeps(ctx context.Context, cl *home.Client, matches func(*sweeps.SweepStatus) bool) {
	if !a.UsesTokenLogin(cl) {
		return
	}
	local, err := a.Config.ConnectToHome(ctx, home.ToRead)
	if local == nil || err != nil {
		return // the command does not depend on the home
	}
	defer local.Close()
	own, _ := local.Sweeps(ctx) // likewise
	shown, _ := cl.Sweeps(ctx)  // a restored home has the same sweeps
	var names []string
	for _, st := range own {
		if matches(st) && !slices.ContainsFunc(shown, func(other *sweeps.SweepStatus) bool { return other.ID == st.ID }) {
			names = append(names, st.Name)
		}
	}
	if names != nil {
		a.Note("note: these sweeps are on this machine, so they are left out: %s\nhint: to see them, add --home %s", plural.List(names), shell.Quote(a.Config.Home))
	}
}
