package figures_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// data are finished trials whose loss is what of says of their parameters.
func data(t *testing.T, file string, of func(p sweeps.Params) float64) figures.Data {
	t.Helper()
	s, plan, err := spec.Read([]byte("name: test\ntrainer: fake\nmethod: grid\nmetric: {name: loss, goal: minimize}\n"+file), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	d := figures.Data{File: s, Metric: "loss", Spread: figures.Deviation}
	for i := range plan.Count().Trials {
		planned, err := plan.At(i)
		if err != nil {
			t.Fatal(err)
		}
		trial := &sweeps.Trial{ID: planned.ID, Params: planned.Params, State: sweeps.TrialFinished, Attempt: 1}
		trial.Index = i
		trial.Metrics = map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: of(planned.Params)})}
		d.Rows = append(d.Rows, results.FromTrial(trial, results.ObjectivesOf(s), time.Time{}))
	}
	return d
}

var about = cmpopts.EquateApprox(0, 1e-9)

const grid = "repeat: 3\nparameters: {lr: {values: [0.001, 0.01, 0.1]}, opt: {values: [adam, sgd]}, twice: {expr: lr * 2}, same: {value: 7}}\n"

func lossOf(p sweeps.Params) float64 {
	lr := p["lr"].(float64)
	if p["opt"] == "sgd" {
		return lr + 1
	}
	return lr
}

func TestVaryingParams(t *testing.T) {
	d := data(t, grid, lossOf)
	if diff := cmp.Diff([]string{"lr", "opt"}, d.VaryingParams()); diff != "" {
		t.Errorf("the seed, constants and what is computed do not count (-want +got):\n%s", diff)
	}
	if err := d.CheckParams("lr", "learning"); err == nil || !strings.Contains(err.Error(), `"learning"`) {
		t.Errorf("an unknown parameter: %v", err)
	}
}

