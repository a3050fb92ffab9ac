package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/results/tabular"
	"swath/sweeps"
)

// figureKinds are the kinds of figures, as plot takes them.
var figureKinds = []string{"curves", "scatter", "configurations", "front", "heatmap", "histogram", "parallel", "importance", "sensitivity", "tuning", "images"}

// figureOptions are the flags of plot that are for figures of a named kind.
type figureOptions struct {
	kind, out, y, by, band string
	width, images          string
	title, xlabel, ylabel  string
	font                   float64
}

// figureStyle is how a figure is drawn.
type figureStyle struct {
	page   plot.Page
	format string // of the file
	spread figures.Spread
}

// outputFigure draws a figure on the terminal, or into the file that the user named.
func (a *commands) outputFigure(sweep string, f figures.Figure, d figures.Data, opt plotOptions, style figureStyle) error {
	f, ok := f.WithAxisLabels(opt.xlabel, opt.ylabel)
	if !ok {
		return fmt.Errorf("the %s figure has no axes to label\nhint: remove --xlabel and --ylabel", opt.kind)
	}
	if opt.out == "" {
		return a.drawOnTerminal(sweep, f.Drawing, d.Metric, opt)
	}
	var b strings.Builder
	hasContent, err := plot.Write(&b, f, style.format, style.page)
	switch {
	case err != nil:
		return err
	case !hasContent && opt.kind == "images":
		return fmt.Errorf("%s was not written, because these trials have no images\nhint: list their files with `swath artifacts %s`", opt.out, sweep)
	case !hasContent && opt.kind == "importance" && len(d.VaryingParams()) == 0:
		return errNothingVaries(sweep, "")
	case !hasContent && opt.kind == "importance":
		return fmt.Errorf("%s was not written, because too few trials of %s have a value of %s yet to be compared", opt.out, sweep, d.Metric)
	case !hasContent:
		return fmt.Errorf("%s was not written, because none of the selected trials of %s has a value of %s yet", opt.out, sweep, d.Metric)
	}
	if err := os.WriteFile(opt.out, []byte(b.String()), 0o644); err != nil { //nolint:gosec // a figure is for others to read
		return fmt.Errorf("%s: cannot write the figure: %w", opt.out, console.WithoutPath(err))
	}
	if opt.trial != "" {
		f.Caption = opt.trial + ": " + f.Caption
	}
	a.Note("%s: %s", opt.out, f.Caption)
	return a.printIfJSON(writtenFileJSON{Path: opt.out, Caption: f.Caption})
}

// buildFigure makes the figure of the kind, with parameters that the user did not name chosen by their
// importance.
func (a *commands) buildFigure(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, d figures.Data, opt plotOptions) (figures.Figure, error) {
	by := app.SplitList(opt.by)
	params := results.ParamsOf(d.Rows)
	for i := range by {
		by[i] = sweeps.FullName(by[i], params)
	}
	opt.x, opt.y = sweeps.FullName(opt.x, params), sweeps.FullName(opt.y, params)
	if err := d.CheckParams(slices.DeleteFunc(append([]string{opt.x, opt.y}, by...), func(s string) bool { return s == "" })...); err != nil {
		return figures.Figure{}, err
	}

	// An axis that the user has left open takes the most important of the unused parameters, which removes it from this list.
	unused := slices.DeleteFunc(d.ParamsByImportance(), func(name string) bool { return name == opt.x || name == opt.y })
	takeAxis := func(chosen string) string {
		if chosen == "" && len(unused) > 0 {
			chosen, unused = unused[0], unused[1:]
		}
		return chosen
	}
	noteOmittedTrials := func(shown ...string) {
		if _, note := results.LatestTrials(d.File, d.Rows, shown...); note != "" && opt.out == "" { // a terminal shows no caption
			a.Note("note: %s.", note)
		}
	}
	scatter := func() (figures.Figure, error) {
		if len(unused) == 2 && len(by) == 0 && d.CanColorBy(unused[0]) { // the figure shows both, and names suit colors better than an axis
			slices.SortStableFunc(unused, func(a, b string) int { return cmp.Compare(d.NonNumericValueCount(a), d.NonNumericValueCount(b)) })
		}
		x := takeAxis(opt.x)
		if x == "" {
			return figures.Figure{}, errNothingVaries(st.Name, "\nhint: choose a parameter with --x")
		}
		if len(by) == 0 && len(unused) == 1 {
			by = unused
		}
		colorBy := ""
		if len(by) > 0 {
			colorBy = by[0]
		}
		noteOmittedTrials(x, colorBy)
		return d.Scatter(x, colorBy), nil
	}

	switch opt.kind {
	case "scatter":
		return scatter()
	case "heatmap":
		x := takeAxis(opt.x)
		y := takeAxis(opt.y)
		if y == "" {
			return figures.Figure{}, fmt.Errorf("%w: a heat map needs two parameters that differ between the trials of sweep %q\nhint: choose them with --x and --y", sweeps.ErrInvalid, st.Name)
		}
		noteOmittedTrials(x, y)
		return d.HeatMap(x, y), nil
	case "configurations":
		if len(by) == 0 && len(d.VaryingParams()) == 0 {
			return figures.Figure{}, errNothingVaries(st.Name, "")
		}
		return d.ConfigurationMeans(by), nil
	case "sensitivity", "tuning":
		return methodFigure(st.Name, d, opt)
	case "front":
		return d.ParetoFront()
	case "histogram":
		return d.Histogram(), nil
	case "parallel":
		if len(d.VaryingParams()) == 0 {
			return figures.Figure{}, fmt.Errorf("%w: a parallel plot needs a parameter that differs between the trials of sweep %q", sweeps.ErrInvalid, st.Name)
		}
		return d.ParallelCoordinates(), nil
	case "importance":
		return d.Importance(), nil
	case "images":
		return a.imagesFigure(ctx, cl, st, d, by, opt)
	default: // curves, or no kind
		if opt.x != "" {
			return scatter()
		}
		f, err := d.Curves(by, a.curveReader(ctx, cl, st, d.Metric))
		if opt.kind == "" && len(unused) > 0 && hasOneValuePerTrial(f, d.Rows) {
			return scatter()
		}
		return f, err
	}
}

