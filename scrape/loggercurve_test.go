package scrape

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/trainer/protocol"
)

// A value of a logger counts for the name that it was recorded under, and for the metric that was asked for.
func TestRecordedNames(t *testing.T) {
	for _, tc := range []struct {
		recorded, asked string
		counts          bool
	}{
		{"loss", "loss", true},
		{"val/loss", "val_loss", true},
		{"val/loss", "loss", true},
		{"Accuracy/val", "val_acc", true},
		{"Accuracy/test", "accuracy", true},
		{"valid_acc", "val_acc", true},
		{"validation/epoch_loss", "val_loss", true},
		{"validation/epoch_loss", "loss", true},
		{"val_loss_epoch", "val_loss", true},
		{"val_loss_step", "val_loss", false},
		{"train/epoch_loss", "loss", false},
		{"train/loss", "loss", false},
		{"Loss/train", "loss", false},
		{"Loss/train", "val_loss", false},
		{"best_val_loss", "val_loss", false},
		{"generator/loss", "loss", false},
	} {
		r := NewLoggerReader([]Rule{{Name: tc.asked}}, &Choice{})
		points := r.SelectPoints(protocol.Point{Metric: tc.recorded, Step: 7, Value: 0.5})
		want := []protocol.Point{{Metric: tc.recorded, Step: 7, Value: 0.5}}
		if tc.counts && tc.recorded != tc.asked {
			want = append(want, protocol.Point{Metric: tc.asked, Step: 7, Value: 0.5})
		}
		if diff := cmp.Diff(want, points, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s for %s (-want +got):\n%s", tc.recorded, tc.asked, diff)
		}
	}
}
