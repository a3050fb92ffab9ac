package objective

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"swath/scrape"
	"swath/sweeps"
)

// recorded returns the best value that swath records while a program prints a text; NaN if it finds none.
func recorded(t *testing.T, metric string, goal sweeps.Goal, stdout, stderr string) float64 {
	t.Helper()
	points, _, err := scrape.ReadAll([]scrape.Rule{{Name: metric}}, strings.NewReader(stdout), strings.NewReader(stderr))
	if err != nil {
		t.Fatal(err)
	}
	best := math.NaN()
	for _, p := range points {
		if best != best || goal.Better(p.Value, best) {
			best = p.Value
		}
	}
	return best
}

// restarts reports whether the recorded values of a text go back to an earlier epoch or step.
func restarts(metric, stdout, stderr string) bool {
	points, _, _ := scrape.ReadAll([]scrape.Rule{{Name: metric}}, strings.NewReader(stdout), strings.NewReader(stderr))
	var previous sweeps.Point
	for _, p := range points {
		point := sweeps.Point{Step: p.Step, HasEpoch: p.HasEpoch, Epoch: p.Epoch}
		if p.Rewound || point.Progress() < previous.Progress() {
			return true
		}
		previous = point
	}
	return false
}

// outputs returns the files of testdata/outputs.tar.gz.
func outputs(t *testing.T) map[string]string {
	t.Helper()
	packed, err := os.ReadFile("testdata/outputs.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for r := tar.NewReader(plain); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		text, readErr := io.ReadAll(r)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		files[h.Name] = string(text)
	}
}

// The outputs are a price list: a change may name no fewer right trials than these, and ask or err no more often in vain. Raise the numbers
// when they improve.
func TestRecordedOutputs(t *testing.T) {
	files, count := outputs(t), map[string]int{}
	for line := range strings.Lines(files["sweeps.jsonl"]) {
		var s struct {
			ID, Metric, Goal string
			Files            [][2]string
			Right            []int64
		}
		if err := json.Unmarshal([]byte(line), &s); err != nil {
			t.Fatal(err)
		}
		goal, values, trials := sweeps.Minimize, []float64{}, []Trial{}
		if s.Goal == "max" {
			goal = sweeps.Maximize
		}
		for i, f := range s.Files {
			values = append(values, recorded(t, s.Metric, goal, files[f[0]], files[f[1]]))
			trials = append(trials, Trial{Index: int64(i), RecordedValue: values[i], Text: files[f[0]] + "\n" + files[f[1]]})
			trials[i].Restarts = restarts(s.Metric, files[f[0]], files[f[1]])
		}
		isRight := func(r sweeps.ObjectiveCandidate) bool { return slices.Contains(s.Right, r.Trial) }
		end, now := "no value", winnerIndices(values, goal)
		list := Candidates(s.Metric, goal, trials)
		if len(list) > 0 && list[0].Curve && list[0].Last { // the winner is still named
			t.Logf("last or best: %s, right %v: %+v", s.ID, s.Right, list)
			count["last or best"]++
			list = nil
		}
		switch {
		case slices.ContainsFunc(list, isRight):
			end = "asked"
		case list != nil:
			end = "asked in vain"
		case now != "" && slices.Contains(s.Right, int64([]rune(now)[0])):
			end = "right"
		case now != "":
			end = "wrong"
		}
		if count[end]++; end == "wrong" || end == "asked in vain" {
			t.Logf("%s: %s, recorded %v", end, s.ID, values)
		}
	}
	t.Log(count)
	if 20*count["last or best"] > count["right"] {
		t.Error("the last value is offered for more than 5% of the outputs")
	}
	if count["right"] < 151 || count["right"]+count["asked"] < 213 || count["wrong"] > 1 || count["asked in vain"] > 3 {
		t.Error("worse than before: at least 151 right, 213 right or asked, at most 1 wrong and 3 asked in vain")
	}
}

