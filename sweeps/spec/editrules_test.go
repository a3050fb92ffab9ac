package spec

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestChangedKeys(t *testing.T) {
	const file = "method: grid\nprogram: t.py\nparameters:\n  a: {values: [1, 2]}\n  b: {value: x}\nretries: 1\n"
	for _, test := range []struct{ after, keys, another string }{
		{file, "[]", ""},
		{"# a remark\n" + file + "\n# another", "[]", ""},
		{"retries: 1\nparameters: {a: {values: [1, 2]}, 'b': {value: \"x\"}}\nprogram: t.py\nmethod: grid", "[]", ""},
		{file + "description: after lunch\ntimeout: 1h\nproject: p", "[description timeout]", ""},
		{strings.Replace(file, "retries: 1", "retries: 3", 1), "[retries]", ""},
		{strings.Replace(file, "[1, 2]", "[1, 2, 3]", 1), "[parameters]", "parameters, which changes the trials"},
		{"method: grid\nprogram: t.py\nparameters:\n  b: {value: x}\n  a: {values: [1, 2]}\nretries: 1\n", "[]", ""},
		{"x: &x {values: [1, 2]}\nmethod: grid\nprogram: t.py\nparameters:\n  <<: {b: {value: x}}\n  a: *x\nretries: 1\n", "[]", ""},
		{strings.Replace(file, "[1, 2]", "[1, '2']", 1), "[parameters]", "parameters, which changes the trials"},
		{"method: random\nseed: 3\nprogram: u.py\nparameters:\n  a: {values: [1, 2]}\n  b: {value: x}\n", "[method seed program retries]", "method, seed, program, which changes the trials"},
		{file + "env: {A: b}", "[env]", "env, which changes the trials"},
		{"x: &x {values: [1, 2]}\nmethod: grid\nprogram: t.py\nparameters:\n  a: *x\n  b: {value: x}\nretries: 1\n", "[]", ""},
	} {
		c := ClassifyEdit(&sweeps.Sweep{DispatchedTrials: 1}, mustRead(t, file).spec, mustRead(t, test.after).spec, nil)
		if got := fmt.Sprint(c.Keys); got != test.keys || c.NewSweepReason != test.another {
			t.Errorf("%s\ndiffers in %s, and is another sweep for %q; want %s, %q", test.after, got, c.NewSweepReason, test.keys, test.another)
		}
	}
}

