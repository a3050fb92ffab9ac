package analysis

import (
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestWhyNotComparable(t *testing.T) {
	const best = "metric: {name: acc, goal: maximize}\n"
	for _, c := range []struct{ second, want string }{
		{best + "repeat: 3\n", ""},
		{"metric: {name: acc, goal: minimize}\n", "the sweeps have different objectives: maximize acc in a, minimize acc in b"},
		{"metric: {name: loss, goal: minimize}\n", "the sweeps have different objectives: maximize acc in a, minimize loss in b"},
		{"", "the sweeps have different objectives: maximize acc in a, none in b"},
		{"metric: {name: acc, goal: maximize, last: 1}\n", "the sweeps rank by different values: best.acc is the last value in b"},
		{best + underTen, "the sweeps have different metric constraints"},
	} {
		var files []*spec.Spec
		for _, text := range []string{best, c.second} {
			file, err := spec.Parse([]byte("program: x\nmethod: grid\nparameters: {x: {values: [1, 2]}}\n"+text), "s.yaml")
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		if got := strings.Join(WhyNotComparable([]string{"a", "b"}, files), "\n"); got != c.want {
			t.Errorf("%q: the reasons are %q, want %q", c.second, got, c.want)
		}
	}
}
