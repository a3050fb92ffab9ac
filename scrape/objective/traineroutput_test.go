package objective

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
)

// curves are the training loss, the loss and the accuracy on other data after each of three epochs, in three trials. Each metric has
// another best trial.
var curves = [3][3][3]float64{
	{{2.101, 1.902, 0.311}, {1.203, 1.604, 0.452}, {0.104, 1.805, 0.473}},
	{{2.155, 1.811, 0.322}, {1.444, 1.355, 0.498}, {0.977, 1.122, 0.561}},
	{{2.199, 1.955, 0.301}, {1.866, 1.733, 0.655}, {1.522, 1.511, 0.702}},
}

// The usual lines of trainers leave no doubt: {e} is the epoch, {t} the training loss, {l} the loss on other data and {a} the accuracy.
func TestTrainerOutputIsNotAmbiguous(t *testing.T) {
	for _, c := range []struct{ metric, goal, lines string }{
		{"val_loss", "minimize", "Epoch {e}/3\n100/100 ━━━━━━━━━━━━━━━━━━━━ 1s 3ms/step - accuracy: 0.9{e} - loss: {t} - val_accuracy: {a} - val_loss: {l}"},
		{"val_accuracy", "maximize", "Epoch {e}/3\n100/100 - 1s - 3ms/step - accuracy: 0.9{e} - loss: {t} - val_accuracy: {a} - val_loss: {l}"},
		{"val_acc", "maximize", "epoch={e} loss={t} val_loss={l} val_acc={a}"},
		{"eval_loss", "minimize", "{'loss': {t}, 'grad_norm': 1.{e}, 'learning_rate': 0.0{e}, 'epoch': {e}}\n{'eval_loss': {l}, 'eval_accuracy': {a}, 'eval_runtime': 1.{e}2, 'epoch': {e}}"},
		{"eval_accuracy", "maximize", "{'loss': {t}, 'epoch': {e}}\n{'eval_loss': {l}, 'eval_accuracy': {a}, 'eval_runtime': 1.{e}2, 'epoch': {e}}"},
		{"val loss", "minimize", "step {e}: train loss {t}, val loss {l}"},
		{"val loss", "minimize", "| epoch {e} | time: {e}.21s | train loss {t} | val loss {l} | val acc {a} |"},
		{"loss", "minimize", "Epoch: {e} Train Loss: {t} Val Loss: {l} Val Acc: {a}"},
		{"accuracy", "maximize", "Epoch {e}: train loss = {t}\nTest set: Average loss: {l}, Accuracy: {a}"},
		{"Test Accuracy", "maximize", "Epoch {e} loss {t}\n|---- Test Accuracy: {a}%"},
		{"test-rmse", "minimize", "[{e}]\ttrain-rmse:{t}\ttest-rmse:{l}"},
		{"valid_loss", "minimize", "epoch     train_loss  valid_loss  accuracy  time\n{e}         {t}       {l}       {a}     00:0{e}"},
		{"best_acc", "maximize", "Epoch {e} acc {a} loss {l}\nbest_acc: {a}"},
		{"R", "maximize", "episode {e} R: {a} length: 1{e}"},
		{"dev. ppl", "minimize", "epoch {e}, iter {e}0, avg. loss {t}, avg. ppl 1{t}\nvalidation: iter {e}0, dev. ppl {l}"},
		{"valid PER", "minimize", "epoch: {e}, lr: 1.00 - train loss: {t} - valid loss: 1{l}, valid PER: {l}"},
		{"NDCG", "maximize", "The time elapse of epoch {e} is: 00: 00: 0{e}\nHR: 0.9{a}  NDCG: {a}"},
	} {
		goal, trials := sweeps.Goal(c.goal), []Trial{}
		for i, epochs := range curves {
			var b strings.Builder
			for e, v := range epochs {
				b.WriteString(strings.NewReplacer("{e}", fmt.Sprint(e+1), "{t}", fmt.Sprint(v[0]), "{l}", fmt.Sprint(v[1]), "{a}", fmt.Sprint(v[2])).Replace(c.lines) + "\n")
			}
			trials = append(trials, Trial{Index: int64(i), RecordedValue: recorded(t, c.metric, goal, b.String(), ""), Text: b.String()})
			trials[i].Restarts = restarts(c.metric, b.String(), "")
		}
		if list := Candidates(c.metric, goal, trials); list != nil {
			t.Errorf("%s in %q is in doubt: %+v", c.metric, c.lines, list)
		}
	}
}

func TestSelectedValuesThatBeginAgain(t *testing.T) {
	const text = "Epoch 1\nstep 1 acc 0.9\nEpoch 2\nstep 1 acc 0.7\n"
	trials := []Trial{{RecordedValue: 0.9, LastValue: 0.7, Restarts: true, Text: text}, {Index: 1, RecordedValue: 0.8, LastValue: 0.8}}
	if list := RestartCandidates(sweeps.Maximize, trials, ""); len(list) != 2 || list[0].Trial != 1 {
		t.Errorf("the candidates are %+v, want the last value of trial 1, then the best value", list)
	}
	if list := RestartCandidates(sweeps.Maximize, trials, "step 1 acc 0.9"); list != nil {
		t.Errorf("steps within epochs have the candidates %+v, want none", list)
	}
}

func TestEvaluationEpisodesOfferTheirMean(t *testing.T) {
	var trials []Trial
	for i, returns := range [][]float64{{20, 25, 18, 12, 93, 15}, {30, 35, 28, 58, 62, 60}} {
		var b strings.Builder
		for n, r := range returns {
			fmt.Fprintf(&b, "evaluation episode %d length:200 R:%.1f\n", n%3, r)
		}
		trials = append(trials, Trial{Index: int64(i), RecordedValue: returns[4], Text: b.String(), Restarts: true})
	}
	if list := Candidates("R", sweeps.Maximize, trials); len(list) == 0 || !list[0].Mean {
		t.Errorf("the candidates are %+v, want the mean first", list)
	}
}
