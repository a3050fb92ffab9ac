package sharedfiles

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/worker/outputpaths"
)

// project is a directory in which a test plays the trials of a sweep.
type project struct {
	*Watcher
	t      *testing.T
	clock  time.Time
	others []sweeps.TrialKey
}

func newProject(t *testing.T, existing ...string) *project {
	p := &project{t: t, clock: time.Now()}
	dir := filepath.Join(t.TempDir(), "repository", "code")
	p.Watcher = New(Config{Dir: dir, Root: filepath.Dir(dir), RunningTrials: func() []sweeps.TrialKey { return p.others }, MayLoadModel: func() bool { return true }})
	for _, name := range append(existing, "train.py") {
		p.write(name, "the user's")
	}
	return p
}

// write replaces a file in one step, with a new time even where the clock is coarse, and lets the watcher see it.
func (p *project) write(name, text string) {
	p.t.Helper()
	path, part := filepath.Join(p.Dir, name), filepath.Join(p.t.TempDir(), "part")
	p.clock = p.clock.Add(time.Millisecond)
	for _, err := range []error{
		os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(part, []byte(text), 0o644), os.Chtimes(part, p.clock, p.clock), os.Rename(part, path),
	} {
		if err != nil {
			p.t.Fatal(err)
		}
	}
	p.rescan()
}

func (p *project) read(name string) string {
	b, _ := os.ReadFile(filepath.Join(p.Dir, name))
	return string(b)
}

// remedy returns the hint about some files, for a script that has these options.
func (p *project) remedy(options sweeps.Params, files ...string) string {
	return p.Remedy(outputpaths.Open(p.Dir, p.Root, &sweeps.Task{Command: []string{"train.py"}, Outputs: p.Outputs}, options), files...)
}

func (p *project) begin(i int) *Trial {
	return p.Begin(sweeps.TrialKey{Sweep: "s", Index: int64(i)}, sweeps.Params{"lr": 0.1 * float64(i+1), "opt": []string{"adam", "sgd"}[i%2], "model": "Linear"}, true)
}

// sweep runs four trials of three epochs, so many at a time, and returns the collision.
func (p *project) sweep(slots int, script func(p *project, trial, epoch int)) (c *Collision) {
	for first := 0; first < 4 && c == nil; first += slots {
		var trials []*Trial
		for i := range slots {
			trials = append(trials, p.begin(first+i))
		}
		for epoch := range 3 {
			for i := range slots {
				script(p, first+i, epoch)
			}
		}
		for _, t := range trials {
			t.End(PythonReads{})
			c = t.Collision(true)
		}
	}
	return c
}

// saves returns a script that saves its weights in each epoch. {t}, {e} and {opt} in a name stand for the trial, the epoch and a parameter.
func saves(names ...string) func(*project, int, int) {
	return func(p *project, trial, epoch int) {
		for _, name := range names {
			name = strings.NewReplacer("{t}", fmt.Sprint(trial), "{e}", fmt.Sprint(epoch), "{opt}", []string{"Adam", "SGD"}[trial%2]).Replace(name)
			p.write(name, fmt.Sprintf("weights %d %d", trial, epoch))
		}
	}
}

