//go:build linux && system

package faults_test

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
)

//go:embed testdata/train.sh
var script []byte

// styles are the ways in which the script reports metrics and saves checkpoints.
var styles = []string{
	"report",    // writes metrics to the report, and names its checkpoints there
	"printed",   // prints metrics, and names its checkpoints in the report
	"directory", // prints metrics, and only writes to the checkpoint directory
	"link",      // like directory, with a subdirectory for each checkpoint and a symbolic link `last` to the newest
	"log",       // like directory, with a CSV log there that keeps growing
}

// kinds are the sweep files. X stands for the values of x in a grid, which edits add to. Other sweeps grow by their run_cap.
var kinds = []sweep{
	{kind: "grid", grid: []int{9, 3, 5, 7, 1, 6, 12, 4}, keys: `"method": "grid", "parameters": {"x": X, "epochs": {"value": 6}}`},
	{kind: "settle", grid: []int{4, 5, 6, 12}, keys: `"method": "grid", "repeat": 2, "settle": {"within": 15, "max_seeds": 4},
		"parameters": {"x": X, "epochs": {"value": 4}}`},
	{kind: "asha", runCap: 14, keys: `"method": "asha", "budget": {"parameter": "epochs", "eta": 2, "guard": true, "resume": true},
		"parameters": {"x": {"min": 0, "max": 39}, "epochs": {"min": 2, "max": 8}}`},
	{kind: "guard", grid: []int{5, 7, 9, 3, 20, 30}, keys: `"method": "grid", "repeat": 2,
		"early_terminate": {"type": "median", "min_iter": 2, "min_trials": 2, "guard": true}, "parameters": {"x": X, "epochs": {"value": 8}}`},
	{kind: "continue", grid: []int{9, 5, 7}, keys: `"method": "grid", "continue": "epochs", "parameters": {"x": X, "epochs": {"values": [3, 6, 9]}}`},
	{kind: "baseline", runCap: 8, keys: `"method": "bayes", "baseline": {"x": 8}, "early_terminate": {"type": "asha", "min_iter": 2, "guard": true},
		"parameters": {"x": {"min": 0, "max": 39}, "epochs": {"value": 6}}`},
	{kind: "define", runCap: 9, keys: `"method": "tpe", "define_by_run": true, "parameters": {"epochs": {"value": 6}}`},
}

type sweep struct {
	kind, style string
	private     bool // the script saves to a hard-coded directory, which the file lists as an output
	configured  bool // the script also finds its epochs in a file of settings
	output      output
	keys        string
	grid        []int
	runCap      int
}

// drawSweep cycles through kinds and styles. Their numbers are coprime, so consecutive seeds cover every combination.
func drawSweep(seed uint64, rng *rand.Rand) *sweep {
	s := kinds[seed%uint64(len(kinds))]
	s.style = styles[seed%uint64(len(styles))]
	namesCheckpoints := s.style == "report" || s.style == "printed"
	s.private = seed/uint64(len(styles))%2 == 1 && !namesCheckpoints
	s.grid = slices.Clone(s.grid)
	rng.Shuffle(len(s.grid), func(i, j int) { s.grid[i], s.grid[j] = s.grid[j], s.grid[i] })
	return &s
}

// outputDir returns the script's hard-coded directory; empty if it uses the checkpoint directory.
func (s *sweep) outputDir() string {
	if s.private {
		return "out"
	}
	return ""
}

// grow adds trials to the sweep.
func (s *sweep) grow(pick int) {
	if s.runCap > 0 {
		s.runCap += 2
		return
	}
	x := pick % 40
	for slices.Contains(s.grid, x) {
		x++
	}
	s.grid = append(s.grid, x)
}