// What a sweep cannot take is an error for an edit, and another sweep for a run.
func TestClassifyEdit(t *testing.T) {
	const (
		grid   = "method: grid\nmetric: {name: loss, target: 0.1}\nprogram: t.py\nparameters:\n  a: {values: [1, 2]}\n"
		bayes  = "method: bayes\nmetric: {name: loss}\nprogram: t.py\nparameters: {lr: {min: 0.1, max: 1.0}}\n"
		front  = "method: nsga2\nmetrics: [{name: loss, goal: minimize}, {name: size, goal: minimize}]\nprogram: t.py\nparameters: {lr: {min: 0.1, max: 1.0}}\n"
		asha   = "method: asha\nbudget: {parameter: epochs}\nmetric: {name: loss}\nprogram: t.py\nparameters: {lr: {min: 0.1, max: 1.0}, epochs: {values: [1, 3, 9]}}\n"
		chain  = "method: grid\ncontinue: a\nmetric: {name: loss}\nprogram: t.py\nparameters: {a: {values: [1, 2]}}\n"
		remedy = "; hint: revert the change, or run the file as a new sweep"
		trials = ", which changes the trials"
	)
	for _, c := range []struct {
		before, old, new string
		begun            int64  // trials, of which all but one finished
		impossible       string // empty if the sweep can take the change
		another          string // empty if a run resumes the sweep
	}{
		{grid, "", "", 1, "", ""},
		{grid, "[1, 2]}", "[1, 2, 3]}\nrun_cap: 9\ndescription: more\nclaims: [{claim: more is better, larger_is_better: a}]\nexclude: [{a: 2}]\nearly_terminate: {type: median}", 1, "", "parameters, exclude" + trials},
		{grid, "0.1", "0.2", 1, "", ""},
		{grid, "loss", "acc, goal: maximize", 1, "", ""},
		{grid, "metric", "setup: pip install x\ncode: snapshot\nname: g\nreuse: true\nmetric", 1, "", ""},
		{grid, "metric", "resources: {gpus: 1}\nrequires: [cpus >= 2]\ncheckpoints: {keep_last: 2}\nmetrics: [{name: fid, pattern: 'FID (.*)', goal: minimize}]\nmetric", 1, "", ""},
		{grid, "t.py", "u.py", 1, "sweep.yaml:3:1: program cannot change after the sweep was submitted" + remedy, "program" + trials},
		{grid, "method: grid", "repeat: 3\nmethod: random", 1, "sweep.yaml:1:1: repeat cannot change after the sweep was submitted" + remedy +
			"\nsweep.yaml:2:1: method cannot change after the sweep was submitted" + remedy, "method, repeat" + trials},
		{grid, "program: t.py", "trainer: vit", 1, "sweep.yaml:3:1: trainer cannot", "trainer, program" + trials},
		{grid, "a:", "b:", 1, "sweep.yaml:4:1: parameter a cannot be removed, because trials have already used it; hint: fix it to one value, as in a: {value: 1}", "parameters" + trials},
		{grid, "a:", "b:", 0, "", "parameters" + trials},
		{grid, "values: [1, 2]}", "value: 1}\n  b: {values: [1, 2]}", 1, "", "parameters" + trials},

		// An objective may change unless it has pruned or promoted trials.
		{bayes, "loss", "loss, goal: maximize", 1, "", ""},
		{bayes, "loss", "loss, goal: maximize", 2, "", "metric, and method bayes has used it to choose trials"},
		{bayes, "loss", "loss, target: 0.1", 1, "", ""},
		{strings.Replace(front, "nsga2", "bayes", 1), "program", "metric: {name: loss, goal: minimize}\nprogram", 2, "", "metric, and method bayes has used it to choose trials"},
		{front, "size, goal: minimize", "size, goal: maximize", 2, "", "metrics, and method nsga2 has used it to choose trials"},
		{asha, "loss", "loss, goal: maximize", 2, "sweep.yaml:3:1: metric cannot change, because method asha has used it to choose trials" + remedy,
			"metric, which cannot change, because method asha has used it to choose trials"},
		{grid + "early_terminate: {type: median}\n", "loss", "loss, goal: maximize", 2, "sweep.yaml:2:1: metric cannot change, because early_terminate has used it to compare trials",
			"metric, which cannot change, because early_terminate has used it to compare trials"},
		{grid + "early_terminate: {type: median}\n", "[1, 2]}", "[1, 2, 3]}\nsetup: make", 1, "", "parameters" + trials},

		{asha, "9]", "27]", 1, "sweep.yaml:5:1: the values of epochs cannot change", "parameters" + trials},
		{asha, "0.1", "0.01", 1, "", "parameters" + trials},
		{chain, "2]", "3]", 1, "sweep.yaml:5:1: parameters cannot change, because the sweep's trials continue each other", "parameters" + trials},
		{chain, "loss", "loss, goal: maximize", 1, "", ""},
		{chain, "loss", "loss, target: 0.1", 1, "sweep.yaml:3:1: metric cannot change, because the sweep's trials continue each other", "metric, which cannot change, because the sweep's trials continue each other"},
	} {
		after := strings.Replace(c.before, c.old, c.new, 1)
		got, impossible := ClassifyEdit(&sweeps.Sweep{DispatchedTrials: c.begun, Counts: sweeps.Counts{Finished: max(0, c.begun-1)}}, mustRead(t, c.before).spec, mustRead(t, after).spec, nil), ""
		if len(got.Errors) > 0 {
			impossible = got.Errors.Error()
		}
		if !strings.HasPrefix(impossible, c.impossible) || c.impossible == "" && impossible != "" {
			t.Errorf("%s\ngives %q, want %q", after, impossible, c.impossible)
		}
		if got.NewSweepReason != c.another {
			t.Errorf("%s\nis another sweep for %q, want %q", after, got.NewSweepReason, c.another)
		}
	}
}

