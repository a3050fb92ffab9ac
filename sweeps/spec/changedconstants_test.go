package spec

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// sweepEditedThrough returns a sweep that has had 10 trials with each list of parameters.
func sweepEditedThrough(t *testing.T, versions ...string) *Spec {
	t.Helper()
	sw := &sweeps.Sweep{}
	for i, parameters := range versions {
		source := []byte("command: [sh, t.sh]\nmethod: random\nrun_cap: 99\nmetric: {name: loss, goal: minimize}\nparameters: {x: {values: [1, 2]}, " + parameters + "}\n")
		if i > 0 {
			sw.AddFileVersion(source, "s.yaml", time.Time{})
		}
		sw.Source = source
		sw.Next += 10
	}
	file, err := ParseSweep(sw)
	if err != nil {
		t.Fatal(err)
	}
	if read, _, err := ReadSweep(sw); err != nil || len(read.ChangedConstants.Names) != len(file.ChangedConstants.Names) {
		t.Fatalf("ReadSweep disagrees with ParseSweep: %v", err)
	}
	return file
}

func TestChangedConstants(t *testing.T) {
	for name, c := range map[string]struct {
		versions []string
		want     string
	}{
		"no edit":         {[]string{"epochs: {value: 1}"}, ""},
		"changed":         {[]string{"epochs: {value: 1}, n: {value: 1}", "epochs: {value: 30}, n: {value: 1.0}"}, "epochs"},
		"changed back":    {[]string{"epochs: {value: 1}", "epochs: {value: 30}", "epochs: {value: 1}"}, "epochs"},
		"list of one":     {[]string{"epochs: {values: [1]}", "epochs: {value: 30}"}, "epochs"},
		"added, removed":  {[]string{"a: {value: 1}", "b: {value: 1}"}, "a b"},
		"in a mapping":    {[]string{"opt: {value: {a: 1, b: 1}}", "opt: {value: {a: 1, b: 2}}"}, "opt.b"},
		"wider range":     {[]string{"lr: {min: 0.1, max: 0.2}", "lr: {min: 0.1, max: 0.9}"}, ""},
		"more values":     {[]string{"n: {value: 1}", "n: {values: [1, 2]}"}, ""},
		"fewer values":    {[]string{"n: {values: [1, 2]}", "n: {value: 2}"}, ""},
		"added list":      {[]string{"", "n: {values: [1, 2]}"}, ""},
		"widened mapping": {[]string{"opt: {value: {a: 1}}", "opt: {values: [{a: 1}, {a: 2}]}"}, ""},
		"seed":            {[]string{"seed: {value: 1}", "seed: {value: 2}"}, ""},
		"output path":     {[]string{`out: {value: "${checkpoints}/a"}`, `out: {value: "${checkpoints}/b"}`}, ""},
		"secret":          {[]string{"api_key: {value: k3J9xQ2mP7vL5nR8}", "api_key: {value: z8W4tY6bN1cF3hD9}"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := strings.Join(sweepEditedThrough(t, c.versions...).ChangedConstants.Names, " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestSelectLatest(t *testing.T) {
	constants := sweepEditedThrough(t, "epochs: {value: 1}", "epochs: {value: 5}", "epochs: {value: 30}").ChangedConstants
	paramsOf := func(epochs int64) sweeps.Params { return sweeps.Params{"epochs": epochs} }
	for name, c := range map[string]struct {
		epochs []int64
		shown  string
		kept   int
		values string
	}{
		"the latest":             {[]int64{1, 5, 30, 30}, "x", 2, "epochs=30"},
		"an extended trial":      {[]int64{1, 30, 100}, "x", 1, "epochs=30"},
		"none of the latest yet": {[]int64{1, 1, 5}, "x", 1, "epochs=5"},
		"one version":            {[]int64{1, 1}, "x", 2, ""},
		"shown":                  {[]int64{1, 5, 30}, "epochs", 3, ""},
	} {
		if kept, values := SelectLatest(constants, c.epochs, paramsOf, c.shown); len(kept) != c.kept || values != c.values {
			t.Errorf("%s: kept %v, with %q", name, kept, values)
		}
	}
}
