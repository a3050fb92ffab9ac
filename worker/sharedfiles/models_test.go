//go:build linux

package sharedfiles

import (
	"fmt"
	"testing"
	"time"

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
			trial.End(PythonReads{})
			use, _ = trial.ModelUse(Ending{Completed: true, Text: func() string { return "" }})
		}
		if got := fmt.Sprint(use.Shared, use.Loaded, use.ReadBack); got != c.want {
			t.Errorf("%s: the use is %s, want %s", name, got, c.want)
		}
	}
}

func TestWhichOlderModelsATrialTakesOver(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		load, save, text string
		lacksScore       bool
		python           PythonReads
		want             string
	}{
		"the same file":               {load: "last.pt", save: "last.pt", want: "last.pt"},
		"a series":                    {load: "out/epoch_2.pt", save: "out/epoch_3.pt", want: "out/epoch_[0-9]*.pt"},
		"directories":                 {load: "checkpoint-5/model.safetensors", save: "checkpoint-9/model.safetensors", want: "checkpoint-[0-9]*"},
		"no score":                    {load: "last.pt", lacksScore: true, want: "last.pt"},
		"a pickle":                    {load: "agent.pkl", save: "agent.pkl", want: "agent.pkl"},
		"a base model":                {load: "base.pt", save: "last.pt"},
		"a stage that is named":       {load: "stage1.pt", save: "stage2.pt", text: `load("stage1.pt")`},
		"a teacher":                   {load: "net50.pt", save: "net18.pt", text: `{"teacher":"net50"}`},
		"a backbone that diverges":    {load: "Linear.pt", lacksScore: true},
		"results":                     {load: "all_runs.pkl", save: "all_runs.pkl"},
		"a cache":                     {load: "processed/train.pt", save: "processed/train.pt"},
		"the read of a backup":        {load: "last.pt", save: "last.pt", python: PythonReads{IsComplete: true}},
		"a read that Python may lack": {load: "last.safetensors", save: "last.safetensors", python: PythonReads{IsComplete: true}, want: "last.safetensors"},
	} {
		p := newProject(t, c.load)
		p.SweepCreated = p.clock.Add(time.Microsecond)
		trial := p.begin(0)
		p.read(c.load)
		if c.save != "" {
			p.write(c.save, "a trial's.")
		}
		if !c.lacksScore {
			trial.RecordValue("loss", 1, true)
		}
		trial.End(c.python)
		use, _ := trial.ModelUse(Ending{Completed: true, Text: func() string { return c.text }})
		got := ""
		for _, takeover := range use.Takeovers {
			got += takeover.Entry
			if !takeover.PredatesSweep || takeover.IsSkip != c.lacksScore {
				t.Errorf("%s: the takeover is %+v", name, takeover)
			}
		}
		if got != c.want {
			t.Errorf("%s: the entry is %q, want %q", name, got, c.want)
		}
	}
}

// A trial starts while another one is about to save, and loads that model after its imports.
func TestAModelThatANeighborSavedCountsAsLoaded(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	first, second := p.begin(0), p.begin(1)
	p.write("last.pt", "the first trial's")
	first.End(PythonReads{})
	p.read("last.pt")
	p.write("last.pt", "the second trial's")
	second.End(PythonReads{})
	if use, _ := second.ModelUse(Ending{Completed: true, Text: func() string { return "" }}); len(use.Loaded) != 1 {
		t.Errorf("the use is %+v", use)
	}
}