func TestAChangedExpressionIsAChangedMetric(t *testing.T) {
	const (
		file = "metric: {name: score, goal: maximize}\nprogram: t.py\nconstraints: [metrics.cost < 9]\n" +
			"metrics: [{name: score, expr: acc - gap}, {name: gap, expr: a * 2}, {name: cost, expr: b * 3}, {name: shown, expr: c * 4}]\n"
		grid     = "method: grid\nparameters: {w: {values: [1, 2]}}\n"
		stopping = grid + "early_terminate: {type: median}\n"
		bayes    = "method: bayes\nparameters: {w: {min: 0.1, max: 1.0}}\n"
		asha     = "method: asha\nbudget: {parameter: epochs}\nparameters: {w: {min: 0.1, max: 1.0}, epochs: {values: [1, 3, 9]}}\n"
	)
	for method, used := range map[string]int{grid: 0, bayes: 2, stopping: 3, asha: 3} {
		for i, expression := range []string{"acc - gap", "a * 2", "b * 3", "c * 4"} {
			before, after := mustRead(t, file+method).spec, mustRead(t, strings.Replace(file, expression, expression+" + 1", 1)+method).spec
			for finished := range int64(2) {
				c := ClassifyEdit(&sweeps.Sweep{DispatchedTrials: 1, Counts: sweeps.Counts{Finished: finished}}, before, after, nil)
				if want := i < used && finished > 0; (c.NewSweepReason != "") != want || (len(c.Errors) > 0) != (want && method != bayes) {
					t.Errorf("%swith %d finished trials, a change of %s gives %q and %v", method, finished, expression, c.NewSweepReason, c.Errors)
				}
			}
		}
	}
}

func TestAMetricWithoutValuesCanBeCorrected(t *testing.T) {
	const common = "program: t.py\nparameters: {w: {min: 0.1, max: 1.0}}\n"
	sw := &sweeps.Sweep{DispatchedTrials: 1, Counts: sweeps.Counts{Finished: 1}}
	for _, file := range []string{
		"method: bayes\nmetric: {name: lss, goal: minimize}\n",
		"method: random\nearly_terminate: {type: median}\nmetric: {name: lss, goal: minimize}\n",
		"method: nsga2\nmetrics: [{name: size, goal: minimize}, {name: lss, goal: minimize}]\n",
	} {
		before, after := mustRead(t, common+file).spec, mustRead(t, common+strings.Replace(file, "lss", "loss", 1)).spec
		for reported, isUsed := range map[string]bool{"loss": false, "lss": true} {
			c := ClassifyEdit(sw, before, after, func(visit func(*sweeps.Trial) bool) error {
				visit(&sweeps.Trial{Metrics: map[string]sweeps.Summary{reported: {Count: 1}, "size": {Count: 1}}})
				return nil
			})
			if c.Errors != nil || (c.NewSweepReason != "") != (isUsed && before.Method.IsAdaptive()) || !slices.Equal(c.CorrectedMetrics, []string{"loss"}) {
				t.Errorf("%swith values of %s: the change is %+v", file, reported, c)
			}
		}
	}
}

func TestACorrectionNeedsHalfOfTheBudget(t *testing.T) {
	const common = "program: t.py\nmetric: {name: lss, goal: minimize}\nparameters: {w: {min: 0.1, max: 1.0}, epochs: {min: 1, max: 9}}\n"
	withoutValues := func(visit func(*sweeps.Trial) bool) error { visit(&sweeps.Trial{}); return nil }
	for _, c := range []struct {
		keys       string
		dispatched int64
		wantKept   bool
	}{
		{"method: bayes\nrun_cap: 8", 4, true},
		{"method: bayes\nrun_cap: 8", 5, false},
		{"method: bayes\nrun_cap: 3", 3, true},
		{"method: bayes", 500, true},
		{"method: bayes\ntime_limit: 2h", 5, true},
		{"method: bayes\ntime_limit: 90m", 5, false},
		{"method: asha\nbudget: {parameter: epochs}\nrun_cap: 8", 8, false},
		{"method: hyperband\nbudget: {parameter: epochs}", 17, true},
		{"method: hyperband\nbudget: {parameter: epochs}\nrun_cap: 22", 17, true},
		{"method: hyperband\nbudget: {parameter: epochs}\nrun_cap: 17", 17, false}, // no room is left for its promotions
		{"method: random\nrun_cap: 8", 8, true},
		{"method: random\nrun_cap: 8\nearly_terminate: {type: median}", 8, true},
	} {
		sw := &sweeps.Sweep{DispatchedTrials: c.dispatched, RunTime: time.Hour, Counts: sweeps.Counts{Finished: c.dispatched}}
		before, after := mustRead(t, common+c.keys).spec, mustRead(t, strings.Replace(common, "lss", "loss", 1)+c.keys).spec
		change := ClassifyEdit(sw, before, after, withoutValues)
		if (change.Errors == nil) != c.wantKept || (change.NewSweepReason == "") != c.wantKept {
			t.Errorf("%q after %d trials: the errors are %v, want the trials kept: %v", c.keys, c.dispatched, change.Errors, c.wantKept)
		}
		if got := fmt.Sprint(change.CorrectedMetrics); got != "[loss]" {
			t.Errorf("%q: rereading must find %s, want loss", c.keys, got)
		}
	}
}

