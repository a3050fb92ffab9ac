package scrape_test

import (
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A diverged trial must not keep the last finite value, however its script lays out a line.
func TestNonFiniteValuesAreReadWhereverNumbersAre(t *testing.T) {
	for _, layout := range []string{
		"Epoch # | lr 1.00e+02 | val_loss {} | val_acc 0.1700",
		"Epoch #/10 | lr 1.00e+02 | train_loss {} | val_acc 0.1700 | val_loss {}",
		"Epoch #/10 | val_loss {}",
		"Epoch 1/10 | lr 1.00e+02 | train_loss {} | val_acc 0.1700 | val_loss {}",
		"step #: train loss {}, val loss {}",
		"epoch # val_loss {} val_acc 0.17",
		"epoch # val loss {} val acc {}",
		"epoch # train_loss {} val_loss {} (12.5s)",
		"Epoch # - val_loss: {} - val_acc: 0.17",
	} {
		var output string
		for i, value := range []string{"1.5", "inf", "2.5", "nan"} {
			output += strings.NewReplacer("#", string(rune('1'+i)), "{}", value).Replace(layout) + "\n"
		}
		got, _, _ := values(t, "val_loss", output)
		if diff := cmp.Diff([]float64{1.5, math.Inf(1), 2.5, math.NaN()}, got, equateNaN); diff != "" {
			t.Errorf("%s (-want +got):\n%s", layout, diff)
		}
	}
	if got, _, _ := values(t, "loss", "loss 0.5\nloss nan detected, skipping the batch\n"); len(got) != 1 {
		t.Errorf("a sentence gave a value: %v", got)
	}
}