func TestCollisionsAndTheirRemedy(t *testing.T) {
	t.Parallel()
	cache := func(p *project, _, _ int) {
		if p.read("data/cache.pt") == "" {
			p.write("data/cache.pt", "tokens")
		}
	}
	for name, c := range map[string]struct {
		existing []string
		script   func(p *project, trial, epoch int)
		options  sweeps.Params
		want     string // the end of the remedy; empty for no collision
	}{
		"any name":                  {script: saves("state"), want: `outputs: ["state"]`},
		"a constant in the path":    {script: saves("checkpoints/run_Linear/net-64.pth.tar"), want: `outputs: ["checkpoints"]`},
		"several places":            {script: saves("model.pt", "../results/a.npy"), want: `outputs: ["../results", "model.pt"]`},
		"a file for each epoch":     {script: saves("{e}.pkl"), want: `outputs: ["[0-9]*.pkl"]`},
		"a time that is the same":   {script: saves("model-20261222-101500.pt"), want: `outputs: ["model-[0-9]*.pt"]`},
		"only one parameter":        {script: saves("saved/{opt}.pt"), want: `outputs: ["saved"]`},
		"brackets":                  {script: saves("m[a].pt"), want: `outputs: ["m[[]a].pt"]`},
		"beside an input":           {existing: []string{"out/pretrained.pt"}, script: saves("out/model.pt"), want: `outputs: ["out/model.pt"]`},
		"beside an unwritten model": {existing: []string{"out/base.pt"}, script: saves("out/model.pt"), want: `outputs: ["out/model.pt"]`},
		"models of their own":       {script: saves("log/state", "models/{t}.ckpt"), want: `outputs: ["log", "models"]`},
		"a directory that exists":   {existing: []string{"out/a/model.pt"}, script: saves("out/a/model.pt"), want: `outputs: ["out", "out/a"]`},
		"beside a cache": {
			script: func(p *project, trial, epoch int) { cache(p, trial, epoch); saves("data/model.pt")(p, trial, epoch) },
			want:   `outputs: ["data/model.pt"]`,
		},
		"an option":            {script: saves("out/a/m.pt"), options: sweeps.Params{"work_dir": "./out", "root": ".", "x": ""}, want: `outputs: ["out"]`},
		"an option for a file": {script: saves("m.pt"), options: sweeps.Params{"save": "m.pt"}, want: `outputs: ["m.pt"]`},
		"an option for some":   {script: saves("out/m.pt", "r.txt"), options: sweeps.Params{"work_dir": "out"}, want: `outputs: ["out", "r.txt"]`},
		"an option for inputs": {
			existing: []string{"data/train.csv"}, script: saves("data/m.pt"), options: sweeps.Params{"data_dir": "data"}, want: `outputs: ["data/m.pt"]`,
		},

		"a name for each trial":       {script: saves("model-lr0.{t}5.pt", "runs/version_{t}/last.ckpt", "out/17000{t}_abc/m.pt", "m{t}.pt")},
		"epochs of each trial":        {script: saves("lr0.{t}1_epoch{e}.pt", "runs/2026122{t}/{e}.pt")},
		"a cache":                     {script: cache},
		"a cache that all write":      {script: func(p *project, _, _ int) { p.write("cache.pkl", "tokens") }},
		"a log":                       {script: func(p *project, t, e int) { p.write("log.txt", p.read("log.txt")+fmt.Sprintln(t, e)) }},
		"a database":                  {script: func(p *project, t, e int) { p.write("mlflow.db", fmt.Sprint("SQLite format 3\x00", t, e)) }},
		"what the user edits":         {script: saves("train.py", "notes.md", ".idea/state.xml")},
		"a swath home in the project": {existing: []string{"home/state.db"}, script: saves("home/artifacts/model.pt")},
	} {
		for _, slots := range []int{1, 2} {
			p, got := newProject(t, c.existing...), ""
			if found := p.sweep(slots, c.script); found != nil {
				got = p.remedy(c.options, found.Files...)
			}
			if !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("%s, with %d slots: the remedy is %q, want %q", name, slots, got, c.want)
			}
		}
	}
}

func TestListedOutputsStayInTheRemedy(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.Outputs = sweeps.Outputs{"out"}
	c := p.sweep(1, saves("out/m.pt", "other.pt"))
	if got, want := p.remedy(nil, c.Files...), `change the sweep file to: outputs: ["out", "other.pt"]`; !strings.HasSuffix(got, want) {
		t.Errorf("the remedy is %q, want %q", got, want)
	}
}

// A trial of another sweep or another worker keeps replacing its own file while several watched trials run.
func TestFilesOfOtherTrialsAreNotShared(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.others = []sweeps.TrialKey{{Sweep: "other"}}
	if c := p.sweep(1, saves("model.pt")); c != nil {
		t.Errorf("another sweep: %+v", c)
	}
	if c := newProject(t).sweep(1, saves("runs/version_{t}/last.ckpt", "runs/version_9/last.ckpt")); c != nil {
		t.Errorf("another worker: %+v", c)
	}
}

func TestPrunedTrialsOverwriteTheWinnersModel(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	var c *Collision
	for i := range 2 {
		trial := p.begin(i)
		saves("model.pt")(p, i, 0)
		trial.End(PythonReads{})
		c = trial.Collision(i == 0)
	}
	if c == nil || c.Concurrent {
		t.Errorf("the collision is %+v", c)
	}
}

// A trial that was stopped beside another one counts as a writer, unless it may have stopped before it saved a file of its own.
func TestConcurrentTrialsThatWereStopped(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file   string
		values int // of the stopped trial; the other one saves after its second
		shared bool
	}{{"model.pt", 1, true}, {"model-64.pt", 3, true}, {"model-64.pt", 2, false}} {
		p := newProject(t)
		completed, stopped := p.begin(0), p.begin(1)
		completed.RecordValue("loss", 1, true)
		for epoch := range 3 {
			completed.RecordValue("loss", 1, true)
			saves(c.file)(p, 0, epoch)
			if epoch < c.values {
				stopped.RecordValue("loss", 1, true)
			}
		}
		stopped.End(PythonReads{})
		stopped.Collision(false)
		completed.End(PythonReads{})
		if found := completed.Collision(true); (found != nil) != c.shared {
			t.Errorf("%+v: the collision is %+v", c, found)
		}
	}
}

func TestAScriptThatSkipsItsTraining(t *testing.T) {
	t.Parallel()
	for _, sameResult := range []bool{true, false} {
		p := newProject(t)
		first := p.begin(0)
		p.write("model.pt", "weights")
		first.RecordValue("loss", 0.5, true)
		first.End(PythonReads{})
		second := p.begin(1)
		if err := os.Chtimes(filepath.Join(p.Dir, "model.pt"), p.clock.Add(time.Second), time.Time{}); err != nil { // as a read does
			t.Fatal(err)
		}
		second.RecordValue("loss", map[bool]float64{true: 0.5, false: 0.6}[sameResult], true)
		second.End(PythonReads{})
		if c := second.Collision(true); (c != nil && c.Read) != (sameResult && runtime.GOOS == "linux") {
			t.Errorf("with the same result %t, the collision is %+v", sameResult, c)
		}
	}
}

