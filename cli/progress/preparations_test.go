package progress

import (
	"fmt"
	"slices"
	"testing"
)

func TestEqualPreparationsShareALine(t *testing.T) {
	distinct := []string{
		"an unknown sentence",
		"worker a is copying the data x: 0% of 2 GiB; waiting, because its disk is full",
		"worker b is copying the data y: 5% of 1 GiB",
	}
	sentences := slices.Clone(distinct)
	for i := range 60 { // two trials on each worker
		sentences = append(sentences, fmt.Sprintf("worker w%02d is copying the data x: %d%% of 2 GiB, 3 MiB/s", i/2, i))
	}
	sentences = append(sentences, "worker x is linking the data", "worker y is linking the data")
	want := append(distinct,
		"worker w00 is copying the data x: 0% of 2 GiB, 3 MiB/s (also on w01, w02, w03, w04, w05, w06 and 23 more)",
		"worker x is linking the data (also on y)")
	if got := groupPreparations(sentences); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
