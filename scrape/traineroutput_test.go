package scrape_test

import (
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
)

// What well-known trainers print, with nothing but the objective's name given. A point is a
// step and a value; where one is marked, those before it do not count.
func TestScannerReadsWhatTrainersPrint(t *testing.T) {
	type points [][2]float64
	for _, tc := range []struct {
		trainer, objective string
		want               points
		lines              string
	}{
		{"Keras, on a terminal or not", "val_accuracy", points{{1, 0.9512}, {2, 0.9655}}, `
Epoch 1/2

  1/100 ━━━━━━━━━━━━━━━━━━━━ 1:05 663ms/step - accuracy: 0.1250 - loss: 2.3841
 57/100 ━━━━━━━━━━━━━━━━━━━━ 0s 2ms/step - accuracy: 0.6815 - loss: 1.0772
100/100 ━━━━━━━━━━━━━━━━━━━━ 1s 3ms/step - accuracy: 0.8571 - loss: 0.4955 - val_accuracy: 0.9512 - val_loss: 0.1621
Epoch 2/2
100/100 ━━━━━━━━━━━━━━━━━━━━ 0s 2ms/step - accuracy: 0.9531 - loss: 0.1609 - val_accuracy: 0.9655 - val_loss: 0.1160
`},
		{"names with their values between bars, which are no headings", "test_loss", points{{1, 21.18}}, "| End of training | test loss 21.18 | test ppl 1580057650.32\n"},
		{"Keras, the training's own metric: of whole epochs only", "accuracy", points{{1, 0.8571}}, `
Epoch 1/2
  1/100 ━━━━━━━━━━━━━━━━━━━━ 1:05 663ms/step - accuracy: 1.0000 - loss: 0.3841
100/100 ━━━━━━━━━━━━━━━━━━━━ 1s 3ms/step - accuracy: 0.8571 - loss: 0.4955
`},
		{"torchvision, Acc@1 of the whole evaluation, and acc1 of its batches", "acc1", points{{0, 21.4}, {1, 20.1}}, `
Test:   [0/4]  eta: 0:00:01  loss: 2.2902 (2.2902)  acc1: 31.2500 (31.2500)  acc5: 75.0000 (75.0000)  time: 0.3902
Epoch: [0]  [ 0/20]  eta: 0:00:22  lr: 0.1  loss: 2.4012 (2.4012)  acc1: 9.3750 (9.3750)  acc5: 50.0000 (50.0000)
Test:  Acc@1 21.400 Acc@5 69.800
Epoch: [1]  [ 0/20]  eta: 0:00:22  lr: 0.1  loss: 2.4012 (2.4012)  acc1: 9.3750 (9.3750)  acc5: 50.0000 (50.0000)
Test:  Acc@1 20.100 Acc@5 70.100
`},
		{"Swin Transformer", "acc1", points{{0, 22.312}}, `
[2026-12-21 10:00:21 swin_tiny] (main.py 219): INFO EPOCH 0 training takes 0:00:20
[2026-12-21 10:00:22 swin_tiny] (main.py 262): INFO Test: [0/4]	Time 0.350 (0.350)	Loss 2.2011 (2.2011)	Acc@1 34.375 (34.375)	Acc@5 75.000 (75.000)
[2026-12-21 10:00:23 swin_tiny] (main.py 269): INFO  * Acc@1 22.312 Acc@5 70.100
[2026-12-21 10:00:23 swin_tiny] (main.py 173): INFO Max accuracy: 22.31%
`},
		{"icefall, the phase behind the epoch", "loss", points{{1, 7.902}, {2, 0.412}}, `
INFO [train.py:1012] (0/1) Epoch 1, batch 50, loss[loss=1.202, over 4100.00 frames. ], tot_loss[loss=1.402, over 180000.00 frames. ], lr: 2.48e-02
INFO [train.py:1044] (0/1) Epoch 1, validation: loss=7.902, simple_loss=7.21, over 1639044.00 frames.
INFO [train.py:1012] (0/1) Epoch 2, batch 0, loss[loss=0.301, over 4100.00 frames. ], tot_loss[loss=0.301, over 4100.00 frames. ], lr: 2.48e-02
INFO [train.py:1044] (0/1) Epoch 2, validation: loss=0.412, simple_loss=0.41, over 1639044.00 frames.
`},
		{"Flair, the phase behind the time", "loss", points{{1, 1.31}, {2, 0.91}}, `
2026-12-21 10:00:10,001 epoch 1 - iter 10/20 - loss 0.71021123 - time (sec): 1.10 - samples/sec: 500.10 - lr: 0.100000
2026-12-21 10:00:11,001 EPOCH 1 done: loss 0.6102 - lr: 0.100000
2026-12-21 10:00:12,001 DEV : loss 1.31 - f1-score (micro avg)  0.4211
2026-12-21 10:00:21,001 EPOCH 2 done: loss 0.5102 - lr: 0.100000
2026-12-21 10:00:22,001 DEV : loss 0.91 - f1-score (micro avg)  0.6211
`},
		{"Spinning Up, the epoch in a row of its own", "AverageEpRet", points{{0, 21.4}, {1, 39.4}}, `
---------------------------------------
|             Epoch |               0 |
|      AverageEpRet |            21.4 |
---------------------------------------
---------------------------------------
|             Epoch |               1 |
|      AverageEpRet |            39.4 |
---------------------------------------
`},
		{"MONAI, the best mean so far", "dice", points{{1, 0.3}, {2, 0.28}}, `
current epoch: 1 current mean dice: 0.3 best mean dice: 0.3 at epoch 1
current epoch: 2 current mean dice: 0.28 best mean dice: 0.3 at epoch 1
`},
		{"Keras 2", "val_loss", points{{1, 0.1621}}, `
Epoch 1/10
 32/1875 [..............................] - ETA: 0s - loss: 2.3841 - accuracy: 0.1250
1875/1875 [==============================] - 3s 1ms/step - loss: 0.2955 - accuracy: 0.9144 - val_loss: 0.1621 - val_accuracy: 0.9512
`},
		{"Keras, verbose=2", "val_accuracy", points{{7, 0.97}}, `
Epoch 7/10
1875/1875 - 2s - 1ms/step - accuracy: 0.9801 - loss: 0.0655 - val_accuracy: 0.9700 - val_loss: 0.0952
`},
		{"Lightning, the table of test()", "test_acc", points{{1, 0.9800000190734863}}, `
┏━━━━━━━━━━━━━━━━━━━━━━━━━━━┳━━━━━━━━━━━━━━━━━━━━━━━━━━━┓
┃        Test metric        ┃       DataLoader 0        ┃
┡━━━━━━━━━━━━━━━━━━━━━━━━━━━╇━━━━━━━━━━━━━━━━━━━━━━━━━━━┩
│         test_acc          │    0.9800000190734863     │
│         test_loss         │    0.0671234130859375     │
└───────────────────────────┴───────────────────────────┘
`},
		{"Lightning, the progress bar", "val_acc", points{{1, 0.91}, {2, 0.93}},
			"Epoch 1: 100%|██████████| 938/938 [00:10<00:00, 93.12it/s, v_num=3, train_loss=0.310, val_acc=0.910]\r" +
				"Epoch 2: 100%|██████████| 938/938 [00:10<00:00, 91.50it/s, v_num=3, train_loss=0.210, val_acc=0.930]\n"},
		{"Hugging Face Trainer", "eval_loss", points{{1, 0.5123}, {2, 0.4711}}, `
{'loss': 0.6931, 'grad_norm': 1.93, 'learning_rate': 4.9e-05, 'epoch': 0.25}
{'eval_loss': 0.5123, 'eval_accuracy': 0.81, 'eval_runtime': 2.1, 'eval_samples_per_second': 190.2, 'epoch': 0.5}
{'loss': 0.4431, 'grad_norm': 2.13, 'learning_rate': 3.9e-05, 'epoch': 0.75}
{'eval_loss': 0.4711, 'eval_accuracy': 0.84, 'eval_runtime': 2.0, 'eval_samples_per_second': 191.9, 'epoch': 1.0}
{'train_runtime': 61.2, 'train_samples_per_second': 130.7, 'train_loss': 0.5681, 'epoch': 1.0}
`},
		{"Hugging Face Trainer, its last summary", "eval_accuracy", points{{2, 0.8431}}, `
***** eval metrics *****
  epoch                   =        2.0
  eval_accuracy           =     0.8431
  eval_loss               =     0.4711
  eval_runtime            = 0:00:02.03
`},
		{"tqdm", "val_acc", points{{1, 0.7}, {2, 0.8}},
			" 10%|█         | 1/10 [00:00<00:01,  8.1it/s, loss=0.91, val_acc=0.7]\r 50%|█████     | 5/10 [00:01<00:01,  4.5it/s, loss=0.31, val_acc=0.8]\r"},
		{"Python's logging", "val_acc", points{{1, 0.8}}, "INFO:root:val_acc=0.8\n"},
		{"Python's logging with times", "val_acc", points{{1, 0.8}}, "2026-03-01 12:30:05,123 - train - INFO - val_acc: 0.8\n"},
		{"PyTorch's example of MNIST", "accuracy", points{{1, 0.9914}}, `
Train Epoch: 1 [59520/60000 (99%)]	Loss: 0.002147

Test set: Average loss: 0.0265, Accuracy: 9914/10000 (99%)
`},
		{"a loop as in tutorials", "val_loss", points{{1, 0.3512}, {2, 0.3011}}, `
Epoch 1/20, Train Loss: 0.4123, Val Loss: 0.3512, Val Acc: 88.12%
Epoch 2/20, Train Loss: 0.3456, Val Loss: 0.3011, Val Acc: 90.40%
`},
		{"a loop as in tutorials, validation in full", "val_acc", points{{3, 0.9121}}, "Epoch [3/20] - Validation Accuracy: 0.9121 | Validation Loss: 0.2811\n"},
		{"PyTorch's transfer learning tutorial", "val_acc", points{{0, 0.9216}}, `
Epoch 0/24
----------
train Loss: 0.4882 Acc: 0.7623
val Loss: 0.2293 Acc: 0.9216
`},
		{"nanoGPT", "val_loss", points{{250, 2.0516}, {500, 1.7431}}, `
step 250: train loss 1.9612, val loss 2.0516
iter 250: loss 1.9899, time 9012.44ms, mfu 4.91%
step 500: train loss 1.5331, val loss 1.7431
`},
		{"XGBoost", "eval-rmse", points{{0, 0.48}, {10, 0.35}}, "[0]\ttrain-rmse:0.47\teval-rmse:0.48\n[10]\ttrain-rmse:0.31\teval-rmse:0.35\n"},
		{"XGBoost's interface of scikit-learn", "validation_0-logloss", points{{10, 0.35021}}, "[10]\tvalidation_0-logloss:0.35021\n"},
		{"LightGBM", "auc", points{{10, 0.912}, {20, 0.921}}, "[10]\ttraining's auc: 0.99\tvalid_0's auc: 0.912\n[20]\ttraining's auc: 0.99\tvalid_0's auc: 0.921\n"},
		{"LightGBM, its last line", "auc", points{{12, 0.925}}, "Early stopping, best iteration is:\n[12]\tvalid_0's auc: 0.925\tvalid_0's binary_logloss: 0.31\n"},
		{"CatBoost", "test", points{{1, 0.71}, {2, 0.69}}, "0:\tlearn: 0.7011\ttest: 0.7100\tbest: 0.7100 (0)\ttotal: 10ms\tremaining: 10s\n1:\tlearn: 0.6811\ttest: 0.6900\tbest: 0.6900 (1)\ttotal: 20ms\tremaining: 9s\n"},
		{"scikit-learn's classification report", "accuracy", points{{1, 0.97}}, `
              precision    recall  f1-score   support

           0       1.00      1.00      1.00        10
           1       0.92      1.00      0.96        11

    accuracy                           0.97        30
   macro avg       0.97      0.97      0.97        30
`},
		{"fastai", "accuracy", points{{0, 0.913}, {1, 0.938}}, `
epoch     train_loss  valid_loss  accuracy  time
0         0.512310    0.323190    0.913000  00:12
1         0.312310    0.223190    0.938000  00:11
`},
		{"YOLO, a validation", "mAP50-95", points{{1, 0.446}}, `
      Epoch    GPU_mem   box_loss   cls_loss   dfl_loss  Instances       Size
        1/3      2.51G      1.211      1.452      1.255         29        640: 100%|██████████| 8/8 [00:03<00:00,  2.51it/s]
                 Class     Images  Instances      Box(P          R      mAP50  mAP50-95): 100%|██████████| 4/4 [00:01<00:00,  2.91it/s]
                   all        128        929      0.642      0.537      0.605      0.446
`},
		{"Stable-Baselines3", "rollout/ep_rew_mean", points{{1, 21.5}}, `
---------------------------------
| rollout/           |          |
|    ep_len_mean     | 21.5     |
|    ep_rew_mean     | 21.5     |
| time/              |          |
|    fps             | 1052     |
|    total_timesteps | 2048     |
---------------------------------
`},
		{"Stable-Baselines3, the name alone", "ep_rew_mean", points{{1, -153}}, "|    ep_rew_mean     | -153     |\n"},
		{"MMDetection", "coco/bbox_mAP", points{{1, 0.371}}, `
2026/03/01 12:00:00 - mmengine - INFO - Epoch(train)  [1][ 50/7330]  lr: 1.9820e-03  eta: 1 day, 1:09:02  time: 1.0293  loss: 1.5081  loss_cls: 0.6551
2026/03/01 13:00:00 - mmengine - INFO - Epoch(val) [1][625/625]    coco/bbox_mAP: 0.3710  coco/bbox_mAP_50: 0.5720  data_time: 0.0015  time: 0.0431
`},
		{"fairseq with --log-format json", "valid_loss", points{{1, 7.521}}, `2026-03-01 12:00:00 | INFO | valid | {"epoch": 1, "valid_loss": "7.521", "valid_ppl": "183.6", "valid_num_updates": "1120"}` + "\n"},
		{"SAC, the steps of an episode", "reward", points{{1, 10}, {2, 12}}, "Episode: 1, total numsteps: 200, episode steps: 200, reward: 10.0\nEpisode: 2, total numsteps: 400, episode steps: 200, reward: 12.0\n"},
		{"DeepSpeed", "loss", points{{10, 2.31}}, "[2026-03-01 12:00:00,123] [INFO] [logging.py:96:log_dist] [Rank 0] step=10, skipped=0, lr=[0.0001], mom=[(0.9, 0.95)]\nsteps: 10 loss: 2.3100 iter time (s): 0.431\n"},
		{"Megatron-LM", "lm loss", points{{100, 7.312e0}}, " iteration      100/  500000 | consumed samples:        25600 | elapsed time per iteration (ms): 512.1 | learning rate: 1.500E-06 | lm loss: 7.312000E+00 | loss scale: 1.0 |\n"},
		{"timm, the end of a validation", "Acc@1", points{{1, 78.124}}, " * Acc@1 78.124 (21.876) Acc@5 93.912 (6.088)\n"},
		{"detectron2", "total_loss", points{{19, 4.513}}, "[03/01 12:00:00 d2.utils.events]:  eta: 0:05:11  iter: 19  total_loss: 4.513  loss_cls: 4.207  time: 0.5012  lr: 4.9953e-06  max_mem: 2722M\n"},
		{"PyTorch's word language model", "valid ppl", points{{1, 278.11}}, "| end of epoch   1 | time: 35.21s | valid loss  5.63 | valid ppl   278.11\n"},
		{"spaCy", "SCORE", points{{0, 0.12}, {200, 0.61}}, `
E    #       LOSS TOK2VEC  LOSS NER  ENTS_F  ENTS_P  ENTS_R  SCORE
---  ------  ------------  --------  ------  ------  ------  ------
  0       0          0.00     41.21   12.00   12.00   12.00    0.12
  0     200         91.00   1241.21   61.00   61.00   61.00    0.61
`},
		{"RLlib", "episode_reward_mean", points{{1, 120.5}}, "episode_reward_mean: 120.5\n"},
		{"a tensor", "loss", points{{1, 0.31}, {2, 0.29}, {3, 0.28}, {4, 0.27}, {5, 0.26}}, `
loss: tensor(0.3100, device='cuda:0', grad_fn=<NllLossBackward0>)
loss: tensor([0.2900])
{'loss': np.float64(0.28)}
loss: Array(0.27, dtype=float32)
loss: <tf.Tensor: shape=(), dtype=float32, numpy=0.26>
`},
		{"Flax's examples, the step behind the name of the file", "loss", points{{200, 0.5}, {400, 0.4}}, "I1221 12:00:00 140 train.py:48] [200] accuracy=0.078, loss=0.5\nI1221 12:00:09 140 train.py:48] [400] accuracy=0.178, loss=0.4\n"},
		{"JSON lines", "val.acc", points{{3, 0.8}}, `{"epoch": 3, "val.acc": 0.8, "lr": 0.1}` + "\n"},
		{"names of TensorBoard", "val_acc", points{{1, 0.8}}, "train/acc=0.9 val/acc=0.8\n"},
		{"nested under eval", "accuracy", points{{1, 0.8}}, "train/accuracy: 0.9, eval/accuracy: 0.8\n"},
		{"wandb's summary", "val_loss", points{{1, 0.31}}, "wandb: Run summary:\nwandb:   train_loss 0.21\nwandb:     val_loss 0.31\n"},
		{"R", "rmse", points{{1, 0.31}}, "rmse = 0,31\n"},
		{"Windows", "loss", points{{1, 0.5}, {2, 0.25}}, "loss=0.5\r\nloss=0.25\r\n"},
		{"colours", "val_acc", points{{1, 0.8}}, "\x1b[32mval_acc\x1b[0m: \x1b[1m0.8\x1b[0m\n"},
	} {
		t.Run(tc.trainer, func(t *testing.T) {
			checkResumes(t, tc.objective, tc.lines)
			s := newScanner(t, scrape.Rule{Name: tc.objective})
			var got points
			for _, p := range s.Line([]byte(tc.lines)) {
				if p.Anew {
					got = nil
				}
				got = append(got, [2]float64{float64(p.Step), p.Value})
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s in %s: points (-want +got):\n%s", tc.objective, strings.TrimSpace(tc.lines), diff)
			}
		})
	}
}

