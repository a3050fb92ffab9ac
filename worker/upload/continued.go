package upload

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// A trial that continues another one, by a promotion, `extend` or `continue`, should equal a plain run with its parameters. Only the
// script can guarantee that, so the worker looks for evidence against it. Each checkpoint describes its training for this purpose.

// training describes a trial at a checkpoint.
type training struct {
	Params map[string]float64 `json:"params,omitempty"` // the numeric ones
	Place  protocol.Place     `json:"place"`            // of the objective's last value
	Rates  []float64          `json:"rates,omitempty"`  // the last learning rates
	// Counters are those that the script had printed; see counters.go.
	Counters counters `json:"counters,omitempty"`
	// Parent is the training that the trial continues, so that all its attempts can be compared with it.
	Parent *training `json:"parent,omitempty"`
}

// maxRates is how many learning rates a checkpoint keeps.
const maxRates = 100

// withTraining adds the description of the training to a checkpoint's report.
func (at *Attempt) withTraining(lines []byte, then exec.Moment, place protocol.Place) ([]byte, error) {
	if at.Task.Trainer != "" {
		return lines, nil
	}
	r := at.restored()
	rates := exec.LastRates(at.Dir, r.Report, then)
	value, err := json.Marshal(training{numbersIn(at.Params), place, rates[max(0, len(rates)-maxRates):], at.countersAt(then, r.Counters), r.Parent})
	return protocol.WithTraining(lines, value), err
}

// trainingIn returns the training that a trial continues, nil for none, and the counters of the checkpoint that it resumes from.
// lines is the report of that checkpoint.
func trainingIn(lines []byte, inherited bool) (parent *training, printed counters) {
	var t training
	if json.Unmarshal(protocol.Training(lines), &t) != nil {
		return nil, nil // a released worker saved it
	}
	if !inherited {
		return t.Parent, t.Counters
	}
	printed, t.Parent, t.Counters = t.Counters, nil, nil
	return &t, printed
}

func numbersIn(params sweeps.Params) map[string]float64 {
	numbers := map[string]float64{}
	for _, leaf := range params.Leaves() {
		switch v := leaf.Value.(type) {
		case int64:
			numbers[leaf.Path] = float64(v)
		case float64:
			if !math.IsNaN(v) && !math.IsInf(v, 0) {
				numbers[leaf.Path] = v
			}
		}
	}
	return numbers
}

// checkContinued warns if an attempt that did not start over differs from a plain run in another way.
func (at *Attempt) checkContinued(r restored, out sweeps.Outcome, read exec.Position) {
	const plainRuns = "to train each length from the beginning, set `resume: false` under `budget`, or run it as a trial of its own"
	objective, params := at.Task.Objective, numbersIn(at.Params)
	if r.Inherited && r.Parent != nil && !at.Task.Adjusted && sameRate(r.Parent.Params, params) {
		if after := withoutPlaceholder(exec.FirstRates(at.Dir, r.Report), at.printedLines(at.moment())); rateJumps(r.Parent.Rates, after) {
			at.warn(sweeps.WarnDiscontinuous,
				fmt.Sprintf("may not equal a plain run: its learning rate jumped from %g to %g where it continued the shorter trial", r.Parent.Rates[len(r.Parent.Rates)-1], after[0]),
				"a schedule that depends on the total length cannot be continued; use a constant rate, or `method: bayes` with early stopping\n"+plainRuns)
		}
	}
	if !out.OK() || objective == "" {
		return
	}
	if r.Inherited && at.Task.Continued && read.Resumed.Line > 0 && read.Has(objective) && !read.Resumed.Joined[objective] {
		at.warn(sweeps.WarnDiscontinuous, "has only the result of the shorter trial that it continued, because it reported no new "+objective, plainRuns)
	}
	end := at.moment()
	if len(r.Counters) > 0 {
		if name, length := recounted(r.Counters, countersIn(at.printedLines(end)), params); name != "" {
			fix := "make the script load its checkpoint and train up to " + length + " in total\n"
			if r.Inherited {
				fix += plainRuns
			} else {
				fix += "for the result of a plain run, rerun the trial from the beginning"
			}
			at.warn(sweeps.WarnDiscontinuous, fmt.Sprintf(
				"may not equal a plain run: it resumed at about %s %d, but counted from the beginning up to %s=%.10g, so it trained too long or ignored its checkpoint",
				name, r.Counters[name].Last, length, params[length]), fix)
		}
	}
	if r.Parent == nil {
		return
	}
	end.Step, end.Finished = unstepped, true
	curve, err := exec.CurveAt(at.Dir, at.Task.Metrics, objective, end, time.Now())
	if err != nil {
		at.Log.Warn("cannot read the attempt's metrics", "err", err)
	}
	if name, trained := overrun(r.Parent, params, curve); name != "" {
		at.warn(sweeps.WarnDiscontinuous,
			fmt.Sprintf("trained for about %.10g instead of %.10g, because the script adds %s to what its checkpoint has trained", trained, params[name], name),
			"make the script train up to "+name+" in total\n"+plainRuns)
	}
}

