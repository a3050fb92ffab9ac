package plot

import (
	"bytes"
	"compress/zlib"
	"encoding/xml"
	"fmt"
	"image/png"
	"io"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	"gonum.org/v1/plot/vg"
)

// sampleDrawings are a figure of each kind.
func sampleDrawings() map[string]Drawing {
	names := Axis{Label: "opt", Names: []string{"adam", "<b>sgd</b>", "a very long name of a method that nobody has room for"}}
	return map[string]Drawing{
		"curves": Figure{
			X: Axis{Label: "step", IntegerTicks: true}, Y: Axis{Label: "loss & co", Log: true}, Legend: "learning_rate", Ordered: true,
			Series: []Series{
				{Label: "0.1", Line: true, Points: []Point{{1, 2}, {2, 0.001}, {1000, 1}}, Spread: []Span{{1, 1, 3}, {2, 0.0001, 1}, {1000, 0.5, 2}}},
				{Label: "0.001", Line: true, Points: []Point{{1, 3}, {2, math.NaN()}, {500, 1}}},
			},
		},
		"scatter":  Figure{X: names, Y: Axis{Label: "loss"}, Series: []Series{{Points: []Point{{0, 1e-7}, {1, 2e-7}, {2, 5e-7}}}}},
		"heatmap":  HeatMap{X: names, Y: Axis{Label: "width", Names: []string{"16", "32"}}, Label: "mean loss", Values: [][]float64{{1, 2, 3}, {4, math.NaN(), 6}}},
		"parallel": Parallel{Axes: []Axis{{Label: "lr", Log: true}, names, {Label: "loss"}}, Lines: [][]float64{{0.1, 0, 3}, {0.001, 1, 2}, {0.01, 2, math.NaN()}}},
		"bars":     Bars{Label: "importance", Names: []string{"lr", "a_parameter_with_a_long_name_that_is_cut_off"}, Shares: []float64{0.7, 0.3}},
	}
}

// A trial that lacks a conditional parameter has one line from its first value to the objective.
func TestParallelLinesReachObjective(t *testing.T) {
	figure := Parallel{
		Axes:  []Axis{{Label: "lr"}, {Label: "width"}, {Label: "momentum"}, {Label: "loss"}},
		Lines: [][]float64{{1, 16, 0.9, 3}, {2, 32, math.NaN(), 2}, {3, math.NaN(), math.NaN(), 1}},
	}
	var svg bytes.Buffer
	if _, err := Write(&svg, figure, "svg", Column); err != nil {
		t.Fatal(err)
	}
	ends := regexp.MustCompile(`d="M([\d.]+),[^"M]*L([\d.]+),[\d.]+"[^>]*stroke-width:0\.9\b`)
	lines := ends.FindAllStringSubmatch(svg.String(), -1)
	if len(lines) != len(figure.Lines) {
		t.Fatalf("got %d lines, want %d:\n%s", len(lines), len(figure.Lines), &svg)
	}
	for _, line := range lines {
		if !slices.Equal(line[1:], lines[0][1:]) {
			t.Errorf("one line spans %v, and another %v", line[1:], lines[0][1:])
		}
	}
}

func TestWrite(t *testing.T) {
	for kind, d := range sampleDrawings() {
		for _, format := range Formats() {
			var b bytes.Buffer
			if drawn, err := Write(&b, d, format, Column); err != nil || !drawn {
				t.Fatalf("%s as %s: drawn %v, %v", kind, format, drawn, err)
			}
			switch format {
			case "png":
				img, err := png.Decode(&b)
				if err != nil || img.Bounds().Dx() != 990 {
					t.Errorf("%s: a column has %v pixels, not 3.3 inches of 300: %v", kind, img.Bounds(), err)
				}
			case "pdf":
				if !bytes.HasPrefix(b.Bytes(), []byte("%PDF-")) {
					t.Errorf("%s: no PDF: %.20q", kind, b.String())
				}
			case "svg":
				checkTexts(t, kind, b.Bytes())
				if (kind == "scatter" || kind == "parallel") && !strings.Contains(b.String(), ">&lt;b&gt;sgd&lt;/b&gt;<") {
					t.Errorf("%s: a name is not shown as text:\n%s", kind, b.String())
				}
			}
		}
	}
	if drawn, err := Write(&bytes.Buffer{}, Figure{}, "svg", Column); drawn || err != nil {
		t.Errorf("a figure without points: drawn %v, %v", drawn, err)
	}
}

