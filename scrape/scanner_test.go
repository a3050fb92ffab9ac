package scrape_test

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/scrape"
	"swath/trainer/protocol"
)

var equateNaN = cmpopts.EquateNaNs()

func point(metric string, step int64, v float64) protocol.Point {
	return protocol.Point{Metric: metric, Step: step, Value: v}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

func newScanner(t *testing.T, rules ...scrape.Rule) *scrape.LineScanner {
	t.Helper()
	s, err := scrape.NewLineScanner(rules)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// What stands on a progress bar decides nothing until it is final: with a bar over epochs after each of them, with
// one over batches when it is full.
func TestBarsOverEpochs(t *testing.T) {
	epochs := " 0/3 [00:00<?, loss=0.9]| 1/3 [00:02<00:04, loss=0.9]| 1/3 [00:04<00:04, loss=0.7]| 2/3 [00:04<00:02, loss=0.7]| 3/3 [00:06<00:00, loss=0.5]"
	for name, tc := range map[string]struct {
		line string // of each drawing, with its percentage and what follows the bar
		want []float64
	}{
		"label":               {"Epochs: %s%%|███|%s", []float64{0.9, 0.7, 0.5}},
		"label in one number": {"Epoch:  %s%%|███|%s", []float64{0.9, 0.7, 0.5}},
		"unit":                {"%s%%|███|%s 2.0s/epoch", []float64{0.9, 0.7, 0.5}},
		"batches of an epoch": {"Epoch 7: %s%%|███|%s", []float64{0.5}},
		"steps":               {"%s%%|███|%s 2.0s/it", []float64{0.5}},
		"rich":                {"Epochs ━━━━━━ %[2]s", []float64{0.9, 0.7, 0.5}},
	} {
		s := newScanner(t, scrape.Rule{Name: "loss"})
		var got []float64
		for drawing := range strings.SplitSeq(epochs, "|") {
			share := map[byte]string{'0': "  0", '1': " 33", '2': " 67", '3': "100"}[drawing[1]]
			for _, p := range s.Line([]byte(fmt.Sprintf(tc.line, share, drawing) + "\r")) {
				if !p.Partial {
					got = append(got, p.Value)
				}
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: the final values are %v, want %v", name, got, tc.want)
		}
	}
}

func TestScannerFollowsTheConvention(t *testing.T) {
	nan, inf := math.NaN(), math.Inf(1)
	loss := func(step int64, v float64) protocol.Point { return point("loss", step, v) }
	for _, tc := range []struct {
		line string
		want []protocol.Point
	}{
		{"loss=0.5", []protocol.Point{loss(1, 0.5)}},
		{"epoch=3 loss=0.5 acc=9e-1", []protocol.Point{loss(3, 0.5), point("acc", 3, 0.9)}},
		{"loss=0.5 epoch = 3", []protocol.Point{loss(3, 0.5)}},
		{"epoch=3 step=70 loss=0.5", []protocol.Point{{Metric: "loss", Step: 70, Value: 0.5, LineEpoch: 4}}},
		{"step=70 epoch=3 loss=0.5", []protocol.Point{{Metric: "loss", Step: 70, Value: 0.5, LineEpoch: 4}}},
		{"Epoch=3/10, loss=0.5, acc=.25", []protocol.Point{loss(3, 0.5), point("acc", 3, 0.25)}},
		{"epoch=0.5 loss=1", []protocol.Point{{Metric: "loss", Step: 1, Value: 1, HasEpoch: true, Epoch: 0.5}}},
		{"{'loss': 1, 'epoch': 0.25}", []protocol.Point{{Metric: "loss", Step: 1, Value: 1, HasEpoch: true, Epoch: 0.25}}},
		{"{'loss': '1', 'epoch': '2'}", []protocol.Point{{Metric: "loss", Step: 1, Value: 1, HasEpoch: true, Epoch: 2}}},
		{"epoch=0.5 step=70 loss=1", []protocol.Point{{Metric: "loss", Step: 70, Value: 1, LineEpoch: 1.5}}},
		{"loss=1 seconds per epoch: 12.5", []protocol.Point{loss(1, 1)}},
		{"global_step=9 loss=1", []protocol.Point{loss(9, 1)}},
		{"loss = -7.53e-05", []protocol.Point{loss(1, -7.53e-05)}},
		{"loss\t=\t+1.", []protocol.Point{loss(1, 1)}},
		{"loss=1 loss=2", []protocol.Point{loss(1, 1), loss(2, 2)}},
		{"loss=nan", []protocol.Point{loss(1, nan)}},
		{"loss=NaN, acc=-Infinity", []protocol.Point{loss(1, nan), point("acc", 1, -inf)}},
		{"loss=inf", []protocol.Point{loss(1, inf)}},
		{"loss=1e999", []protocol.Point{loss(1, inf)}},
		{"loss=85%|acc=0.3s", []protocol.Point{loss(1, 85), point("acc", 1, 0.3)}},
		{"(loss=0.5)", []protocol.Point{loss(1, 0.5)}},
		{"the end: loss=0.5.", []protocol.Point{loss(1, 0.5)}},
		{"val loss=2", []protocol.Point{point("val loss", 1, 2)}},
		{"\x1b[1;32mloss\x1b[0m=\x1b[31m0.5\x1b[0m", []protocol.Point{loss(1, 0.5)}},
		{"\x1b]0;title\x07loss=\x1b(B0.5\x1b[", []protocol.Point{loss(1, 0.5)}},
		{"\x1b]8;;http://x\x1b\\loss=0.5", []protocol.Point{loss(1, 0.5)}},
		{"10%|#    | epoch=1 loss=0.9\r100%|#####| epoch=2 loss=0.8", []protocol.Point{{Metric: "loss", Step: 1, Value: 0.9, Partial: true}, loss(2, 0.8)}},
		{"Epoch 2/9 ━━━━━━━━━ 45/100 0:00:03 • 0:00:04 12it/s loss=0.3", []protocol.Point{{Metric: "loss", Step: 2, Value: 0.3, Partial: true}}},
		{"Epoch 2/9 ━━━━━━━━━ 100/100 0:00:07 • 0:00:00 12it/s loss=0.3", []protocol.Point{loss(2, 0.3)}},
		{"Training ━━━━━━━━━  45% 0:00:03 loss=0.3", []protocol.Point{{Metric: "loss", Step: 1, Value: 0.3, Partial: true}}},
		{"━━━ loss=0.3 ━━━", []protocol.Point{loss(1, 0.3)}},
		{"loss=1" + strings.Repeat("\xff", 4), []protocol.Point{loss(1, 1)}},

		{"train_loss=0.5 train/loss=0.5 a.loss=0.5 x-loss=1 äloss=1", nil},
		{"python train.py --loss=2", nil},
		{"loss=high loss=nano loss= loss==1 loss=", nil},
		{"loss=0x1f loss=1.2.3 loss=12:30 loss=2026-03-01 loss=1_000", nil},
		{"loss<=0.5 loss!=0.5", nil},
		{"loss=-", nil},
		{"ValueError: loss=3 is too large", nil},
		{"MeanError: 0.1 loss=0.5", []protocol.Point{loss(1, 0.5)}},
		{"", nil},
	} {
		s := newScanner(t, scrape.Rule{Name: "loss"}, scrape.Rule{Name: "acc"}, scrape.Rule{Name: "val loss"}, scrape.Rule{Name: "loss"})
		if diff := cmp.Diff(tc.want, s.Line([]byte(tc.line)), equateNaN); diff != "" {
			t.Errorf("%q (-want +got):\n%s", tc.line, diff)
		}
	}
}

func TestScannerFollowsPatterns(t *testing.T) {
	for _, tc := range []struct {
		name string
		rule scrape.Rule
		line string
		want []protocol.Point
	}{
		{"one group", scrape.Rule{Name: "loss", Pattern: `loss: ([\d.]+)`}, "loss: 0.5 loss: 0.25",
			[]protocol.Point{point("loss", 1, 0.5), point("loss", 2, 0.25)}},
		{"replaces the convention", scrape.Rule{Name: "loss", Pattern: `L ([\d.]+)`}, "loss=3", nil},
		{"name and value", scrape.Rule{Pattern: `(\w+): (\S+)`}, "epoch=4 loss: 0.5 acc: nan note: x",
			[]protocol.Point{point("loss", 4, 0.5), point("acc", 4, math.NaN())}},
		{"named groups", scrape.Rule{Pattern: `\[(?P<step>\d+)\] (?P<value>[\d.]+) (?P<name>\w+)`}, "step=1 [30] 0.5 loss",
			[]protocol.Point{point("loss", 30, 0.5)}},
		{"value named, first is not it", scrape.Rule{Name: "loss", Pattern: `Epoch (\d+): (?P<value>\S+)`}, "Epoch 3: 0.5",
			[]protocol.Point{point("loss", 3, 0.5)}},
		{"step named, value not", scrape.Rule{Name: "loss", Pattern: `Epoch (?P<step>\d+): (\S+)`}, "Epoch 3: 0.5",
			[]protocol.Point{point("loss", 3, 0.5)}},
		{"name filters", scrape.Rule{Name: "loss", Pattern: `(?P<name>\w+)\s+(?P<value>\S+)`}, "acc 1 loss 2",
			[]protocol.Point{point("loss", 1, 2)}},
		{"unit named", scrape.Rule{Name: "time", Pattern: `took (\S+) (?P<unit>\S+)`}, "took 350 ms, took 1.5 s, took 2 min",
			[]protocol.Point{point("time", 1, 0.35), point("time", 2, 1.5), point("time", 3, 120)}},
		{"group takes no part", scrape.Rule{Name: "loss", Pattern: `loss(?: (\d+))?`}, "loss", nil},
		{"not a number", scrape.Rule{Name: "loss", Pattern: `loss (\S+)`}, "loss 0x10 loss 1_0 loss 1,500", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := newScanner(t, tc.rule).Line([]byte(tc.line))
			if diff := cmp.Diff(tc.want, got, equateNaN); diff != "" {
				t.Errorf("points (-want +got):\n%s", diff)
			}
		})
	}
}

func TestScannerRefusesRulesThatCannotWork(t *testing.T) {
	for _, tc := range []struct {
		rule scrape.Rule
		want string
	}{
		{scrape.Rule{}, "needs a name or a pattern"},
		{scrape.Rule{Name: "loss", Pattern: `loss ([`}, `metric "loss": pattern "loss (["`},
		{scrape.Rule{Name: "loss", Pattern: `loss \d+`}, "no group for the value"},
		{scrape.Rule{Pattern: `loss \d+`}, "no group for the name"},
		{scrape.Rule{Pattern: `loss (\d+)`}, "no group for the value"},
	} {
		_, err := scrape.NewScanner([]scrape.Rule{tc.rule}, scrape.OnStdout)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: error %v, want it to hold %q", tc.rule, err, tc.want)
		}
	}
}

func TestReaderFollowsAFileAndResumes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stdout")
	rules := []scrape.Rule{{Name: "loss"}}
	var got []protocol.Point
	drain := func(p *scrape.Reader) {
		t.Helper()
		for {
			points, err := p.Next()
			if errors.Is(err, io.EOF) {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, points...)
		}
	}
	choice := scrape.NewChoice(nil, nil)
	open := func(from scrape.Position) *scrape.Reader {
		t.Helper()
		p, err := scrape.NewReader(path, rules, from, choice, false)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		})
		return p
	}
	p := open(scrape.Position{})
	drain(p)
	write(t, path, "hello\r\nloss=1\rloss=2 loss")
	drain(p)
	write(t, path, "=3\n"+strings.Repeat("x", protocol.MaxLine+1)+" loss=9\nloss=4")
	drain(p)
	p = open(p.Position())
	drain(p)
	p.Finish()
	drain(p)
	want := []protocol.Point{point("loss", 1, 1), point("loss", 2, 2), point("loss", 3, 3), point("loss", 4, 9), point("loss", 5, 4)}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("points (-want +got):\n%s", diff)
	}
}

