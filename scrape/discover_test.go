package scrape_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
	"swath/trainer/protocol"
)

// A rule for everything finds what programs print beside the objective, and no times, steps or numbers of sentences.
func TestEveryMetric(t *testing.T) {
	for _, tc := range []struct{ printed, want string }{
		{"epoch=3 val_acc=0.91 lr=1e-3", "lr 3 0.001, val_acc 3 0.91"},
		{"Epoch 3/20, Train Loss: 0.41, Val Loss: 0.35", "train_loss 3 0.41, val_loss 3 0.35"},
		{"{'eval_loss': 0.51, 'eval_runtime': 2.1, 'epoch': 1.0}", "eval_loss 1 0.51, eval_runtime 1 2.1"},
		{"step 250: train loss 1.96, val loss 2.05", "train_loss 250 1.96, val_loss 250 2.05"},
		{"Namespace(lr=0.1, epochs=3) f1=0.5", "f1 1 0.5"},
		{"INFO:root:Accuracy: 91%", "accuracy 1 91"},
		{"Accuracy of the network on the 10000 test images: 97.1 %", "accuracy 1 97.1, test_accuracy 1 97.1"},
		{"Epoch 2: loss on the whole test set: 0.3", "loss 2 0.3, test_loss 2 0.3"},
		{"The mean squared error (MSE) on test set: 3017.94", "MSE 1 3017.94, test_MSE 1 3017.94"},
		{"Number of trainable parameters in the model: 11689512", "parameters_in_the_model 1 1.1689512e+07"},
		{"2026-12-21 05:38:39,123 INFO took 3 seconds, see http://localhost:8080 and train.py:12: done", ""},
		{"Epoch 1: 100%|██████████| 938/938 [00:10<00:00, 93.12it/s, train_loss=0.310, val_acc=0.910]", "train_loss 1 0.31, val_acc 1 0.91"},
		{"Evaluating......epoch:20, time: 3.5", "time 20 3.5"},
		{"| end of epoch   3 | time:  4.05s | valid loss  6.56 | valid ppl   708.50", "time 3 4.05, valid_loss 3 6.56, valid_ppl 3 708.5"},
		{"   macro avg       0.95      0.91", ""},
		{"Epoch 2/4 - Train Loss/Acc: 0.43 / 56.3% - Test Loss/Acc: 0.5 / 49.3%", "test_acc 2 49.3, test_loss 2 0.5, train_acc 2 56.3, train_loss 2 0.43"},
		{"Epoch 2: Train/Val acc: 0.56/0.49", "train_acc 2 0.56, val_acc 2 0.49"},
		{"accuracy (train/val): 0.95/0.91", "accuracy 1 0.91, val_acc 1 0.91"},
		{"Throughput (requests/s): 480.5", "throughput 1 480.5"},
		{"Latency (mean) = 3.5 ms", "latency 1 3.5"},
		{"P/R/F1: 0.7/0.6/0.65", "F1 1 0.65, P 1 0.7, R 1 0.6"},
		{"speed: 12/15 charts/SPS: 480.5", "charts/SPS 1 480.5, speed 1 0.8"},
		{"epoch 3 loss 0.41 acc 0.9", "acc 3 0.9, loss 3 0.41"},
		{"Epoch 3/9 train loss 0.41 val loss 0.5", "train_loss 3 0.41, val_loss 3 0.5"},
		{"2026-01-01 10:00:00,123 - train - INFO - epoch 3 loss 0.41 acc 0.5", "acc 3 0.5, loss 3 0.41"},
		{"epoch 3 loss tensor(0.41, grad_fn=<NllLossBackward0>)", "loss 3 0.41"},
		{"epoch 3 loss [0.41] reward 7.5", "loss 3 0.41, reward 3 7.5"},
		{"Loss after epoch 3 is 0.41", "loss 3 0.41"},
		{"Loss at epoch 3: 0.41", "loss 3 0.41"},
		{"2026-01-01 10:00:00,123 INFO     Valid MRR at step 3: 0.41", "valid_mrr 3 0.41"},
		{"The accuracy is 0.9", "accuracy 1 0.9"},
		{"Episode 3 finished with reward 7.5", "reward 3 7.5"},
		{"Test accuracy of the model on the 10000 test images: 80 %", "test_accuracy 1 80"},
		{"Found 1000 images of 2.5 MB", ""},
		{"epoch     train_loss  accuracy  time    \n3         0.512       0.812     00:03", "accuracy 3 0.812, train_loss 3 0.512"},
		{"| epoch | loss | acc |\n|---|---|---|\n| 3 | 0.5 | 0.8 |", "acc 3 0.8, loss 3 0.5"},
		{"epoch,loss,acc\n3,0.5,0.8\n4,0.4,0.9", "acc 3 0.8, acc 4 0.9, loss 3 0.5, loss 4 0.4"},
		{"              precision    recall  f1-score   support\n\n           0       0.90      0.95      0.92       100\n\n    accuracy                           0.91       100\nweighted avg       0.94      0.96      0.93       100",
			"accuracy 1 0.91, f1-score 1 0.93, precision 1 0.94, recall 1 0.96, support 1 100"},
		{"-------\n| rollout/           |      |\n|    ep_rew_mean     | 21.5 |\n|    total_timesteps | 2048 |\n-------", "ep_rew_mean 1 21.5, total_timesteps 1 2048"},
		{tasks, "opposites/acc 1 0.6, opposites/acc_norm 1 0.7, sums/acc 1 0.25, sums/acc_norm 1 0.35"},
		{"step 3 | 0.5\nstep 4 | 0.4", ""},
		{"some words  in a line\n3  4  5  6", ""},
		{"lo\xffss  a\x01cc\n0.5  0.9", ""},
		{"Loading...: 5", ""},
		{"Loading...:5", ""},
		{"a..: 5 b... = 3", ""},
		{"loss: 0.5\nloss: 0.4\nf1: 0.8\nloss: 0.3", "f1 1 0.8, loss 1 0.5, loss 2 0.4, loss 3 0.3"},
	} {
		points, _, err := scrape.ReadAll([]scrape.Rule{{Name: "val_acc"}, {Name: scrape.Everything}}, strings.NewReader(tc.printed+"\n"), strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(tc.want, sorted(points)); diff != "" {
			t.Errorf("%s\n(-want +got)\n%s", tc.printed, diff)
		}
	}
}

// A rule for everything changes nothing in how the objective is read.
func TestEveryMetricLeavesTheObjectiveAlone(t *testing.T) {
	const printed = "Epoch 1/2, Train Loss: 0.41, Val Loss: 0.35\nEpoch 2/2, Train Loss: 0.31, Val Loss: 0.25\nloss on the test set: 0.3\n"
	const bars = "\rEpoch 1: 1it [00:00, 4.5it/s, lr=0.3, loss=0.5]\r     \rValidating: 0it [00:00, ?it/s]\r     \r" +
		"Epoch 2: 1it [00:00, 4.5it/s, lr=0.3, loss=0.4]\r     \rValidating: 0it [00:00, ?it/s]\r     \r"
	var stdout, stderr string
	read := func(rules ...scrape.Rule) (objective []protocol.Point) {
		points, _, err := scrape.ReadAll(rules, strings.NewReader(stdout), strings.NewReader(stderr))
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range points {
			if p.Metric == "loss" {
				objective = append(objective, p)
			}
		}
		return objective
	}
	for _, streams := range [][2]string{{printed, ""}, {"", bars}} {
		stdout, stderr = streams[0], streams[1]
		alone := read(scrape.Rule{Name: "loss"})
		if diff := cmp.Diff(alone, read(scrape.Rule{Name: "loss"}, scrape.Rule{Name: scrape.Everything})); diff != "" || len(alone) == 0 {
			t.Errorf("the objective differs (-alone +beside others)\n%s", diff)
		}
	}
}

func sorted(points []protocol.Point) string {
	var list []string
	for _, p := range points {
		list = append(list, fmt.Sprintf("%s %d %g", p.Metric, p.Step, p.Value))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// A reader that continues from a saved position knows the names that were found before it.
func TestEveryMetricFromAPosition(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stdout")
	var text bytes.Buffer
	for i := range 4 {
		fmt.Fprintf(&text, "step %d loss: %d\n%d more\n", i, i, i)
	}
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	rules := []scrape.Rule{{Name: scrape.Everything}}
	from, choice, got := scrape.Position{}, &scrape.Choice{}, ""
	for range 4 {
		r, err := scrape.NewReader(path, rules, from, choice, false)
		if err != nil {
			t.Fatal(err)
		}
		points, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		got += sorted(points) + ";"
		from = r.Position()
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if want := "loss 0 0;loss 1 1;loss 2 2;loss 3 3;"; got != want {
		t.Errorf("read %q, want %q", got, want)
	}
}

// An objective is proposed from the names, so none may lead away from the validation values.
func TestWithoutAnObjectiveOnlyPrintedNamesAreFound(t *testing.T) {
	printed := strings.NewReader("[Valid] acc: 0.9\n[Test] acc: 0.8\n")
	points, _, err := scrape.ReadAll([]scrape.Rule{{Name: scrape.Everything}}, printed, strings.NewReader(""))
	if got := sorted(points); err != nil || got != "acc 1 0.9" {
		t.Errorf("read %q, error %v", got, err)
	}
}

func TestLimitOfDiscoveredNames(t *testing.T) {
	for _, count := range []int{scrape.MaxDiscovered, scrape.MaxDiscovered + 1} {
		var text []byte
		for i := range count {
			text = fmt.Appendf(text, "iou_c%d=0.5\n", i)
		}
		path := filepath.Join(t.TempDir(), "stdout")
		if err := os.WriteFile(path, text, 0o644); err != nil {
			t.Fatal(err)
		}
		parser, err := scrape.NewParser(path, []scrape.Rule{{Name: scrape.Everything}}, false, func() scrape.Memory { return scrape.Memory{} })
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parser.Save(int64(len(text))); err != nil {
			t.Fatal(err)
		}
		reader, err := parser.NewReader(scrape.Position{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := reader.Position().TooManyNames, count > scrape.MaxDiscovered; got != want {
			t.Errorf("%d names: TooManyNames is %v, want %v", count, got, want)
		}
	}
}

// The search for a value's label reads the line up to the value, and allocates.
func TestValuesOfAnotherSplitAreNotLabeled(t *testing.T) {
	s, err := scrape.NewLineScanner([]scrape.Rule{{Name: "val_loss"}})
	if err != nil {
		t.Fatal(err)
	}
	const values = 500
	line := bytes.Repeat([]byte("step 1 loss: 0.5 "), values)
	if got := testing.AllocsPerRun(1, func() { s.Line(line) }); got > 5*values {
		t.Errorf("%d values take %.0f allocations, want at most 5 each", values, got)
	}
}