func (r *run) writeSweep() {
	s := r.sweep
	values, err := json.Marshal(map[string][]int{"values": s.grid})
	r.check(err)
	keys := strings.Replace(s.keys, "X", string(values), 1)
	if s.runCap > 0 {
		keys += fmt.Sprintf(`, "run_cap": %d`, s.runCap)
	}
	if s.private {
		keys += `, "outputs": ["out"], "resume": true`
	}
	if s.configured {
		keys += `, "settings": "settings.ini"`
	}
	text := fmt.Sprintf(`{"name": "s", "program": "train.sh", "command": ["sh", "${program}", "${args}"],
		"metric": {"name": "loss", "goal": "minimize"}, "env": {"KIND": %q, "STYLE": %q, "LEDGER": %q, "OUT": %q, "DECOYS": "%t", "BARS": "%t"}, %s}`,
		s.kind, s.style, r.path("ledger"), s.outputDir(), s.output.decoys, s.output.bars, keys)
	r.check(os.WriteFile(r.path("project", "s.json"), []byte(strings.ReplaceAll(text, "\t", " ")), 0o644))
	if _, err := os.Stat(r.path("project", "train.sh")); err != nil { // running trials may be reading it
		r.check(os.WriteFile(r.path("project", "train.sh"), script, 0o644))
		if s.configured {
			r.check(os.WriteFile(r.path("project", "settings.ini"), []byte("epochs=4\n"), 0o644))
		}
	}
}

// model returns the losses that the script reports up to an epoch, and its hash after that epoch.
func model(x, seed, epochs int) (curve []float64, hash int) {
	hash = 1
	for epoch := 1; epoch <= epochs; epoch++ {
		hash = (hash*31 + x*7 + seed%1000*13 + epoch) % 1000003
		curve = append(curve, float64((x-5)*(x-5)*20+(x*37+seed%1000*101)%53+100000/epoch+hash%7))
	}
	return curve, hash
}

// checkpoint is the content of a checkpoint file. It includes the trial and the attempt that saved it, so copies can be identified
// wherever they are.
type checkpoint struct{ x, seed, epoch, index, attempt int }

// parseCheckpoint reports false unless every byte is what the script writes.
func parseCheckpoint(text string) (c checkpoint, ok bool) {
	if _, err := fmt.Sscan(text, &c.x, &c.seed, &c.epoch, new(int), &c.index, &c.attempt); err != nil || c.epoch > 1000 {
		return c, false
	}
	_, hash := model(c.x, c.seed, c.epoch)
	return c, text == fmt.Sprintln(c.x, c.seed, c.epoch, hash, c.index, c.attempt)
}

func (c checkpoint) String() string {
	return fmt.Sprintf("epoch %d of trial %d, attempt %d", c.epoch, c.index, c.attempt)
}

// compare orders the checkpoints of a trial. A later attempt supersedes an earlier one, even if it has trained for fewer epochs.
func (c checkpoint) compare(other checkpoint) int {
	return cmp.Or(cmp.Compare(c.attempt, other.attempt), cmp.Compare(c.epoch, other.epoch))
}

// process identifies an execution of the script. Attempt numbers alone repeat after a backup is restored.
type process struct{ pid, index, attempt int }

// entry is a line of the ledger. The checkpoint of a start is the one that the script resumed from, or zero.
type entry struct {
	by         process
	checkpoint checkpoint
}

// ledger is the script's own record, which it keeps outside the home directories. It adds a save only after the save is complete, so a
// checkpoint on disk may be newer than the last entry.
type ledger struct {
	starts, saves []entry
	errors        []string
}

func (r *run) ledger() (l ledger) {
	text, _ := os.ReadFile(r.path("ledger")) // it is missing before the first trial
	for line := range strings.Lines(string(text)) {
		if !strings.HasSuffix(line, "\n") {
			break // it is being written
		}
		var event string
		var e entry
		_, err := fmt.Sscan(line, &event, &e.by.pid, &e.by.index, &e.by.attempt)
		r.check(err)
		rest := strings.SplitN(line, " ", 5)[4]
		var valid bool
		e.checkpoint, valid = parseCheckpoint(rest)
		switch {
		case event == "started" && (valid || rest == "\n"):
			l.starts = append(l.starts, e)
		case event == "saved" && valid:
			l.saves = append(l.saves, e)
		default:
			l.errors = append(l.errors, strings.TrimSpace(line))
		}
	}
	return l
}
