package results

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestFormats(t *testing.T) {
	fields := sampleFields()
	for _, f := range Formats() {
		columns, err := ColumnsFor(f, "", fields, accuracy)
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := WriteRows(&b, f, sampleRows(), Layout{Columns: columns}); err != nil {
			t.Fatal(err)
		}
		golden(t, "rows."+string(f), b.Bytes())

		chosen, err := ColumnsFor(f, `index,lr,layers,val/loss,worker,error,params["pretrained"],best_step.test_accuracy,ended`, fields, accuracy)
		if err != nil {
			t.Fatal(err)
		}
		b.Reset()
		if err := WriteRows(&b, f, sampleRows(), Layout{Columns: chosen, MaxWidth: 90}); err != nil {
			t.Fatal(err)
		}
		golden(t, "chosen."+string(f), b.Bytes())

		b.Reset()
		if err := WriteRows(&b, f, nil, Layout{Columns: columns}); err != nil {
			t.Fatal(err)
		}
		golden(t, "empty."+string(f), b.Bytes())
	}
}

// What programs read has to be what their libraries take.
func TestMachineFormatsParse(t *testing.T) {
	fields := sampleFields()
	var b bytes.Buffer
	if err := WriteRows(&b, JSON, sampleRows(), Layout{}); err != nil {
		t.Fatal(err)
	}
	var objects []map[string]any
	if err := json.Unmarshal(b.Bytes(), &objects); err != nil || len(objects) != 5 {
		t.Errorf("json: %d objects, %v", len(objects), err)
	}
	b.Reset()
	if err := WriteRows(&b, CSV, sampleRows(), Layout{Columns: AllColumns(fields)}); err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(&b).ReadAll()
	if err != nil || len(records) != 6 {
		t.Fatalf("csv: %d records, %v", len(records), err)
	}
	message := records[3][len(records[3])-1]
	if want := sampleRows()[2].Error; message != want {
		t.Errorf("csv: the message is %q, want %q", message, want)
	}
}

func TestTableFits(t *testing.T) {
	rows := sampleRows()
	rows[2].Error = strings.Repeat("very long ", 100)
	columns, err := ParseColumns("index,trial,error,worker,optimizer.name", sampleFields())
	if err != nil {
		t.Fatal(err)
	}
	for _, limit := range []int{1, 5, 20, 40, 60, 80, 200} {
		var b bytes.Buffer
		if err := WriteRows(&b, Table, rows, Layout{Columns: columns, MaxWidth: limit}); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(b.String()) {
			if strings.HasPrefix(line, "columns that do not fit:") && limit < 40 {
				break
			}
			if w := tabular.Width(strings.TrimRight(line, "\n")); w > max(limit, len("index")) { // the index is never cut
				t.Errorf("a line of a table of width %d is %d wide: %q", limit, w, line)
			}
		}
	}
}

// A spreadsheet computes no text; numbers stay numbers, and other formats have the text itself.
func TestSpreadsheetText(t *testing.T) {
	for s, want := range map[string]string{
		"=1+1": "'=1+1", "-1+2": "'-1+2", "+lr=0.1": "'+lr=0.1", "@SUM(1)": "'@SUM(1)", "-O2": "'-O2", "-": "-", "\t=1": "'\t=1",
		"-0.5": "-0.5", "+1e-3": "+1e-3", "-Infinity": "-Infinity", "a=1": "a=1", "": "", "'x": "'x",
	} {
		row := []Row{{Params: sweeps.Params{"p": s, "q": -0.5}}}
		var b bytes.Buffer
		columns, err := ParseColumns("q,p", FieldsOf(row))
		if err != nil {
			t.Fatal(err)
		}
		if err := WriteRows(&b, CSV, row, Layout{Columns: columns}); err != nil {
			t.Fatal(err)
		}
		records, err := csv.NewReader(&b).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		if got := records[1]; got[0] != "-0.5" || got[1] != want {
			t.Errorf("csv of -0.5 and %q: %q, want -0.5 and %q", s, got, want)
		}
	}
}

// Hydra's parameters have names such as +lr, which a spreadsheet would evaluate.
func TestSpreadsheetHeader(t *testing.T) {
	rows := []Row{{Params: sweeps.Params{"+lr": 0.5}}}
	columns, err := ColumnsFor(CSV, "", FieldsOf(rows), accuracy)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := WriteRows(&b, CSV, rows, Layout{Columns: columns}); err != nil || !strings.Contains(b.String(), ",'+lr,") {
		t.Errorf("the header must have '+lr (%v):\n%s", err, &b)
	}
}

