//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// TestFollowingTheAdvice obeys each `next:` line until none proposes more training, trains the winner longer, and loads its model.
func TestFollowingTheAdvice(t *testing.T) {
	t.Parallel()
	const head = "name: lr-search\nprogram: train.py\nmetric: {name: val_acc, goal: maximize}\n"
	const lr = "lr: {min: 0.001, max: 0.1, distribution: log_uniform_values}"
	for name, c := range map[string]struct {
		file   string
		folds  int
		settle bool
	}{
		"README":    {"", 1, true},
		"folds":     {head + "method: grid\nparameters: {lr: {values: [0.003, 0.01, 0.02, 0.03]}, fold: {values: [0, 1]}}\n", 2, false},
		"hyperband": {head + "method: random\nrun_cap: 12\nearly_terminate: {type: hyperband, min_iter: 1}\nparameters: {" + lr + "}\n", 1, false},
		"methods":   {head + "method: bayes\nrun_cap: 10\nparameters: {" + lr + ", optimizer: {values: [sgd, adam], role: compare}}\n", 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			laptop := newLab(t).laptop
			script, err := os.ReadFile("testdata/noisy.py")
			must(t, err)
			laptop.write("project/train.py", string(script))
			if c.file != "" {
				laptop.write("project/sweep.yaml", c.file)
			}
			laptop.followAdvice(laptop.ok("swath run sweep.yaml"))
			checked := laptop.winner()
			if checked.Count < 4*c.folds { // its first seed may have been stopped early
				t.Errorf("the checked winner has only %d trials", checked.Count)
			}
			laptop.ok("swath export lr-search -o ~/exported --format csv && swath import ~/exported --name copy")
			laptop.ok("swath best copy --json").WantStdout(t, fmt.Sprintf(`"best_trial":%d`, checked.Trial))
			if c.settle {
				laptop.followAdvice(laptop.ok("swath extend lr-search --settle --max-seeds 3").WantStdout(t, "trials in all", "fresh seeds"))
				checked = laptop.winner()
			}

			before := len(laptop.trials())
			laptop.followAdvice(laptop.ok("swath extend lr-search/best epochs=20").WantStdout(t, "from the beginning"))
			rows := laptop.trials()
			if len(rows) != before+1 || laptop.winner().Trial != before {
				t.Fatalf("training longer added %d trials, and the winner is %+v", len(rows)-before, laptop.winner())
			}
			laptop.ok("swath checkpoints get lr-search/best --out ~/best")
			var model map[string]any
			must(t, json.Unmarshal([]byte(laptop.read("best/model.json")), &model))
			if model["trained"] != 20.0 || model["lr"] != checked.Params["lr"] || model["val_acc"] != rows[before].Metrics["val_acc"] {
				t.Errorf("the model is %v, want that of %+v", model, rows[before])
			}
		})
	}
}

// The README's search has a mistyped metric. It pauses, and after the correction it hands over the winner's model.
func TestAMistypedMetric(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	script, err := os.ReadFile("testdata/noisy.py")
	must(t, err)
	laptop.write("project/train.py", string(script))
	file := laptop.read("project/sweep.yaml")
	laptop.write("project/sweep.yaml", strings.Replace(file, "val_acc", "score", 1))
	laptop.run("swath run sweep.yaml --slots 1").Want(t, 1).WantStderr(t, "paused: each of its first 3 trials", "the objective score, but reported val_acc")
	if n := len(laptop.trials()); n != 3 {
		t.Fatalf("%d trials ran without an objective, want 3", n)
	}

	laptop.write("project/sweep.yaml", file)
	if o := laptop.ok("swath run sweep.yaml --slots 1").WantStderr(t, "was paused; resuming it"); strings.Contains(o.Err, "objective score") {
		t.Errorf("the old name still has a warning:\n%s", o.Err)
	}
	laptop.ok("swath checkpoints get lr-search/best --out ~/best")
	var model map[string]any
	must(t, json.Unmarshal([]byte(laptop.read("best/model.json")), &model))
	if winner := laptop.winner(); model["lr"] != winner.Params["lr"] {
		t.Errorf("the model is %v, want that of %+v", model, winner)
	}
}

var (
	proposesTraining = regexp.MustCompile("next: [^`]*`(swath (?:extend|rerun|resume) [^`]*)`")
	statedCost       = regexp.MustCompile(`next: .*\((\d+) trials?\)`)
)

// followAdvice runs the commands that the `next:` lines propose, and checks their stated cost.
func (m *machine) followAdvice(last harness.Outcome) {
	m.t.Helper()
	for range 8 {
		next := proposesTraining.FindStringSubmatch(last.Err)
		if next == nil {
			last.WantStderr(m.t, "next:       explore")
			return
		}
		cost, before := statedCost.FindStringSubmatch(last.Err), len(m.trials())
		last = m.ok(next[1])
		if added := len(m.trials()) - before; cost == nil || cost[1] != strconv.Itoa(added) {
			m.t.Errorf("`%s` added %d trials, but announced %q", next[1], added, cost)
		}
		if stopped := m.ok(fmt.Sprintf(`swath results lr-search --format jsonl --where 'index >= %d && class != "ok"'`, before)).Out; stopped != "" {
			m.t.Errorf("added seeds did not run to their end:\n%s", stopped)
		}
	}
	m.t.Fatalf("the advice does not end:\n%s", last.Transcript())
}

func (m *machine) trials() []harness.Row {
	return harness.ParseRows(m.t, m.ok("swath results lr-search --format jsonl --sort index"))
}

type winningConfiguration struct {
	Params map[string]any
	Count  int
	Trial  int `json:"best_trial"`
}

func (m *machine) winner() (w winningConfiguration) {
	must(m.t, json.Unmarshal([]byte(m.ok("swath best lr-search --json").Out), &w))
	return w
}
