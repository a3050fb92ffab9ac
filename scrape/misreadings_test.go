package scrape_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
)

const (
	kerasHistory = "{'accuracy': [0.5, 0.7, 0.9], 'loss': [1.5, 1.2, 0.9], 'val_accuracy': [0.4, 0.8, 0.7], 'val_loss': [1.4, 0.8, 1.1]}\n"
	foldColumns  = "                  Fold 1  Fold 2  Fold 3  Mean    Std     \nRMSE (testset)    0.9343  0.8226  0.9453  0.9008  0.0554  \n" +
		"Fit time          0.11    0.12    0.16    0.13    0.02    \n"
	trainingBar = " [>.....]  Step: 9ms | Loss: 2.1 | Acc: 90.0% (9/10)  \b\b 1/2 \r [===>..]  Step: 8ms | Loss: 2.0 | Acc: 60.0% (12/20)  \b\b 2/2 \n"
	testBar     = " [>.....]  Step: 3ms | Loss: 2.4 | Acc: 70.0% (7/10)  \b\b 1/2 \r [===>..]  Step: 2ms | Loss: 2.3 | Acc: 45.0% (9/20)  \b\b 2/2 \n"
	sanityBar   = "Sanity Checking DataLoader 0: 100%|##########| 2/2 [00:00<00:00, 80.1it/s]"
	twoEpochs   = "Epoch 0: 100%|##########| 50/50 [00:01<00:00, 40.2it/s]\nEpoch 0: val_acc=0.6\n" +
		"Epoch 1: 100%|##########| 50/50 [00:01<00:00, 40.2it/s]\nEpoch 1: val_acc=0.7\n"
)

// Numbers that stand beside a metric's name without being a measurement of it are not recorded.
func TestOnlyMeasurementsAreRecorded(t *testing.T) {
	for _, tc := range []struct {
		name, metric, printed string
		want                  []float64
	}{
		{"the best so far", "test_loss", "step 5 test loss: 0.8457\ntest loss 0.8457 is the best so far\nstep 9 test loss: 0.8176\n",
			[]float64{0.8457, 0.8176}},
		{"a rounded announcement in a better form", "val_acc", "val acc: 0.7123\nsaved (val_acc=0.71)\nval acc: 0.8049\nsaved (val_acc=0.80)\nval acc: 0.5\n",
			[]float64{0.7123, 0.8049, 0.5}},
		{"a plateau, with the best on each line", "acc", "acc: 0.7 best: 0.7\nacc: 0.7 best: 0.7\n", []float64{0.7, 0.7}},
		{"a plateau, saved at a later epoch", "acc", "epoch 1 acc: 0.7\nepoch 2 acc: 0.7 saving\n", []float64{0.7, 0.7}},
		{"an announcement without the percent sign", "val_acc", "Epoch 1 ValAcc=60.94%\nSaved (epoch=1, val_acc=60.9415)\n" +
			"Epoch 2 ValAcc=65.50%\nSaved (epoch=2, val_acc=65.5)\nEpoch 3 ValAcc=70.10%\n", []float64{60.94, 65.5, 70.1}},
		{"epoch 0 after an initial value", "rmse", "Initial: head: Default, loss=5.5, rmse=  9.5\n" +
			"Epoch 0: head: Default, loss=1.5, rmse=  2.5\nEpoch 1: head: Default, loss=2.5, rmse=  5.5\n", []float64{9.5, 2.5, 5.5}},
		{"epochs below their values", "acc", "acc: 0.5\nEpoch 1 done\nacc: 0.7\nEpoch 2 done\n", []float64{0.5, 0.7}},
		{"epoch 0 after an initial record", "acc", "model=base acc=0.1\nEpoch 0\nmodel=tuned acc=0.9\nEpoch 1\nmodel=tuned acc=0.5\n", []float64{0.1, 0.9, 0.5}},
		{"a remark about a test", "val_loss", "epoch 1 val_loss 0.6\nepoch 2 val_loss 0.7\nepoch 3 val_loss 0.3 | writing test predictions\n", []float64{0.6, 0.7, 0.3}},
		{"a test after the last validation", "val_loss", "epoch 1 val_loss 0.6\nepoch 2 val_loss 0.7\nepoch 2 val_loss 0.3 (test set)\n", []float64{0.6, 0.7}},
		{"a mean after folds", "f1", "Fold 1 Results:\nf1: 0.8\nFold 2 Results:\nf1: 0.6\nSummary\nf1: 0.7 ± 0.1\n", []float64{0.7}},
		{"folds with error bars", "f1", "Fold 1\nf1: 0.8 ± 0.1\nFold 2\nf1: 0.9 ± 0.1\n", []float64{0.8}},

		{"a row with a remark", "RMSE (testset)", foldColumns, []float64{0.9008}},
		{"a row without its remark", "rmse", foldColumns, []float64{0.9008}},
		{"a later row", "fit_time", foldColumns, []float64{0.13}},
		{"folds without their mean", "auc", "       Fold 1  Fold 2  Fold 3\nAUC    0.9     0.6     0.6\n", []float64{0.7}},

		{"a history", "val_accuracy", kerasHistory, []float64{0.4, 0.8, 0.7}},
		{"a history with a longer name", "loss", kerasHistory, []float64{1.5, 1.2, 0.9}},
		{"a growing history in JSON", "loss", "{\"loss\":[3,2]}\n{\"loss\":[3,2,1]}\n", []float64{3, 2, 1}},
		{"a history for each split", "rmse", "{'train': OrderedDict([('rmse', [0.5, 0.2])]), 'eval': OrderedDict([('rmse', [0.6, 0.4])])}\n",
			[]float64{0.6, 0.4}},
		{"a list outside a dictionary", "loss", "loss: [0.3, 0.4]\nloss=[0.3, 0.4]\n", nil},
		{"a list for classes", "f1", "{'loss': 0.3, 'f1': [0.9, 0.5]}\n", nil},
		{"a list for folds", "loss", "folds: {'loss': [0.9, 0.5]}\n", nil},

		{"a deviation behind the name", "accuracy", "0.98 accuracy with a standard deviation of 0.02\n", []float64{0.98}},
		{"a deviation with a colon", "accuracy", "achieved 98% accuracy (std: 2.1)\n", []float64{98}},
		{"numbers before all names", "accuracy", "0.98 accuracy 0.31 loss\n", []float64{0.98}},
		{"a time before the name", "accuracy", "12.5 accuracy 0.98\n", []float64{0.98}},
		{"another metric's value before the name", "accuracy", "loss 0.3 accuracy 0.9 (std 0.1)\n", []float64{0.9}},

		{"a sanity check", "val_acc", sanityBar + "\nEpoch 0: val_acc=1.0\n" + twoEpochs, []float64{0.6, 0.7}},
		{"a sanity check on the line of its bar", "val_acc", sanityBar + "val_acc=1.0\n" + twoEpochs, []float64{0.6, 0.7}},
		{"a sanity check without a bar", "val_acc", "[sanity check] val_acc=1.0\nval_acc=0.6\n", []float64{0.6}},
		{"a sanity check of something else", "val_acc", "sanity check passed\nval_acc=0.5\nval_acc=0.6\n", []float64{0.5, 0.6}},

		{"a synonym after the name", "validation_loss", "Validation loss: 0.9\nTest loss: 0.95\nValidation loss: 0.8\nTest loss: 0.85\nEval loss: 0.85\n", []float64{0.9, 0.8}},
		{"a synonym before the name", "dev_acc", "Eval acc: 0.1\nDev acc: 0.6\nDev acc: 0.7\n", []float64{0.6, 0.7}},
		{"only a synonym", "val_loss", "Eval loss: 0.9\nEval loss: 0.8\n", []float64{0.9, 0.8}},

		{"bars with the count at the end", "acc", "Epoch: 0\n" + trainingBar + testBar + "Epoch: 1\n" + trainingBar + testBar, []float64{45, 45}},
		{"such bars without an evaluation", "acc", "Epoch: 0\n" + trainingBar + "Epoch: 1\n" + trainingBar, []float64{60, 60}},

		{"a title above an example", "eval_loss", "eval example:\n[3, 4]\nloss: 0.9\n", nil},
		{"fractional epochs below a title", "eval_loss", "eval data:\n{'loss': '0.9', 'epoch': '0.2'}\n{'loss': '0.8', 'epoch': '1'}\n", nil},
		{"one evaluation after a stale title", "eval_loss", "eval data:\nloss: 0.2\nloss: 0.1\neval_loss: 0.7\n", []float64{0.7}},
		{"a title for each evaluation, and a summary", "val_loss", "Validation:\nloss: 0.9\nValidation:\nloss: 0.8\nval_loss: 0.8\n", []float64{0.9, 0.8, 0.8}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, _, _ := values(t, tc.metric, tc.printed)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s: values (-want +got):\n%s", tc.metric, diff)
			}
		})
	}
}

