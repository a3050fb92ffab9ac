package scrape_test

import (
	"encoding/json"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
	"swath/trainer/protocol"
)

// What programs print that have one name for several kinds of values.
const (
	batchesWithMeans = "Epoch: [0][  1/391]\tTime  0.1 ( 0.2)\tData  0.0 (0.0)\tLoss 6.9e+00 (6.95e+00)\tAcc@1   0.39 (  0.14)\tAcc@5   1.0 (  0.9)\n" +
		"Epoch: [0][ 11/391]\tTime  0.1 ( 0.2)\tData  0.0 (0.0)\tLoss 6.5e+00 (6.65e+00)\tAcc@1   0.49 (  0.24)\tAcc@5   1.0 (  0.9)\n" +
		"Test: [ 1/79]\tTime  0.1 ( 0.2)\tLoss 6.1e+00 (6.15e+00)\tAcc@1   1.17 (  1.17)\tAcc@5   1.0 (  0.9)\n" +
		"Test: [79/79]\tTime  0.1 ( 0.2)\tLoss 6.0e+00 (6.05e+00)\tAcc@1   1.20 (  1.18)\tAcc@5   1.0 (  0.9)\n" +
		" *   Acc@1 12.310 Acc@5 30.100\n" +
		"Epoch: [1][  1/391]\tTime  0.1 ( 0.2)\tData  0.0 (0.0)\tLoss 5.9e+00 (5.95e+00)\tAcc@1   9.39 (  9.14)\tAcc@5   1.0 (  0.9)\n" +
		"Test: [ 1/79]\tTime  0.1 ( 0.2)\tLoss 5.1e+00 (5.15e+00)\tAcc@1   9.17 (  9.17)\tAcc@5   1.0 (  0.9)\n" +
		" *   Acc@1 22.310 Acc@5 50.100\n"
	keras = "Epoch 1/2\n" +
		"\n" +
		"\x1b[1m 1/53\x1b[0m \x1b[37m━━━━━━━━━━━━━━━━━━━━\x1b[0m \x1b[1m12s\x1b[0m 240ms/step - accuracy: 0.0625 - loss: 2.3\n" +
		"\x1b[1m53/53\x1b[0m \x1b[32m━━━━━━━━━━━━━━━━━━━━\x1b[0m\x1b[37m\x1b[0m \x1b[1m0s\x1b[0m 3ms/step - accuracy: 0.5800 - loss: 1.30\n" +
		"\x1b[1m53/53\x1b[0m \x1b[32m━━━━━━━━━━━━━━━━━━━━\x1b[0m\x1b[37m\x1b[0m \x1b[1m1s\x1b[0m 6ms/step - accuracy: 0.7100 - loss: 0.90 - val_accuracy: 0.9000 - val_loss: 0.4\n" +
		"Epoch 2/2\n" +
		"\x1b[1m53/53\x1b[0m \x1b[32m━━━━━━━━━━━━━━━━━━━━\x1b[0m\x1b[37m\x1b[0m \x1b[1m0s\x1b[0m 3ms/step - accuracy: 0.8800 - loss: 0.50\n" +
		"\x1b[1m53/53\x1b[0m \x1b[32m━━━━━━━━━━━━━━━━━━━━\x1b[0m\x1b[37m\x1b[0m \x1b[1m1s\x1b[0m 6ms/step - accuracy: 0.9000 - loss: 0.40 - val_accuracy: 0.9300 - val_loss: 0.3\n" +
		"\x1b[1m10/10\x1b[0m \x1b[32m━━━━━━━━━━━━━━━━━━━━\x1b[0m\x1b[37m\x1b[0m \x1b[1m0s\x1b[0m 3ms/step - accuracy: 0.9400 - loss: 0.20\n" +
		"Test loss: 0.25\n" +
		"Test accuracy: 0.9350\n"
	tutorial = `Epoch [1/2], Step [100/600], Loss: 2.1797
Epoch [1/2], Step [600/600], Loss: 1.7797
Epoch [2/2], Step [100/600], Loss: 1.1797
Epoch [2/2], Step [600/600], Loss: 0.9797
Accuracy of the network on the 10000 test images: 82.51 %
`
	byClass = `[1,  2000] loss: 2.173
[1,  4000] loss: 1.873
[2,  2000] loss: 1.473
Finished Training
Accuracy of the network on the 10000 test images: 55 %
Accuracy for class: plane is 79.1 %
Accuracy for class: car   is 50.6 %
`
	weka = `
=== Error on training data ===

Correctly Classified Instances         147               98      %
Incorrectly Classified Instances         3                2      %
Kappa statistic                          0.97  
Mean absolute error                      0.0233
Root mean squared error                  0.108 
Total Number of Instances              150     


=== Confusion Matrix ===

  a  b  c   <-- classified as
 50  0  0 |  a = Iris-setosa
  0 49  1 |  b = Iris-versicolor


=== Stratified cross-validation ===

Correctly Classified Instances         144               96      %
Incorrectly Classified Instances         6                4      %
Kappa statistic                          0.94  
Mean absolute error                      0.035 
Root mean squared error                  0.1586
Total Number of Instances              150     


=== Detailed Accuracy By Class ===

                 TP Rate  FP Rate  Precision  Recall   F-Measure  MCC      ROC Area  PRC Area  Class
                 0.980    0.000    1.000      0.980    0.990      0.985    0.990     0.987     Iris-setosa
                 0.940    0.030    0.940      0.940    0.940      0.910    0.952     0.880     Iris-versicolor
                 0.960    0.030    0.941      0.960    0.950      0.925    0.961     0.905     Iris-virginica
Weighted Avg.    0.960    0.020    0.960      0.960    0.960      0.940    0.968     0.924     
`
	coco = `Accumulating evaluation results...
DONE (t=0.31s).
 Average Precision  (AP) @[ IoU=0.50:0.95 | area=   all | maxDets=100 ] = 0.371
 Average Precision  (AP) @[ IoU=0.50      | area=   all | maxDets=100 ] = 0.572
 Average Precision  (AP) @[ IoU=0.75      | area=   all | maxDets=100 ] = 0.401
 Average Precision  (AP) @[ IoU=0.50:0.95 | area= small | maxDets=100 ] = 0.201
 Average Recall     (AR) @[ IoU=0.50:0.95 | area=   all | maxDets=  1 ] = 0.310
 Average Recall     (AR) @[ IoU=0.50:0.95 | area=   all | maxDets= 10 ] = 0.480
`
	detection = `
      Epoch    GPU_mem   box_loss   cls_loss   dfl_loss  Instances       Size
        1/2         0G      1.211      3.452      1.255         29        640: 100%|██████████| 1/1 [00:03<00:00,  3.51s/it]
                 Class     Images  Instances      Box(P          R      mAP50  mAP50-95): 100%|██████████| 1/1 [00:01<00:00,  1.91s/it]
                   all          4         17      0.642      0.537      0.605      0.446

      Epoch    GPU_mem   box_loss   cls_loss   dfl_loss  Instances       Size
        2/2         0G      1.101      3.152      1.205         29        640: 100% ━━━━━━━━━━━━ 1/1 3.5s/it 3.5s
                 Class     Images  Instances      Box(P          R      mAP50  mAP50-95): 100% ━━━━━━━━━━━━ 1/1 1.9s/it 1.9s
                   all          4         17      0.652      0.547      0.615      0.456

2 epochs completed in 0.005 hours.
                 Class     Images  Instances      Box(P          R      mAP50  mAP50-95): 100% ━━━━━━━━━━━━ 1/1 1.9s/it 1.9s
                   all          4         17      0.652      0.547      0.615      0.456
                person          3         10      0.642      0.437      0.505      0.346
                   dog          1          1      0.442      1.000      0.995      0.646
`
	testTitles = `Epoch 1
-------------------------------
loss: 2.303494  [   64/60000]
loss: 2.294637  [ 6464/60000]
Test Error: 
 Accuracy: 44.7%, Avg loss: 2.156889 

Epoch 2
-------------------------------
loss: 2.168474  [   64/60000]
loss: 2.161498  [ 6464/60000]
Test Error: 
 Accuracy: 54.7%, Avg loss: 1.906889 

Done!
`
	epochAndTest = "Train Epoch: 1 [0/60000 (0%)]\tLoss: 550.1\n" +
		"Train Epoch: 1 [1280/60000 (2%)]\tLoss: 320.1\n" +
		"====> Epoch: 1 Average loss: 164.1\n" +
		"====> Test set loss: 127.2\n" +
		"Train Epoch: 2 [0/60000 (0%)]\tLoss: 130.1\n" +
		"====> Epoch: 2 Average loss: 121.5\n" +
		"====> Test set loss: 115.8\n"
	batchesOfPipes = `| epoch   1 |   200/ 2983 batches | lr 20.00 | ms/batch  5.55 | loss  7.63 | ppl  2059.13
| epoch   1 |   400/ 2983 batches | lr 20.00 | ms/batch  5.35 | loss  6.85 | ppl   945.93
-----------------------------------------------------------------------------------------
| end of epoch   1 | time: 35.21s | valid loss  5.63 | valid ppl   278.11
-----------------------------------------------------------------------------------------
=========================================================================================
| End of training | test loss  5.53 | test ppl   251.79
=========================================================================================
`
	swapped = `Epoch: 0001 loss_train: 1.9447 acc_train: 0.1786 loss_val: 1.9330 acc_val: 0.3500 time: 0.0816s
Epoch: 0002 loss_train: 1.9347 acc_train: 0.2786 loss_val: 1.9230 acc_val: 0.3600 time: 0.0816s
Optimization Finished!
Total time elapsed: 3.5s
Test set results: loss= 0.7400 accuracy= 0.8350
`
	complete = `===> Epoch[1](1/50): Loss: 0.5000
===> Epoch[1](2/50): Loss: 0.4000
===> Epoch 1 Complete: Avg. Loss: 0.1100
===> Avg. PSNR: 21.1000 dB
===> Epoch[2](1/50): Loss: 0.0500
===> Epoch 2 Complete: Avg. Loss: 0.0400
===> Avg. PSNR: 22.1000 dB
`
	stepsAndTests = `step 0 | loss 3.3135 | step time 1102.32ms
step 10 | loss 3.0135 | step time 102.32ms
step 500 train loss: 2.1 test loss: 2.2
step 510 | loss 2.0135 | step time 102.32ms
step 1000 train loss: 1.9 test loss: 2.1
`
	goBench = `goos: linux
goarch: amd64
pkg: example.com/sum
cpu: AMD EPYC
BenchmarkSum-2   	  295312	      1552 ns/op	  65.74 MB/s	      16 B/op	       2 allocs/op
BenchmarkSum-2   	  285312	      1562 ns/op	  65.14 MB/s	      16 B/op	       2 allocs/op
PASS
ok  	example.com/sum	1.380s
`
	summary = `{'loss': 0.6931, 'grad_norm': 1.93, 'learning_rate': 4.9e-05, 'epoch': 0.5}
{'eval_loss': 0.5123, 'eval_accuracy': 0.81, 'eval_runtime': 2.1, 'epoch': 1.0}
{'eval_loss': 0.4711, 'eval_accuracy': 0.84, 'eval_runtime': 2.0, 'epoch': 2.0}
{'eval_loss': 0.4511, 'eval_accuracy': 0.85, 'eval_runtime': 2.0, 'epoch': 3.0}
{'train_runtime': 61.2, 'train_loss': 0.5681, 'epoch': 3.0}
***** eval metrics *****
  epoch                   =        3.0
  eval_accuracy           =     0.8431
  eval_loss               =     0.4711
`
	camelCase = `epoch 1 trainLoss=0.5 valAcc=0.91 Val. Loss: 0.31 testAccuracy: 0.9
epoch 2 trainLoss=0.4 valAcc=0.92 Val. Loss: 0.30 testAccuracy: 0.91
`
	folds = `Fold 1: accuracy 0.80
Fold 2: accuracy 0.95
Fold 3: accuracy 0.83
Mean accuracy: 0.86 (+/- 0.05)
`
	sgd = `-- Epoch 1
Norm: 80.69, NNZs: 4, Bias: 9.911117, T: 150, Avg. loss: 7.411209, Objective: 7.780346
-- Epoch 2
Norm: 71.37, NNZs: 4, Bias: 9.911117, T: 300, Avg. loss: 0.500000, Objective: 0.288166
`
	batches = `Epoch 1/2 batch 1/3 loss=0.9 acc=0.5
Epoch 1/2 batch 2/3 loss=0.3 acc=0.9
Epoch 1/2 loss=0.6 acc=0.7
Epoch 2/2 batch 1/3 loss=0.1 acc=0.99
Epoch 2/2 loss=0.5 acc=0.8
`
	twoPhases = `epoch 1 train: loss 0.50 acc 0.80 | val: loss 0.60 acc 0.70
epoch 2 train: loss 0.10 acc 0.99 | val: loss 0.55 acc 0.75
`
	framedTitles = `--- Training set ---
Accuracy: 1.0
F1: 1.0

--- Test set ---
Accuracy: 0.93
F1: 0.92
`
	titles = `Training set
Accuracy: 1.0
Test set
Accuracy: 0.93
`
)

