package spec

import (
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestTheKeySettings(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		`settings: [./a.yaml, 'b\c.json']`: "a.yaml b/c.json",
		"settings: {gpu: 1}":               "", // released versions ignored these
		"settings: fast":                   "",
		"setting: 1":                       "",
		"settings: /a.yaml":                "absolute path",
		"settings: conf/*.yaml":            "list each file",
		"settings: a.yaml\nwarm: true":     "remove warm",
	} {
		s, err := Parse([]byte(outputsHead+"method: sobol\n"+keys), "s.yaml")
		if err != nil {
			if want == "" || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", keys, err)
			}
			continue
		}
		if strings.Join(s.Task().Settings, " ") != want || excludesReleasedWorkers(s) != (want != "") {
			t.Errorf("%s: the files are %q, and the requirements %v", keys, s.Settings, s.Requirements())
		}
	}
}

func excludesReleasedWorkers(s *Spec) bool {
	released := sweeps.Worker{Features: sweeps.MissingFeatures(sweeps.Features(), []sweeps.Feature{sweeps.FeatureSettings})}
	return slices.ContainsFunc(s.Requirements(), func(r sweeps.Requirement) bool { return !r.Met(released) })
}

func TestReleasedWorkersGetNoTrialWithTheWrongConfig(t *testing.T) {
	t.Parallel()
	for rule, want := range map[sweeps.ConfigRule]bool{sweeps.ConfigDefault: false, sweeps.ConfigNamed: false, sweeps.ConfigNamedOnly: true} {
		s, _, err := ReadSweep(&sweeps.Sweep{Source: []byte(outputsHead + "method: grid\n"), File: "s.yaml", Code: sweeps.Code{Config: rule}})
		if err != nil || excludesReleasedWorkers(s) != want {
			t.Errorf("%q: %v, or released workers are not excluded: %t", rule, err, want)
		}
	}
}
