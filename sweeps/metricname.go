package sweeps

import (
	"slices"
	"strings"

	"swath/internal/datasplit"
)

// NameEvidence is how strongly a name suggests a metric, and not a hyperparameter.
type NameEvidence int

// The degrees of evidence.
const (
	// NamesSetting has a word that hyperparameters have: loss_weight, grad_acc_steps, train_batch_size.
	NamesSetting NameEvidence = iota - 1
	// NamesNothing has no known word.
	NamesNothing
	// NamesSplit says only on which data something was measured: val_kappa, but also train_shots.
	NamesSplit
	// NamesQuantity is a measured quantity, which may also select or weight a loss: precision, dice_loss.
	NamesQuantity
	// NamesMetric leaves no doubt: val_acc, best_loss, train/grad_norm.
	NamesMetric
)

var (
	// settingWords occur in the names of hyperparameters.
	settingWords = strings.Fields(`weight weights w wt lambda lam lmbda alpha beta gamma coef coeff coefficient factor mult multiplier scale scaling
		smoothing margin threshold thresh thr tol tolerance target clip penalty decay lr size sizes batch bs steps epochs iters every interval freq
		frequency patience split frac fraction ratio seed fn func function type mode use num n accum accumulation limit budget delta eps temperature
		mixed dropout window dim layers length len`)
	// measuredWords name quantities that have no usual goal.
	measuredWords = strings.Fields("score mcc spearman spearmanr pearson pearsonr runtime time duration elapsed seconds second flos")
	// summaryWords say that a value summarizes a run. So do max and min, but only as the last word: reward_max, not max_reward.
	summaryWords = strings.Fields("best final mean avg average std last")
)

// ClassifyName classifies the name of a column or of a printed number.
func ClassifyName(name string) NameEvidence {
	words := slices.DeleteFunc(metricNameWords(name), func(word string) bool { return word == "" })
	if len(words) == 0 {
		return NamesNothing
	}
	has := func(list []string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(list, word) })
	}
	isSplit := func(word string) bool { return datasplit.Of(word) != datasplit.None }
	last := words[len(words)-1]
	quantity := NamesScore(name) || has(measuredWords)
	onSplit := slices.ContainsFunc(words, isSplit)
	summary := has(summaryWords) || last == "max" || last == "min"
	switch section, _, isPath := strings.Cut(name, "/"); {
	case isPath && isSplit(section), // loggers have such sections, and config files do not
		slices.Contains(words, "per") && last == "second", // samples_per_second
		name == "global_step", words[0] == "best" && (last == "epoch" || last == "step"),
		onSplit && NamesScore(last) && !has([]string{"target", "lambda", "use"}): // val_batch_loss
		return NamesMetric
	case has(settingWords), !onSplit && (words[0] == "max" || words[0] == "min"), last == "rate" && !has([]string{"error", "err"}):
		return NamesSetting
	case quantity && (onSplit || summary):
		return NamesMetric
	case quantity:
		return NamesQuantity
	case onSplit:
		return NamesSplit
	}
	return NamesNothing
}

// NameWithoutSplit returns what a metric measures, without the data split: train_top5_acc and val/top5_acc have the same quantity.
func NameWithoutSplit(metric string) string {
	words := slices.DeleteFunc(metricNameWords(metric), func(word string) bool { return word == "" || datasplit.Of(word) != datasplit.None })
	return strings.Join(words, "_")
}
