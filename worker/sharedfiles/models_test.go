//go:build linux

package sharedfiles

import (
	"fmt"
	"testing"

	"swath/sweeps"
)

func TestModelUse(t *testing.T) {
	t.Parallel()
	reads := func(name string) func(*project, int, int) {
		return func(p *project, _, _ int) { p.read(name) }
	}
	type script []func(p *project, trial, epoch int)
	for name, c := range map[string]struct {
		script script
		want   string // the shared models, those that the last trial loaded, and those that it read back
	}{
		"a save":                {script{saves("last.pt")}, "[last.pt] [] []"},
		"a resume":              {script{reads("last.pt"), saves("last.pt")}, "[last.pt] [last.pt] []"},
		"a test after the save": {script{saves("out/best.pt"), reads("out/best.pt")}, "[out/best.pt] [] [out/best.pt]"},
		"a series":              {script{saves("epoch_{e}.pt")}, "[epoch_[0-9]*.pt] [] []"},
		"checkpoints":           {script{saves("out/checkpoint-{e}/model.safetensors")}, "[out/checkpoint-[0-9]*] [] []"},
		"beside an input":       {script{reads("out/base.pt"), saves("out/last.pt")}, "[out/last.pt] [] []"},
		"a name for each trial": {script{saves("model-{t}.pt", "runs/version_{t}/last.ckpt")}, "[] [] []"},
		"no model":              {script{saves("scores.json"), reads("scores.json")}, "[] [] []"},
		"a cache": {script{func(p *project, _, _ int) {
			if p.read("data/cache.pt") == "" {
				p.write("data/cache.pt", "tokens")
			}
		}}, "[] [] []"},
	} {
		p := newProject(t, "out/base.pt")
		p.SweepCreated = p.clock
		var use sweeps.ModelUse
		for i := range 3 {
			trial := p.begin(i)
			for epoch := range 3 {
				for _, step := range c.script {
					step(p, i, epoch)
				}
			}
			trial.End()
			use, _ = trial.ModelUse(true, false)
		}
		if got := fmt.Sprint(use.Shared, use.Loaded, use.ReadBack); got != c.want {
			t.Errorf("%s: the use is %s, want %s", name, got, c.want)
		}
	}
}

// A trial starts while another one is about to save, and loads that model after its imports.
func TestAModelThatANeighborSavedCountsAsLoaded(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	first, second := p.begin(0), p.begin(1)
	p.write("last.pt", "the first trial's")
	first.End()
	p.read("last.pt")
	p.write("last.pt", "the second trial's")
	second.End()
	if use, _ := second.ModelUse(true, false); len(use.Loaded) != 1 {
		t.Errorf("the use is %+v", use)
	}
}