func TestOneNameForSeveralKinds(t *testing.T) {
	for _, tc := range []struct {
		name, metric, printed string
		want                  []float64
		steps                 []int64 // nil for 1, 2, …
	}{
		{"after each epoch, and for its batches", "Acc@1", batchesWithMeans, []float64{12.31, 22.31}, []int64{0, 1}},
		{"of batches alone, the evaluation's means so far", "loss", batchesWithMeans, []float64{6.15, 6.05, 5.15}, []int64{0, 1, 2}},
		{"batches and epochs as name=value", "loss", batches, []float64{0.6, 0.5}, nil},
		{"a bar is drawn twice for an epoch", "val_accuracy", keras, []float64{0.9, 0.93}, nil},
		{"a test behind the curve of the training", "accuracy", keras, []float64{0.71, 0.9}, nil},
		{"a test right behind the last epoch", "accuracy", "Epoch 1/2\n3/3 ━━━ 1s - accuracy: 0.5\nEpoch 2/2\n3/3 ━━━ 1s - accuracy: 0.6\nTest accuracy: 0.4\n", []float64{0.5, 0.6}, nil},
		{"the test by its name", "test_accuracy", keras, []float64{0.935}, []int64{2}},
		{"steps of an epoch, the only loss", "loss", tutorial, []float64{2.1797, 1.7797, 1.1797, 0.9797}, nil},
		{"words between the name and the value", "accuracy", tutorial, []float64{82.51}, []int64{2}},
		{"the whole and each class", "accuracy", byClass, []float64{55}, nil},
		{"blocks with titles", "Kappa statistic", weka, []float64{0.94}, nil},
		{"blocks with titles, and a count before the share", "Correctly Classified Instances", weka, []float64{144}, nil},
		{"a row for all classes whose label stands elsewhere", "F-Measure", weka, []float64{0.96}, nil},
		{"titles in frames", "f1", framedTitles, []float64{0.92}, nil},
		{"titles", "accuracy", titles, []float64{0.93}, nil},
		{"a title has one half of the name", "test_acc", framedTitles, []float64{0.93}, nil},
		{"conditions in brackets", "mAP", coco, []float64{0.371}, nil},
		{"units", "ns/op", goBench, []float64{1552, 1562}, nil},
		{"the last unit", "allocs/op", goBench, []float64{2, 2}, nil},
		{"a time", "real", "\nreal\t2m0.106s\nuser\t0m0.001s\n", []float64{120.106}, nil},
		{"a summary is a final value", "eval_accuracy", summary, []float64{0.81, 0.84, 0.85}, nil},
		{"camel case", "val_acc", camelCase, []float64{0.91, 0.92}, nil},
		{"a name in camel case", "testAccuracy", camelCase, []float64{0.9, 0.91}, nil},
		{"abbreviations", "val_loss", camelCase, []float64{0.31, 0.3}, nil},
		{"folds and their mean", "accuracy", folds, []float64{0.86}, nil},
		{"the mean of an epoch", "loss", sgd, []float64{7.411209, 0.5}, nil},
		{"training and validation on one line", "loss", twoPhases, []float64{0.6, 0.55}, nil},
		{"validation on such a line", "val_acc", twoPhases, []float64{0.7, 0.75}, nil},
		{"a name on a line of its own", "rmse", "$rmse\n[1] 2.9\n\n$mae\n[1] 1.5\n", []float64{2.9}, nil},
		{"a name and a phase on a line of their own", "accuracy", "Training accuracy:\n0.99\nTest accuracy:\n0.91\n", []float64{0.91}, nil},
		{"another word before the name", "accuracy", "Model accuracy: 0.77\n", []float64{0.77}, nil},
		{"two such words", "accuracy", "cat accuracy: 0.77\ndog accuracy: 0.6\n", []float64{0.77}, nil},
		{"the best so far", "val_acc", "val acc: 0.7\nBest val acc: 0.7\nval acc: 0.6\nBest val acc: 0.7\n", []float64{0.7, 0.6}, nil},
		{"a title for the test", "accuracy", testTitles, []float64{44.7, 54.7}, nil},
		{"a title for the test, and batches", "loss", testTitles, []float64{2.156889, 1.906889}, nil},
		{"the mean of an epoch, and the test", "loss", epochAndTest, []float64{127.2, 115.8}, nil},
		{"batches between pipes", "loss", batchesOfPipes, []float64{5.63}, nil},
		{"the name on a line between pipes", "test_ppl", batchesOfPipes, []float64{251.79}, nil},
		{"the phase behind the name", "val_acc", swapped, []float64{0.35, 0.36}, nil},
		{"an epoch that is complete", "loss", complete, []float64{0.11, 0.04}, nil},
		{"steps, and now and then a test", "loss", stepsAndTests, []float64{2.2, 2.1}, []int64{500, 1000}},
		{"the best validation so far", "acc", "val acc 0.6\nval acc 0.65\nbest val acc 0.65 at epoch 2\n", []float64{0.6, 0.65}, nil},
		{"an object whose key is one half of the name", "val_loss", "{\"train\": {\"loss\": 0.3}, \"valid\": {\"loss\": 0.5}}\n", []float64{0.5}, nil},
		{"a logger's name is no phase", "loss", "INFO:test:loss=0.5\nINFO:test:loss=0.4\nvalidation loss: 0.6\nINFO:test:loss=0.3\nvalidation loss: 0.5\n", []float64{0.6, 0.5}, nil},
		{"training that is no data", "score", "=== Training pipeline ===\nE    #    LOSS  SCORE\n---  ---  ----  -----\n  0   20  1.50   0.55\n", []float64{0.55}, []int64{20}},
		{"a sentence is no title", "loss", "Validation data loaded\nloss: 0.5\nloss: 0.4\nval loss: 0.6\nloss: 0.3\nval loss: 0.5\n", []float64{0.6, 0.5}, nil},
		{"steps below a title", "loss", "=== Test set ===\n100 images\nstep 1 loss: 0.5\nstep 2 loss: 0.4\ntest loss: 0.6\nstep 3 loss: 0.3\ntest loss: 0.5\n", []float64{0.6, 0.5}, []int64{1, 2}},
		{"phases in brackets", "loss", "[Train] epoch 1 | loss 0.5\n[Valid] epoch 1 | loss 0.6\n[Train] epoch 2 | loss 0.3\n[Valid] epoch 2 | loss 0.5\n", []float64{0.6, 0.5}, nil},
		{"the phase between the name and the value", "test_accuracy", "Accuracy on training set: 1.0\nAccuracy on test set: 0.95\n", []float64{0.95}, nil},
		{"two names on a line", "loss", "Epoch 1, Loss: 0.3, Val Loss: 0.4\nEpoch 2, Loss: 0.2, Val Loss: 0.3\n", []float64{0.3, 0.2}, nil},
		{"objects of each data", "acc", "{'train': {'acc': 0.99}, 'test': {'acc': 0.8}}\n", []float64{0.8}, nil},
		{"objects on several lines", "acc", "{\n  \"train\": {\n    \"acc\": 0.99\n  },\n  \"test\": {\n    \"acc\": 0.8\n  }\n}\n", []float64{0.8}, nil},
		{"an array is no value", "test_acc", "test_acc [0.91 0.92 0.96]\ntest_acc: 0.93 +/- 0.01\n", []float64{0.93}, nil},
		{"several data sets of an evaluation", "rmse", "[0]\ttest_0-rmse:0.4\ttest_1-rmse:0.3\n[1]\ttest_0-rmse:0.3\ttest_1-rmse:0.2\n", []float64{0.3, 0.2}, []int64{0, 1}},
		{"an abbreviated word before the name", "R-squared", "Model:  OLS   Adj. R-squared:  0.35\nMethod: x   R-squared:  0.41\n", []float64{0.41}, nil},
		{"detection, epoch by epoch", "mAP50", detection, []float64{0.605, 0.615, 0.615}, nil},
		{"detection, the losses", "box_loss", detection, []float64{1.211, 1.101}, nil},
		{"several numbers behind a name", "PSNR", "PSNR 43.78 39.39   41.75 dB\n", []float64{43.78}, nil},
		{"a name for each of several numbers", "PSNR", "Output: 3638 bytes Y-U-V-All-PSNR 43.78 39.39 39.28   41.75 dB\n", []float64{41.75}, nil},
		{"a list of names and a list of numbers", "F1", "Macro-average precision, recall, F1: (0.870, 0.843, 0.849)\n", []float64{0.849}, nil},
		{"the first of such names", "precision", "Macro-average precision, recall, F1: (0.870, 0.843, 0.849)\n", []float64{0.87}, nil},
		{"two shares behind a name", "err", "[1] obj=6179.73 err=67.51%/100.00% time=0.70s\n[2] obj=5018.58 err=47.05%/96.10% time=0.36s\n", []float64{67.51, 47.05}, nil},
		{"a value and a time behind it", "loss", "loss 0.51 1.25 s\nloss 0.41 0.25s\n", []float64{0.51, 0.41}, nil},
		{"a total behind its parts", "kb/s", "frame I: 1 kb/s: 674.80\nframe P: 14 kb/s: 376.76\nencoded 50 frames, 215.24 kb/s\n", []float64{674.8, 376.76, 215.24}, nil},
		{"short words for the data", "val_loss", "Train Loss: 0.4 Vali Loss: 0.5\nTrain Loss: 0.3 Vali Loss: 0.45\n", []float64{0.5, 0.45}, nil},
		{"a bar without an end", "val_acc", "Epoch 1: 0it [00:00, ?it/s, val_acc=0.1]\rEpoch 1: 9it [00:02, 4.8it/s, val_acc=0.5]\rEpoch 2: 9it [00:02, 4.8it/s, val_acc=0.6]\r", []float64{0.5, 0.6}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, steps, _ := values(t, tc.metric, tc.printed)
			if tc.steps == nil {
				for i := range tc.want {
					tc.steps = append(tc.steps, int64(i+1))
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s: values (-want +got):\n%s", tc.metric, diff)
			}
			if diff := cmp.Diff(tc.steps, steps); diff != "" {
				t.Errorf("%s: steps (-want +got):\n%s", tc.metric, diff)
			}
		})
	}
}