// A curve is the mean of the settings, of which each is the mean of its seeds. Trials that ended early or diverged would cut it short, so they are
// left out.
func TestCurves(t *testing.T) {
	d := data(t, grid, lossOf)
	f, err := d.Curves([]string{"opt"}, func(trials []*results.Row) (map[int64][]plot.Point, error) {
		points := map[int64][]plot.Point{}
		for i, r := range trials {
			points[r.Index] = []plot.Point{{X: 1, Y: float64(i%3 + i/3%3)}, {X: 2, Y: 5}, {X: 3, Y: 6}}
			switch i {
			case 3:
				points[r.Index] = points[r.Index][:2]
			case 13:
				points[r.Index][2].Y = math.NaN()
			}
		}
		return points, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	chart := f.Drawing.(plot.Figure)
	if len(chart.Series) != 2 || chart.Series[0].Label != "adam" || chart.Series[1].Label != "sgd" {
		t.Fatalf("want a curve for each value of opt: %+v", chart.Series)
	}
	if diff := cmp.Diff([]plot.Point{{X: 1, Y: 6.5 / 3}, {X: 2, Y: 5}, {X: 3, Y: 6}}, chart.Series[0].Points, about); diff != "" {
		t.Errorf("adam (-want +got):\n%s", diff)
	}
	sd := math.Sqrt(3.25 / 3) // of 1, 2.5 and 3
	if diff := cmp.Diff([]plot.Span{{X: 1, Low: 6.5/3 - sd, High: 6.5/3 + sd}, {X: 2, Low: 5, High: 5}, {X: 3, Low: 6, High: 6}}, chart.Series[0].Spread, about); diff != "" {
		t.Errorf("band (-want +got):\n%s", diff)
	}
	if len(chart.Series[1].Points) != 3 || !strings.Contains(f.Caption, "mean of 3 configurations") || !strings.Contains(f.Caption, "leaves out 2 trials that diverged") {
		t.Errorf("sgd has %v; caption %q", chart.Series[1].Points, f.Caption)
	}
}

// Lines that are means of more trials than others are not said to be of as many.
func TestCaptionCountsTheTrialsOfEachLine(t *testing.T) {
	d := data(t, grid, lossOf)
	f, err := d.Curves(nil, func(trials []*results.Row) (map[int64][]plot.Point, error) {
		points := map[int64][]plot.Point{}
		for _, r := range trials {
			points[r.Index] = []plot.Point{{X: 1, Y: 1}, {X: 2, Y: 5}}
		}
		points[trials[0].Index] = points[trials[0].Index][:1]
		return points, nil
	})
	if err != nil || !strings.Contains(f.Caption, "mean of 2 to 3 trials") {
		t.Errorf("caption %q, %v", f.Caption, err)
	}
}

// The same trials count at each step of a mean. One that was stopped early, however late, counts only if all were.
func TestMeansDoNotJumpWhereTrialsEnd(t *testing.T) {
	points := map[int64][]plot.Point{}
	row := func(index int64, steps int, class sweeps.Class) *results.Row {
		for step := range steps {
			points[index] = append(points[index], plot.Point{X: float64(step), Y: float64(index)})
		}
		return &results.Row{Index: index, State: sweeps.TrialFinished, Class: class, Params: sweeps.Params{"seed": index}}
	}
	whole, stopped, late := row(1, 100, sweeps.ClassOK), row(50, 10, sweeps.ClassStopped), row(90, 99, sweeps.ClassStopped)
	for _, c := range []struct {
		rows        []*results.Row
		trials      int
		mean        float64
		steps, left int
	}{
		{[]*results.Row{whole, stopped, late}, 1, 1, 100, 2},
		{[]*results.Row{whole, row(3, 98, sweeps.ClassOK), stopped}, 2, 2, 98, 1},
		{[]*results.Row{late, row(70, 95, sweeps.ClassStopped), stopped}, 2, 80, 95, 1},
	} {
		m := figures.Deviation.Mean(new(spec.Spec).Configurations(), c.rows, points)
		if m.Trials != c.trials || m.OmittedTrials != c.left || len(m.Points) != c.steps || slices.ContainsFunc(m.Points, func(p plot.Point) bool { return p.Y != c.mean }) {
			t.Errorf("the mean of %d trials without %d has %d steps: %v; want %+v", m.Trials, m.OmittedTrials, len(m.Points), m.Points[0], c)
		}
	}
}

// A legend names what tells the lines apart, and the caption the rest.
func TestLegendOfManyParameters(t *testing.T) {
	d := data(t, "parameters: {a: {values: [1, 2]}, b: {values: [1, 2]}, c: {values: [1, 2]}, d: {values: [1, 2]}, e: {min: 1, max: 3}}",
		func(p sweeps.Params) float64 { return float64(100*p["a"].(int64) + p["b"].(int64) + 10*p["e"].(int64)) })
	read := func(trials []*results.Row) (map[int64][]plot.Point, error) {
		points := map[int64][]plot.Point{}
		for _, r := range trials {
			points[r.Index] = []plot.Point{{X: 1, Y: 1}, {X: 2, Y: 2}}
		}
		return points, nil
	}
	for _, c := range []struct {
		by              []string
		legend, caption string
	}{
		{nil, "b, c, d", ". Each has a=1, e=1."},
		{[]string{"a", "b", "c", "d"}, "a, b, c, d", ""},
	} {
		f, err := d.Curves(c.by, read)
		if err != nil {
			t.Fatal(err)
		}
		chart, labels := f.Drawing.(plot.Figure), map[string]bool{}
		for _, s := range chart.Series {
			if !s.Background {
				labels[s.Label] = true
			}
		}
		if chart.Legend != c.legend || !strings.HasSuffix(f.Caption, c.caption) || len(labels) < 5 {
			t.Errorf("by %v: legend %q with %v, caption %q; want %q and %q", c.by, chart.Legend, labels, f.Caption, c.legend, c.caption)
		}
	}
	for i := range d.Rows { // as a random search has them
		d.Rows[i].Params["a"], d.Rows[i].Params["e"] = float64(i)/7, int64(i)
	}
	f, err := d.Curves(nil, read)
	if err != nil {
		t.Fatal(err)
	}
	if chart := f.Drawing.(plot.Figure); strings.Contains(chart.Legend, ",") || !strings.Contains(f.Caption, ". They also differ in ") {
		t.Errorf("one parameter tells the lines apart; legend %q, caption %q", chart.Legend, f.Caption)
	}
}

// A figure is about the parameter that explains most of the metric, also where each trial has another value of it. What has no
// trial that finished has no place in the legend.
func TestWhatAFigureIsAbout(t *testing.T) {
	d := data(t, "parameters: {width: {values: [16, 64]}, rate: {min: 1, max: 12}}", func(p sweeps.Params) float64 {
		off := float64(p["rate"].(int64)) - 7
		return off * off
	})
	if diff := cmp.Diff([]string{"rate", "width"}, d.ParamsByImportance()); diff != "" {
		t.Errorf("the most important parameter comes first (-want +got):\n%s", diff)
	}
	for i := range d.Rows {
		if d.Rows[i].Params["width"] == int64(16) {
			d.Rows[i].State = sweeps.TrialFailed
		}
	}
	for _, s := range d.Scatter("rate", "width").Drawing.(plot.Figure).Series {
		if s.Label == "16" {
			t.Error("the legend names a width of which there is no dot")
		}
	}
}

// More seeds for one setting move no mean of another parameter.
func TestExtraSeedsMoveNoMean(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [1, 2]}, opt: {values: [adam, sgd]}, width: {values: [8, 64]}}\n", func(p sweeps.Params) float64 { return float64(p["width"].(int64)) })
	best := d.Rows[len(d.Rows)-1]
	for seed := range int64(4) {
		more := best
		more.Params = maps.Clone(best.Params)
		more.Params["seed"] = seed
		d.Rows = append(d.Rows, more)
	}
	for _, list := range d.HeatMap("lr", "opt").Drawing.(plot.HeatMap).Values {
		for _, mean := range list {
			if mean != 36 {
				t.Errorf("a cell of the heat map is %v, want 36", mean)
			}
		}
	}
	for _, s := range d.Scatter("lr", "").Drawing.(plot.Figure).Series {
		if s.Line && (len(s.Points) != 2 || s.Points[0].Y != 36 || s.Points[1].Y != 36) {
			t.Errorf("the means over lr are %v, want 36", s.Points)
		}
	}
}

