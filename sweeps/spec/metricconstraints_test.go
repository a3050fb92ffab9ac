package spec

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
)

const limited = "method: grid\nprogram: a.py\nmetric: {name: acc, goal: maximize}\nparameters: {lr: {values: [1, 2, 3]}, val_size: {value: 2}}\n"

func TestMetricConstraints(t *testing.T) {
	for _, c := range []struct{ more, want string }{
		{"constraints: [lr < 3, metrics.latency_ms <= 10]", "latency_ms <= 10"},
		{"constraints: metrics.latency_ms < 1.5 * 1000", "latency_ms < 1500"},
		{"constraints: ['0 < acc <= 0.9']", "acc > 0, acc <= 0.9"},
		{"constraints: ['metrics[\"val/loss\"] <= -0.5 and 4 > acc']", "val/loss <= -0.5, acc < 4"},
		{"metrics: [size, {name: val.loss, pattern: 'v (.*)'}]\nconstraints: [size < 7, val.loss >= 0]", "size < 7, val.loss >= 0"},
		{"metric_constraints: ['latency <= 100', val/loss >= 1e-3]", "latency <= 100, val/loss >= 0.001"},
		{`metric_constraints: ['metrics["P99 TTFT"] <= 200', "metrics['a>b'] > 1"]`, "P99 TTFT <= 200, a>b > 1"},
		{"metric_constraints: lr <= 2", "lr <= 2"}, // W&B means the metric
		{"constraints: [val_size > 1, lr != 2]", ""},
	} {
		s, p, err := Read([]byte(limited+c.more+"\n"), "a.yaml")
		if err != nil || len(s.Warnings) > 0 {
			t.Errorf("%s: %v, warnings %v", c.more, err, s.Warnings)
			continue
		}
		if got := s.MetricConstraints.String(); got != c.want {
			t.Errorf("%s: limits %q, want %q", c.more, got, c.want)
		}
		left := int64(3)
		if strings.Contains(c.more, "lr <") && !strings.Contains(c.more, "metric_") || strings.Contains(c.more, "lr !=") {
			left = 2
		}
		if n := p.Count().Trials; n != left {
			t.Errorf("%s: %d trials, want %d", c.more, n, left)
		}
		for _, l := range s.MetricConstraints { // it is recorded
			found := false
			for _, rule := range s.MetricRules() {
				found = found || rule.Name == l.Metric
			}
			if !found {
				t.Errorf("%s: no rule reads %s", c.more, l.Metric)
			}
		}
	}
}

func TestConstraintsOnTimeAndMemoryTakeUnits(t *testing.T) {
	for text, want := range map[string]sweeps.MetricConstraint{
		"duration_s <= 1h":                {Metric: "duration_s", Bound: 3600},
		"duration_s<1h30m":                {Metric: "duration_s", Strict: true, Bound: 5400},
		"duration_s >= 500 ms":            {Metric: "duration_s", Least: true, Bound: 0.5},
		"duration_s <= 1e3":               {Metric: "duration_s", Bound: 1000},
		"system.memory.max <= 8GiB":       {Metric: "system.memory.max", Bound: 8},
		"system.memory.max <= 8":          {Metric: "system.memory.max", Bound: 8},
		"system.memory.max < 4GB":         {Metric: "system.memory.max", Strict: true, Bound: 3.725},
		"system.gpu_memory.max <= 512 Mi": {Metric: "system.gpu_memory.max", Bound: 0.5},
	} {
		for _, key := range []string{"constraints", "metric_constraints"} {
			s := mustRead(t, limited+key+": ["+text+"]").spec
			if len(s.MetricConstraints) != 1 || s.MetricConstraints[0] != want || len(s.Warnings)+len(s.SubmitErrors) > 0 {
				t.Errorf("%s: %s gives %v, with %v and %v", key, text, s.MetricConstraints, s.Warnings, s.SubmitErrors)
			}
		}
	}
	s := mustRead(t, limited+"constraints: ['metrics.a > 1e-3 and 2m >= duration_s and (system.memory.max < 1.5GiB)']").spec
	if got, want := s.MetricConstraints.String(), "a > 0.001, duration_s <= 120, system.memory.max < 1.5"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestConstraintWithAWrongUnitIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"duration_s <= 8GiB":          "hint: write a duration",
		"duration_s <= 2 hours":       "hint: write a duration",
		"system.gpu_memory.max <= 1h": "hint: write a size",
		"metrics.latency <= 10ms":     "only measured time and memory take units",
		"duration_s == 1h":            "must compare one metric with a number",
	} {
		if _, err := Parse([]byte(limited+"constraints: ["+text+"]"), "a.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v, want %q", text, err, want)
		}
	}
}

func TestMistakesInConstraintsOnMeasuredMetrics(t *testing.T) {
	for more, want := range map[string]string{
		"metric_constraints: [duration_s <= 8GiB]":      "cannot compare duration_s with 8GiB; hint: write a duration",
		"metric_constraints: [system.memory.max < 1h]":  "cannot compare system.memory.max with 1h; hint: write a size",
		"metric_constraints: [latency < 10ms]":          "only measured time and memory take units",
		"metric_constraints: [metrics.duration_s <= 1]": "hint: for swath's measurement, write duration_s",
		"constraints: [duration_s <= 0]":                "no result can satisfy duration_s <= 0",
	} {
		s, err := Parse([]byte(limited+more), "a.yaml") // a stored sweep may have them
		if err != nil || len(s.Warnings)+len(s.SubmitErrors)+len(s.Mistakes) != 1 || !strings.Contains(fmt.Sprint(s.Warnings, s.SubmitErrors, s.Mistakes), want) {
			t.Errorf("%s gives %v and %v, want %q", more, s, err, want)
		}
	}
}

