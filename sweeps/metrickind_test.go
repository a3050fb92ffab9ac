package sweeps

import (
	"slices"
	"strings"
	"testing"
)

func TestTestScoresComeFirstAndSpeedsLast(t *testing.T) {
	want := strings.Fields("test_acc test_kappa final_acc eval_f1 time_series_loss grad_norm eval_runtime img/s test_samples_per_second")
	if got := SortedByRelevance(want); !slices.Equal(got, want) {
		t.Errorf("the order is %v", got)
	}
}

func TestShortNamesLeadBackToTheirParameters(t *testing.T) {
	names := strings.Fields("lr optim.lr model.encoder.layers model.decoder.layers model.dropout model.sizes.0")
	for i, want := range strings.Fields("lr optim.lr encoder.layers decoder.layers dropout sizes.0") {
		if short := ShortName(names[i], names); short != want || FullName(short, names) != names[i] {
			t.Errorf("%s is shown as %s, which means %s", names[i], short, FullName(short, names))
		}
	}
}

func TestEachMetricHasOneRole(t *testing.T) {
	for _, c := range []struct {
		info  MetricInfo
		value float64
		want  DisplayRole
	}{
		{MetricInfo{Name: "train_loss", Kind: MetricCurve}, 0.3, DisplayCurve},
		{MetricInfo{Name: "auc"}, 0.7, DisplayCurve},
		{MetricInfo{Name: "test_acc", Kind: MetricCurve}, 0.9, DisplayTestScore},
		{MetricInfo{Name: "acc", Kind: MetricScore, OnTest: true}, 0.9, DisplayTestScore},
		{MetricInfo{Name: "auc", Kind: MetricScore}, 0.7, DisplayFinalScore},
		{MetricInfo{Name: "test_samples_per_second", Kind: MetricScore}, 41.5, DisplayIncidental},
		{MetricInfo{Name: "latency", Kind: MetricScore}, 0.7, DisplayIncidental},
		{MetricInfo{Name: "shards", Kind: MetricScore}, 16, DisplayIncidental},
		{MetricInfo{Name: "test_split", Kind: MetricScore, IsConstant: true}, 160, DisplayConstant},
		{MetricInfo{Name: "test_size", Kind: MetricSetting, IsConstant: true}, 160, DisplayHidden},
		{MetricInfo{Name: "acc", Kind: MetricRenamed, OnTest: true}, 0.9, DisplayHidden},
	} {
		if got := c.info.Role(c.value); got != c.want {
			t.Errorf("%+v with the value %v has the role %d, want %d", c.info, c.value, got, c.want)
		}
	}
}

func TestCurvesFirst(t *testing.T) {
	got := CurvesFirst(map[string]Summary{
		"Batch":    {Count: 1},
		"Seed":     {Count: 2}, // printed twice
		"test_acc": {Count: 1},
		"score":    {Count: 3}, // it has not improved
		"val_loss": {Count: 2, Max: 1},
	})
	if want := []string{"val_loss", "score", "test_acc", "Batch", "Seed"}; !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}

func TestDependsOnLoad(t *testing.T) {
	for name, want := range map[string]bool{
		"duration_s": true, "latency_ms": true, "train_runtime": true, "val_time": true, "SPS": true, "walltime": true, "tensorflow_time": true, "it/s": true,
		"val_loss": false, "flops": false, "total_flos": false, "val_mae_seconds": false, "rmse_ms": false, "val_loss_duration": false,
	} {
		if got := DependsOnLoad(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
