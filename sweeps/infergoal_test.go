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