// What users are asked about ambiguous output: the entry of the likeliest reading, and its best trial.
func TestAmbiguousObjectives(t *testing.T) {
	for _, c := range []struct {
		metric string
		goal   sweeps.Goal
		prints []string
		want   string
		trial  int64
	}{
		{"loss", sweeps.Minimize, []string{
			"Training...\n[0m 2s (10 25%) 4.5064]\nWh.;ek79~\n[0m 5s (20 50%) 3.3739]\n", "Training...\n[0m 3s (10 25%) 4.1]\nWh 3.5\n[0m 7s (20 50%) 2.2]\n",
		}, "metrics: [{name: loss, read: '[# # (# #) {}]'}]", 1},
		{"shear max", sweeps.Minimize, []string{"Wall shear mean: 0.13 max: 0.45", "Wall shear mean: 0.21 max: 0.32"}, "metrics: [{name: 'shear max', read: 'max: {}'}]", 1},
		{"Wall shear max", sweeps.Minimize, []string{"Wall shear mean: 0.13 max: 0.45", "Wall shear mean: 0.21 max: 0.32"}, "metrics: [{name: 'Wall shear max', read: 'max: {}'}]", 1},
		{"nodes", sweeps.Minimize, []string{"best 9 (4 nodes)\nbest 8 (51 nodes)\nbest 7 (99 nodes)", "best 9 (4 nodes)\nbest 8 (21 nodes)\nbest 7 (77 nodes)"}, "metrics: [{name: nodes, read: '{} nodes', last: true}]", 1},
		{"read", sweeps.Maximize, []string{"read : 200.1 us/op 4997 ops/sec; 0.5 MB/s", "read : 50.1 us/op 20000 ops/sec; 2.2 MB/s"}, "metrics: [{name: read, read: 'read : # us/op {}'}]", 1},
		{"MAP-T", sweeps.Maximize, []string{"#round  | MAP-T    | MAP-V    |\n1       | 0.51   |\n2       | 0.55   |", "#round  | MAP-T    | MAP-V    |\n1       | 0.61   |\n2       | 0.72   |"}, "metrics: [{name: MAP-T, read: '# | {} |'}]", 1},
		{"accuracy", sweeps.Maximize, []string{"Fold 1\naccuracy: 0.9\nFold 2\naccuracy: 0.1", "Fold 1\naccuracy: 0.8\nFold 2\naccuracy: 0.7"}, "metrics: [{name: accuracy, read: 'accuracy: {}', mean: true}]", 1},
		{"R", sweeps.Maximize, []string{"evaluation episode 0 R: 93\nevaluation episode 1 R: 9", "evaluation episode 0 R: 60\nevaluation episode 1 R: 59"}, "metrics: [{name: R, read: 'R: {}', mean: true}]", 1},
		{"time", sweeps.Minimize, []string{"sort 1000  time:   [12.3 µs 12.4 µs 12.9 µs]", "sort 1000  time:   [12.1 µs 12.2 µs 12.7 µs]"}, "metrics: [{name: time, read: 'time: [{}'}]", 1},
		{"accuracy", sweeps.Maximize, []string{"#test_score (algo-1) : ('accuracy', 0.92)", "#test_score (algo-1) : ('accuracy', 0.95)"}, "metrics: [{name: accuracy, read: 'accuracy'', {}'}]", 1},
		{"GET", sweeps.Maximize, []string{"GET: rps=1442.2 (overall: 30166.7)\rGET: 16233.77 requests per second", "GET: rps=1842.2 (overall: 29166.7)\rGET: 18233.77 requests per second"}, "", 0},
		{"accuracy", sweeps.Maximize, []string{"Performance: accuracy: 0.71, time: 2.1", "Performance: accuracy: 0.84, time: 1.9"}, "", 0},
		{"accuracy", sweeps.Maximize, []string{"Accuracy:\n0.71\nTime:\n2.1", "Accuracy:\n0.84\nTime:\n1.9"}, "", 0},
		{"accuracy", sweeps.Maximize, []string{"accuracy (train/val): 0.91/0.71", "accuracy (train/val): 0.81/0.84"}, "", 0},
		{"loss", sweeps.Minimize, []string{"val acc/loss: 0.71/0.41", "val acc/loss: 0.84/0.31"}, "", 0},
		{"kbps", sweeps.Minimize, []string{"   kbps      %\n    0.0\n   kbps        LR  %\n  180.4      100.0        98.5", "   kbps      %\n    0.0\n   kbps        LR  %\n  128.4      100.0        98.5"}, "metrics: [{name: kbps, read: '{} # #'}]", 1},
		{"ops/sec", sweeps.Maximize, []string{"sort: 350.5 ops/s, 12 runs", "sort: 480.5 ops/s, 9 runs"}, "metrics: [{name: ops/sec, read: '{} ops/s'}]", 1},
		{"tree error", sweeps.Minimize, []string{
			"      cost leaves tree error  spread   width\n1 0.622885      1    1.00000 0.18046 0.07100\n2 0.158509      4    0.37711 0.10292 0.06100", "      cost leaves tree error  spread   width\n1 0.595354      1    1.00000 0.18046 0.07100\n2 0.134538      3    0.27012 0.11088 0.09100",
		}, "metrics: [{name: 'tree error', read: '# # # {} # #'}]", 1},
		{"AIC", sweeps.Minimize, []string{"   AIC   BIC  logLik\n  15.1  15.9  -7.1\n\n  Min     Q1    Max\n -2.9   0.1    1.3", "   AIC   BIC  logLik\n  13.1  13.9  -6.1\n\n  Min     Q1    Max\n -1.9   0.1    1.2"}, "", 0},
		{"number of restarts", sweeps.Minimize, []string{"c restarts 12, time 3", "c restarts 9, time 4"}, "metrics: [{name: 'number of restarts', read: 'restarts {}'}]", 1},
		{"reduction", sweeps.Maximize, []string{"(44.8% size reduction)\nCPU time 0.5 s", "(1.8% size reduction)\nCPU time 0.7 s"}, "metrics: [{name: reduction, read: '{} size reduction'}]", 0},
		{"accuracy", sweeps.Maximize, []string{"\t0.8732\t = Validation score   (accuracy)\n\t1.5s\t = Training   runtime", "\t0.8932\t = Validation score   (accuracy)\n\t1.9s\t = Training   runtime"}, "metrics: [{name: accuracy, read: '{} = Validation score (accuracy'}]", 1},
		{"fid", sweeps.Minimize, []string{"{\"results\": {\"fid\": 32.5}, \"metric\": \"fid\", \"seconds\": 11.5}", "{\"results\": {\"fid\": 28.5}, \"metric\": \"fid\", \"seconds\": 12.5}"}, "", 0},
		{"CPU time", sweeps.Minimize, []string{"CPU time = 0.4 s\nCPU time = 2 s\nCPU time = 5 s", "CPU time = 0.1 s\nCPU time = 0.3 s\nCPU time = 0.6 s"},
			"metrics: [{name: 'CPU time', read: 'CPU time = {}', last: true}]", 1},
		{"time", sweeps.Minimize, []string{"time: 2.1\ntime: 2.2\ntime: 2.3", "time: 1.1\ntime: 1.2\ntime: 1.3"}, "", 0},
		{"f1", sweeps.Maximize, []string{"{'auc': [0.1, 0.2], 'f1': [0.9, 0.2]}", "{'auc': [0.1, 0.3], 'f1': [0.8, 0.7]}"}, "", 0},
		{"loss", sweeps.Minimize, []string{"{'loss': [0.9, 0.7, 0.6, 0.5]}", "{'loss': [1.9, 0.8, 0.7, 0.2]}"}, "", 0},
		{"accuracy", sweeps.Maximize, []string{"0.9 accuracy with a standard deviation of 0.05", "0.98 accuracy with a standard deviation of 0.02"}, "", 0},
		{"acc", sweeps.Maximize, []string{
			"Sanity Checking: 100%|#| 2/2\nacc=1.0\nEpoch 0: 100%|#| 9/9\nacc=0.6", "Sanity Checking: 100%|#| 2/2\nacc=0.5\nEpoch 0: 100%|#| 9/9\nacc=0.8",
		}, "", 0},
		{"eval_loss", sweeps.Minimize, []string{
			"eval example:\n{'loss': 0.1}\n{'eval_loss': 0.9}", "eval example:\n{'loss': 0.3}\n{'eval_loss': 0.5}",
		}, "", 0},
		{"f1_val", sweeps.Maximize, []string{"loss_train: 1.5 f1_train: 0.2 loss_val: 1.4 f1_val: 0.3", "loss_train: 1.1 f1_train: 0.7 loss_val: 0.9 f1_val: 0.8"}, "", 0},
		{"elbo", sweeps.Maximize, []string{"elbo = -2.9 +/- 0.45", "elbo = -1.7 +/- 0.23"}, "", 0},
		{"return", sweeps.Maximize, []string{"return: 12.5 (± 4.5)", "return: 17.5 (± 2.5)"}, "", 0},
		{"val_loss", sweeps.Minimize, []string{"Validation loss: 0.9\nEval loss: 0.5", "Validation loss: 0.8\nEval loss: 0.6"}, "", 0},
		{"acc", sweeps.Maximize, []string{
			"Epoch: 0\n [>..] Acc: 90.0% (9/10) 1/2\r [=>.] Acc: 80.0% (16/20) 2/2\n [>..] Acc: 70.0% (7/10) 1/2\r [=>.] Acc: 40.0% (8/20) 2/2\n",
			"Epoch: 0\n [>..] Acc: 60.0% (6/10) 1/2\r [=>.] Acc: 60.0% (12/20) 2/2\n [>..] Acc: 50.0% (5/10) 1/2\r [=>.] Acc: 55.0% (11/20) 2/2\n",
		}, "", 0},
		{"score", sweeps.Maximize, []string{"Points: 3"}, "", 0},
		{"score", sweeps.Maximize, nil, "", 0},
		{"score", sweeps.Maximize, []string{""}, "", 0},
		{"accuracy", sweeps.Maximize, []string{"accuracy: 0.9\ntime: 3", "accuracy: 0.9\ntime: 4"}, "", 0},
		{"Compressed", sweeps.Minimize, []string{"Compressed to 9 kB"}, "metrics: [{name: Compressed, read: 'Compressed to {}'}]", 0},
	} {
		var trials []Trial
		for i, text := range c.prints {
			trials = append(trials, Trial{Index: int64(i), RecordedValue: recorded(t, c.metric, c.goal, text, ""), Text: text})
		}
		list := Candidates(c.metric, c.goal, trials)
		if c.want == "" && list != nil || c.want != "" && (len(list) == 0 || list[0].SweepFileEntry(c.metric) != c.want || list[0].Trial != c.trial) {
			t.Errorf("%s in %q: got %+v, want trial %d by %s", c.metric, c.prints, list, c.trial, c.want)
		}
	}
}