// A trial that was stopped early has another mark than one that finished, and counts in no mean.
func TestStoppedTrialsAreMarked(t *testing.T) {
	d := data(t, grid, lossOf)
	first := d.Scatter("lr", "").Drawing.(plot.Figure)
	d.Rows[0].Class = sweeps.ClassStopped
	d.Rows[1].Metrics["loss"] = math.NaN()
	f := d.Scatter("lr", "")
	marks := map[plot.Mark]int{}
	for _, s := range f.Drawing.(plot.Figure).Series {
		if !s.Line {
			marks[s.Mark] += len(s.Points)
		}
	}
	if marks[plot.Ring] != 1 || marks[plot.Cross] != 1 || marks[plot.Full] != len(d.Rows)-2 || len(first.Series) != 2 {
		t.Errorf("%d trials have the marks %v", len(d.Rows), marks)
	}
	if !strings.Contains(f.Caption, "was stopped early (1 trial). A cross marks a trial that diverged (1 trial)") {
		t.Errorf("the caption is %q", f.Caption)
	}
	if got := d.HeatMap("lr", "opt").Caption; !strings.Contains(got, "leaves out 1 trial stopped early") {
		t.Errorf("the caption of the heat map is %q", got)
	}
}

// A figure of trials as they are has also those that failed.
func TestDotsAndTrials(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [0.001, 0.01, 12.5]}}", func(p sweeps.Params) float64 { return 2 / p["lr"].(float64) })
	d.Rows[1].State = sweeps.TrialFailed
	for i, name := range []any{"adam", nil, "sgd"} {
		d.Rows[i].Params["opt"] = name
	}
	dots := func(at ...plot.Point) []plot.Series { return []plot.Series{{Points: at}} }
	for x, want := range map[string]plot.Figure{
		"lr":  {X: plot.Axis{Label: "lr", Log: true, KeepsNonPositive: true}, Series: dots(plot.Point{X: 0.001, Y: 2000}, plot.Point{X: 0.01, Y: 200}, plot.Point{X: 12.5, Y: 0.16})},
		"opt": {X: plot.Axis{Label: "opt", Names: []string{"adam", "sgd", "–"}}, Series: dots(plot.Point{X: 0, Y: 2000}, plot.Point{X: 2, Y: 200}, plot.Point{X: 1, Y: 0.16})},
	} {
		want.Y = plot.Axis{Label: "best.loss", Log: true}
		got, lacking := d.TrialScatter(x)
		if diff := cmp.Diff(want, got); diff != "" || lacking != 3-len(want.Series[0].Points) {
			t.Errorf("against %s: %d lacking (-want +got):\n%s", x, lacking, diff)
		}
	}
	d.Rows = d.Rows[:1]
	points := []plot.Point{{X: 1, Y: 5000}, {X: 2, Y: math.NaN()}, {X: 3, Y: 0.5}}
	got, err := d.TrialCurves(func([]*results.Row) (map[int64][]plot.Point, error) { return map[int64][]plot.Point{0: points}, nil })
	want := plot.Figure{X: plot.Axis{Label: "step", IntegerTicks: true}, Y: plot.Axis{Label: "loss", Log: true}, Series: []plot.Series{{Label: "trial 0", Line: true, Points: points}}}
	if diff := cmp.Diff(want, got, cmpopts.EquateNaNs()); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	d.Rows = nil
	if got := d.Scatter("lr", "").Drawing.(plot.Figure); got.HasCurve() {
		t.Errorf("a figure of no trials is %+v", got)
	}
}

