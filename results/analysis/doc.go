// Package analysis draws statistical conclusions from the trials of a sweep: which configuration is the best, which
// differences are significant, and which parameters matter.
//
// It reads the rows and datasets of package results, which does not import it. Commands, figures, reports, notifications
// and the dashboard all present the same [Conclusion], so that they agree.
//
// # Terms
//
//   - A configuration is the trials that differ only in averaged parameters, such as the seed or the fold.
//   - A problem is a value of the parameters with `role: separate`, such as a dataset, and a method a value of those with `role: compare`.
//   - A part is one method on one problem. It has its own ranking. Most sweeps have only one part.
//   - The leader is a part's best configuration, and a contender is one that is not significantly worse.
//   - Settling adds seeds to the contenders (the race), and then measures the winner with fresh seeds.
//   - A cost is a value of a metric, negated if the goal is to maximize it.
//
// # Entry points
//
//   - [Rank] and [RankDataset] return the [Ranking]: the winner, the Pareto front, and which models can still win.
//   - [Conclude] and [ConcludeDataset] describe that ranking, and estimate the [Effect] of each parameter. [Conclusion.GroupBy] regroups the
//     configurations, [Conclusion.Factor] compares the values of a parameter for claims, and [Conclusion.CheckConvergence] warns if longer
//     training could change the ranking.
//   - [ImportancesOf] divides the objective's variance among parameters and their pairs, with intervals.
//   - [PartsTable] has the winner of each dataset or method, and the differences between methods that were tuned separately.
//   - [Conclusion.AddOtherMetrics] adds the winners' other metrics, and [WinnersTable] compares the winners by one of them.
//   - [CompareTrials] lists the differences between trials. [PairedDifference] compares two sweeps on the configurations that they share,
//     and [WhyNotComparable] says why the results of several sweeps cannot be ranked together.
//   - [ReplayStops] shows what an early-stopping rule would have done to recorded curves.
//   - [Report] prints the summary at the end of a sweep, and [NotificationText] is its short form for notifications.
//
// # Ranking and summary
//
// The ranking makes the decisions. It groups trials that differ only in averaged parameters, such as the seed, into a [Configuration]
// and orders the configurations of each part (partranking.go). From that order follow the winner (winner.go) and the
// models that can be deleted (retention.go). Summaries, SWEEP/best, `target` and the Pareto front all use it, so that every command names the
// same winner. In a large sweep, it ranks only a shortlist, which comes from a scan of the columns.
//
// A [Conclusion] is built from a finished ranking, and adds effects, names and sentences. For callers without one, rankingtext.go names
// the parts and words a reached target. The ranking uses neither, so a change of wording cannot change a winner or delete a model.
// layers_test.go lists the ranking's files, and checks that they use nothing from the others.
//
// # Statistical model
//
// One model serves the summary, groups and claims (noise.go): a value is the mean of its configuration, plus a shift of its seed, plus an
// error. The shifts are included if an F-test finds them. The error variance is pooled, unless Bartlett's test rejects equal variances;
// then each configuration has a moderated variance. Every interval is an [Estimate] of a weighted sum of means, with a Bonferroni
// correction where the estimate was selected from several. Trials that failed, diverged or were stopped early are in no mean.
// The tests of results/calibration measure the error rates.
//
// The package is pure: it uses no clock, disk or network, and its random generators have fixed seeds.
//
// # Special cases
//
//   - A stopped trial never counts in a define-by-run sweep. Failed and unfinished seeds carry no penalty. A trial that `extend` made longer competes
//     with the largest budget of ASHA or Hyperband.
//   - A settled winner keeps the first row even if its score is worse than the next mean. Groups and figures leave out the fresh seeds. The score's
//     interval uses the larger of two variances: that of the fresh seeds, and that pooled with the winner's other seeds.
//   - In settling, a configuration with a diverged seed cannot win, unless all have one. A trial that is extended afterward wins if it beats the
//     settled winner's mean, or that winner's results on the same seeds.
//   - In a sweep of more than 2,000 trials without `settle`, `swath best` estimates the noise from the leading configurations only.
//   - A trial that ran with the script's default seed counts as one seed of a check; an unknown default is taken for 0. A seed that the sweep file
//     fixes is varied only if the user chooses it or there is no other, and never by `repeat`. A check leaves out a baseline that has no result, has
//     diverged or is infeasible.
//   - The gain over the baseline uses all seeds if only one of the two has added seeds, in a settled grid, and if the winner already had several. Its
//     interval then allows for the selection among all configurations.
//   - After early stopping, effects are computed at the last step that all trials reached.
//   - For importances, each dataset is scaled to the same variance, and extreme results are clipped. The sampler adds chains until each share is
//     stable to ±0.03. A wider range is advised only for a parameter that explains 3% of the variance, and whose winner lies in the outer quarter.
//   - Seeds, folds, output paths and secrets are no constants.
package analysis