// The same outputs lead to the same question each time.
func TestTheQuestionStays(t *testing.T) {
	var first []sweeps.ObjectiveCandidate
	for i := range 30 {
		var trials []Trial
		for k, text := range []string{"mAP@0.1 = 0.84 mAP@0.5:0.95 = 0.22", "mAP@0.2 = 0.52 mAP@0.5:0.95 = 0.39", "mAP@0.3 = 0.69 mAP@0.5:0.95 = 0.46"} {
			trials = append(trials, Trial{Index: int64(k), RecordedValue: math.NaN(), Text: text})
		}
		list := Candidates("mAP", sweeps.Maximize, trials)
		if i == 0 {
			first = list
		}
		if !slices.Equal(list, first) {
			t.Fatalf("first %+v, then %+v", first, list)
		}
	}
}

func TestAnExactNameIsNotAmbiguous(t *testing.T) {
	const headings = "   classes   top1_acc   top5_acc: 100%"
	for metric, prints := range map[string][2]string{
		"top1_acc": {headings + " ━━━━ 3/3 1.8it/s 2.0s\n       all      0.653          1", headings + " ━━━━ 3/3 1.5it/s 1.0s\n       all      0.736          1"},
		"top5_acc": {headings + "|███| 3/3 [00:02<00:00,  1.8it/s]\n       all        0.6        0.8", headings + "|███| 3/3 [00:01<00:00,  1.5it/s]\n       all        0.5        0.9"},
		"reward":   {"reward=100 len=10\nreward=500 len=50", "reward=300 len=30\nreward=500 len=90"},
		"acc":      {"acc=0.5 train_acc=0.7\nacc=1.0 train_acc=0.8\nacc=0.9", "acc=0.6 train_acc=0.7\nacc=1.0 train_acc=0.9\nacc=0.8"},
	} {
		if list := candidates(t, metric, prints[:]...); list != nil {
			t.Errorf("%s is in doubt: %+v", metric, list)
		}
	}
}

