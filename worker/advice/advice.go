// Package advice suggests what users should change, from what a trial left behind. Nothing depends on it: without it, trials run and are
// recorded as before.
//
// [Hints] inspects one trial that has ended. arguments.go has the advice about its parameters.
package advice

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"swath/scrape"
	"swath/scrape/logmetrics"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/exec"
)

// Trial is a trial that has ended, and whose points have all been read.
type Trial struct {
	Dir           string // of the attempt
	SnapshotDir   string // the working directory, if the trial ran in a copy of the project
	Task          *sweeps.Task
	Index         int64
	Params        sweeps.Params
	GPUCount      int // how many GPUs the trial was given
	Outcome       sweeps.Outcome
	ReadPosition  exec.Position
	LoggerWarning string // why metrics of loggers are not recorded; mostly empty
	// Delivery says which parameters were set in config files; nil if that is not known.
	Delivery *code.Delivery

	outputCache map[exec.Stream][]byte // what was printed, once it was asked for
}

// InspectedTrials is how many trials of a sweep are looked at more closely, because their user may not know yet what is wrong.
const InspectedTrials = sweeps.SampledTrials

// Hints returns all advice about a trial, the most useful first. Some of the hints may be zero.
func Hints(t Trial) []sweeps.Hint {
	t.outputCache = map[exec.Stream][]byte{}
	switch {
	case t.Outcome.Class == sweeps.ClassStopped, t.Outcome.Class == sweeps.ClassCancelled: // it did not fail, whatever it printed
		return nil
	case t.Outcome.OK() && t.Task.Objective == "":
		return []sweeps.Hint{t.ignoredParamHint(), t.missingMetricHint()}
	case t.Outcome.OK():
		return []sweeps.Hint{t.ignoredParamHint(), cmp.Or(t.hydraMultirunHint(), t.ambiguousMetricHint()), {Kind: sweeps.WarnPattern, Text: t.objectiveHint()}, sweeps.RemarkHint(t.LoggerWarning)}
	case t.Task.Objective != "" && t.Outcome.Class == sweeps.ClassExit && t.ReadPosition.IsFailureUnexplained(t.Task.Objective, t.Outcome.Message):
		return []sweeps.Hint{sweeps.Hintf(sweeps.WarnRemark, "the script printed a value of %s and no error message; hint: if this exit code does not mean failure, wrap the command in sh -c 'PROGRAM; true'", t.Task.Objective)}
	}
	return []sweeps.Hint{sweeps.RemarkHint(cmp.Or(t.gpuNumberHint(), t.missingConfigSiblingHint(), t.linkedDirectoryHint(), t.unsentModuleHint(), t.invocationErrorHint(), t.dataFileHint()))}
}

// missingMetricHint returns advice about a sweep that names no metric, and so has no results, though its program prints one.
func (t *Trial) missingMetricHint() (hint sweeps.Hint) {
	if len(t.ReadPosition.Report.Steps)+len(t.ReadPosition.Sources) > 0 || t.Index >= InspectedTrials || t.Task.Trainer != "" {
		return hint
	}
	o := sweeps.LikelyObjective(sweeps.CurvesFirst(exec.PrintedMetrics(t.Dir, t.Task.Metrics, t.Params)))
	if o.Name == "" {
		return hint
	}
	return sweeps.Hintf(sweeps.WarnPattern, "the sweep has no results, because its file specifies no metric. The script prints %s; "+
		"hint: %s", o.Name, sweeps.EntryHint("add this to the sweep file and run it again, which reads the metric from the recorded output",
		fmt.Sprintf("metric: {name: %s, goal: %s}", quoteYAML(o.Name), o.Goal)))
}

// ambiguousMetricHint returns a warning if a metric that the sweep file names matches several values of a table or a document. The objective comes first.
func (t *Trial) ambiguousMetricHint() sweeps.Hint {
	if !t.ReadPosition.Has(t.Task.Objective) { // that matters more
		return sweeps.Hint{}
	}
	named := []string{t.Task.Objective}
	for _, rule := range t.Task.Metrics {
		named = append(named, rule.Name)
	}
	for _, metric := range named { // no result depends on one that only `metrics: all` has found
		if hint := logmetrics.AmbiguityHint(metric, t.ReadPosition.Sources[metric]); hint.Text != "" {
			return hint
		}
	}
	return sweeps.Hint{}
}

// output returns what the trial printed on a stream, without the middle of a long output.
func (t *Trial) output(stream exec.Stream) []byte {
	text, read := t.outputCache[stream]
	if !read {
		text = exec.ReadLogHeadAndTail(t.Dir, stream)
		t.outputCache[stream] = text
	}
	return text
}

// objectiveHint returns advice about the results of a trial that ended well: the objective has no value, or an ambiguous number was not read.
// Which printed number may be the objective is asked when several trials have ended: see package objective.
func (t *Trial) objectiveHint() string {
	objective, skipped := t.Task.Objective, t.ReadPosition.SkippedNumberWarning()
	if t.ReadPosition.Has(objective) {
		return skipped
	}
	problem := "it ended without a value of the objective " + objective
	if skipped != "" {
		return problem + ": " + skipped
	}
	if slices.ContainsFunc(strings.Split(string(t.output(exec.Stdout)), objective)[1:], scrape.IsList) {
		return problem + ", because the script prints a list, which may have a value for each epoch, fold or class; hint: also print the last value or the mean"
	}
	reported := slices.Sorted(maps.Keys(t.ReadPosition.Report.Steps))
	for _, metric := range slices.Sorted(maps.Keys(t.ReadPosition.Sources)) {
		if t.ReadPosition.Sources[metric].Kind == scrape.Logged {
			reported = append(reported, metric)
		}
	}
	reported = sweeps.SortedByRelevance(reported)
	printed := exec.PrintedMetrics(t.Dir, t.Task.Metrics, t.Params)
	candidates := slices.DeleteFunc(sweeps.CurvesFirst(printed), func(name string) bool { return name == objective || slices.Contains(reported, name) })
	var firstHints []string
	if sweeps.MayHaveSkippedTraining(printed) && sweeps.LikelyName(objective, candidates) == "" {
		candidates = nil // they are probably the script's options
		if t.Index < InspectedTrials && t.Task.Trainer == "" && t.Task.SavedFunctionDir() == "" {
			firstHints = []string{sweeps.EarlierRunHint(t.Index, t.output(exec.Stdout), t.output(exec.Stderr))}
		}
	}
	return problem + sweeps.DescribeMissingMetric(objective, append(reported, candidates...), fmt.Sprintf("%s/%d", t.Task.Sweep, t.Index), firstHints...)
}
