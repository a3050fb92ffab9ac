package sweeps

import (
	"strings"
	"testing"
)

func TestLikelyName(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ metric, names, want string }{
		{"val_los", "train_loss val_loss", "val_loss"},
		{"val_lsos", "val_loss", "val_loss"},
		{"val_acc", "val_acc1 val_acc5", ""},
		{"val_acc", "val_auc", ""},
		{"vla_loss", "val_loss", "val_loss"},
		{"val_loss", "val/loss", "val/loss"},
		{"val_mse", "val_mae", ""},
		{"reward", "loss", ""},
	} {
		if got := LikelyName(c.metric, strings.Fields(c.names)); got != c.want {
			t.Errorf("%+v: the likely name is %q", c, got)
		}
	}
	if got := (ObjectiveCandidates{{Read: "test loss: {}"}}).LikelyName("test_los"); got != "test_loss" {
		t.Errorf("for a label of two words, the likely name is %q", got)
	}
}
