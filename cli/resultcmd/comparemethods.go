package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/shell"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// methodsOptions are the flags of `swath compare` for one sweep.
type methodsOptions struct {
	format, where, metric string
	by                    []string
	long                  bool
}

// removeInvalidSelectors removes the selectors from a table of --by. SWEEP/best knows only the roles in the sweep file.
func (opt methodsOptions) removeInvalidSelectors(table *analysis.PartsTable) {
	if len(opt.by) == 0 {
		return
	}
	for i := range table.Rows {
		table.Rows[i].Selector = nil
	}
}

// methodsJSON is the output of `swath compare SWEEP --json`.
type methodsJSON struct {
	Sweep   string   `json:"sweep"`
	Metric  string   `json:"metric"`
	Summary string   `json:"summary"`
	Caveats []string `json:"caveats"`
	*analysis.PartsTable
}

// summarize returns a sweep with its file, and the summary of the trials that --where selects, separated as --by asks.
func (a *commands) summarize(ctx context.Context, cl *home.Client, sweep string, opt methodsOptions) (*sweeps.SweepStatus, *spec.Spec, *analysis.Conclusion, error) {
	st, found, err := a.query.Query(ctx, cl, sweep, results.Question{Where: opt.where, Sort: "index"}, "", "")
	if err != nil {
		return nil, nil, nil, err
	}
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return nil, nil, nil, err
	}
	if len(opt.by) == 0 {
		return st, file, analysis.ConcludeSweep(st.Name, file, found.Rows), nil
	}
	separated, err := spec.ParseWithSeparate(st.Sweep, opt.by)
	if err != nil {
		return nil, nil, nil, err
	}
	rows := found.Rows
	for _, name := range opt.by {
		rows = a.dropBaselineWithout(name, file, rows)
	}
	summary := analysis.ConcludeSweep(st.Name, separated, rows)
	if summary.Parts == nil {
		return nil, nil, nil, fmt.Errorf("%w: the selected trials of sweep %q do not differ in %s", sweeps.ErrNotFound, st.Name, strings.Join(opt.by, " or "))
	}
	return st, separated, summary, nil
}

// dropBaselineWithout removes the trials of a baseline that lacks a parameter, because they belong to none of its values.
func (a *commands) dropBaselineWithout(name string, file *spec.Spec, rows []results.Row) []results.Row {
	kept := slices.DeleteFunc(rows, func(r results.Row) bool {
		_, has := r.Params.Get(name)
		return !has && file.IsBaseline(r.Params)
	})
	if len(kept) < len(rows) {
		a.Note("note: the baseline's run without a value of %s is left out", name)
	}
	return kept
}

// compareMethods prints the table of a sweep's winners, one for each value of its compared or separate parameters.
func (a *commands) compareMethods(ctx context.Context, sweep string, opt methodsOptions) error {
	format, err := a.tableFormat(opt.format)
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToRead, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, file, summary, err := a.summarize(ctx, cl, sweep, opt)
	if err != nil {
		return err
	}
	a.printResultWarnings(st, "")
	if err := checkComparable(st, file, summary); err != nil {
		return err
	}
	if !st.State.Terminal() {
		a.Warn("sweep %s has not ended, so the comparison may change", st.Name)
	}
	if a.JSON {
		opt.removeInvalidSelectors(summary.Table)
		return a.PrintJSON(methodsJSON{st.Name, summary.Metric, summary.Headline(), append([]string{}, summary.Notes...), summary.Table})
	}
	if format == results.Markdown || format == results.LaTeX {
		summary = summary.WithLabels(file.Labels)
	}
	opt.removeInvalidSelectors(summary.Table)
	width, out := console.SanitizingWriter(a.Stdout)
	if err := summary.Table.Write(out, format, opt.long, width); err != nil {
		return err
	}
	for _, text := range append([]string{summary.Headline()}, summary.Notes...) {
		a.Note("%s", tabular.Clean(text))
	}
	return nil
}

// tableFormat parses the --format of a comparison.
func (a *commands) tableFormat(name string) (results.Format, error) {
	format, err := results.ParseFormat(name)
	if err == nil && a.JSON && format != results.Table {
		err = errors.New("--json cannot be combined with --format\nhint: remove one of them")
	}
	return format, err
}

// checkComparable returns an error if a sweep has nothing to compare.
func checkComparable(st *sweeps.SweepStatus, file *spec.Spec, summary *analysis.Conclusion) error {
	switch {
	case st.HasMixedResults(): // the caller has printed the warnings, which have the cause and the commands
		return fmt.Errorf("%w: the results of sweep %q are not comparable", sweeps.ErrNotFound, st.Name)
	case st.MayBe.WithholdWinner():
		return fmt.Errorf("%w: the objective of sweep %q is ambiguous", sweeps.ErrNotFound, st.Name)
	case summary.Table != nil:
		return nil
	case len(file.Objectives()) != 1:
		return fmt.Errorf("%w: a comparison needs one objective, and sweep %q has %d", sweeps.ErrInvalid, st.Name, len(file.Objectives()))
	case file.GridSize(spec.Compared) == 1 && file.GridSize(spec.Separate) == 1:
		err := fmt.Errorf("%w: sweep %q has no parameter with role: compare, and no second sweep is named", sweeps.ErrInvalid, st.Name)
		listed := slices.DeleteFunc(file.Space.Parameters(), func(p spec.ParameterInfo) bool { return p.Size < 2 || !slices.Contains(summary.VaryingParams, p.Name) })
		if len(listed) == 0 {
			return err
		}
		example := slices.MinFunc(listed, func(a, b spec.ParameterInfo) int { return cmp.Compare(a.Size, b.Size) })
		return fmt.Errorf("%w\nhint: for the best configuration for each value of a parameter, run `swath compare %s --by %s`\n"+
			"hint: to also test their differences, give it the role, as in `swath edit %[2]s --role %[4]s --yes`",
			err, shell.Quote(st.Name), shell.Quote(example.Name), shell.Quote(example.Name+"=compare"))
	}
	return fmt.Errorf("%w: sweep %q has no results of two values to compare", sweeps.ErrNotFound, st.Name)
}
