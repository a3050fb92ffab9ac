package importer

import (
	"fmt"
	"strings"
	"testing"
)

func TestOrderOfOwnTrials(t *testing.T) {
	t.Parallel()
	const header = "trial,index,state,lr,loss,best.loss,attempts,started\n"
	for name, c := range map[string]struct{ rows, want string }{ // want has lr/attempts of each trial
		"retried later": {"a,0,finished,1,5,5,3,2026-01-02T00:00:00Z\nb,1,finished,2,4,4,1,2026-01-01T00:00:00Z\n", "1/3 2/1 "},
		"best first":    {"b,10,finished,2,4,4,1,\na,9,finished,1,5,5,1,\n", "1/1 2/1 "},
		"as floats":     {"b,1.0,finished,2,4,4,2.0,\na,0.0,finished,1,5,5,1.0,\n", "1/1 2/2 "},
		"NaN":           {"a,NaN,finished,1,5,5,1,\nb,0,finished,2,4,4,1,\n", "1/1 2/1 "},
		"two sweeps":    {"a,0,finished,1,5,5,1,2026-01-02T00:00:00Z\nb,0,finished,2,4,4,1,2026-01-01T00:00:00Z\n", "2/1 1/1 "},
		"edited":        {"a,x,finished,1,5,5,-1,\nb,0,finished,2,4,4,1e30,\n", "1/0 2/0 "},
	} {
		f, err := Options{}.Read("-", strings.NewReader(header+c.rows))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := ""
		for _, trial := range f.Trials {
			got += fmt.Sprintf("%v/%d ", trial.Params["lr"], trial.Attempts)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
