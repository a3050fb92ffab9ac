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