// FuzzScanner scans any line: a point has a name that was asked for, and one digit or letter of
// the line at least is a value.
func FuzzScanner(f *testing.F) {
	f.Add("epoch=1 loss=0.5 acc=nan")
	f.Add("\x1b[31mloss\x1b[0m = -1e-300\rloss=\x1b]0;x")
	f.Add("loss: tensor(0,31, | loss │ 1.234,5 epoch: 0.25 Val Loss 3/4 \u2212\n")
	f.Add("epoch  loss  acc\n1  0.5  0.6\n| a/ | |\n| loss | 1.#INF | 100/100 ━ - loss: 1 50%| loss=2\r")
	f.Add("=== Test ===\nloss:\n0.5\n  loss  acc\n0  0.1  0.2\n3/3 ━ - loss: 1\n3/3 ━ - loss: 2\n9it [?it/s, loss=3]\nloss on x (y): 5 3 ns/op loss 0.1 (0.2) [3/4]")
	f.Add("loss=1e loss=.e1 loss=+-1 \xff=1 step=9e99 loss=99999999999999999999")
	f.Add("[\n{\"epoch\": 2, \"name\": \"a\", \"val\": {\"loss\": 1, 'acc': [1, 2]}},\n{\"step_1\": {\"loss\": <x>}, 'n': 'acc', 'value': 3}]\n{'a': {'acc': 1}, 'b': {'acc': 2}}")
	f.Add("| a | Metric | Value |\n| x | acc | 1 |\n|  | loss | 2 |\n     acc  f\na b  1  2\n  c  3  4\nstep  acc\n2  1\n1  2\n验证集acc为0.5")
	f.Add("\u2003\nACC\n0\n0")
	f.Add("Loading...: 5 Evaluation over 10 episodes: 3\nMSE train: 1, test: 2 a/b loss: 1/2\nLatency (ms):\n  avg: 3")
	f.Fuzz(func(t *testing.T, line string) {
		s := newScanner(t, scrape.Rule{Name: "loss"}, scrape.Rule{Name: "acc"})
		points := s.Line([]byte(line))
		for _, p := range points {
			if p.Metric != "loss" && p.Metric != "acc" {
				t.Errorf("a point of %q", p.Metric)
			}
		}
		for _, p := range newScanner(t, scrape.Rule{Name: scrape.Everything}).Line([]byte(line)) {
			if p.Metric == "" {
				t.Error("a point without a metric")
			}
		}
		if len(points) > len(line)/len("\n1") { // in a table of one column
			t.Errorf("%d points on %d bytes", len(points), len(line))
		}
	})
}

// Where the whole output is there, later numbers say what the separators of an earlier one mean.
func TestLaterNumbersMakeEarlierOnesClear(t *testing.T) {
	for printed, want := range map[string][]float64{"has 6,224 parameters\nloss 2.81\n": {6224}, "has 6,224 parameters\nloss 2,8104\n": {6.224}, "has 6,224 parameters\n": nil} {
		points, _, err := scrape.ReadAll([]scrape.Rule{{Name: "size", Pattern: "has ([0-9,]+)"}}, strings.NewReader(printed), strings.NewReader(""))
		var got []float64
		for _, p := range points {
			got = append(got, p.Value)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v, error %v", printed, got, want, err)
		}
	}
}