func TestNumbersAreReadWholeOrNotAtAll(t *testing.T) {
	nan, inf := math.NaN(), math.Inf(1)
	for _, tc := range []struct {
		text string
		want []float64
	}{
		{"0.31", []float64{0.31}},
		{"0,31", []float64{0.31}},
		{"12,5", []float64{12.5}},
		{"1,234.5", []float64{1234.5}},
		{"1.234,5", []float64{1234.5}},
		{"1,234,567", []float64{1234567}},
		{"1'234.5", []float64{1234.5}},
		{"1\u00a0234,5", []float64{1234.5}},
		{"1\u202f234\u202f567", []float64{1234567}},
		{"1.#IND", []float64{nan}},
		{"-1.#IND00", []float64{nan}},
		{"1.#QNAN", []float64{nan}},
		{"-1.#INF", []float64{-inf}},
		{"-nan(ind)", []float64{nan}},
		{"12%", []float64{12}},
		{"3.2e-4", []float64{3.2e-4}},
		{"3.2E+04", []float64{3.2e4}},
		{"1.25D-03", []float64{1.25e-3}},
		{"12ms", []float64{12}},
		{"0.31s", []float64{0.31}},
		{"tensor(0.31)", []float64{0.31}},
		{"tensor(0.31, grad_fn=<MeanBackward0>)", []float64{0.31}},
		{"np.float32(0.31)", []float64{0.31}},
		{"np.float64(0.31)", []float64{0.31}},
		{"0.31±0.02", []float64{0.31}},
		{"0.31 ± 0.02", []float64{0.31}},
		{"0.31 +/- 0.02", []float64{0.31}},
		{"0.31,", []float64{0.31}},
		{"0.31)", []float64{0.31}},
		{"0.31.", []float64{0.31}},
		{"0.31;", []float64{0.31}},
		{"−0.31", []float64{-0.31}},
		{"3.1e−2", []float64{0.031}},
		{"'0.31'", []float64{0.31}},
		{"[0.31]", []float64{0.31}},
		{"45/50", []float64{0.9}},
		{".5", []float64{0.5}},
		{"-.5", []float64{-0.5}},
		{"5.", []float64{5}},
		{"+5", []float64{5}},
		{"1e999", []float64{inf}},

		{"1,234", nil},
		{"1_000", nil},
		{"0x1p-3", nil},
		{"1.2.3", nil},
		{"1,2,3", nil},
		{"12:30", nil},
		{"1m30s", nil},
		{"2026-03-01", nil},
		{"03/01/2026", nil},
		{"0.31-0.35", nil},
		{"[0.3 0.4]", nil},
		{"tensor([0.3, 0.4])", nil},
		{"-", nil},
		{"None", nil},
		{"high", nil},
	} {
		for _, form := range []string{"loss=%", "loss: %", "{'loss': %}", "| loss | % |"} {
			line := strings.Replace(form, "%", tc.text, 1)
			var got []float64
			for _, p := range newScanner(t, scrape.Rule{Name: "loss"}).Line([]byte(line)) {
				got = append(got, p.Value)
			}
			if diff := cmp.Diff(tc.want, got, equateNaN); diff != "" {
				t.Errorf("%q (-want +got):\n%s", line, diff)
			}
		}
	}
}

