package smoke

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

var (
	winnerCount = flag.Uint64("winner.count", 20, "one winner: how many seeds to run")
	winnerFirst = flag.Uint64("winner.first", 0, "one winner: the first seed")
)

// TestEveryCommandNamesOneWinner generates sweeps with random combinations of the features that affect a ranking. Every command must name
// the winner that bruteForce computes from the script's table of values, give it the same score, and hand over its model or say how to
// train it again.
func TestEveryCommandNamesOneWinner(t *testing.T) {
	t.Parallel()
	for seed := *winnerFirst; seed < *winnerFirst+*winnerCount; seed++ {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			if seed >= 2 {
				testutil.Slow(t)
			}
			t.Parallel()
			c := newContest(t, seed)
			c.checkDivergenceSteersLikeFailure()
			if c.reuse {
				c.runEarlierSweep()
			}
			printed := c.swath("run", "s.yaml", "--slots", "2", "--http", "off").Want(t, 0).Out
			c.checkTarget()
			c.check(printed, c.settle)
			c.checkClaims()
			trials := c.trials()
			c.checkPruner(trials)
			c.checkComparedCost(trials)
			c.checkComparedBy()
			if c.followsAdvice && !c.asha && !c.twoGoals && !c.target {
				c.checkSettleAndTrainLonger()
			} else {
				if c.change() {
					c.check(c.swath("watch", "s").Out, true)
				}
				c.checkExtend()
			}
			c.checkFilesAfterReruns()
		})
	}
}

// contestTrainer prints the rows of its table, and saves its parameters as its model. Its files say whether it ran before or after a rerun.
const contestTrainer = `seed=0 fold=0 dataset=a
for a; do eval "${a#--}"; done
seed=${random_state:-$seed}
echo "$x $dataset $fold $seed $epochs" >"$SWATH_CHECKPOINT_DIR/model"
[ -e "$TABLE.rerun" ] && version=new || version=old
for file in "$SWATH_CHECKPOINT_DIR/version" "$SWATH_ARTIFACT_DIR/version" "$SWATH_ARTIFACT_DIR/$version"; do printf $version >"$file"; done
grep "^$x $dataset $fold $((seed % 5)) " "$TABLE" | head -n "$epochs" | while read -r _ _ _ _ epoch acc size cost; do
  if [ -z "$DERIVED" ]; then
    echo "{\"step\": $epoch, \"metrics\": {\"acc\": $acc, \"size\": $size, \"cost\": $cost}}"
  else # the inputs arrive apart, and none of them ranks trials as acc does
    [ "$acc" = NaN ] && negated=NaN || negated=-$acc
    [ "$epoch" != 1 ] || echo '{"step": 1, "metrics": {"sign": -1}}'
    echo "{\"step\": $epoch, \"metrics\": {\"cost\": $cost, \"raw.size\": $((size + x))}}"
    echo "{\"step\": $epoch, \"metrics\": {\"val/negated\": $negated, \"same_cost\": $cost}}"
  fi >>"$SWATH_REPORT"
  [ -z "$PAUSE" ] || sleep "$PAUSE"
  [ "$acc $epoch" != "NaN $epochs" ] || exit "${NAN_STATUS:-0}"
done
`

// contest is a generated sweep.
type contest struct {
	contestRules
	derived  bool          // the sweep file computes the objective and the constrained metric from what the script reports
	stopRule contestPruner // the sweep has it if pruner is set; otherwise, it is only replayed
	t        *testing.T
	rng      *rand.Rand
	dir      string
	history  []string
	winners  []contestPart // that the last check has expected; nil if it could not compute them
}