func TestCaptionTellsWhichPicturesWereChosen(t *testing.T) {
	d := data(t, grid, lossOf)
	for _, name := range []string{"map.png", "samples-epoch-020.png"} { // the epoch is told also where it is the only one
		var files []figures.File
		for _, r := range d.Rows {
			files = append(files, figures.File{Index: r.Index, Artifact: sweeps.Artifact{Name: name, Kept: true}})
		}
		f, err := d.Images(figures.Albums(files)[0], figures.ImageSelection{}, func(figures.File) ([]byte, error) { return nil, nil })
		if want := "The figure shows " + name + " of 2 of 6 configurations: the best for each opt."; err != nil || f.Caption != want {
			t.Errorf("caption %q, error %v; want %q", f.Caption, err, want)
		}
	}
}

func TestImageSelection(t *testing.T) {
	for _, c := range []struct {
		by              string
		limit           int
		noObjective     bool
		labels, caption string
	}{
		{by: "lr", labels: "lr=1 width=8; lr=2 width=8; lr=3 width=8", caption: " of 3 of 6 configurations: the best for each lr"},
		{by: "lr", noObjective: true, labels: "lr=1 width=4; lr=2 width=4; lr=3 width=4", caption: " of 3 of 6 configurations: the first for each lr"},
		{by: "lr", limit: 2, labels: "lr=2 width=8; lr=3 width=8", caption: " of 2 of 6 configurations: the best for 2 of the 3 values of lr"},
		{by: "width", labels: "width=4 lr=3; width=8 lr=3", caption: " of 2 of 6 configurations: the best for each width"},
		{by: "seed", labels: "seed=0 lr=3 width=8; seed=1 lr=3 width=8", caption: " of 2 of 12 configurations: the best for each seed"},
		{limit: 2, labels: "lr=2 width=8; lr=3 width=8", caption: " of 2 of 6 configurations: the best"},
		{limit: 2, noObjective: true, labels: "lr=1 width=4; lr=1 width=8", caption: " of 2 of 6 configurations: the first"},
		{limit: 6, labels: "lr=1 width=4; lr=1 width=8; lr=2 width=4; lr=2 width=8; lr=3 width=4; lr=3 width=8"},
	} {
		const space = "repeat: 2\nparameters: {lr: {values: [1, 2, 3]}, width: {values: [4, 8]}}\n"
		d := data(t, space, func(p sweeps.Params) float64 { return 1 / float64(p["lr"].(int64)+p["width"].(int64)) })
		if c.noObjective {
			file, err := spec.Parse([]byte("trainer: fake\nmethod: grid\n"+space), "test.yaml")
			if err != nil {
				t.Fatal(err)
			}
			d.File = file
		}
		var files []figures.File
		for _, r := range d.Rows {
			files = append(files, figures.File{Index: r.Index, Artifact: sweeps.Artifact{Name: "map.png", Kept: true}})
		}
		selection := figures.ImageSelection{By: strings.Fields(c.by), Limit: c.limit}
		f, err := d.Images(figures.Albums(files)[0], selection, func(figures.File) ([]byte, error) { return nil, nil })
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(strings.Join(f.Drawing.(plot.Images).Columns, "; "), "\n", " "); got != c.labels {
			t.Errorf("%+v shows %q, want %q", selection, got, c.labels)
		}
		if want := "The figure shows map.png" + c.caption + "."; f.Caption != want {
			t.Errorf("%+v has the caption %q, want %q", selection, f.Caption, want)
		}
	}
}

