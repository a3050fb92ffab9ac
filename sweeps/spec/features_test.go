package spec

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestFeaturesOfFile(t *testing.T) {
	const x = "parameters: {x: {values: [1, 2]}}\n"
	for _, c := range []struct{ keys, coordinator, worker string }{
		{x, "", ""},
		{x + "constraints: [duration_s < 60]", "measured-metrics", ""},
		{x + "metric: {name: system.gpu_memory.max}", "measured-metrics", ""},
		{x + "metrics: [{name: duration_s, read: 'took {} s'}]", "", ""},
		{x + "grace: 1m", "grace", "grace"},
		{x + "baseline: {x: 9}", "baseline", ""},
		{x + "define_by_run: false\nexclude: []\ngrace:", "", ""},
		{x + "early_terminate: {type: asha, guard: true}", "early_terminate, guard", ""},
		{x + "early_terminate: {type: asha, guard: false}", "early_terminate", ""},
		{x + "command: [sh, '${resume}']", "${resume}", "${resume}"},
		{x + "command: [sh, '--from=${resume:*.pt}']", "", "${resume}"},
		{x + "command: [sh, '${if_resume:-r}']", "${if_resume:WORD}", "${if_resume:WORD}"},
		{x + "env: {INIT: '${if_resume:${checkpoints}}'}", "", "${checkpoints}, ${if_resume:${NAME}}"},
		{x + "env: {INIT: '${if_resume:resume}'}", "", "${if_resume:WORD}"},
		{x + "env: {FROM: '${resume}'}", "", "${resume}"},
		{"parameters: {g: {parameters: {from: {value: '${resume}'}}}}", "", "${resume}"},
		{"parameters: {resume: {value: 1}}\ncommand: [sh, '${resume}']", "", ""},
		{"parameters: {x: {values: [1, 2], role: tune}}", "", "tasks"},
		{"parameters: {x: {min: 1, max: 4, step: 2}}", "", ""},
		{"parameters: {g: {parameters: {x: {min: 1, max: 4, step: 2, distribution: log_uniform_values}}}}", "log-scale-step", "tasks"},
		{"parameters: {x: {min: 1, max: 2, step: 2, distribution: log_uniform_values}, y: {values: [1, 2]}}\nzip: [x, y]", "zip, log-scale-step", "tasks"},
		{"parameters: {x: {min: 1, max: 4, step: 2, distribution: log_uniform_values}}\nbaseline: {x: 3}", "baseline, log-scale-step", "tasks"},
	} {
		s, err := Parse([]byte("method: grid\nprogram: t.py\nmetric: {name: loss}\n"+c.keys), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if a, b := sweeps.JoinFeatures(s.CoordinatorFeatures()), sweeps.JoinFeatures(s.requiredFeatures.worker); a != c.coordinator || b != c.worker {
			t.Errorf("%s\nneeds %q of the coordinator and %q of workers, want %q and %q", c.keys, a, b, c.coordinator, c.worker)
		}
		for _, r := range sweeps.Releases() {
			w := sweeps.Worker{Features: r.Features()}
			suits := !slices.ContainsFunc(s.Requirements(), func(r sweeps.Requirement) bool { return !r.Met(w) })
			if want := c.worker == "" || w.HasFeature(sweeps.Feature(c.worker)); suits != want {
				t.Errorf("%s\na worker of release %s suits: %t", c.keys, r, suits)
			}
		}
	}
}

func TestPinFeatures(t *testing.T) {
	const (
		head  = "program: t.py\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\n"
		grid  = head + "method: grid\n"
		bayes = head + "method: bayes\n"
		newer = "baseline: {x: 9}\ngrace: 1m\nearly_terminate: {type: asha, guard: true}\n"
		json  = `{"program": "t.py", "method": "grid", "parameters": {"x": {"values": [1, 2, 3]}}, "grace": 5, "baseline": {"x": 9}}`
	)
	for name, c := range map[string]struct {
		file, edited string
		ran          string // the file whose first trials are stored
		listed       []sweeps.Feature
		ignored      string
	}{
		"ignored in a grid":      {file: grid + newer, ran: grid, ignored: "grace, baseline, guard"},
		"applied in a grid":      {file: grid + newer, ran: grid + newer},
		"ignored in a search":    {file: bayes + newer, ran: head + "method: random", ignored: "grace, baseline, guard"},
		"applied in a search":    {file: bayes + newer, ran: grid + newer},
		"ignored in JSON":        {file: json, ran: grid, ignored: "grace, baseline"},
		"ignored before an edit": {file: grid + newer, edited: grid + newer + "retries: 1", ran: grid, ignored: "grace, baseline, guard"},
		"ignored train_time":     {file: grid + "train_time: 1m", ran: grid, ignored: "train_time"},
		"ignored soft limit":     {file: grid + "time_limit: {soft: 1h}", listed: []sweeps.Feature{"guard"}, ignored: "time_limit.soft"},
		"ignored bad limit":      {file: grid + "time_limit: {soft: soon}", listed: []sweeps.Feature{"guard"}, ignored: "time_limit.soft"},
		"not started":            {file: grid + newer},
		"not listed":             {file: grid + newer, listed: []sweeps.Feature{"early_terminate", "guard", "baseline"}, ignored: "grace"},
	} {
		t.Run(name, func(t *testing.T) {
			sw := &sweeps.Sweep{Source: []byte(c.file), Features: c.listed}
			var stored []*sweeps.Trial
			for ; c.ran != "" && sw.Next < 2; sw.Next++ {
				planned, err := mustRead(t, c.ran).At(sw.Next)
				if err != nil {
					t.Fatal(err)
				}
				stored = append(stored, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: sw.Next}, ID: planned.ID, Params: planned.Params})
			}
			if c.edited != "" {
				sw.AddFileVersion([]byte(c.edited), "", time.Time{})
			}
			trials := func() ([]*sweeps.Trial, error) { return stored, nil }
			pinned, ignored, err := PinFeatures(sw, trials)
			if err != nil || pinned == nil || sweeps.JoinFeatures(ignored) != c.ignored {
				t.Fatalf("ignored %v, want %s; error %v", ignored, c.ignored, err)
			}
			s, _, err := ReadSweep(pinned)
			if err != nil {
				t.Fatal(err)
			}
			if slices.Contains(ignored, "baseline") && s.Baseline != nil || c.ignored == "" && string(pinned.Source) != c.file || strings.Contains(string(sw.Source), ignoredPrefix) {
				t.Errorf("the file is now\n%s", pinned.Source)
			}
			if again, _, _ := PinFeatures(pinned, trials); again != nil {
				t.Error("a pinned sweep is pinned again")
			}
		})
	}
}