// A mean and its deviation are one column, with as many decimals as the deviation needs.
// Each value of a pivot has one column, with the deviation behind the mean.
func TestLatexOfAPivot(t *testing.T) {
	groups, err := Pivot(sweeps.TrialGroups{By: []string{"lr", "model"}, Aggregates: []string{"mean(acc)", "sd(acc)"}, Groups: []sweeps.TrialGroup{
		{By: sweeps.Params{"lr": 0.1, "model": "cnn"}, Aggregates: []float64{41.5, 1}}, {By: sweeps.Params{"lr": 0.1, "model": "vit"}, Aggregates: []float64{51.5, 2}},
	}}, "model", LaTeX)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := WriteGroups(&b, LaTeX, groups, Layout{}); err != nil {
		t.Fatal(err)
	}
	if want := "lr & model=cnn & model=vit \\\\\n\\midrule\n0.1 & $41.5 \\pm 1.0$ & $51.5 \\pm 2.0$ \\\\\n"; !strings.Contains(b.String(), want) {
		t.Errorf("the table is\n%s", &b)
	}
}

// Tables for papers have the labels of the sweep file, and metrics in their units.
func TestLabelsOfATable(t *testing.T) {
	groups := sweeps.TrialGroups{By: []string{"lr"}, Aggregates: []string{"mean(best.acc)", "sd(best.acc)", "count(best.acc)"}, Groups: []sweeps.TrialGroup{
		{By: sweeps.Params{"lr": 0.1}, Aggregates: []float64{0.815, 0.01, 3}},
	}}
	var b bytes.Buffer
	labels := spec.Labels{"lr": {Text: "Learning rate", Factor: 1}, "acc": {Text: "Accuracy", Unit: "%", Factor: 100}}
	if err := WriteGroups(&b, Markdown, groups, Layout{Labels: labels}); err != nil {
		t.Fatal(err)
	}
	if want := "| Learning rate | Accuracy (%) ± sd | count(Accuracy (%)) |"; !strings.Contains(b.String(), want) || !strings.Contains(b.String(), " 81.5 ± 1.0 |                   3 |") {
		t.Errorf("want %s and 81.5 ± 1.0 with 3:\n%s", want, &b)
	}
}