func candidates(t *testing.T, metric string, prints ...string) []sweeps.ObjectiveCandidate {
	t.Helper()
	var trials []Trial
	for i, text := range prints {
		trials = append(trials, Trial{Index: int64(i), RecordedValue: recorded(t, metric, sweeps.Maximize, text, ""), Text: text})
	}
	return Candidates(metric, sweeps.Maximize, trials)
}

func TestCandidatesOfAStructureAreNames(t *testing.T) {
	table := func(a, b string) string {
		return "| Task | Metric | Value |\n| arc | acc | " + a + " |\n| piqa | acc | " + b + " |\n"
	}
	both := []sweeps.ObjectiveCandidate{{Name: "arc/acc", Trial: 0, Value: 0.5, Chance: 0.5}, {Name: "piqa/acc", Trial: 1, Value: 0.8, Chance: 0.5}}
	if got := candidates(t, "pika/acc", table("0.5", "0.7"), table("0.4", "0.8")); !slices.Equal(got, both) {
		t.Errorf("a misspelled task has the candidates %+v", got)
	}
	both[0].Recorded = true
	if got := candidates(t, "acc", table("0.5", "0.7"), table("0.4", "0.8")); !slices.Equal(got, both) {
		t.Errorf("tasks that disagree have the candidates %+v", got)
	}
	for _, r := range candidates(t, "acc", table("0.5", "0.7"), strings.ReplaceAll(table("0.6", "0.8"), "arc", "boolq")) {
		if r.Name != "" {
			t.Errorf("labels that differ between trials are offered: %+v", r)
		}
	}
	if got := candidates(t, "piqa/acc", table("0.5", "0.7"), table("0.4", "0.8")); got != nil {
		t.Errorf("a full name has the candidates %+v", got)
	}
	if got := candidates(t, "acc", table("0.5", "0.8"), table("0.4", "0.7")); got != nil {
		t.Errorf("tasks that agree have the candidates %+v", got)
	}
}

