package sweeps

import (
	"reflect"
	"testing"
)

func TestFactsInTheWarningsOfEarlierReleases(t *testing.T) {
	const lost = "a model from before the sweep is lost: "
	for _, want := range []Warning{
		{Kind: WarnReplacedModel, Problem: lost + "what was, is.pt was replaced", Paths: []string{"what was, is.pt"}},
		{Kind: WarnReplacedModel, Problem: lost + "../a.pt was deleted, b/c.pt was replaced, 2 more", Paths: []string{"../a.pt", "b/c.pt"}, HasMorePaths: true},
		{Kind: WarnReplacedModel, Problem: "in other words"},
		{Kind: WarnTimeLimit, Problem: "it starts over, because its job reached the time limit; new jobs request up to 16x the original time", NextJobTime: "16x"},
		{Kind: WarnTimeLimit, Problem: "it starts over, and fails if that happens again"},
	} {
		got := Warning{Kind: want.Kind, Problem: want.Problem}.WithFactsFromText()
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(got.WithFactsFromText(), want) {
			t.Errorf("got %#v, want %#v", got, want)
		}
	}
}