var rateName = lazyregexp.New(`(?i)(^|[._-])(lr|learning[_-]?rate)\d?($|[._-])|sched`)

// sameRate reports whether two trials have the same parameters for the learning rate.
func sameRate(a, b map[string]float64) bool {
	for name, value := range b {
		if rateName().MatchString(name) && a[name] != value {
			return false
		}
	}
	return true
}

var (
	barCount = lazyregexp.New(`(\d+)(?:/\d+|it) \[[\d:]+[<,]`) // as in "10/40 [00:01<00:03"
	number   = lazyregexp.New(`\d+\.?\d*(?:e[-+]?\d+)?`)
)

// withoutPlaceholder drops the first rate if the only progress bars that show it are empty. A script may create its bar with the initial
// rate before it loads the checkpoint, and no step is trained with that rate.
func withoutPlaceholder(rates []float64, lines []string) []float64 {
	if len(rates) == 0 {
		return rates
	}
	isFirst := func(text string) bool {
		value, err := strconv.ParseFloat(text, 64)
		return err == nil && value == rates[0]
	}
	trained := rates
	for _, line := range lines {
		if count := barCount().FindStringSubmatch(line); count != nil && slices.ContainsFunc(number().FindAllString(line, -1), isFirst) {
			if count[1] != "0" {
				return rates
			}
			trained = rates[1:]
		}
	}
	return trained
}

// rateJumps reports whether a learning rate rises where a training is continued, although neither a warmup nor a cycle explains it.
func rateJumps(before, after []float64) bool {
	const tolerance = 1.1 // for the rounding of printed rates
	if len(before) == 0 || len(after) == 0 || after[0] <= tolerance*before[len(before)-1] {
		return false
	}
	if len(before) == 1 {
		return len(after) == 1 || after[1] < after[0]
	}
	peak := slices.Index(before, slices.Max(before))
	return peak < len(before)-1 && slices.IsSortedFunc(before[peak:], func(a, b float64) int { return int(math.Copysign(1, b-a)) })
}

// overrun returns the length parameter that a script took as an additional length instead of the total, and the length that resulted.
// Lengths are recognized by their values: the parent ended at its value of the parameter, to within the distance between two reports.
func overrun(parent *training, params map[string]float64, curve []exec.Placed) (name string, trained float64) {
	for _, position := range []func(protocol.Place) float64{
		func(p protocol.Place) float64 { return p.Epoch }, func(p protocol.Place) float64 { return p.Step },
	} {
		from := position(parent.Place)
		to, gap := lastInterval(curve, position)
		for _, candidate := range slices.Sorted(maps.Keys(params)) {
			before, now := parent.Params[candidate], params[candidate]
			if from < 0 || gap <= 0 || gap > before || now <= before || from < before-gap || from >= before+gap {
				continue
			}
			if math.Abs(to-from-(now-before)) < gap {
				return "", 0
			}
			if math.Abs(to-from-now) < gap {
				name, trained = candidate, before+now
			}
		}
	}
	return name, trained
}

// lastInterval returns the last position of a curve, and its distance from the previous different one; 0 if there is none.
func lastInterval(curve []exec.Placed, position func(protocol.Place) float64) (last, gap float64) {
	for i, p := range slices.Backward(curve) {
		if at := position(p.Place); i == len(curve)-1 {
			last = at
		} else if at >= 0 && at != last {
			return last, last - at
		}
	}
	return last, 0
}