func TestImagesOfContinuedTrialsShareARow(t *testing.T) {
	d := data(t, "repeat: 2\nparameters: {lr: {values: [0.1, 0.2]}, train: {parameters: {epochs: {values: [1, 2, 3]}}}}\n", lossOf)
	d.File.Continue = "train.epochs"
	var files []figures.File
	for _, r := range d.Rows {
		epochs, _ := r.Params.Get("train.epochs")
		files = append(files, figures.File{Index: r.Index, Artifact: sweeps.Artifact{Name: fmt.Sprintf("samples-epoch-%v.png", epochs), Kept: true}})
	}
	var pixel bytes.Buffer
	if err := png.Encode(&pixel, image.NewGray(image.Rect(0, 0, 1, 1))); err != nil {
		t.Fatal(err)
	}
	seeds := map[any]int{}
	f, err := d.Images(figures.Albums(files)[0], figures.ImageSelection{}, func(f figures.File) ([]byte, error) {
		seeds[d.Rows[f.Index].Params["seed"]]++
		return pixel.Bytes(), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	grid := f.Drawing.(plot.Images)
	if len(grid.Rows) != 2 || len(grid.Columns) != 3 || slices.Contains(slices.Concat(grid.Cells...), nil) || len(seeds) != 1 {
		t.Errorf("rows %q, columns %q, cells %v, seeds %v; want a full row of one seed for each lr", grid.Rows, grid.Columns, grid.Cells, seeds)
	}
}

func TestImagesOfPromotedTrials(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [0.1, 0.2]}, epochs: {values: [1, 3]}, steps: {expr: epochs * 10}}\n", lossOf)
	d.File.Method, d.File.Budget = spec.ASHA, &spec.Budget{Parameter: "epochs", Rungs: []any{int64(1), int64(3)}, Eta: 3}
	var pixel bytes.Buffer
	if err := png.Encode(&pixel, image.NewGray(image.Rect(0, 0, 1, 1))); err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string][]any{"samples-epoch-N.png": {int64(1), int64(3), int64(1), int64(3)}, "confusion.png": {int64(3), int64(3)}} {
		var files []figures.File
		for _, r := range d.Rows {
			name := strings.Replace(pattern, "N", fmt.Sprint(r.Params["epochs"]), 1)
			files = append(files, figures.File{Index: r.Index, Artifact: sweeps.Artifact{Name: name, Kept: true}})
		}
		var shown []any
		_, err := d.Images(figures.Albums(files)[0], figures.ImageSelection{}, func(f figures.File) ([]byte, error) {
			shown = append(shown, d.Rows[f.Index].Params["epochs"])
			return pixel.Bytes(), nil
		})
		if err != nil || !slices.Equal(shown, want) {
			t.Errorf("%s: the images are from trials with epochs %v, want %v; error %v", pattern, shown, want, err)
		}
	}
}