func newContest(t *testing.T, seed uint64) *contest {
	c := &contest{derived: seed%3 == 1, t: t, rng: rand.New(rand.NewPCG(seed, 84)), dir: t.TempDir()}
	c.stopRule = contestPruners[seed%uint64(len(contestPruners))]
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s\n\nreplay it with -run TestEveryCommandNamesOneWinner -winner.count 1 -winner.first %d", strings.Join(c.history, "\n"), seed)
		}
	})
	c.write("train.sh", contestTrainer)
	for range 100 { // some features exclude each other
		chance := func(p float64) bool { return c.rng.Float64() < p }
		c.repeat, c.folds, c.datasets, c.constraint, c.twoGoals = chance(0.5), chance(0.35), chance(0.35), chance(0.4), chance(0.2)
		c.pruner, c.asha, c.settle, c.last = chance(0.3), chance(0.3), chance(0.35), max(0, c.rng.IntN(5)-2)
		c.diverges = chance(0.3)
		c.bayes = chance(0.25) && !c.asha
		c.target = chance(0.25) && !c.twoGoals
		c.claims = chance(0.4) && !c.twoGoals
		c.reuse = chance(0.25)
		c.keepBest, c.renamedSeed, c.followsAdvice = chance(0.3) && !c.reuse && !c.twoGoals, chance(0.4), chance(0.4)
		if rare := int(seed%20) - 10; rare >= 0 {
			c.contestRules, c.derived = rareContests[rare], false
		}
		c.history = []string{c.sweepFile()}
		if c.write("s.yaml", c.sweepFile()); c.swath("plan", "s.yaml").Code == 0 {
			c.write("table", c.drawValues(c.rng))
			return c
		}
	}
	t.Fatal("no valid sweep file was drawn")
	return nil
}

func (c *contest) sweepFile() string {
	lines := []string{"name: s", "program: train.sh", `command: [sh, "${program}", "${args}"]`}
	add := func(wanted bool, more ...string) {
		if wanted {
			lines = append(lines, more...)
		}
	}
	rule, pause, size, derived := "", "", "", ""
	if c.last > 0 {
		rule = fmt.Sprintf(", last: %d", c.last)
	}
	if c.derived {
		rule += `, expr: 'metrics["val/negated"] * sign + (cost - same_cost)'`
		size, derived = ", {name: size, expr: raw.size - x}", "yes"
	}
	if c.pruner {
		pause = "0.15"
	}
	add(true, fmt.Sprintf("env: {TABLE: %q, PAUSE: %q, DERIVED: %q}", filepath.Join(c.dir, "table"), pause, derived))
	add(c.twoGoals, "metrics: [{name: acc, goal: maximize"+rule+"}, {name: cost, goal: minimize}"+size+"]")
	add(!c.twoGoals && !c.target, "metric: {name: acc, goal: maximize}")
	add(c.target, fmt.Sprintf("metric: {name: acc, goal: maximize, target: %d}", contestTarget))
	add(!c.twoGoals && rule != "", "metrics: [{name: acc"+rule+"}"+size+"]")
	add(c.repeat && !c.renamedSeed, "repeat: 2")
	add(c.keepBest, "checkpoints: {keep_best: 1}")
	add(c.constraint, fmt.Sprintf("constraints: [metrics.size <= %d]", maxSize))
	add(c.pruner, "early_terminate: "+c.stopRule.yaml)
	add(c.settle, "settle: {max_seeds: 4}")
	add(c.asha, "method: asha", "run_cap: 12", "budget: {parameter: epochs, eta: 2, resume: false}")
	add(c.bayes, "method: bayes", fmt.Sprint("run_cap: ", 6*twiceIf(c.repeat, c.folds, c.datasets)))
	add(!c.asha && !c.bayes, "method: grid")
	add(c.reuse, "reuse: true")
	add(c.claims, "claims:")
	for x := range 4 {
		add(c.claims, fmt.Sprintf("  - {claim: x%d wins, best: {x: %[1]d}, noise: 0.001}", x))
	}
	add(c.bayes, "parameters:", "  x: {values: [0, 1, 2, 3, 4, 5, 6, 7]}")
	add(!c.bayes, "parameters:", "  x: {values: [0, 1, 2, 3]}")
	add(c.asha, "  epochs: {min: 1, max: 4}")
	add(!c.asha, "  epochs: {value: 4}")
	add(c.repeat && c.renamedSeed, "  random_state: {values: [0, 1], role: average}")
	add(c.folds, "  fold: {values: [0, 1], role: average}")
	add(c.datasets, "  dataset: {values: [a, b], role: separate}")
	return strings.Join(lines, "\n") + "\n"
}

