package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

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
	long                  bool
}

// methodsJSON is the output of `swath compare SWEEP --json`.
type methodsJSON struct {
	Sweep   string   `json:"sweep"`
	Metric  string   `json:"metric"`
	Summary string   `json:"summary"`
	Caveats []string `json:"caveats"`
	*analysis.PartsTable
}

// summarize returns a sweep with its file, and the summary of the trials that match a filter.
func (a *commands) summarize(ctx context.Context, cl *home.Client, sweep, where string) (*sweeps.SweepStatus, *spec.Spec, *analysis.Conclusion, error) {
	st, found, err := a.query.Query(ctx, cl, sweep, results.Question{Where: where, Sort: "index"}, "", "")
	if err != nil {
		return nil, nil, nil, err
	}
	file, err := spec.Parse(st.Source, st.File)
	if err != nil {
		return nil, nil, nil, err
	}
	return st, file, analysis.Conclude(file, found.Rows), nil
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
	st, file, summary, err := a.summarize(ctx, cl, sweep, opt.where)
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
		return a.PrintJSON(methodsJSON{st.Name, summary.Metric, summary.Headline(), append([]string{}, summary.Notes...), summary.Table})
	}
	if format == results.Markdown || format == results.LaTeX {
		summary = summary.WithLabels(file.Labels)
	}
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
		return fmt.Errorf("%w\nhint: give a parameter the role, as in `swath edit %s --role %s --yes`", err, shell.Quote(st.Name), shell.Quote(example.Name+"=compare"))
	}
	return fmt.Errorf("%w: sweep %q has no results of two values to compare", sweeps.ErrNotFound, st.Name)
}
