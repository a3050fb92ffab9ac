package sweeps

import (
	"cmp"
	"slices"
	"strings"

	"swath/internal/datasplit"
	"swath/internal/lazyregexp"
)

// This file tells from the names of metrics which direction is good, and which metric a user most likely cares about.

// goalWords are words in the names of metrics that have the same goal everywhere.
var goalWords = map[Goal]string{
	Minimize: " loss error err mse rmse mae mape nll perplexity ppl fid wer cer regret cost latency ",
	Maximize: " acc accuracy top1 top5 auc auroc auprc f1 precision recall iou miou map ndcg mrr dice bleu rouge psnr ssim reward rew return r2 throughput ",
}

var (
	camelCaseBoundary = lazyregexp.New(`([a-z])([A-Z])`) // where the next word of a name such as valAccuracy begins
	wordSeparator     = lazyregexp.New(`[^\pL\pN]+`)
)

// metricNameWords returns the words of a metric's name in small letters.
func metricNameWords(metric string) []string {
	return wordSeparator().Split(strings.ToLower(camelCaseBoundary().ReplaceAllString(metric, "${1}_$2")), -1)
}

// InferGoal infers the goal from a metric's name, or returns an empty goal. The last recognized word decides, so accuracy_loss is
// a loss.
func InferGoal(metric string) (goal Goal) {
	for _, word := range metricNameWords(metric) {
		for _, word := range []string{strings.TrimRight(word, "0123456789"), word} { // acc1, but also f1
			for _, g := range []Goal{Minimize, Maximize} {
				if word != "" && strings.Contains(goalWords[g], " "+word+" ") {
					goal = g
				}
			}
		}
	}
	return goal
}

// splitPriority says what a metric is worth as an objective, by the data on which it was measured.
var splitPriority = map[datasplit.Split]int{datasplit.Validation: 8, datasplit.Test: 6, datasplit.Train: 0}

// IsValidationMetric reports whether a metric's name says that it was measured on validation data.
func IsValidationMetric(metric string) bool {
	return slices.ContainsFunc(metricNameWords(metric), func(word string) bool { return datasplit.Of(word) == datasplit.Validation })
}

// MetricFamily returns the first word of a metric's name that does not say on which data it was measured. Metrics with the same word belong together:
// train_loss and test_loss, or d_x and d_g_z.
func MetricFamily(metric string) string {
	for _, word := range metricNameWords(metric) {
		if word != "" && datasplit.Of(word) == datasplit.None {
			return word
		}
	}
	return ""
}

// LikelyObjective returns the metric among some that a sweep is most likely about: the one of data that were not trained on, and rather a score than
// a loss. Of equal metrics it is the one with the fewest words: reward, and not best_reward. It has no name if no metric's name tells its goal.
func LikelyObjective(metrics []string) (o Objective) {
	if likely := LikelyObjectives(metrics); likely != nil {
		o = Objective{Name: likely[0], Goal: InferGoal(likely[0])}
	}
	return o
}

// LikelyObjectives returns the name of the [LikelyObjective], followed by those that are equally likely.
func LikelyObjectives(metrics []string) (likely []string) {
	bestPriority := 0
	tieBreaker := func(name string) int {
		words := metricNameWords(name)
		length := 2 * len(words)
		// val_total_loss comes after val_loss, and before its parts.
		if slices.ContainsFunc(words, func(word string) bool { return word == "total" || word == "overall" || word == "mean" }) {
			length--
		}
		if slices.Contains(words, "loss") {
			return 100 + length
		}
		return length
	}
	order := func(a, b string) int { return cmp.Or(cmp.Compare(tieBreaker(a), tieBreaker(b)), strings.Compare(a, b)) }
	for _, name := range slices.SortedFunc(slices.Values(metrics), order) {
		goal := InferGoal(name)
		priority := -1
		if goal == "" {
			continue
		}
		for _, word := range metricNameWords(name) {
			if splitRank, ok := splitPriority[datasplit.Of(word)]; ok {
				priority = max(priority, splitRank)
			}
		}
		if priority < 0 { // the name does not say on which data
			priority = 2
		}
		if goal == Maximize {
			priority++
		}
		if priority > bestPriority {
			bestPriority = priority
			likely = []string{name}
		} else if likely != nil && priority == bestPriority && tieBreaker(name) == tieBreaker(likely[0]) {
			likely = append(likely, name)
		}
	}
	return likely
}