func (c *contest) write(name, text string) {
	if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
}

func (c *contest) swath(args ...string) harness.Outcome {
	c.history = append(c.history, strings.Join(args, " "))
	if i := slices.Index(args, "s.yaml"); i >= 0 {
		args[i] = filepath.Join(c.dir, "s.yaml")
	}
	return harness.RunInProcess(c.t, append(args, "--home", filepath.Join(c.dir, "home"))...)
}

func decodeLines[T any](t *testing.T, text string) (list []T) {
	t.Helper()
	for line := range strings.Lines(text) {
		var v T
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		list = append(list, v)
	}
	return list
}

// trials returns the sweep's trials. Only their parameters and how they ended come from swath.
func (c *contest) trials() []contestTrial {
	rows := c.swath("results", "s", "--sort", "index", "--format", "jsonl").Want(c.t, 0).Out
	list := decodeLines[contestTrial](c.t, strings.ReplaceAll(rows, "random_state", "seed"))
	steps := decodeLines[map[string]any](c.t, c.swath("results", "s", "--sort", "index", "--format", "jsonl", "--columns", "acc.last_step,class").Want(c.t, 0).Out)
	for i := range list {
		step, _ := steps[i]["acc.last_step"].(float64)
		list[i].reached = int(step)
		list[i].Class, _ = steps[i]["class"].(string)
		if t := &list[i]; t.reached > 0 && math.IsNaN(c.values[t.Params.curveKey()][t.reached-1].acc) {
			t.State = "diverged"
		}
	}
	return list
}

// change adds trials or discards one, and reports whether it did.
func (c *contest) change() (changed bool) {
	trials := c.trials()
	if c.rng.IntN(3) == 0 && !c.asha {
		index := fmt.Sprint("s/", c.rng.IntN(len(trials)))
		changed = c.swath(slices.Concat([]string{"extend", index}, [][]string{{"--seeds", "3"}, {"epochs=6"}}[c.rng.IntN(2)])...).Code == 0
	}
	if parts := c.bruteForce(trials); c.rng.IntN(2) == 0 && len(parts) > 0 {
		c.swath("discard", fmt.Sprint("s/", parts[0].winners[0].best.Index)).Want(c.t, 0)
		changed = true
	}
	return changed
}

// expected returns the winners by brute force. It is false if the summary has adjusted the means for missing seeds, which bruteForce does not.
func (c *contest) expected() (parts []contestPart, status contestStatus, comparable bool) {
	status = decodeLines[contestStatus](c.t, c.swath("status", "s", "--json").Want(c.t, 0).Out)[0]
	c.unchecked = nil
	for _, s := range status.Answer.Settings {
		if s.Unchecked && !c.settle {
			c.unchecked = append(c.unchecked, s.Trials...)
		}
	}
	return c.bruteForce(c.trials()), status, c.twoGoals || !strings.Contains(status.Answer.Answer, "are adjusted")
}

type contestSetting struct {
	Trials    []int64
	BestTrial int64 `json:"best_trial"`
	Mean      float64
	Unchecked bool
	Score     struct{ Value float64 }
	Fresh     *struct{} // nil while settling is unfinished
}

type contestStatus struct {
	Answer struct {
		Answer              string
		Settings, Tradeoffs []contestSetting
		Parts               []struct{ Settings []contestSetting }
	}
	Warnings []struct{ Kind, Message, Hint string }
}