// A reader that is restored after any line finds what a single reader finds: also values that were held
// back, and the rest of a table.
func TestRestoredReadersFindTheSame(t *testing.T) {
	for _, tc := range []struct{ metric, printed string }{
		{"accuracy", keras}, {"val_accuracy", keras}, {"recall", classification}, {"Kappa statistic", weka}, {"rmse", "$rmse\n[1] 2.9\n"}, {"loss", pandas},
		{"sums/acc_norm", tasks}, {"acc", multiIndex}, {"hits", sides}, {"top1", bestEpochs}, {"acc", "epoch  acc\n3  0.9\n1  0.8\n2  0.7\n"},
		{"value", "0.5\n\n"}, {"value", "5\nloading\n"}, {"accuracy", "Fold 1\naccuracy: 0.8\nFold 2\naccuracy: 0.9\n"},
		{"latency", "latency: 350ms\nlatency: 1.5s\n"}, {"loss", "a: loss 5\nb: loss 4\na: loss 3\nb: loss 2\n"},
		{"accuracy", "=== SVM ===\nAccuracy: 0.93\n=== KNN ===\nAccuracy: 0.95\n"},
	} {
		want, _, from := values(t, tc.metric, tc.printed)
		path := filepath.Join(t.TempDir(), "stdout")
		var got []float64
		var at scrape.Position
		choice := scrape.NewChoice(nil, nil)
		read := func(last bool) {
			r, err := scrape.NewReader(path, []scrape.Rule{{Name: tc.metric}}, at, choice, false)
			if err != nil {
				t.Fatal(err)
			}
			if last {
				r.Finish()
			}
			var points []protocol.Point
			for err == nil {
				for _, p := range points {
					if p.Anew {
						got = nil
					}
					got = append(got, p.Value)
				}
				points, err = r.Next()
			}
			if !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			saved, err := json.Marshal([]any{r.Position(), choice.Sources(), choice.Steps()})
			if err != nil {
				t.Fatal(err)
			}
			var sources map[string]scrape.Source
			var steps map[string]int64
			at = scrape.Position{}
			if err := json.Unmarshal(saved, &[]any{&at, &sources, &steps}); err != nil {
				t.Fatal(err)
			}
			choice = scrape.NewChoice(sources, steps)
			if err := r.Close(); err != nil {
				t.Fatal(err)
			}
		}
		for line := range strings.SplitAfterSeq(tc.printed, "\n") {
			write(t, path, line)
			read(false)
		}
		read(true)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: values (-one reader +several):\n%s", tc.metric, diff)
		}
		if diff := cmp.Diff(from, choice.Sources()[tc.metric], cmp.AllowUnexported(scrape.Source{})); diff != "" {
			t.Errorf("%s: source (-one reader +several):\n%s", tc.metric, diff)
		}
	}
}

// The values of a bar come when the next line is read, but the position says that only the bar was.
func TestPositionBehindABar(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stdout")
	bar := "2/2 ━━━ 1s - loss: 0.5\n"
	write(t, path, bar+"loss: 0.4\n")
	r, err := scrape.NewReader(path, []scrape.Rule{{Name: "loss"}}, scrape.Position{}, scrape.NewChoice(nil, nil), false)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	for i, want := range []struct {
		value  float64
		offset int
	}{{0.5, len(bar)}, {0.4, len(bar) + len("loss: 0.4\n")}} {
		points, err := r.Next()
		if err != nil || len(points) != 1 || points[0].Value != want.value || r.Position().Offset != int64(want.offset) {
			t.Errorf("value %d: %+v, %v, at offset %d; want %+v", i+1, points, err, r.Position().Offset, want)
		}
	}
}