// defaultImageLimit is the number of configurations whose images fit on a page.
const defaultImageLimit = 12

// imagesFigure shows the images whose names match the user's patterns; by default the first series of images.
func (a *commands) imagesFigure(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, d figures.Data, by []string, opt plotOptions) (figures.Figure, error) {
	files, err := matchingArtifacts(ctx, cl, st, d.Rows, app.SplitList(opt.images))
	if err != nil {
		return figures.Figure{}, err
	}
	albums := figures.Albums(files)
	if len(albums) == 0 {
		return figures.Figure{Drawing: plot.Images{}}, nil
	}
	var others []string
	for _, other := range albums[1:] {
		others = append(others, "--images '"+tabular.Clean(other.Name)+"'")
	}
	if len(others) > 0 {
		a.Note("hint: to draw other images, pass %s", strings.Join(others, " or "))
	}
	return d.Images(albums[0], figures.ImageSelection{By: by, Limit: cmp.Or(opt.limit, defaultImageLimit)}, artifactReader(ctx, cl))
}

func errNothingVaries(sweep, remedy string) error {
	return fmt.Errorf("%w: no parameter differs between the trials of sweep %q%s", sweeps.ErrInvalid, sweep, remedy)
}

// curveReader reads the points of trials.
func (a *commands) curveReader(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, metric string) func([]*results.Row) (map[int64][]plot.Point, error) {
	return func(trials []*results.Row) (map[int64][]plot.Point, error) {
		points := make(map[int64][]plot.Point, len(trials))
		add := func(piece wire.SeriesPiece) bool {
			if list, wanted := points[piece.Index]; wanted {
				for _, p := range piece.Points {
					list = append(list, plot.Point{X: float64(p.Step), Y: p.Value})
				}
				points[piece.Index] = list
			}
			return true
		}
		indices := make([]int64, len(trials))
		for i, r := range trials {
			points[r.Index] = nil
			indices[i] = r.Index
		}
		// Reading in order of index is faster. A request stays below the size limit of a message, and it is no error if only some of the
		// trials have the metric.
		const maxPerRequest = 100_000
		slices.Sort(indices)
		var missing error
		found := false
		for batch := range slices.Chunk(indices, maxPerRequest) {
			switch err := cl.Curves(ctx, string(st.ID), metric, batch, 0, add); {
			case errors.Is(err, sweeps.ErrNotFound):
				missing = err
			case err != nil:
				return nil, err
			default:
				found = true
			}
		}
		if found {
			return points, nil
		}
		return points, missing
	}
}

// parseStyle reads how the figure is to be drawn.
func (opt plotOptions) parseStyle() (figureStyle, error) {
	s := figureStyle{page: plot.Column, format: strings.ToLower(strings.TrimPrefix(filepath.Ext(opt.out), "."))}
	if opt.limit < 0 {
		return s, fmt.Errorf("--limit must be 0 or more, not %d", opt.limit)
	}
	if opt.kind != "" && !slices.Contains(figureKinds, opt.kind) {
		return s, fmt.Errorf("unknown figure %q\nhint: choose one of %s", opt.kind, strings.Join(figureKinds, ", "))
	}
	s.page.Title = opt.title
	var err error
	if s.page.Width, err = parseWidthInPoints(opt.width); err != nil {
		return s, fmt.Errorf("--width %s: %w", tabular.Clean(opt.width), err)
	}
	s.page.Font = opt.font
	if !(opt.font >= 4 && opt.font <= 40) {
		return s, fmt.Errorf("--font must be a size from 4 to 40 points, not %v", opt.font)
	}
	if opt.out != "" && !slices.Contains(plot.Formats(), s.format) {
		return s, fmt.Errorf("-o %s has no supported extension\nhint: use one of .%s", opt.out, strings.Join(plot.Formats(), ", ."))
	}
	if s.spread, err = figures.ParseSpread(opt.band); err != nil {
		return s, fmt.Errorf("--band: %w", err)
	}
	return s, nil
}

// namedWidths are the names of usual widths, in points.
var namedWidths = map[string]float64{"column": plot.Column.Width, "page": 6.9 * 72}

// parseWidthInPoints reads a length with its unit, in points.
func parseWidthInPoints(s string) (float64, error) {
	if w, named := namedWidths[s]; named {
		return w, nil
	}
	wrong := fmt.Errorf("must be column, page, or a length from 1in to 40in such as 8.5cm, 85mm, 3.3in or 240pt")
	for unit, points := range map[string]float64{"cm": 72 / 2.54, "mm": 7.2 / 2.54, "in": 72, "pt": 1} {
		if number, is := strings.CutSuffix(s, unit); is {
			n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
			n *= points
			if err != nil || math.IsNaN(n) || n < 72 || n > 40*72 {
				return 0, wrong
			}
			return n, nil
		}
	}
	return 0, wrong
}