func TestAnObjectiveThatHasPrunedCannotChange(t *testing.T) {
	const file = "method: bayes\nprogram: t.py\nearly_terminate: {type: median}\nmetric: {name: loss, goal: minimize}\nparameters: {w: {min: 0.1, max: 1.0}}\n"
	before, after := mustRead(t, file).spec, mustRead(t, strings.Replace(file, "loss", "error", 1)).spec
	for _, c := range []struct {
		class     sweeps.Class
		running   int64
		isRefused bool
	}{{sweeps.ClassOK, 0, false}, {sweeps.ClassStopped, 0, true}, {sweeps.ClassOK, 1, true}} {
		sw := &sweeps.Sweep{DispatchedTrials: 2, Counts: sweeps.Counts{Finished: 1, Running: c.running}}
		change := ClassifyEdit(sw, before, after, func(visit func(*sweeps.Trial) bool) error {
			visit(&sweeps.Trial{Outcome: sweeps.Outcome{Class: c.class}, Metrics: map[string]sweeps.Summary{"loss": {Count: 1}}})
			return nil
		})
		if (change.Errors != nil) != c.isRefused || change.ChangesOnlySearch == c.isRefused {
			t.Errorf("%+v: the change is %+v", c, change)
		}
	}
}

func TestHasConfiguration(t *testing.T) {
	const (
		grid   = "method: grid\n"
		search = "method: bayes\nmetric: {name: loss, goal: minimize}\n"
	)
	type params = sweeps.Params
	for _, c := range []struct {
		file            string
		inside, outside params
	}{
		{grid + "parameters: {a: {values: [1, 2]}}\nrepeat: 2", params{"a": int64(2)}, params{"a": int64(3)}},
		{grid + "parameters: {a: {values: [1, 2]}, seed: {value: 0}}", params{"a": int64(2), "seed": int64(0)}, params{"a": int64(2), "seed": int64(1)}},
		{grid + "parameters: {a: {values: [1, 2]}, epochs: {value: 30}}", params{"a": int64(1), "epochs": int64(30)}, params{"a": int64(1), "epochs": int64(1)}},
		{grid + "parameters: {a: {values: [1, 2]}, b: {values: [x, y]}}", params{"a": int64(1), "b": "y"}, params{"a": int64(1)}},
		{grid + "parameters: {a: {values: [1, 2]}, b: {expr: a * 2}}", params{"a": int64(1), "b": int64(2)}, params{"a": int64(1), "b": int64(3)}},
		{grid + "parameters: {a: {values: [1, 2]}}\nconstraints: [a < 2]", params{"a": int64(1)}, params{"a": int64(2)}},
		{grid + "parameters: {a: {values: [1, 2]}}\ninclude: [{a: 5}]", params{"a": int64(5)}, params{"a": int64(4)}},
		{search + "parameters: {lr: {min: 0.001, max: 0.1}}\nbaseline: {lr: 0.5}", params{"lr": 0.5}, params{"lr": 0.2}},
		{search + "parameters: {lr: {min: 0.001, max: 0.1, distribution: log_uniform_values}}", params{"lr": 0.001}, params{"lr": 0.0009}},
		{search + "parameters: {n: {min: 100, max: 10000, distribution: q_log_uniform_values, q: 1}}", params{"n": int64(10000)}, params{"n": int64(10001)}},
		{search + "parameters: {n: {min: 100, max: 10000, distribution: q_log_uniform_values, q: 1}}", params{"n": int64(100)}, params{"n": int64(99)}},
		{search + "parameters: {x: {distribution: normal, mu: 0, sigma: 1}}", params{"x": -3.5}, params{"x": "high"}},
	} {
		_, plan, err := Read([]byte("program: t.py\n"+c.file+"\n"), "sweep.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if !plan.HasConfiguration(c.inside) || plan.HasConfiguration(c.outside) {
			t.Errorf("%s\nwant it to have %v, and not %v", c.file, c.inside, c.outside)
		}
	}
}