// check compares all commands with the brute-force ranking. printed is the final report. mayLackModel says that the ranking has changed
// after models were deleted.
func (c *contest) check(printed string, mayLackModel bool) {
	c.checkScores(printed)
	parts, status, comparable := c.expected()
	c.winners = parts
	if !comparable {
		c.winners = nil
		// Whether means are adjusted may depend on timing. The commands must still agree with each other.
		named := decodeLines[contestSetting](c.t, c.swath("best", "s", "--json").Out)
		if len(named) > 0 && !c.datasets && named[0].BestTrial != status.Answer.Settings[0].BestTrial {
			c.t.Errorf("swath best names %+v, but the summary says: %s", named[0], status.Answer.Answer)
		}
		return
	}
	var want, wantTrials []int64
	for _, part := range parts {
		for _, w := range part.winners {
			want, wantTrials = append(want, w.best.Index), append(wantTrials, w.trials...)
		}
	}
	same := func(what string, got, want []int64) {
		c.t.Helper()
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			c.t.Errorf("%s names the trials %v, want %v\n%s", what, got, want, printed)
		}
	}
	bestTrials := func(list []contestSetting) (indices []int64) {
		for _, s := range list {
			indices = append(indices, s.BestTrial)
		}
		return indices
	}
	best := c.swath("best", "s", "--json")
	if len(want) == 0 {
		if best.Code == 0 || c.swath("checkpoints", "get", "s/best", "--out", c.t.TempDir()).Code == 0 || strings.Contains(printed, "\nbest trial") {
			c.t.Errorf("there is a winner, although no configuration is feasible:\n%s%s", best.Out, printed)
		}
		return
	}
	named := decodeLines[contestSetting](c.t, best.Want(c.t, 0).Out)
	same("swath best", bestTrials(named), want)
	if c.twoGoals {
		same("the summary", bestTrials(status.Answer.Tradeoffs), want)
		isOtherSeed := func(index int64) bool { return slices.Contains(wantTrials, index) && !slices.Contains(want, index) }
		same("the final table", slices.DeleteFunc(numbersIn(printed, `(?m)^ *(\d+)  `, -1), isOtherSeed), want)
		same("--pareto", numbersIn(c.swath("results", "s", "--pareto", "--format", "csv", "--columns", "index").Want(c.t, 0).Out, `(?m)^(\d+)`, -1), wantTrials)
		for _, part := range parts {
			for _, w := range part.winners {
				c.checkModel(fmt.Sprint("s/", w.best.Index), w.best, status, mayLackModel)
			}
		}
		return
	}
	same("the final report", numbersIn(printed, `(?m)^best trial(?: for dataset=.)?: (\d+)`, -1), want)
	overall := parts[0].winners[0]
	for i, part := range parts {
		w := part.winners[0]
		if i < len(named) && !near(named[i].Mean, w.means[0]) {
			c.t.Errorf("the winner's mean is %v, want %v", named[i].Mean, w.means[0])
		}
		if w.means[0] > overall.means[0] {
			overall = w
		}
		if len(status.Answer.Parts) > 1 {
			c.checkModel("s/best:dataset="+part.dataset, w.best, status, mayLackModel)
			same("the summary", bestTrials(status.Answer.Parts[part.dataset[0]-'a'].Settings[:1]), []int64{w.best.Index})
		}
	}
	one := []int64{overall.best.Index}
	if len(status.Answer.Parts) == 0 {
		c.checkModel("s/best", overall.best, status, mayLackModel)
		same("the summary", bestTrials(status.Answer.Settings[:1]), one)
		same("the leaderboard", numbersIn(printed, `(?m)^ *(\d+)  `, 1), one)
		same("status", numbersIn(c.swath("status", "s").Out, `(?m)^best +acc \S+, trial (\d+)`, -1), one)
		c.swath("report", "s", "-o", filepath.Join(c.dir, "report.md")).Want(c.t, 0)
		report, _ := os.ReadFile(filepath.Join(c.dir, "report.md"))
		same("the report", numbersIn(string(report), `Best trial\W+(\d+):`, -1), one)
	}
	same("replay", numbersIn(c.swath("replay", "s", "--early-terminate", "{type: plateau, patience: 9}", "--json").Want(c.t, 0).Out, `"best":\{"index":(\d+)`, -1), one)
	stated := overall.means[0]
	if slices.ContainsFunc(named, func(s contestSetting) bool { return s.BestTrial == one[0] && s.Fresh != nil }) {
		stated = c.tunedMean(contestPart{overall.best.Params.dataset(), []contestant{overall}}, c.trials())
	}
	if !slices.ContainsFunc(named, func(s contestSetting) bool { return s.BestTrial == one[0] && near(s.Score.Value, stated) }) {
		c.t.Errorf("swath best has %+v, want the score %v", named, stated)
	}
	c.checkListed(stated)
}