// A PDF has the letters of any language that the font has, and no more of the font than that.
func TestLettersOfPDF(t *testing.T) {
	bars := Bars{Label: "importance – Größe", Names: []string{"λ 🚀", "слои 内存", strings.Repeat("long_", 20)}, Shares: []float64{0.7, 0.2, 0.1}}
	var first, second bytes.Buffer
	for _, b := range []*bytes.Buffer{&first, &second} {
		if _, err := Write(b, bars, "pdf", Column); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Error("the same figure is another file")
	}
	if first.Len() > 50_000 {
		t.Errorf("%d bytes", first.Len())
	}
	var page []byte
	for _, s := range regexp.MustCompile(`(?s)stream\n(.*?)\nendstream`).FindAllSubmatch(first.Bytes(), -1) {
		if r, err := zlib.NewReader(bytes.NewReader(s[1])); err == nil {
			text, _ := io.ReadAll(r)
			page = append(page, text...)
		}
	}
	for _, want := range []string{"–", "ö", "λ □", "слои □□", "…"} {
		var text []byte
		for _, u := range utf16.Encode([]rune(want)) {
			text = append(text, byte(u>>8), byte(u))
		}
		if !bytes.Contains(page, text) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

// Letters that the font lacks have room in an SVG, where the viewer's fonts have them, and are boxes elsewhere.
func TestLettersThatTheFontLacks(t *testing.T) {
	if p := (&page{fontSize: 8}); p.textWidth("内存") != 2*p.fontSize {
		t.Errorf("two wide letters have %v points of room, want %v", p.textWidth("内存"), 2*p.fontSize)
	}
	drawn := func(name string) string {
		var b bytes.Buffer
		if _, err := Write(&b, Bars{Names: []string{name, "a long name"}, Shares: []float64{0.5, 0.5}}, "png", Column); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	if drawn("内存") == drawn("") {
		t.Error("a name in letters that the font lacks is missing")
	}
}

// checkTexts reports texts of an SVG that leave the page or touch each other.
func checkTexts(t *testing.T, name string, svg []byte) {
	t.Helper()
	type box struct {
		x0, x1, y0, y1 float64
		text           string
	}
	var boxes []box
	d := xml.NewDecoder(bytes.NewReader(svg))
	turned := 0 // how deep in a group that is turned, as the label of the vertical axis is
	for {
		token, err := d.Token()
		if token == nil {
			if err.Error() != "EOF" {
				t.Errorf("%s: %v", name, err)
			}
			break
		}
		if end, is := token.(xml.EndElement); is && end.Name.Local == "g" && turned > 0 {
			turned--
		}
		start, is := token.(xml.StartElement)
		if !is {
			continue
		}
		at := map[string]string{}
		for _, a := range start.Attr {
			at[a.Name.Local] = a.Value
		}
		if start.Name.Local == "g" && (turned > 0 || strings.Contains(at["transform"], "rotate")) {
			turned++
		}
		if start.Name.Local != "text" || turned > 0 {
			continue
		}
		number := func(key string) float64 {
			f, err := strconv.ParseFloat(at[key], 64)
			if err != nil {
				t.Errorf("%s: %s of a text: %v", name, key, err)
			}
			return f
		}
		var said string
		if err := d.DecodeElement(&said, &start); err != nil {
			t.Error(err)
		}
		x, y := number("x"), -number("y")
		boxes = append(boxes, box{x, x + number("textLength"), y, y + 0.6*Column.Font, said})
	}
	if len(boxes) < 3 {
		t.Errorf("%s: only %d texts", name, len(boxes))
	}
	for i, a := range boxes {
		if a.x0 < 0 || a.x1 > Column.Width || a.y0 < 0 {
			t.Errorf("%s: %q is cut off: %+v", name, a.text, a)
		}
		for _, b := range boxes[i+1:] {
			if a.x0 < b.x1 && b.x0 < a.x1 && a.y0 < b.y1 && b.y0 < a.y1 {
				t.Errorf("%s: %q and %q overlap: %+v %+v", name, a.text, b.text, a, b)
			}
		}
	}
}

// Whatever the numbers, no label leaves the page or touches another one.
func TestLabelsHaveRoom(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for i := range 200 {
		f := Figure{X: Axis{Label: "step", Log: i%3 == 0}, Y: Axis{Label: "loss", Log: i%2 == 0}, Legend: "learning_rate, width"}
		size, around := math.Pow(10, 12*random.Float64()-6), 1000*random.Float64()*float64(i%5)
		for j := range 1 + random.IntN(6) {
			s := Series{Label: fmt.Sprint(size, ", ", j), Line: true}
			for range 5 {
				s.Points = append(s.Points, Point{size * random.Float64(), around + size*random.Float64()})
			}
			if i%4 == 0 {
				f.X.Marks = []float64{s.Points[0].X}
			}
			f.Series = append(f.Series, s)
		}
		var b bytes.Buffer
		if _, err := Write(&b, f, "svg", Column); err != nil {
			t.Fatal(err)
		}
		if checkTexts(t, fmt.Sprintf("%d: %+v", i, f), b.Bytes()); t.Failed() {
			return
		}
	}
}

// Names of any length above the axes and in the legend leave each other room, and the curves theirs.
func TestLongNamesHaveRoom(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for i := range 50 {
		parallel, curves, names := Parallel{}, Figure{}, []string(nil)
		for range 2 + random.IntN(Column.MaxParallelAxes()-1) {
			name := strings.Repeat("wide_", 1+random.IntN(9))
			names = append(names, name)
			parallel.Axes = append(parallel.Axes, Axis{Label: name, Names: []string{name, "b"}})
			curves.Series = append(curves.Series, Series{Label: name, Line: true, Points: []Point{{0, 0}, {1, random.Float64()}}})
		}
		parallel.Axes[len(names)-1].Names = nil // it is a metric
		for _, at := range []float64{0, 1} {
			parallel.Lines = append(parallel.Lines, slices.Repeat([]float64{at}, len(names)))
		}
		curves.Legend = strings.Join(names, ", ")
		for _, d := range []Drawing{parallel, curves} {
			var b bytes.Buffer
			if _, err := Write(&b, d, "svg", Column); err != nil {
				t.Fatal(err)
			}
			if checkTexts(t, fmt.Sprintf("%d: %T of %q", i, d, names), b.Bytes()); t.Failed() {
				return
			}
		}
		size := Column
		size.Height = curves.height(size)
		blank := blankPage(size)
		if room := curves.drawLegend(blank) - blank.Min.Y; float64(room) < size.Width/2 {
			t.Fatalf("the legend %q leaves the curves %v of %v points", names, room, size.Height)
		}
	}
}

func TestManyPointsMakeNoLargeFile(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	dots, line := Series{}, Series{Line: true}
	for i := range 300_000 {
		dots.Points = append(dots.Points, Point{random.NormFloat64(), random.NormFloat64()})
		line.Points = append(line.Points, Point{float64(i), random.NormFloat64()})
	}
	for _, s := range []Series{dots, line} {
		var b bytes.Buffer
		if _, err := Write(&b, Figure{Series: []Series{s}}, "svg", Column); err != nil || b.Len() > 6<<20 {
			t.Errorf("%d bytes, %v", b.Len(), err)
		}
	}
}

// TestLongText: a label is cut to its room, whatever its length. Measuring all of it again for each letter would take hours.
func TestLongText(t *testing.T) {
	p := &page{fontSize: 8}
	label := p.shorten(strings.Repeat("words ", 1_000_000), 100)
	if !strings.HasPrefix(label, "words words") || !strings.HasSuffix(label, "…") || p.textWidth(label) > 100 || p.textWidth(label) < 80 {
		t.Errorf("the label %q takes %v of 100 points", label, p.textWidth(label))
	}
}

func TestRowsHaveDistinctLabels(t *testing.T) {
	p := &page{fontSize: 8}
	for _, labels := range [][]string{
		{"sentence-transformers/all-MiniLM-L6-v2", "sentence-transformers/all-MiniLM-L12-v2"},
		{"gelu_new, adamw_torch_fused, 32", "gelu_new, adamw_torch_fused, 64"},
	} {
		short := shortenRowLabels(labels, 70, p.shorten)
		if short[0] == short[1] || max(p.textWidth(short[0]), p.textWidth(short[1])) > 70 {
			t.Errorf("the labels %q are alike or too wide", short)
		}
	}
	if got := shortenRowLabels([]string{"#3, 0.001, 0.123456789012345"}, 70, p.shorten)[0]; got != "#3, 0.001,…" {
		t.Errorf("the label %q does not end with a whole value", got)
	}
}

func TestParallelLinePassesBelowAxisWithoutValue(t *testing.T) {
	figure := Parallel{Axes: make([]Axis, 3), Lines: [][]float64{{1, 0.9, 1}, {2, math.NaN(), 2}}}
	var svg bytes.Buffer
	if _, err := Write(&svg, figure, "svg", Column); err != nil {
		t.Fatal(err)
	}
	lowest := func(pattern string) float64 {
		least := math.Inf(1)
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(svg.String(), -1) {
			y, _ := strconv.ParseFloat(match[1], 64)
			least = min(least, y)
		}
		return least
	}
	line := lowest(`L[\d.]+,([\d.]+)L[^>]*stroke-width:0\.9\b`)
	axis := lowest(`M[\d.]+,([\d.]+)L[^>]*stroke-width:0\.6\b`)
	if line >= axis || math.IsInf(axis, 0) {
		t.Errorf("the line passes at %v, and the axis begins at %v", line, axis)
	}
}

// A larger SVG would be drawn again as a PNG, which takes very long for such a line.
func TestNoisyLineHasFewPoints(t *testing.T) {
	const width = 300
	random := rand.New(rand.NewPCG(1, 1))
	line := make([]vg.Point, 100_000)
	for i := range line {
		line[i] = vg.Point{X: width * vg.Length(i) / vg.Length(len(line)), Y: vg.Length(200 * random.Float64())}
	}
	if got := len(downsampleLine(line)); got > 4*width || got < 2*width {
		t.Errorf("%d points remain, want 2 to 4 for each of %d points of width", got, width)
	}
}

func TestAMissingValueChangesNoColor(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		all := Figure{Ordered: ordered, HueCount: 3, Series: []Series{{Hue: 1}, {Hue: 2}, {Hue: 3}}}
		some := all
		some.Series = all.Series[1:]
		if got, want := some.seriesColor(0), all.seriesColor(1); got != want {
			t.Errorf("ordered: %v: the color is %v, want %v", ordered, got, want)
		}
	}
}
