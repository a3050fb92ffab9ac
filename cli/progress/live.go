package progress

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/cli/console"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// liveView shows a sweep in the last lines of the terminal, and redraws them: first the progress, then a line for each
// running trial.
type liveView struct {
	reporter
	out          *console.Output
	queueReasons []string // while the sweep waits its turn
}

// showWaitReasons shows ordinary queueing among the redrawn lines, so that it disappears when a trial starts.
func (v *liveView) showWaitReasons(wait sweeps.WaitReason) {
	if wait.Queued {
		v.queueReasons = wait.Sentences
	} else if wait.Starting || len(wait.Sentences) > 0 {
		v.queueReasons = nil
		v.reporter.showWaitReasons(wait)
	}
}

// waitLines returns the lines that explain an outage or the queueing, and forgets the latter once it is over.
func (v *liveView) waitLines(p *sweeps.Progress, at time.Time, width int) (lines []string) {
	if !isStalled(p) {
		v.queueReasons = nil
	}
	var text string
	switch {
	case p.Outage.IsActive():
		text = describeOutage(p.Outage, at)
	case len(v.queueReasons) > 0:
		text = queuedHeading + ": " + v.a.WithConnFlags(strings.Join(v.queueReasons, "; "))
	default:
		return nil
	}
	for _, line := range tabular.Wrap(tabular.Clean(text), width-3) {
		lines = append(lines, "  "+line)
	}
	return lines
}

func (v *liveView) update(p *sweeps.Progress) error {
	v.printNewMessages(p, "")
	v.consumeEndedTrials(p)
	at := console.Now()
	width, height, _ := console.TerminalSize(v.out)
	lines := []string{progressBar(p, min(20, width/4)) + " " + v.progressLine(p, at)}
	if p.State == sweeps.SweepPaused {
		lines = append(lines, "  paused: "+pauseReason(p))
	}
	lines = append(lines, v.waitLines(p, at, width)...)
	if best := v.bestSoFar().String(); best != "" && !p.WithholdsWinner() {
		lines = append(lines, "  best so far: "+best+":"+v.best.FormatParameters())
	}
	var running []*sweeps.Trial
	for _, t := range p.Running {
		if !t.Started.IsZero() { // else it waits on its worker for a slot
			running = append(running, t)
		}
	}
	const maxRows = 12
	room := min(maxRows, max(0, height-1-len(lines)))
	if len(running) > room {
		room = max(0, room-1) // for the line that counts the others
	}
	shown := running[:min(len(running), room)]
	lines = append(lines, trialLines(shown, v.f.Spec, v.best.varyingParams, at, width-1)...)
	if more := p.Begun - int64(len(shown)); more > 0 {
		lines = append(lines, fmt.Sprintf("  … and %d more", more))
	}
	v.out.Draw(lines)
	return nil
}

// refresh updates the elapsed times.
func (v *liveView) refresh(p *sweeps.Progress) error { return v.update(p) }

func (v *liveView) close() { v.out.Draw(nil) }

// trialLines formats running trials, one per line: varying parameters, metric, step, time and speed. Long strings
// are shortened first.
func trialLines(list []*sweeps.Trial, file *spec.Spec, names []string, at time.Time, width int) []string {
	var rows [][]string
	for _, t := range list {
		row := []string{fmt.Sprintf("  #%d", t.Index)}
		for i, n := range names {
			cell := ParamCell(t, n, list)
			if i == 0 {
				row[0] += " " + cell
			} else {
				row = append(row, cell)
			}
		}
		if t.Attempts() > 1 {
			row[0] += fmt.Sprintf(" (attempt %d)", t.Attempts())
		}
		step, metric, speed := "", "", ""
		if last := formatLastValue(t, file); last != "" {
			step = "step " + LastStep(t)
			metric = "last " + last
			speed = formatSpeed(t, at)
		}
		rows = append(rows, append(row, metric, step, console.Duration(t.Duration(at)), speed))
	}
	params := max(1, len(names))
	columns := tabular.Columns(make([]string, params+4), rows)
	for i, n := range names {
		columns[i].NeverShorten = columns[i].NeverShorten || IsNumericParam(list, n)
	}
	for i := params; i < len(columns); i++ {
		columns[i].NeverShorten = true
		columns[i].Rank = i - params // the metric stays
	}
	lines, _ := tabular.Lines(columns, width)
	return lines
}

// ParamCell formats a trial's parameter as name=value, for a table of the trials in list.
func ParamCell(t *sweeps.Trial, name string, list []*sweeps.Trial) string {
	column := make([]any, len(list))
	for i, other := range list {
		column[i], _ = other.Params.Get(name)
	}
	v, _ := t.Params.Get(name)
	return sweeps.ParamText(name, v, column...)
}

// IsNumericParam reports whether a parameter is a number in some trial. A table must omit such a column instead of shortening it, because the
// last digits of a number mean nothing.
func IsNumericParam(list []*sweeps.Trial, name string) bool {
	return slices.ContainsFunc(list, func(t *sweeps.Trial) bool {
		switch v, _ := t.Params.Get(name); v.(type) {
		case float64, int64:
			return true
		}
		return false
	})
}

// formatSpeed returns the training speed: images per second if the trial reports that, and otherwise metric values per second.
func formatSpeed(t *sweeps.Trial, at time.Time) string {
	if speed, ok := t.Metrics["images_per_second"]; ok {
		return fmt.Sprintf("%.0f images/s", speed.Last)
	}
	if d := t.Duration(at).Seconds(); d > 0 {
		return fmt.Sprintf("%.3g values/s", float64(longestCurveLength(t))/d)
	}
	return ""
}

func longestCurveLength(t *sweeps.Trial) int64 {
	n := int64(0)
	for _, s := range t.Metrics {
		n = max(n, s.Count)
	}
	return n
}

// formatLastValue returns the last value of the objective, or of each goal if there are several. Without an objective it is
// a metric that the file names, or a loss. Any other number may be a setting.
func formatLastValue(t *sweeps.Trial, file *spec.Spec) string {
	var goals []string
	for _, goal := range file.ParetoObjectives() {
		if s, ok := t.Metrics[goal.Name]; ok {
			goals = append(goals, goal.Name+" "+results.FormatSignificant(s.Last, 4))
		}
	}
	if len(goals) > 0 {
		return strings.Join(goals, ", ")
	}
	for _, name := range append([]string{file.Objective.Name}, sweeps.CurvesFirst(t.Metrics)...) {
		s, has := t.Metrics[name]
		isResult := name == file.Objective.Name || file.NamesMetric(name) || sweeps.IsLoss(name)
		if has && isResult {
			return name + " " + results.FormatSignificant(s.Last, 4)
		}
	}
	return ""
}

// progressBar is a progress bar of n cells.
func progressBar(p *sweeps.Progress, n int) string {
	if p.Total <= 0 {
		return "[" + strings.Repeat("·", n) + "]"
	}
	full := int(float64(n) * float64(p.Counts.Ended()) / float64(p.Total))
	full = min(max(full, 0), n)
	return "[" + strings.Repeat("█", full) + strings.Repeat("·", n-full) + "]"
}

// LastStep formats the last step that the trial reported.
func LastStep(t *sweeps.Trial) string {
	if len(t.Metrics) == 0 {
		return "-"
	}
	step := int64(0)
	for _, s := range t.Metrics {
		step = max(step, s.LastStep)
	}
	return fmt.Sprint(step)
}