func TestLimitMistakes(t *testing.T) {
	for more, want := range map[string]string{
		"constraints: [latency_ms <= 10]":                 `a.yaml:5:15: constraint "latency_ms <= 10": unknown name "latency_ms"; hint: the parameters are lr, val_size; hint: refer to a metric as metrics.latency_ms`,
		"constraints: [val_sise <= 10]":                   `did you mean "val_size"?`,
		"constraints: [metrics.x * lr <= 10]":             `a.yaml:5:15: constraint "metrics.x * lr <= 10" is a metric constraint, so it must compare one metric with a number`,
		"constraints: [metrics.x <= lr]":                  "compare one metric with a number",
		"constraints: [metrics.x == 1]":                   "compare one metric with a number",
		"constraints: [metrics.x <= 1 || metrics.x >= 2]": "compare one metric with a number",
		"constraints: [acc <= 1, acc > 2]":                "no result can satisfy both acc <= 1 and acc > 2",
		"constraints: [acc < 1, acc >= 1]":                "no result can satisfy both",
	} {
		_, _, err := Read([]byte(limited+more+"\n"), "a.yaml")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", more, err, want)
		}
	}
	target := strings.Replace(limited, "acc,", "acc, target: 0.9,", 1) + "constraints: [acc <= 0.8]\n"
	if _, _, err := Read([]byte(target), "a.yaml"); err == nil || !strings.Contains(err.Error(), "a trial that reaches the target, acc 0.9, violates the constraint acc <= 0.8") {
		t.Errorf("a limit against the target: %v", err)
	}
	// A stored sweep may have these, because W&B runs a file whatever its limits are.
	for _, more := range []string{"latency", "latency <= fast", "latency <= 10%", "[acc <= 1, acc > 2]", "{a: b}"} {
		s, _, err := Read([]byte(limited+"metric_constraints: "+more+"\n"), "a.yaml")
		if err != nil || len(s.Mistakes) != 1 || !strings.Contains(s.Mistakes[0].Message, "no effect") {
			t.Errorf("metric_constraints: %s: %v, mistakes %v", more, err, s.Mistakes)
		}
	}
	s, _, err := Read([]byte(strings.Replace(limited, "metric: {name: acc, goal: maximize}\n", "", 1)+"constraints: [metrics.x < 1]\n"), "a.yaml")
	if err != nil || len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, "which trials can be the best") {
		t.Errorf("a limit without a metric: %v, warnings %v", err, s.Warnings)
	}
}

// A limit may change while the sweep runs, and leaves its points as they are.
func TestEditedLimits(t *testing.T) {
	read := func(more string) *Spec {
		s, err := Parse([]byte(strings.Replace(limited, "grid", "bayes", 1)+more+"\n"), "a.yaml")
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	sw := &sweeps.Sweep{DispatchedTrials: 2, Counts: sweeps.Counts{Finished: 2}}
	before := read("constraints: [lr < 3, acc > 0]")
	for more, reshapes := range map[string]bool{
		"constraints: [lr < 3, acc > 0.5]":                 false,
		"constraints: [lr < 3, metrics.a < 9, acc > 0]":    false,
		"constraints: [lr < 3]":                            false,
		"constraints: [acc > 0, lr < 3]":                   false,
		"constraints: [lr < 2, acc > 0]":                   true,
		"constraints: [acc > 0]":                           true,
		"constraints: [lr < 3]\nmetric_constraints: a < 1": false,
	} {
		c := ClassifyEdit(sw, before, read(more), nil)
		if c.ChangesTrials != reshapes || len(c.Errors) > 0 || (c.NewSweepReason != "") != reshapes {
			t.Errorf("%s: %+v, want reshapes %v", more, c, reshapes)
		}
	}
}

// A search finds the border at which the results are best, and keeps to its side.
func TestSearchWithinLimits(t *testing.T) {
	for _, method := range []string{"bayes", "tpe", "asha"} {
		more := ""
		if method == "asha" {
			more = "budget: {parameter: epochs, sampler: bayes}\n"
		}
		_, p, err := Read([]byte("method: "+method+`
program: a.py
metric: {name: acc, goal: maximize}
parameters: {width: {min: 1, max: 1000}, epochs: {values: [1, 2, 4]}}
constraints: [metrics.ms <= 100]
`+more), "a.yaml")
		if err != nil {
			t.Fatal(err)
		}
		best := 0.0
		var trials []*sweeps.Trial
		for i := range int64(40) {
			planned, err := p.Propose(i, trials, nil)
			if err != nil {
				t.Fatal(method, err)
			}
			width := asNumber(planned.Params["width"])
			one := func(v float64) sweeps.Summary { return sweeps.Summary{}.Add(sweeps.Point{Value: v}) }
			done := &sweeps.Trial{State: sweeps.TrialFinished, Params: planned.Params, Lineage: planned.Lineage, Metrics: map[string]sweeps.Summary{"acc": one(width), "ms": one(width / 2)}}
			done.Index = i
			trials = append(trials, done)
			if width <= 200 {
				best = max(best, width)
			}
		}
		if best < 190 {
			t.Errorf("%s: the widest trial within the limit has %v, want nearly 200", method, best)
		}
	}
}
