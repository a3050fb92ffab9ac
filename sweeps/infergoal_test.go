package sweeps_test

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestNamesOfMetricsTellTheirGoal(t *testing.T) {
	for name, want := range map[string]sweeps.Goal{
		"val_accuracy": sweeps.Maximize, "valAcc": sweeps.Maximize, "acc@5": sweeps.Maximize, "top1": sweeps.Maximize, "acc1": sweeps.Maximize, "val/F1": sweeps.Maximize,
		"loss": sweeps.Minimize, "accuracy_loss": sweeps.Minimize, "test.rmse": sweeps.Minimize,
		"mAP": sweeps.Maximize, "val_mIoU": sweeps.Maximize, "valMIoU": sweeps.Maximize, "meanIoU": sweeps.Maximize, "nDCG@10": sweeps.Maximize,
		"metrics/mAP50-95(B)": sweeps.Maximize, "BinaryF1Score": sweeps.Maximize, "AUCScore": sweeps.Maximize,
		"BCELoss": sweeps.Minimize, "Top1Error": sweeps.Minimize, "GIoU": "", "m_ap": "", "heatmap": "",
		"BCEDice": "", "val_DiceCE": "", "loss_IoU": "", "mse_ssim": "", "acc_at_best_loss": "", "ce": "",
		"val_dice_loss": sweeps.Minimize, "DiceCELoss": sweeps.Minimize, "val_bce": sweeps.Minimize, "l1_loss": sweeps.Minimize,
		"score": "", "accumulated": "", "epoch": "", "": "",
	} {
		if got := sweeps.InferGoal(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestMetricsOfOneFamily(t *testing.T) {
	for name, want := range map[string]string{
		"train_loss": "loss", "val/loss": "loss", "loss_g": "loss", "d_x": "d", "d_g_z1": "d", "testAccuracy": "accuracy", "images_per_second": "images", "eval": "", "": "",
	} {
		if got := sweeps.MetricFamily(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestASideStatisticIsNotTheObjective(t *testing.T) {
	for names, want := range map[string]string{
		"f1_score precision recall":                     "f1_score",
		"val/macro_f1 val/precision val/recall":         "val/macro_f1",
		"f1 precision recall":                           "f1",
		"macro_f1 precision_score":                      "macro_f1",
		"max_reward median_reward min_reward":           "median_reward",
		"returnAvg returnMax returnStd":                 "returnAvg",
		"eval_loss_min eval_loss_median":                "eval_loss_median",
		"max_error mean_absolute_error":                 "mean_absolute_error",
		"precision recall":                              "precision recall",
		"max_reward mean_loss":                          "max_reward",
		"max_accuracy mean_episode_reward":              "max_accuracy",
		"train_f1 val_precision":                        "val_precision",
		"average_precision f1_score":                    "average_precision f1_score",
		"max_mean_reward mean_max_reward":               "max_mean_reward mean_max_reward",
		"train_mean_reward val_max_reward val_mean_len": "val_max_reward",
	} {
		if got := strings.Join(sweeps.LikelyObjectives(strings.Fields(names)), " "); got != want {
			t.Errorf("%s: %s, want %s", names, got, want)
		}
	}
}

func TestTheLikelyObjective(t *testing.T) {
	for names, want := range map[string]string{
		"epoch loss val_loss":                             "val_loss",
		"loss acc val_loss val_acc time":                  "val_acc",
		"train_acc test_acc":                              "test_acc",
		"train_acc loss":                                  "loss",
		"test_accuracy validation_rmse lr":                "validation_rmse",
		"val_forecast_loss val_recon_loss val_total_loss": "val_total_loss",
		"total_wer wer":                                   "wer",
		"mean_reward total_reward":                        "mean_reward",
		"epoch train_loss":                                "",
		"epoch time":                                      "",
		"best_reward mean_reward reward":                  "reward",
		"valid_best_wer valid_loss valid_wer":             "valid_wer",
		"new_node_val_auc val_auc":                        "val_auc",
	} {
		if got := sweeps.LikelyObjective(strings.Fields(names)); got.Name != want || want != "" && got.Goal != sweeps.InferGoal(want) {
			t.Errorf("%s: %+v, want %s", names, got, want)
		}
	}
}

func TestTheCaseOfANameDoesNotChangeItsRank(t *testing.T) {
	if got := strings.Join(sweeps.LikelyObjectives([]string{"loss", "val_recall", "val_mAP"}), " "); got != "val_mAP val_recall" {
		t.Errorf("the likely objectives are %q", got)
	}
}

func TestLooksLikeTrainingScore(t *testing.T) {
	for _, c := range []struct {
		metric, line string
		want         bool
	}{
		{"loss", "", true},
		{"train_f1", "", true},
		{"acc", "loss: 0.3 - acc: 0.9", true},
		{"accuracy", "epoch 1 accuracy: 0.9", false},
		{"eval_loss", "", false},
		{"test_acc", "loss 0.3 test_acc 0.9", false},
		{"reward", "loss 0.3 reward 9", false},
		{"constraint_error", "", false},
		{"acc", "Validation: loss 0.89 acc 0.11", false},
		{"loss", "Epoch 1: Validation - loss: 0.5", false},
		{"loss", "epoch 1 loss 0.8 val_metric 0.1", true},
		{"holdout_loss", "holdout_loss=0.5", false},
	} {
		if got := sweeps.LooksLikeTrainingScore(c.metric, c.line); got != c.want {
			t.Errorf("%s in %q: %v, want %v", c.metric, c.line, got, c.want)
		}
	}
}
