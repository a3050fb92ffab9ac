package spec

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
)

func TestClaims(t *testing.T) {
	source, err := os.ReadFile("testdata/claims.good.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(source, "claims.yaml")
	if err != nil {
		t.Fatal(err)
	}
	want := []Claim{
		{Text: "4 heads are best.", Kind: Best, Parameter: "heads", Value: int64(4)},
		{Text: "4 heads beat 2 and 8", Kind: Best, Parameter: "heads", Value: int64(4), Than: []any{int64(2), int64(8)}, At: sweeps.Params{"optimizer.lr": 0.1}},
		{Text: "More heads are better", Kind: LargerIsBetter, Parameter: "heads", Noise: 0.01},
		{Text: "Small rates are better", Kind: SmallerIsBetter, Parameter: "optimizer.lr"},
		{Text: "Heads do not matter", Kind: NoEffect, Parameter: "heads", Within: 0.01},
		{Text: "The accuracy goes to 1", Kind: Near, Metrics: []ExpectedValue{{"train_accuracy", 1}, {"test_accuracy", 0.6}}, Within: 0.05},
	}
	if diff := cmp.Diff(want, s.Claims); diff != "" {
		t.Error(diff)
	}
	if len(s.SubmitErrors) > 0 || len(s.Warnings) > 0 {
		t.Errorf("refused %v, warned %v", s.SubmitErrors, s.Warnings)
	}

	// A home may have a sweep whose claims are not understood: it is read, and not taken anew.
	s, err = Parse([]byte("method: grid\ntrainer: vit\nparameters: {heads: {value: 1}}\nclaims: 5\n"), "old.yaml")
	if err != nil || len(s.SubmitErrors) != 1 {
		t.Errorf("claims of an old sweep: %v, refused %v", err, s.SubmitErrors)
	}
}