// A value that is probably of something else is partial, so that it stops no trial.
func TestGuessesArePartial(t *testing.T) {
	for printed, want := range map[string][]bool{
		"Validation:\nloss: 0.9\nloss: 0.8\nloss: 0.7\n":   {false, true, true},
		"Validation:\nloss: 0.9\nValidation:\nloss: 0.8\n": {false, false},
		sanityBar + "\nval_loss=0.1\n":                     {true},
	} {
		points, _, err := scrape.ReadAll([]scrape.Rule{{Name: "val_loss"}}, strings.NewReader(printed), strings.NewReader(""))
		var got []bool
		for _, p := range points {
			got = append(got, p.Partial)
		}
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%q: error %v, partial (-want +got):\n%s", printed, err, diff)
		}
	}
}

// What stands before the name of a split does not hide it.
func TestATestResultStaysOutOfTheValidationCurve(t *testing.T) {
	for _, prefix := range []string{"", "INFO  ", "31 Dec 02:10    INFO  ", "2026-03-01 12:30:05,120 - main - INFO - ", "INFO:root:", "[12:30:05] ", "model "} {
		for _, result := range []string{"{'recall@10': 0.7, 'ndcg@10': 0.4}", "recall@10: 0.7 ndcg@10: 0.4", "\nndcg@10 : 0.4"} {
			valid := prefix + "valid result: \nrecall@10 : 0.5    ndcg@10 : "
			printed := "epoch 0\n" + valid + "0.1\nepoch 1\n" + valid + "0.3\n" + prefix + "test result: " + result + "\n"
			for metric, want := range map[string][]float64{"ndcg@10": {0.1, 0.3}, "val_ndcg@10": {0.1, 0.3}, "test_ndcg@10": {0.4}} {
				if got, _, _ := values(t, metric, printed); !cmp.Equal(want, got) {
					t.Errorf("%q: %s is %v, want %v", printed, metric, got, want)
				}
			}
		}
	}
}