func TestSkippedTrainingWithTwoSlotsAndNoObjective(t *testing.T) {
	t.Parallel()
	const sweepFile = "command: python t.py\nmethod: grid\nparameters:\n  lr: {values: [1, 2]}\n"
	type scores map[string]float64
	for name, c := range map[string]struct {
		file, text       string
		scores           scores
		isRead, isShared bool
	}{
		"the same scores":      {"r.json", "1", scores{"acc": 0.5, "loss": 2, "seconds": 1}, true, true},
		"some of the scores":   {"r.json", "1", scores{"acc": 0.5}, true, true},
		"no score":             {"r.json", "1", nil, true, true},
		"a score that differs": {"r.json", "1", scores{"acc": 0.5, "loss": 3}, true, false},
		"only a tie":           {"r.json", "1", scores{"acc": 0.5, "loss": 2}, false, false},
		"the sweep file":       {"t.yaml", sweepFile, scores{"acc": 0.5, "loss": 2}, true, false},
	} {
		p := newProject(t)
		end := func(trial *Trial, values scores) *Collision {
			for metric, value := range values {
				trial.RecordValue(metric, value, false)
			}
			trial.End(PythonReads{})
			return trial.Collision(true)
		}
		writer, neighbor := p.begin(0), p.begin(1)
		p.write(c.file, c.text)
		end(writer, scores{"acc": 0.5, "loss": 2, "seconds": 60})
		end(neighbor, scores{"acc": 0.6})
		reader, faster := p.begin(2), p.begin(3)
		if c.isRead {
			if err := os.Chtimes(filepath.Join(p.Dir, c.file), p.clock.Add(time.Second), time.Time{}); err != nil { // as a read does
				t.Fatal(err)
			}
		}
		if found := end(faster, scores{"acc": 0.7}); found != nil {
			t.Errorf("%s: a trial with its own score has the collision %+v", name, found)
		}
		if found := end(reader, c.scores); (found != nil) != (c.isShared && runtime.GOOS == "linux") {
			t.Errorf("%s: the collision is %+v", name, found)
		}
	}
}

func TestLookingForAModelIsNoTrialsRead(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.clock = p.clock.Add(-10 * time.Second) // access times come from a coarse clock
	for i := range 2 {
		trial := p.begin(i)
		p.write(fmt.Sprintf("clf_%d.pkl", i), "weights")
		trial.RecordValue("acc", 0.5, true)
		trial.End(PythonReads{})
		if c := trial.Collision(true); c != nil {
			t.Errorf("after trial %d, the collision is %+v", i, c)
		}
		outputpaths.IsModel(filepath.Join(p.Dir, "clf_0.pkl")) // it reads the header
	}
}

// Nothing scans between the two writes, so the notifier must report them.
func TestWritesOfRunningTrialsAreSeen(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	trials := []*Trial{p.begin(0), p.begin(1)}
	path := filepath.Join(p.Dir, "new", "directory", "model")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, weights := range []string{"first", "the second"} {
		if err := os.WriteFile(path, []byte(weights), 0o644); err != nil {
			t.Fatal(err)
		}
		testutil.WaitUntil(t, "the write to be seen", func() bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.files[path] != nil && p.files[path].size == int64(len(weights))
		})
	}
	for i, trial := range trials {
		trial.End(PythonReads{})
		if c := trial.Collision(true); (c != nil && c.Concurrent) != (i == 1) {
			t.Errorf("after trial %d, the collision is %+v", i, c)
		}
	}
}

func TestModelsWithEqualHeadersDiffer(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	header, path := strings.Repeat("h", 20_000), filepath.Join(p.Dir, "model")
	p.write("model", header+strings.Repeat("1", 50_000)+header)
	first, _ := readSample(path, nil, false)
	for text, want := range map[string]bool{
		header + strings.Repeat("2", 50_000) + header:          true,
		header + strings.Repeat("1", 50_000) + header + "more": false,
		header[:100]: false, // it is being written again
		"other":      true,
	} {
		p.write("model", text)
		if _, differs := readSample(path, first, true); differs != want {
			t.Errorf("a file of %d bytes differs: %t", len(text), differs)
		}
	}
}

func TestOverwritesInTheSameInstant(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		writesSeen, writers int
		isShared            bool
	}{
		"two writes seen as one":         {1, 2, true},
		"a cache that one trial wrote":   {1, 1, false},
		"a cache that both trials wrote": {2, 2, false},
	} {
		p := newProject(t)
		trials := []*Trial{p.begin(0), p.begin(1)}
		for range c.writesSeen {
			p.write("m.pt", "content")
		}
		var collision *Collision
		for i, trial := range trials {
			trial.End(PythonReads{})
			if i < c.writers {
				trial.RecordOverwrites([]string{filepath.Join(p.Dir, "m.pt")})
			}
			collision = trial.Collision(true)
		}
		if (collision != nil) != c.isShared {
			t.Errorf("%s: the collision is %+v", name, collision)
		}
	}
}
