package upload

import (
	"slices"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

func TestRateJumps(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []float64
		want          bool
	}{
		"a decay begins again":    {[]float64{9, 5, 1}, []float64{6, 5}, true},
		"after a warmup":          {[]float64{1, 9, 5, 0}, []float64{6}, true},
		"one rate for each epoch": {[]float64{1}, []float64{6, 3}, true},
		"constant":                {[]float64{5}, []float64{5}, false},
		"a decay continues":       {[]float64{9, 5}, []float64{4}, false},
		"a warmup continues":      {[]float64{1, 2}, []float64{3, 2}, false},
		"a warmup of one value":   {[]float64{1}, []float64{2, 3}, false},
		"cycles":                  {[]float64{9, 1, 9, 1}, []float64{9, 1}, false},
		"no rates":                {nil, []float64{1}, false},
	} {
		if got := rateJumps(c.before, c.after); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestRatesAreThoseOfTheTraining(t *testing.T) {
	f := newFixture(t)
	at := f.attempt(0, 1)
	f.write(at.Dir, wire.Stdout, "learning_rate=0.5,\nNamespace(epochs=3, lr=0.5)\n{'learning_rate': '4e-02', 'epoch': '1'}\n"+
		"Train: 2 [  10/390]  LR: 3.000e-02\niter 30: lr 0.02\niter 40: lr 0.02\n")
	if got, want := exec.FirstRates(at.Dir, 0), []float64{0.04, 0.03, 0.02}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEmptyProgressBarIsNoJump(t *testing.T) {
	const empty = "\rEpoch 0 - lr: 0.0500:   0%|          | 0/40 [00:00<?, ?it/s]"
	bar := func(rate string) string {
		return "\rEpoch 3 - lr: " + rate + ":  25%|##  | 10/40 [00:01<00:03,  6.00it/s]\n"
	}
	for output, want := range map[string]bool{
		empty + bar("0.0125"):                 false,
		empty + "\nepoch 3: lr 0.0125\n":      false,
		empty + bar("0.0500") + bar("0.0250"): true,
		empty + bar("0.0400"):                 true,
		"epoch 3: lr 0.05\n":                  true,
	} {
		f := newFixture(t)
		f.task.Metrics = []sweeps.MetricRule{{Name: "loss"}}
		at := f.attempt(0, 1)
		f.write(at.Dir, wire.Stderr, output)
		at.checkContinued(restored{Inherited: true, Parent: &training{Rates: []float64{0.05, 0.025}}}, sweeps.Outcome{Class: sweeps.ClassExit}, exec.Position{})
		if got := len(at.warnings) > 0; got != want {
			t.Errorf("%q: the warnings are %v", output, at.warnings)
		}
	}
}

func TestOverrun(t *testing.T) {
	for name, c := range map[string]struct {
		before, now, from float64
		steps             []float64
		want              float64
	}{
		"right":                    {2048, 2560, 2048, []float64{2304, 2560}, 0},
		"added":                    {2048, 2560, 2048, []float64{4352, 4608}, 4608},
		"added, in whole rollouts": {2000, 6000, 2048, []float64{7936, 8192}, 8000},
		"right, in whole rollouts": {2000, 6000, 2048, []float64{5888, 6144}, 0},
		"counted from zero":        {1, 3, 0, []float64{1, 2}, 0},
		"two values an epoch":      {1, 3, 1, []float64{4, 5}, 0},
		"another unit":             {1, 3, 32, []float64{64, 96}, 0},
		"stopped by the script":    {10, 30, 10, []float64{14, 15}, 0},
	} {
		var curve []exec.Placed
		for _, step := range c.steps {
			curve = append(curve, exec.Placed{Place: protocol.Place{Epoch: -1, Step: step}})
		}
		parent := &training{Params: map[string]float64{"n": c.before}, Place: protocol.Place{Epoch: -1, Step: c.from}}
		if _, got := overrun(parent, map[string]float64{"n": c.now}, curve); got != c.want {
			t.Errorf("%s: trained %g, want %g", name, got, c.want)
		}
	}
}
