package scrape

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"swath/trainer/protocol"
)

func printed(lines int, line func(i int) string) string {
	var b strings.Builder
	for i := range lines {
		b.WriteString(line(i) + "\n")
	}
	return b.String()
}

func surveyed(t *testing.T, text string, step int64) map[string][]protocol.Point {
	t.Helper()
	curves, err := Survey([]Rule{{Name: "val_acc"}}, func(stderr bool) io.Reader {
		if stderr {
			return strings.NewReader("")
		}
		return strings.NewReader(text)
	}, step, nil)
	if err != nil {
		t.Fatal(err)
	}
	points := map[string][]protocol.Point{}
	for _, c := range curves {
		points[c.Metric] = c.Points
	}
	return points
}

// A survey returns a part of what a reader of all lines finds, with the same steps.
func TestSurveySamplesWhatAFullReadFinds(t *testing.T) {
	const lines, step = 4321, 2718
	random := rand.New(rand.NewPCG(1, 2))
	word := func() string {
		return strings.Map(func(r rune) rune { return 'g' + r%19 }, fmt.Sprint(random.Uint64()))
	}
	for name, line := range map[string]func(i int) string{
		"steps":   func(i int) string { return fmt.Sprintf("step=%d loss=%d.5 val_acc=0.%d", 2*i, i, i) },
		"counted": func(i int) string { return fmt.Sprintf("loss: %d.5\nval_acc: 0.%d", i, i) },
		"titles":  func(i int) string { return fmt.Sprintf("Epoch %d/9999\nloss: %d.5\nval_acc: 0.%d", 2*i, i, i) },
		"sparse": func(i int) string {
			return fmt.Sprintf("Epoch %d/9999\nloss: %d.5", i, i) + strings.Repeat(fmt.Sprintf("\nval_acc: 0.%d", i), max(1-i%9, 0))
		},
		"documents": func(i int) string {
			return fmt.Sprintf("{\n  \"epoch\": %d,\n  \"loss\": %d.5,\n  \"val_acc\": 0.%d\n}", i, i, i)
		},
		"free text": func(i int) string { return fmt.Sprintf("wrote %s\nepoch=%d loss=%d.5 val_acc=0.5", word(), i, i) },
	} {
		t.Run(name, func(t *testing.T) {
			text := printed(lines, line) + "test_acc: 0.75\n"
			all, _, err := ReadAll([]Rule{{Name: "val_acc"}, {Name: "loss"}}, strings.NewReader(text), strings.NewReader(""))
			if err != nil {
				t.Fatal(err)
			}
			want := map[int64]float64{}
			for _, p := range all {
				if p.Metric == "loss" {
					want[p.Step] = p.Value
				}
			}
			got := surveyed(t, text, step)
			loss := got["loss"]
			for _, p := range loss {
				if want[p.Step] != p.Value {
					t.Fatalf("the loss at step %d is %v, want %v", p.Step, p.Value, want[p.Step])
				}
			}
			if len(loss) < 500 || loss[0].Value != 0.5 || loss[len(loss)-1].Value != lines-0.5 {
				t.Fatalf("the curve has %d points, or lacks an end", len(loss))
			}
			if !slices.ContainsFunc(loss, func(p protocol.Point) bool { return p.Step == step }) {
				t.Error("the curve lacks the selected step")
			}
			if test := got["test_acc"]; len(test) != 1 || test[0].Value != 0.75 {
				t.Errorf("test_acc is %v", test)
			}
		})
	}
}

// Parsing a line allocates, and skipping one does not. So allocations count the work without a clock.
func TestSurveyParsesNoMoreOfALongerOutput(t *testing.T) {
	cost := func(lines int) float64 {
		text := printed(lines, func(i int) string { return fmt.Sprintf("step=%d loss=%.4f val_acc=0.%d", i, 1/float64(i+1), i) })
		return testing.AllocsPerRun(1, func() { surveyed(t, text, int64(lines/2)) })
	}
	if short, long := cost(1000), cost(100_000); long > 1.5*short {
		t.Errorf("100,000 lines take %.0f allocations, and 1,000 lines %.0f", long, short)
	}
}

func TestSurveyNamesTheTestSplit(t *testing.T) {
	const valid, test = "  [Valid] Recall@5: 0.3 NDCG@10: 0.4\n", "  [Test] Recall@5: 0.1 NDCG@10: 0.2\n"
	const both = "NDCG@10=0.4 Recall@5=0.3 test_NDCG@10=0.2 test_Recall@5=0.1"
	for epoch, want := range map[string]string{
		valid + test:                             both,
		test + valid:                             both,
		test:                                     "NDCG@10=0.2 Recall@5=0.1 test_NDCG@10=0.2 test_Recall@5=0.1",
		"Validation:\nf1: 0.4\nTest:\nf1: 0.2\n": "f1=0.4 test_f1=0.2",
		"val loss: 0.4 f1: 0.3\ntest loss: 0.2 f1: 0.1\n": "f1=0.3 test_f1=0.1 test_loss=0.2 val_loss=0.4",
	} {
		var got []string
		for metric, points := range surveyed(t, "lr: 0.1\nEpoch 1/2\n"+epoch+"Epoch 2/2\n"+epoch, 1) {
			if len(points) == 2 && points[0].Value == points[1].Value && points[1].Step == 2 {
				got = append(got, fmt.Sprintf("%s=%g", metric, points[0].Value))
			}
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%q: the complete curves are %v, want %s", epoch, got, want)
		}
	}
}
