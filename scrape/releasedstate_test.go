package scrape_test

import (
	"path/filepath"
	"testing"

	"swath/scrape"
)

// A trainer that a released worker started keeps running under this version. The released worker saved a number for
// the form in which a metric was printed.
func TestSeriesOfAReleasedWorkerContinue(t *testing.T) {
	for _, tc := range []struct {
		form    uint8
		rule    scrape.Rule
		printed string
	}{
		{19, scrape.Rule{Name: "loss"}, "loss=0.3\nloss=0.2\nloss=0.1\n"},
		{19, scrape.Rule{Name: "loss", Pattern: `^(\S+) is the loss`}, "0.3 is the loss\n0.2 is the loss\n0.1 is the loss\n"},
		{17, scrape.Rule{Name: "loss"}, "loss: 0.3\nloss: 0.2\nloss: 0.1\n"},
		{16, scrape.Rule{Name: "loss"}, "{'loss': 0.3}\n{'loss': 0.2}\n{'loss': 0.1}\n"},
		{15, scrape.Rule{Name: "loss"}, "loss 0.3\nloss 0.2\nloss 0.1\n"},
		{11, scrape.Rule{Name: "loss"}, "val/loss: 0.3\nval/loss: 0.2\nval/loss: 0.1\n"},
		{9, scrape.Rule{Name: "loss"}, "test/loss: 0.3\ntest/loss: 0.2\ntest/loss: 0.1\n"},
		{7, scrape.Rule{Name: "loss"}, "[train] loss: 0.3\n[train] loss: 0.2\n[train] loss: 0.1\n"},
	} {
		path := filepath.Join(t.TempDir(), "stdout")
		write(t, path, tc.printed)
		choice := scrape.NewChoice(nil, map[string]int64{"loss": 6})
		choice.RestoreLegacyForm("loss", tc.form)
		r, err := scrape.NewReader(path, []scrape.Rule{tc.rule}, scrape.Position{}, choice, tc.form%2 == 0)
		if err != nil {
			t.Fatal(err)
		}
		r.Finish()
		step := int64(6)
		for points, err := r.Next(); err == nil; points, err = r.Next() {
			for _, p := range points {
				if step++; p.Anew || p.Step != step {
					t.Errorf("%q: point %+v, want step %d", tc.printed, p, step)
				}
			}
		}
		if step != 9 {
			t.Errorf("%q: %d points, want 3", tc.printed, step-6)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}
