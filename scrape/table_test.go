package scrape_test

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
)

// values reads what a program printed. It returns the metric's values that count, and where they were
// read.
func values(t *testing.T, metric, printed string) (got []float64, steps []int64, from scrape.Source) {
	t.Helper()
	checkResumes(t, metric, printed)
	path := filepath.Join(t.TempDir(), "stdout")
	write(t, path, printed)
	choice := scrape.NewChoice(nil, nil)
	r, err := scrape.NewReader(path, []scrape.Rule{{Name: metric}}, scrape.Position{}, choice, false)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}()
	r.Finish()
	for {
		points, err := r.Next()
		if err != nil {
			return got, steps, choice.Sources()[metric]
		}
		for _, p := range points {
			if p.Anew {
				got, steps = nil, nil
			}
			got, steps = append(got, p.Value), append(steps, p.Step)
		}
	}
}

const (
	tabulate = `
  epoch    loss    val_acc
-------  ------  ---------
      1    0.51       0.81
      2    0.41       0.85
`
	psql = `
+---------+--------+-----------+
|   epoch |   loss |   val_acc |
|---------+--------+-----------|
|       1 |   0.51 |      0.81 |
|       2 |   0.41 |      0.85 |
+---------+--------+-----------+
`
	grid = `
╒═════════╤════════╤═══════════╕
│   epoch │   loss │   val_acc │
╞═════════╪════════╪═══════════╡
│       1 │   0.51 │      0.81 │
├─────────┼────────┼───────────┤
│       2 │   0.41 │      0.85 │
╘═════════╧════════╧═══════════╛
`
	presto = `
   epoch |   loss |   val_acc
---------+--------+-----------
       1 |   0.51 |      0.81
       2 |   0.41 |      0.85
`
	markdown = `
|    |   epoch |   loss |   val_acc |
|---:|--------:|-------:|----------:|
|  0 |       1 |   0.51 |      0.81 |
|  1 |       2 |   0.41 |      0.85 |
`
	pandas = `
   epoch  loss  val_acc
0      1  0.51     0.81
1      2  0.41     0.85
`
	csvIndex = ",epoch,loss,val_acc\n0,1,0.51,0.81\n1,2,0.41,0.85\n"
	models   = `
            Results
┏━━━━━━━┳━━━━━━━━━━┳━━━━━━━━━━┓
┃ model ┃ accuracy ┃ F1 score ┃
┡━━━━━━━╇━━━━━━━━━━╇━━━━━━━━━━┩
│ ridge │     0.91 │     0.90 │
│ lasso │     0.93 │     0.92 │
└───────┴──────────┴──────────┘
`
	classification = `
              precision    recall  f1-score   support

 iris setosa       0.50      0.51      0.52         2
  versicolor       0.67      1.00      0.80         2
           2       1.00      0.69      0.81         3

    accuracy                           0.71         7
   macro avg       0.72      0.73      0.70         7
weighted avg       0.76      0.77      0.78         7

`
	phases = `
| metric   | train | val  |
|----------|-------|------|
| loss     | 0.10  | 0.30 |
| accuracy | 0.99  | 0.91 |
`
	twoLines = `
|======================================================================|
|  Epoch  |  Iteration  |  Mini-batch  |  Validation  |  Mini-batch  |
|         |             |   Accuracy   |   Accuracy   |     Loss     |
|======================================================================|
|       1 |           1 |       31.25% |       26.50% |       3.0845 |
|       2 |          50 |       98.00% |       71.00% |       0.0845 |
|======================================================================|
`
	caret = `
  mtry Accuracy Kappa
1    1     0.90  0.80
2    2     0.91  0.81
`
)

func TestTables(t *testing.T) {
	for _, tc := range []struct {
		name, metric, printed string
		want                  []float64
	}{
		{"tabulate", "val_acc", tabulate, []float64{0.81, 0.85}},
		{"psql", "val_acc", psql, []float64{0.81, 0.85}},
		{"a grid", "loss", grid, []float64{0.51, 0.41}},
		{"presto", "loss", presto, []float64{0.51, 0.41}},
		{"markdown with an unnamed column", "loss", markdown, []float64{0.51, 0.41}},
		{"pandas", "loss", pandas, []float64{0.51, 0.41}},
		{"pandas, last column", "val_acc", pandas, []float64{0.81, 0.85}},
		{"a csv with an unnamed column", "loss", csvIndex, []float64{0.51, 0.41}},
		{"rich, a row for each model", "accuracy", models, []float64{0.91}},
		{"rich, a heading of two words", "f1_score", models, []float64{0.90}},
		{"a report by class", "recall", classification, []float64{0.73}},
		{"a report by class, one row", "accuracy", classification, []float64{0.71}},
		{"a report by class, a row and a column", "macro_f1", classification, []float64{0.70}},
		{"a report by class, the other row", "weighted avg f1-score", classification, []float64{0.78}},
		{"columns for training and validation", "val_loss", phases, []float64{0.30}},
		{"a name with two columns", "accuracy", phases, []float64{0.91}},
		{"headings on two lines", "val_accuracy", twoLines, []float64{26.5, 71}},
		{"headings on two lines, the name in two columns", "accuracy", twoLines, []float64{26.5, 71}},
		{"columns for training and validation by word", "loss", "Epoch  Train Loss  Val Loss\n    1        0.50      0.60\n    2        0.40      0.55\n", []float64{0.6, 0.55}},
		{"columns for training and validation, without lines", "accuracy", "              train     valid\nloss         0.5000    0.6000\naccuracy     0.9900    0.9100\n", []float64{0.91}},
		{"folds and their mean", "rmse", "  fold    rmse\n------  ------\n     1    0.40\n     2    0.50\n  mean    0.45\n", []float64{0.45}},
		{"R", "Accuracy", caret, []float64{0.90, 0.91}},
		{"R, a named vector", "mae", "rmse  mae \n 2.9  2.1 \n", []float64{2.1}},
		{"names with digits behind a logger's name", "AP50", "[01/01 12:00:00 d2]: copypaste: AP,AP50,AP75\n[01/01 12:00:00 d2]: copypaste: 38.1234,58.1234,41.1234\n", []float64{58.1234}},
		{"quantiles among the headings", "n_eff", "          mean   5.0%  95.0%  n_eff  r_hat\nalpha     1.05   1.00   1.08  56.31   1.00\nbeta     -0.96  -1.00  -0.93  87.94   0.99\n",
			[]float64{56.31}},
		{"other lines of numbers", "loss", models + "ridge loss\n" + pandas + "\ntook 3 4 5 6\n7 8 9 10\n", []float64{0.51, 0.41}},
		{"a sentence is no heading", "loss", "minimizing the loss now\n1 2 3 4\n", nil},
		{"numbers that stand under no heading", "loss", "  epoch    loss    val_acc\n 1 2 0.51 0.81\n", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, _, _ := values(t, tc.metric, tc.printed)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s: values (-want +got):\n%s", tc.metric, diff)
			}
		})
	}
}
