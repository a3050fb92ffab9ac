package sweeps

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"swath/internal/suggest"
)

// MissingMetrics returns those of some metrics of which the trial has no value.
func (t *Trial) MissingMetrics(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return t.Metrics[name].Count > 0 })
}

// DescribeMissingMetric continues a message that says that a metric has no value. It lists the script's other metrics that may be meant,
// which come in the order of [CurvesFirst], and ends with a hint. trial is the reference to a trial whose output shows what the script prints.
// firstHints precede the advice on names if the trial has no other metric.
func DescribeMissingMetric(metric string, others []string, trial string, firstHints ...string) string {
	switch likely := LikelyName(metric, others); {
	case strings.HasPrefix(metric, UsagePrefix+".") && likely == "":
		return fmt.Sprintf("; hint: of the system metrics, a sweep file can name only %s and %s", MeasuredMemory, MeasuredGPUMemory)
	case likely != "":
		return fmt.Sprintf(", but reported %s; hint: if you mean %[1]s, correct the objective's name", likely)
	case len(others) == 0:
		return fmt.Sprintf(": no number with exactly this name is in its output or in a file that it wrote; hint: %s: `swath logs %s`; hint: %s",
			strings.Join(append(firstHints, "compare the name with the output"), "; hint: "), trial, ReportFileHint(metric))
	}
	return fmt.Sprintf(", but reported %s; hint: write one of these names in the sweep file, or make the script report %s",
		strings.Join(likeliestMetrics(metric, others), ", "), metric)
}

// LikelyName returns the name that a metric without a value probably misspells; empty unless exactly one is close. A score such as val_acc is
// no misspelling of val_auc.
func LikelyName(metric string, names []string) string {
	closest := suggest.Closest(metric, names)
	rest := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == closest })
	runnerUp := suggest.Closest(metric, rest)
	isTie := runnerUp != "" && suggest.EditDistance(metric, runnerUp) == suggest.EditDistance(metric, closest)
	letters := func(name string) []rune {
		return slices.DeleteFunc(slices.Sorted(slices.Values([]rune(strings.ToLower(name)))), func(r rune) bool { return !unicode.IsLetter(r) })
	}
	isAnotherScore := len(closest) == len(metric) && NamesScore(metric) && !slices.Equal(letters(metric), letters(closest))
	if isTie || isAnotherScore {
		return ""
	}
	return closest
}

// MayHaveSkippedTraining reports whether the metrics that a trial has printed include no curve and no score.
func MayHaveSkippedTraining(printed map[string]Summary) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(printed)), Summary.IsCurve) && LikelyObjective(CurvesFirst(printed)).Name == ""
}

// EarlierRunHint is the first hint about a trial for which [MayHaveSkippedTraining] holds: many scripts skip their training if they find its results.
func EarlierRunHint(trial int64, stdout, stderr []byte) string {
	seen := fmt.Sprintf("trial %d printed nothing", trial)
	for _, output := range [][]byte{stderr, stdout} { // stdout takes precedence
		text := strings.TrimSpace(string(output))
		if line := strings.TrimSpace(text[strings.LastIndexAny(text, "\r\n")+1:]); line != "" {
			seen = fmt.Sprintf("the last line of trial %d is %.120q", trial, line)
		}
	}
	return seen + "; if the script found an earlier run and skipped its training, list the files of that run under `outputs`, which hides them"
}

// likeliestMetrics returns the few metrics that a name most likely means: those with a similar name, and then the first of the others.
func likeliestMetrics(metric string, others []string) []string {
	const maxListed = 5
	closest := suggest.Closest(metric, others)
	var similar, rest []string
	for _, name := range others {
		if name == closest || strings.Contains(name, metric) {
			similar = append(similar, name)
		} else {
			rest = append(rest, name)
		}
	}
	all := slices.Concat(similar, rest)
	return all[:min(len(all), maxListed)]
}