func TestHeatMap(t *testing.T) {
	h := data(t, grid, lossOf).HeatMap("lr", "opt").Drawing.(plot.HeatMap)
	if diff := cmp.Diff([][]float64{{0.001, 0.01, 0.1}, {1.001, 1.01, 1.1}}, h.Values); diff != "" || !h.LowerIsBetter {
		t.Errorf("small is good: %v; means (-want +got):\n%s", h.LowerIsBetter, diff)
	}
}

// Each kind shows any sweep, also one where little can be shown.
func TestEveryKindDrawsEverySweep(t *testing.T) {
	for name, file := range map[string]string{
		"grid":         grid,
		"one trial":    "parameters: {lr: {value: 1}}",
		"texts":        "parameters: {opt: {values: [adam, sgd, null, true, 3]}, size: {values: [[1, 2], [3]]}}",
		"many numbers": "parameters: {a: {min: 1, max: 40}, b: {min: -20, max: 20}}",
	} {
		d := data(t, file, func(p sweeps.Params) float64 { return float64(len(p.JSON())) })
		names := append(d.VaryingParams(), "lr", "lr")
		drawings := map[string]figures.Figure{
			"histogram": d.Histogram(), "parallel": d.ParallelCoordinates(), "importance": d.Importance(),
		}
		if d.CheckParams(names[:2]...) == nil {
			drawings["scatter"], drawings["heatmap"] = d.Scatter(names[0], names[1]), d.HeatMap(names[0], names[1])
		}
		for kind, f := range drawings {
			var b bytes.Buffer
			drawn, err := plot.Write(&b, f, "svg", plot.Column)
			if err != nil || !drawn && name != "one trial" {
				t.Errorf("%s of %s: drawn %v, %v", kind, name, drawn, err)
			}
			if bad := regexp.MustCompile(`NaN|Inf`).FindString(b.String()); bad != "" {
				t.Errorf("%s of %s has the coordinate %s", kind, name, bad)
			}
		}
	}
}

// The settings stand one above the other with their intervals, and those that may be the best are apart from the others.
func TestConfigurationMeans(t *testing.T) {
	seeds := map[int64]float64{}
	d := data(t, "repeat: 3\nparameters: {lr: {values: [1, 2, 8]}, opt: {values: [adam, sgd]}}\n", func(p sweeps.Params) float64 {
		seed := p["seed"].(int64)
		if _, known := seeds[seed]; !known {
			seeds[seed] = 0.1 * float64(len(seeds))
		}
		return float64(p["lr"].(int64)/2) + seeds[seed] + 1e-9 // with many digits, rounding adds no uncertainty
	})
	f := d.ConfigurationMeans([]string{"lr"}).Drawing.(plot.Figure)
	if diff := cmp.Diff([]string{"8", "2", "1"}, f.Y.Names); diff != "" {
		t.Errorf("the best is at the top (-want +got):\n%s", diff)
	}
	half := 4.302653 * 0.1 / math.Sqrt(3) // the three seeds shift all trials alike, so there are only three independent values
	if diff := cmp.Diff([]plot.Point{{X: 0.1 - half, Y: 2}, {X: 0.1 + half, Y: 2}}, f.Series[2].Points, cmpopts.EquateApprox(0, 1e-6)); diff != "" {
		t.Errorf("the interval of the best (-want +got):\n%s", diff)
	}
	if equal := f.Series[3]; equal.Label != "best or contender" || len(equal.Points) != 1 || len(f.Series[4].Points) != 2 {
		t.Errorf("want one best setting, and two that are worse: %+v", f.Series[3:])
	}
}

