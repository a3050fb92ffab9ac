package sweeps

import (
	"strings"
	"testing"
)

func TestClassifyName(t *testing.T) {
	for want, names := range map[NameEvidence]string{
		NamesSetting:  "loss_weight grad_acc_steps train_batch_size eval_steps val_split lambda_loss max_error target_reward loss_scale learning_rate iou_threshold",
		NamesNothing:  "width momentum heads",
		NamesSplit:    "val_kappa train_shots",
		NamesQuantity: "loss precision dice_loss score error_rate",
		NamesMetric:   "val_acc valAccuracy best_val_f1 train/learning_rate eval_samples_per_second episode_reward_max val_batch_loss best_epoch",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := ClassifyName(name); got != want {
				t.Errorf("%s has evidence %d, want %d", name, got, want)
			}
		}
	}
}

func TestEverySpellingOfValidationBeatsTheTestSplit(t *testing.T) {
	for _, name := range []string{"vali_loss", "va_loss", "evaluation_loss", "ValidLoss"} {
		if got := LikelyObjective([]string{"test_loss", "te_acc", "tr_acc", name}); got.Name != name {
			t.Errorf("the objective is %s, want %s", got.Name, name)
		}
	}
}