// Which sign stands before the fraction is known from what was printed before.
func TestNumbersAreReadAsTheProgramPrintsThem(t *testing.T) {
	for _, tc := range []struct {
		lines string
		want  []float64
	}{
		{"loss=1,302\nloss=0,912\nloss=1,050\n", []float64{0.912, 1.05}},
		{"loss=999.5\nloss=1,234\n", []float64{999.5, 1234}},
		{"loss=0,5\nloss=1.234\nloss=5.\n", []float64{0.5, 1234, 5}},
		{"loss=0.5\nloss=0,31\n", []float64{0.5}},
	} {
		var got []float64
		for _, p := range newScanner(t, scrape.Rule{Name: "loss"}).Line([]byte(tc.lines)) {
			got = append(got, p.Value)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", tc.lines, diff)
		}
	}
}

// PyTorch Geometric names its values by their data alone: Val is not of the training data, although Train stands before it.
func TestPhasesAsNamesAreNoPhasesOfOthers(t *testing.T) {
	line := "Epoch: 001, Loss: 1.0888, Train: 0.5000, Val: 0.4120, Test: 0.4237\n"
	_, sources, err := scrape.ReadAll([]scrape.Rule{{Name: "Val"}}, strings.NewReader(line), strings.NewReader(""))
	if err != nil || sources["Val"].Kind != scrape.Whole {
		t.Errorf("Val in %s has kind %d, not %d (error %v)", line, sources["Val"].Kind, scrape.Whole, err)
	}
}
