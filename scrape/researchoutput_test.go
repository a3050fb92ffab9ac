package scrape_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Lines as researchers print them in notebooks and scripts, in formats of their own.
func TestScannerReadsWhatResearchersPrint(t *testing.T) {
	for _, tc := range []struct {
		name, metric string
		want         []float64
		lines        string
	}{
		{"phases in a list before the name", "acc", []float64{0.56}, "Epoch 1 Train/Val acc: 0.59/0.56\n"},
		{"the name asks for a phase in a list", "test_accuracy", []float64{49.3}, "Train / Test Accuracy = 56.30% / 49.30%, Train / Test Loss = 0.437 / 0.507\n"},
		{"phases behind the name", "val_loss", []float64{0.5}, "loss train/valid 0.4 0.5\n"},
		{"names in a list with slashes", "loss", []float64{0.5}, "train acc/loss: 0.56/0.43, val acc/loss: 0.49/0.5\n"},
		{"the first name in a list with slashes", "accuracy", []float64{0.49}, "train acc/loss: 0.56/0.43, val acc/loss: 0.49/0.5\n"},
		{"the training's name in a list with slashes", "train_acc", []float64{0.56}, "Train Loss/Acc: 0.43/0.56, Val Loss/Acc: 0.5/0.49\n"},
		{"whole numbers in a list", "correct", []float64{45}, "correct/total: 45/50\n"},
		{"whole numbers of several phases", "val_errors", []float64{7}, "Train/Val errors: 3/7\n"},
		{"a namespace is no list", "loss", []float64{0.4}, "val/loss: 0.4/0.5\n"},
		{"conlleval, all before each class", "f1", []float64{90.69}, "accuracy:  97.78%; precision:  90.82%; recall:  90.57%; FB1:  90.69\n              LOC: precision:  91.14%; recall:  93.50%; FB1:  92.31  1705\n"},
		{"each class before all", "dice", []float64{0.81}, "liver: dice: 0.95, hd95: 3.2\nspleen: dice: 0.85, hd95: 4.1\ndice: 0.81, hd95: 3.9\n"},
		{"each task with a logger's prefix", "acc", []float64{0.7}, "2021-09-28 10:42:05,035 - INFO - acc: 0.7 f1: 0.8\n2021-09-28 10:42:05,035 - INFO - mrpc: acc: 0.9 f1: 0.9\n"},
		{"another kind of evaluation on the line", "val_auc", []float64{0.7, 0.8}, "INFO - val auc: 0.7, new node val auc: 0.9\nINFO - val auc: 0.8, new node val auc: 0.95\n"},
		{"the same, by the metric alone", "auc", []float64{0.7, 0.8}, "INFO - val auc: 0.7, new node val auc: 0.9\nINFO - val auc: 0.8, new node val auc: 0.95\n"},
		{"weights that are averaged, first", "acc", []float64{0.7}, "Epoch 3 | ema val acc 0.9 | val acc 0.7 | train acc 0.95\n"},
		{"a number behind a hyphen", "rank1", []float64{81.8}, "INFO: CMC curve, Rank-1  :81.8%\nINFO: CMC curve, Rank-5  :92.2%\n"},
		{"a setting before the value", "accuracy", []float64{93.31}, "Accuracy @ max_depth=2: 93.31% ~ 97.84%\nAccuracy @ max_depth=3: 95.57% ~ 99.13%\n"},
		{"a setting with thousands", "precision", []float64{65.6}, "precision @ k=6,000: 65.60%\n"},
		{"each class with an equals sign", "auc", []float64{0.95}, "ROC AUC for class 0 = 0.95\nROC AUC for class 1 = 0.58\n"},
		{"numpyro, the loss before the training on a bar", "loss", []float64{17.4433}, "100%|██| 200/200 [00:00<00:00, 287.42it/s, init loss: 25.1498, avg. loss [191-200]: 17.4433]\n"},
		{"several guesses count", "error", []float64{19.1}, "Top-1 error: 19.10%\nTop-5 error: 4.30%\n"},
		{"two losses with one name", "loss", []float64{0.3318, -0.0091}, "Epoch: 001 | Gen/Dis Loss: 0.3318/-0.0001\nEpoch: 002 | Gen/Dis Loss: -0.0091/0.0002\n"},
		{"two errors, each with two phases", "error", []float64{0.36}, "Mean absolute error (train/test): 0.28 | 0.36\nMean squared error (train/test): 0.29 | 0.38\n"},
		{"text right behind a bar", "accuracy", []float64{0.8, 0.85}, "100%|██| 13/13 [00:00<00:00, 49.68it/s]epoch 0: {'accuracy': 0.8}\n100%|██| 13/13 [00:00<00:00, 49.68it/s]epoch 1: {'accuracy': 0.85}\n"},
		{"a counter that gets longer on a long line", "loss", []float64{2.3, 2.2}, "[2021-06-07 11:12:10] INFO (nni.retiarii.oneshot.pytorch.darts/MainThread) Epoch [1/2] Step [91/391]  acc1 0.093750 (0.093750)  loss 2.4 (2.3)\n" +
			"[2021-06-07 11:12:11] INFO (nni.retiarii.oneshot.pytorch.darts/MainThread) Epoch [1/2] Step [101/391]  acc1 0.093750 (0.093750)  loss 2.3 (2.2)\n"},
		{"a number and the highest possible one", "accuracy", []float64{0.91}, "accuracy: 0.91/1\n"},
		{"bowtie2, a word between the number and its name", "alignment_rate", []float64{96.65}, "      1149 (89.63%) aligned discordantly 1 time\n96.65% overall alignment rate\n"},
		{"Keras, more batches than it expected", "loss", []float64{0.58}, "27/26 [====] - 4s 156ms/step - loss: 0.58\n"},
		{"a phase behind the values of another one", "acc", []float64{0.55}, "Epoch [1/2]: Train loss: 1.2465,acc: 0.5692 Valid loss: 1.2682,acc: 0.55\n"},
		{"COCO, by its long name", "precision", []float64{0.878}, "Average Precision  (AP) @[ IoU=0.50:0.95 | area=   all | maxDets=100 ] = 0.878\nAverage Precision  (AP) @[ IoU=0.50:0.95 | area= small | maxDets=100 ] = -1.000\n"},
		{"a number behind one that is none", "test_acc", []float64{88.8, 9.9}, "After iteration 1: train loss 0.0019 acc 90.1%, test loss 0.0047 acc 88.8%\nAfter iteration 2: train loss nan acc 9.8%, test loss nan acc 9.9%\n"},
		{"abbreviations with points", "val_acc", []float64{0.91, 0.92}, "Epoch 1 Val. Acc.: 0.91 Val. Loss: 0.3\nEpoch 2 Val. Acc.: 0.92 Val. Loss: 0.3\n"},
		{"sets in the middle of a line", "accuracy", []float64{0.9, 0.91}, "epoch 1 training set accuracy: 0.99 test set accuracy: 0.9\nepoch 2 training set accuracy: 0.995 test set accuracy: 0.91\n"},
		{"one class, of two sets", "accuracy", []float64{0.5, 0.6}, "Epoch 1 train: cat accuracy: 0.9, test: cat accuracy: 0.5\nEpoch 2 train: cat accuracy: 0.95, test: cat accuracy: 0.6\n"},
		{"the word score behind another metric", "f1", []float64{0.8}, "precision: 0.5 f1-score: 0.8\n"},
		{"a setting behind the name", "accuracy", nil, "accuracy 50=68.60%\n"},
		{"a word and a mark", "modularity", []float64{0.833}, "Modularity is: 0.833.\n"},
		{"steps before their unit", "loss", []float64{2.11, 1.72}, "Loss after 0 steps: 2.11\nLoss after 10 steps: 1.72\n"},
		{"the phase in the name", "acc", []float64{0.725, 0.878}, "train_loss: 0.6, train_acc: 0.7\nvalid_loss: 0.659, valid_acc: 0.725\ntrain_loss: 0.2, train_acc: 0.9\nvalid_loss: 0.318, valid_acc: 0.878\n"},
		{"the best one is another metric", "acc", nil, "best_val_acc: 0.9\n"},
		{"the name of a file", "val_loss", nil, "saving model to '/a/model_name=0--val_loss=0.24-step=99-samples=6400.0.ckpt' as top 1\n"},
		{"MXNet, a capital metric behind its phase", "mse", []float64{0.0016}, "[99] Train-MSE=0.0018\n[99] Validation-MSE=0.0016\n"},
		{"dollars", "mae", []float64{28.01}, "MAE: $28.01\n"},
		{"Portuguese", "Acurácia", []float64{96.67}, "Época 1000/1000 | Loss: 0.0488 | Acurácia treino: 98.33%\n\n===== Avaliação Final =====\nLoss no teste: 0.0801\nAcurácia no teste: 96.67%\n"},
		{"PaddleRec, batches and then the epoch", "auc", []float64{0.985507}, "epoch: 2, batch_id: 38, auc:0.984980, loss:0.0065701986, avg_reader_cost: 0.00034 sec\nepoch: 2 done, auc: 0.985507,loss:0.017132796, epoch time: 2.82 s\n"},
		{"two means", "precision", []float64{0.49}, "Micro-averaged precision = 0.49\nMacro-averaged precision = 0.91\n"},
		{"PyKEEN, an object over several lines", "both.realistic.hits_at_10", []float64{0.97}, "{\n  \"head\": {\n    \"realistic\": {\n      \"hits_at_10\": 0.96,\n      \"median\": 0.1\n    }\n  },\n  \"tail\": {\n    \"realistic\": {\n      \"hits_at_10\": 0.95,\n      \"median\": 0.1\n    }\n  },\n" +
			"  \"both\": {\n    \"realistic\": {\n      \"hits_at_10\": 0.97,\n      \"median\": 0.1\n    }\n  }\n}\n"},
		{"a report of classes as an object", "f1-score", []float64{0.7}, "{\n    \"0\": {\n        \"f1-score\": 0.8\n    },\n    \"accuracy\": 0.8,\n    \"macro avg\": {\n        \"f1-score\": 0.7\n    },\n    \"weighted avg\": {\n        \"f1-score\": 0.71\n    }\n}\n"},
		{"an object in each epoch", "accuracy", []float64{0.6, 0.7, 0.8}, "{\n  \"scores\": {\n    \"accuracy\": 0.6\n  }\n}\n{\n  \"scores\": {\n    \"accuracy\": 0.7\n  }\n}\n{\n  \"scores\": {\n    \"accuracy\": 0.8\n  }\n}\n"},
		{"Keras, an evaluation behind the training", "accuracy", []float64{0.29, 0.4}, "Epoch 1/2\n1407/1407 [====] - 19s 9ms/step - loss: 1.9 - accuracy: 0.29 - val_accuracy: 0.40\nEpoch 2/2\n1407/1407 [====] - 11s 8ms/step - loss: 1.6 - accuracy: 0.40 - val_accuracy: 0.43\n" +
			"157/157 [====] - 1s 2ms/step - loss: 1.3 - accuracy: 0.53\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, _, _ := values(t, tc.metric, tc.lines)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s: values (-want +got):\n%s", tc.metric, diff)
			}
		})
	}
}
