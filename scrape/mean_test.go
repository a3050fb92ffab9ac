package scrape_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
	"swath/scrape/logmetrics"
	"swath/sweeps"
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

func TestTheInputsOfAMean(t *testing.T) {
	const byName, byPattern = "", `Val error: (\S+)`
	const classes = "class 0: 12 of 20 found\nclass 1: 15 of 20 found\n"
	for name, fold := range map[string]string{
		"classes between the folds":   "Fold $K\nEpoch: 1\n" + classes + "Val error: $V\n",
		"classes after each result":   "Val error: $V\n" + classes,
		"folds without a known title": "Training Fold $K!\nEpoch: 0, train_loss: 0.5\n" + classes + "Val error: $V\nTest error: 0.9\n" + classes,
		"classes between the epochs":  "Fold $K\nEpoch: 1\nVal error: 0.9\n" + classes + "Epoch: 2\nVal error: $V\n" + classes,
		"the same words on each line": "Run $K gave Val error: $V\n",
		"a fold on each line":         "Fold $K Val error: $V\n" + classes,
		"the metric of each class":    "Fold $K\nclass 0: val_error=0.7\nVal error: $V\nclass 1: val_error=0.9\n",
	} {
		var printed string
		for i, value := range []string{"0.2", "0.2", "0.16"} {
			printed += strings.NewReplacer("$K", fmt.Sprint(i), "$V", value).Replace(fold)
		}
		for _, pattern := range []string{byName, byPattern} {
			source := readMean(t, scrape.Rule{Name: "val_error", Pattern: pattern}, printed)
			if diff := cmp.Diff([]float64{0.2, 0.2, 0.16}, source.MeanInputs()); diff != "" {
				t.Errorf("%s, pattern %q: inputs (-want +got):\n%s", name, pattern, diff)
			}
		}
	}
}

func TestAMeanOfOneValue(t *testing.T) {
	const folds = "Fold 1 acc: 0.5\nFold 2 acc: 1\n"
	for printed, want := range map[string]bool{
		folds:                          false,
		"acc: 0.5\n":                   false,
		folds + "mean acc: 0.75\n":     false,
		folds + "acc: 0.75 +/- 0.25\n": false,
		folds + "test acc: 0.9\n":      true,
		"cv: 2\nacc: 0.5\nacc: 1\n":    true,
	} {
		if source := readMean(t, scrape.Rule{Name: "acc"}, printed); source.IsMeanOfOne() != want {
			t.Errorf("%q: the inputs are %v of %d matches, want IsMeanOfOne to be %t", printed, source.MeanInputs(), source.Matches, want)
		}
	}
}

// printFolds prints a text for each value, in which $K is the fold and $V the value.
func printFolds(text string, values ...float64) (printed string) {
	for i, value := range values {
		printed += strings.NewReplacer("$K", fmt.Sprint(i), "$V", fmt.Sprint(value)).Replace(text)
	}
	return printed
}

var foldTexts = []string{
	"Fold $K\nclass 1: 12 of 20\nacc: $V\n",
	"Fold $K acc: $V\n",
	"Fold $K\nEpoch 0 acc: 0.01\nEpoch 1 acc: $V\n",
	"Fold $K\nEpoch 1 acc: 0.01\nEpoch 2 acc: 0.02\nFold $K acc: $V\n",
}

func TestFoldsThatArePrintedAgain(t *testing.T) {
	first, second := []float64{0.5, 0.9, 0.7}, []float64{0.2, 0.9, 0.4}
	inputs := map[string][]float64{
		"Epoch 1\n" + printFolds(foldTexts[1], first...) + "Epoch 2\n" + printFolds(foldTexts[1], second...): second,
		printFolds(foldTexts[2], first...) + printFolds("Fold $K acc: $V\n", second...):                      second,
	}
	for _, text := range foldTexts {
		inputs[printFolds(text, first...)+printFolds(text, second...)] = second
	}
	for printed, want := range inputs {
		source := readMean(t, scrape.Rule{Name: "acc"}, printed)
		if got := source.MeanInputs(); !slices.Equal(got, want) || source.HasExtraLastValue() {
			t.Errorf("%q: the inputs are %v, in doubt: %t; want %v", printed, got, source.HasExtraLastValue(), want)
		}
	}
}

func TestAResumedScriptDoesNotRepeatItsFolds(t *testing.T) {
	rules := [][]sweeps.MetricRule{{{Name: "acc", Mean: true}}}
	for _, text := range foldTexts {
		if got := curveOf(t, rules, false, printFolds(text, 1, 2), printFolds(text, 1, 2, 6)); !strings.HasSuffix(got, ":3") {
			t.Errorf("%q: the curve is %s, want the mean 3", text, got)
		}
	}
}

func TestAValueAfterTheLastFold(t *testing.T) {
	const after = "class 1: 12 of 20\nacc: 0.1\n"
	plain, curves := printFolds(foldTexts[0], 0.5, 0.9, 0.7), printFolds(foldTexts[2], 0.5, 0.9, 0.7)
	for printed, want := range map[string]bool{
		plain + after:                     true,
		curves + after:                    true,
		plain + "acc: 0.7\n":              false,
		plain + after + "mean acc: 0.7\n": false,
		curves + "Epoch 2 acc: 0.8\n":     false,
		printFolds("Fold $K\nacc: 0.3\nacc: $V\n", 0.5, 0.9) + "acc: 0.8\n": false,
		printFolds("Fold $K\nacc: 0.3\nacc: $V\n", 0.3, 0.3, 0.9):           false,
	} {
		source := readMean(t, scrape.Rule{Name: "acc"}, printed)
		hint := logmetrics.AmbiguityHint("acc", *source).Text
		if (hint != "") != want || (want && !strings.Contains(hint, `"acc: 0.1"`)) {
			t.Errorf("%q: the warning is %q, want one: %t", printed, hint, want)
		}
	}
}

func readMean(t *testing.T, rule scrape.Rule, printed string) *scrape.Source {
	t.Helper()
	rule.Mean = true
	_, sources, err := scrape.ReadAll([]scrape.Rule{rule}, strings.NewReader(printed), strings.NewReader(""))
	if err != nil {
		t.Fatal(err)
	}
	return new(sources[rule.Name])
}
