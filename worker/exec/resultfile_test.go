package exec

import (
	"slices"
	"strings"
	"testing"

	"swath/scrape/logmetrics"
	"swath/sweeps"
)

func TestResultFilesAreReadLikePrintedOutput(t *testing.T) {
	const tasks = `{"results": [{"task": "sums", "loss": 10}, {"task": "capitals", "loss": 2}]}`
	for _, c := range []struct {
		file, content, metric string
		want                  []float64 // nil if the name is ambiguous
	}{
		{"r.json", tasks, "sums/loss", []float64{10}},
		{"r.json", tasks, "capitals/loss", []float64{2}},
		{"r.json", tasks, "loss", nil},
		{"r.json", `[{"name": "a", "acc": 0.2}, {"name": "b", "acc": 0.9}]`, "a/acc", []float64{0.2}},
		{"r.json", `[{"fold": 0, "acc": 0.2}, {"fold": 1, "acc": 0.9}]`, "acc", nil},
		{"r.json", `[{"task": "a", "loss": [3, 2]}, {"task": "b", "loss": [9, 8]}]`, "b/loss", []float64{9, 8}},
		{"r.json", "{\"loss\": 0.5, \"other\": NaN}\r\n", "loss", []float64{0.5}},
		{"r.json", `{"loss": [4, 3, 2], "val_loss": [3, 1, 2]}`, "val_loss", []float64{3, 1, 2}},
		{"r.json", `{"history": {"loss": [4, 3, 2], "val_loss": [3, 1, 2]}}`, "loss", []float64{4, 3, 2}},
		{"r.json", `[{"loss": 3, "model": "a"}, {"loss": 1, "model": "a"}, {"loss": 2, "model": "a"}]`, "loss", []float64{3, 1, 2}},
		{"r.json", `{"log": [{"epoch": 2, "loss": 1}, {"epoch": 1, "loss": 3}]}`, "loss", []float64{3, 1}},
		{"r.json", `{"accuracy": {"train": 1.0, "test": 0.9}}`, "test_accuracy", []float64{0.9}},
		{"r.json", `{"accuracy": {"train": 1.0, "test": 0.9}}`, "accuracy", []float64{0.9}},
		{"r.json", `{"acc": {"train": [0.7, 1.0], "test": [0.6, 0.9]}}`, "test/acc", []float64{0.6, 0.9}},
		{"r.json", `{"test": {"acc": 0.9}, "train": {"acc": 1.0}}`, "test/acc", []float64{0.9}},
		{"r.jsonl", "{\"loss\": 2}\n{\"loss\": 1}\n", "loss", []float64{2, 1}},
		{"r.csv", "layers,acc\n\"64, 32\",0.9\n", "acc", []float64{0.9}},
		{"r.csv", "epoch, acc\n1, 0.8\n2, 0.9\n", "acc", []float64{0.8, 0.9}},
		{"r.csv", "epoch;acc\r\n1;0,8\r\n2;0,9\r\n", "acc", []float64{0.8, 0.9}},
		{"r.csv", "fold,acc\n0,0.7\n1,0.9\nmean,0.8\n", "acc", []float64{0.8}},
	} {
		text, _ := ResultFileAsOutput(c.file, c.content)
		points, _, doubts, err := logmetrics.Parse([]sweeps.MetricRule{{Name: c.metric}}, strings.NewReader(text), strings.NewReader(""))
		var got []float64
		for _, p := range points {
			got = append(got, p.Value)
		}
		if err != nil || len(doubts) > 0 != (c.want == nil) || c.want != nil && !slices.Equal(got, c.want) {
			t.Errorf("%s of %s is %v, want %v; doubts %v, error %v", c.metric, c.content, got, c.want, doubts, err)
		}
	}
}
