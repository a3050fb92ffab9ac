package scrape_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
)

// The mean of folds and repetitions counts if a rule says so.
func TestTheMeanCounts(t *testing.T) {
	for _, tc := range []struct {
		name    string
		rule    scrape.Rule
		printed string
		want    []float64
	}{
		{"folds", scrape.Rule{Name: "accuracy"}, "Fold 1\naccuracy: 0.5\nFold 2\naccuracy: 1\n", []float64{0.5, 0.75}},
		{"folds with epochs", scrape.Rule{Name: "loss"}, "Fold 1\nEpoch 1 loss: 9\nEpoch 2 loss: 3\nFold 2\nEpoch 1 loss: 8\nEpoch 2 loss: 5\n", []float64{9, 3, 5.5, 4}},
		{"repetitions", scrape.Rule{Name: "mse"}, "mse: 1\nmse: 2\nmse: 6\n", []float64{1, 1.5, 3}},
		{"a pattern", scrape.Rule{Name: "fid", Pattern: `FID is (\S+)`}, "FID is 1\nFID is 2\n", []float64{1, 1.5}},
		{"units", scrape.Rule{Name: "latency"}, "latency: 500ms\nlatency: 1.5s\n", []float64{500, 1000}},
		{"a program that prints the mean itself", scrape.Rule{Name: "accuracy"}, "Fold 1\naccuracy: 0.5\nFold 2\naccuracy: 1\nmean accuracy: 0.75\n", []float64{0.5, 0.75, 0.75}},
	} {
		tc.rule.Mean = true
		var got []float64
		for i, p := range newScanner(t, tc.rule).Line([]byte(tc.printed)) {
			if p.Anew != (i > 0) {
				t.Errorf("%s: value %d begins anew: %v", tc.name, i+1, p.Anew)
			}
			got = append(got, p.Value)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s: values (-want +got):\n%s", tc.name, diff)
		}
	}
}