func TestLatexFormat(t *testing.T) {
	groups := sweeps.TrialGroups{By: []string{"weight_decay"}, Aggregates: []string{"mean(acc)", "sd(acc)", "count()"}, Groups: []sweeps.TrialGroup{
		{By: sweeps.Params{"weight_decay": 0.1}, Aggregates: []float64{0.94123, 0.0213, 3}},
		{By: sweeps.Params{"weight_decay": nil}, Aggregates: []float64{0.9, math.NaN(), 1}},
		{By: sweeps.Params{"weight_decay": 0.5}, Aggregates: []float64{math.NaN(), math.NaN(), 0}},
	}}
	var b bytes.Buffer
	if err := WriteGroups(&b, LaTeX, groups, Layout{}); err != nil {
		t.Fatal(err)
	}
	want := `\begin{tabular}{rrr}
\toprule
weight\_decay & acc & count() \\
\midrule
0.1 & $0.941 \pm 0.021$ & 3 \\
-- & $0.900$ & 1 \\
0.5 & -- & 0 \\
\bottomrule
\end{tabular}
`
	if b.String() != want {
		t.Errorf("the table is\n%s\nwant\n%s", &b, want)
	}
	if err := WriteGroups(&failingWriter{}, LaTeX, groups, Layout{}); !errors.Is(err, errFull) {
		t.Errorf("error %v, want the writer's", err)
	}
	if got, want := escapeLatex(`50% of $5 & C:\x_1 {a}^2`), `50\% of \$5 \& C:\textbackslash{}x\_1 \{a\}\textasciicircum{}2`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Markdown shows texts as they are; the source stays readable.
func TestEscapeMarkdown(t *testing.T) {
	for s, want := range map[string]string{
		"learning_rate, [64,32], a & b, 0.5": "learning_rate, [64,32], a & b, 0.5",
		"a|b `c` *d* __init__":               "a\\|b \\`c\\` \\*d\\* \\_\\_init\\_\\_",
		"<b>x</b> [l](u) &lt; &#9;":          "\\<b>x\\</b> [l\\](u) \\&lt; \\&#9;",
		`C:\data\_x ~~y~~ $HOME`:             `C:\\data\\\_x \~\~y\~\~ \$HOME`,
	} {
		if got := EscapeMarkdown(s); got != want {
			t.Errorf("EscapeMarkdown(%q) = %q, want %q", s, got, want)
		}
	}
}

func TestParseFormat(t *testing.T) {
	for _, f := range Formats() {
		if got, err := ParseFormat(string(f)); got != f || err != nil {
			t.Errorf("ParseFormat(%q) = %q, %v", f, got, err)
		}
	}
	_, err := ParseFormat("jsnl")
	wantInvalid(t, err, `unknown format "jsnl"; did you mean jsonl? (known: table, csv, json, jsonl, markdown, latex)`)
	_, err = NewWriter(nil, "xml", Layout{})
	wantInvalid(t, err, `unknown format "xml" (known: table, csv, json, jsonl, markdown, latex)`)
}

func TestColumnSelection(t *testing.T) {
	names := func(columns []Column) (list []string) {
		for _, c := range columns {
			list = append(list, c.Name())
		}
		return list
	}
	f := sampleFields()
	want := []string{
		"index", "state", "lr", "patch_size", "layers", "optimizer.name", "pretrained",
		"test_accuracy", "best.test_accuracy", "train_loss", "val/loss", "duration",
	}
	if diff := cmp.Diff(want, names(DefaultColumns(f, accuracy))); diff != "" {
		t.Errorf("default columns: %s", diff)
	}
	one := FieldsOf(sampleRows()[:1])
	if got := names(DefaultColumns(one, sweeps.Objective{})); !strings.Contains(strings.Join(got, " "), "epochs") {
		t.Errorf("of one row no parameter is a constant, but the columns are %v", got)
	}
	clash := FieldsOf([]Row{
		{Params: sweeps.Params{"loss": "a", "state": "b"}, Metrics: map[string]float64{"loss": 1, "error": 2}},
		{Params: sweeps.Params{"loss": "c", "state": "d"}},
	})
	want = []string{"index", "state", "loss", "params.state", "metrics.error", "metrics.loss", "duration"}
	if diff := cmp.Diff(want, names(DefaultColumns(clash, sweeps.Objective{}))); diff != "" {
		t.Errorf("columns of clashing names: %s", diff)
	}
	alike := FieldsOf([]Row{{Metrics: map[string]float64{"hidden_size": 384, "loss": 1, "depth": 2}}, {Metrics: map[string]float64{"hidden_size": 384, "loss": 2}}})
	for _, f := range []Fields{alike, FieldsFromNames(alike.TrialNames(), Objectives{})} {
		if got := names(DefaultColumns(f, sweeps.Objective{})); slices.Contains(got, "hidden_size") || !slices.Contains(got, "loss") || !slices.Contains(got, "depth") {
			t.Errorf("of the metrics, only hidden_size is the same in all trials, but the columns are %v", got)
		}
	}
	// Every heading is a name that --columns and --sort take.
	for _, fields := range []Fields{f, one, clash} {
		for _, c := range append(DefaultColumns(fields, sweeps.Objective{}), AllColumns(fields)...) {
			got, err := fields.lookup(c.Name())
			if err != nil || got.name != c.Name() {
				t.Errorf("column %q resolves to %q, %v", c.Name(), got.name, err)
			}
		}
	}
	_, err := ParseColumns("index,patchsize", f)
	wantInvalid(t, err, `--columns: unknown name "patchsize"; did you mean patch_size? (known: `+allNames+`)`)
	_, err = ParseColumns(" , ", f)
	wantInvalid(t, err, "--columns: no column is named")
}

// failingWriter fails after a number of bytes, as a full disk does.
type failingWriter struct{ left int }

var errFull = errors.New("disk full")

func (w *failingWriter) Write(b []byte) (int, error) {
	if len(b) > w.left {
		return 0, errFull
	}
	w.left -= len(b)
	return len(b), nil
}

func TestWriteErrors(t *testing.T) {
	columns := AllColumns(sampleFields())
	var rows []Row
	for range 20 { // more than a buffer of bufio
		rows = append(rows, sampleRows()...)
	}
	for _, f := range Formats() {
		for _, left := range []int{0, 5000} {
			if err := WriteRows(&failingWriter{left}, f, rows, Layout{Columns: columns}); !errors.Is(err, errFull) {
				t.Errorf("%s: error %v, want the writer's", f, err)
			}
		}
	}
}