// The line of a front does not promise what nobody has measured.
func TestParetoFront(t *testing.T) {
	d := data(t, "metrics: [{name: time, goal: minimize}]\nparameters: {size: {values: [1, 2, 3, 4]}}\n", func(p sweeps.Params) float64 { return 0 })
	for i, at := range []plot.Point{{X: 1, Y: 9}, {X: 2, Y: 5}, {X: 3, Y: 6}, {X: 4, Y: 1}} {
		d.Rows[i].Best = map[string]float64{"time": at.X, "loss": at.Y}
	}
	f, err := d.ParetoFront()
	if err != nil {
		t.Fatal(err)
	}
	steps := []plot.Point{{X: 1, Y: 9}, {X: 2, Y: 9}, {X: 2, Y: 5}, {X: 4, Y: 5}, {X: 4, Y: 1}}
	if diff := cmp.Diff(steps, f.Drawing.(plot.Figure).Series[0].Points); diff != "" {
		t.Errorf("the steps (-want +got):\n%s", diff)
	}
	if _, err := data(t, grid, lossOf).ParetoFront(); err == nil {
		t.Error("a sweep with one goal has a front")
	}
}

func TestAnInfeasibleConfigurationIsNotDominated(t *testing.T) {
	file := "metrics: [{name: time, goal: minimize}]\nmetric_constraints: [loss > 1]\nparameters: {size: {values: [1, 2]}}\n"
	d := data(t, file, func(p sweeps.Params) float64 { return float64(p["size"].(int64)) })
	for i := range d.Rows {
		d.Rows[i].Best["time"] = 1
	}
	f, err := d.ParetoFront()
	if err != nil {
		t.Fatal(err)
	}
	if others := f.Drawing.(plot.Figure).Series[2:]; len(others) != 1 || others[0].Label != "violates a constraint" || others[0].Points[0].Y != 1 {
		t.Errorf("beside the front are %+v", others)
	}
}

// A setting keeps its colour in all parts of a figure, and each part has its own kind of line.
func TestOverlay(t *testing.T) {
	line := func(labels ...string) (f plot.Figure) {
		for _, l := range labels {
			f.Series = append(f.Series, plot.Series{Label: l, Line: true})
		}
		f.Series = append(f.Series, plot.Series{Background: true})
		return f
	}
	f := figures.Overlay([]figures.Part{
		{Name: "train", Figure: figures.Figure{Drawing: line("a", "b")}}, {Name: "test", Figure: figures.Figure{Drawing: line("b", "a")}},
	}).Drawing.(plot.Figure)
	want := []plot.Series{
		{Label: "a, train", Line: true, Hue: 1}, {Label: "b, train", Line: true, Hue: 2},
		{Label: "b, test", Line: true, Hue: 2, Style: 1}, {Label: "a, test", Line: true, Hue: 1, Style: 1},
	}
	if diff := cmp.Diff(want, f.Series); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A figure has the labels of the sweep file, and a metric its unit.
func TestLabels(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [1, 2]}}\nlabels: {lr: Learning rate, loss: {text: Error, unit: '%', factor: 100}}\n", func(p sweeps.Params) float64 { return float64(p["lr"].(int64)) / 4 })
	f := d.Scatter("lr", "").WithLabels(d.File.Labels)
	chart := f.Drawing.(plot.Figure)
	if chart.X.Label != "Learning rate" || chart.Y.Label != "Error (%)" || !cmp.Equal(chart.Series[0].Points, []plot.Point{{X: 1, Y: 25}, {X: 2, Y: 50}}) {
		t.Errorf("the figure is %+v", chart)
	}
	named, ok := f.WithAxisLabels("", "y")
	if chart = named.Drawing.(plot.Figure); !ok || chart.X.Label != "Learning rate" || chart.Y.Label != "y" {
		t.Errorf("a name for one axis gives %q and %q", chart.X.Label, chart.Y.Label)
	}
	if _, ok := d.Importance().WithAxisLabels("x", ""); ok {
		t.Error("bars have an axis")
	}
}