func TestASummaryThatTheWinnerLacksIsNoCandidate(t *testing.T) {
	var trials []Trial
	for i, best := range []string{"0.0467", "0.4971", "0.5000"} {
		text := "Epoch 1/10 | val_acc 0.1 | val_eer 0.6000\nEpoch 2/10 | val_acc 0.2 | val_eer " + best + "\n"
		if i > 0 {
			text += "Early stopping at epoch 2 (best val_eer " + best + ")\n"
		}
		trials = append(trials, Trial{Index: int64(i), RecordedValue: recorded(t, "val_eer", sweeps.Minimize, text, ""), Text: text})
	}
	if list := Candidates("val_eer", sweeps.Minimize, trials); list != nil {
		t.Errorf("the candidates are %+v", list)
	}
}

// The curve lies in the middle of long logs, whose ends have only the test scores.
func TestACutOutputWithoutTheResultRaisesNoQuestion(t *testing.T) {
	trials := func(isCut bool) []Trial {
		return []Trial{{Index: 0, RecordedValue: 0.86, Text: "val_acc=0.94\n", IsCut: isCut}, {Index: 1, RecordedValue: 0.87, Text: "val_acc=0.93\n", IsCut: isCut}}
	}
	if got := Candidates("val_acc", sweeps.Maximize, trials(false)); len(got) == 0 {
		t.Error("whole outputs that contradict the recorded values have no candidates")
	}
	if got := Candidates("val_acc", sweeps.Maximize, trials(true)); len(got) > 0 {
		t.Errorf("cut outputs have the candidates %+v", got)
	}
}