// checkListed checks the winner's value in the list of sweeps.
func (c *contest) checkListed(want float64) {
	listed := c.swath("ls", "s").Out
	_, cell, _ := strings.Cut(listed, " acc ")
	var got float64
	if _, err := fmt.Sscan(cell, &got); err != nil || math.Abs(got/want-1) > 6e-4 {
		c.t.Errorf("ls does not show acc %v:\n%s", want, listed)
	}
}

// numbersIn returns the numbers in the first n matches of a pattern.
func numbersIn(text, pattern string, n int) (list []int64) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, n) {
		number, _ := strconv.ParseInt(m[1], 10, 64)
		list = append(list, number)
	}
	return list
}

// checkModel fetches the model of a winner. If it may be missing, swath must say so, with the command that trains it again.
func (c *contest) checkModel(name string, want contestTrial, status contestStatus, mayLack bool) {
	out := filepath.Join(c.t.TempDir(), "model")
	o := c.swath("checkpoints", "get", name, "--out", out)
	if o.Code != 0 {
		rerun := fmt.Sprintf("swath rerun s/%d ", want.Index)
		warned := slices.ContainsFunc(status.Warnings, func(w struct{ Kind, Message, Hint string }) bool { return w.Kind == "no-model" })
		if !mayLack || !warned || !strings.Contains(o.Err, rerun) {
			c.t.Errorf("the model is missing; the warnings are %v\n%s", status.Warnings, o.Transcript())
		}
		return
	}
	// The order in which trials ended decides whether another seed's model is still stored, and stands in.
	substitutes := numbersIn(o.Err, fmt.Sprintf(`the model of trial s/%d is not kept; using trial s/(\d+)`, want.Index), 1)
	if mayLack && len(substitutes) > 0 {
		for _, trial := range c.trials() {
			if trial.Index == substitutes[0] {
				want.Params.Seed = trial.Params.Seed
			}
		}
	}
	model, _ := os.ReadFile(filepath.Join(out, "model"))
	if p := want.Params; string(model) != fmt.Sprintf("%d %s %d %d %d\n", p.X, p.dataset(), p.Fold, p.Seed, p.Epochs) {
		c.t.Errorf("%s is the model %q, want that of %+v", name, model, p)
	}
}

// checkExtend checks that extend --best continues the winners.
func (c *contest) checkExtend() {
	parts, _, comparable := c.expected()
	if !comparable || c.twoGoals || c.settle || len(parts) == 0 {
		return
	}
	before := len(c.trials())
	if c.target && !c.bayes && !c.asha && before < 4*twiceIf(c.repeat, c.folds, c.datasets) {
		return // extend refuses a grid with trials that never started
	}
	c.swath("extend", "s", "--best", "1", "epochs=7").Want(c.t, 0)
	added := c.trials()[before:]
	for _, trial := range added {
		if !slices.ContainsFunc(parts, func(p contestPart) bool {
			return p.dataset == trial.Params.dataset() && p.winners[0].best.Params.X == trial.Params.X
		}) {
			c.t.Errorf("extend --best added %+v, which continues no winner", trial.Params)
		}
	}
	if len(added) < len(parts) {
		c.t.Errorf("extend --best added %d trials for %d winners", len(added), len(parts))
	}
}
