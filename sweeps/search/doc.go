// Package search proposes the next point of a search space from the results so far, and says
// which running trials to stop early ([Pruner]).
//
// # Vocabulary
//
//   - A [Space] is a list of dimensions: numbers, integers and choices. A dimension may
//     exist only where other ones have certain values.
//   - A [Point] has one value for each dimension. A dimension that does not exist has NaN.
//   - A [Result] is a point and its value. Smaller is better; NaN is a training run that diverged. Result.ConstraintExcess says whether it
//     keeps limits on other numbers.
//   - A [History] has the finished results and the points that still run.
//
// # Rules
//
// A proposal is a function of (space, history, seed) alone. There is no state to store: a
// coordinator that was restarted reads the trials back and proposes as it would have. Random
// numbers depend on the seed and the number of the proposal.
//
// # Methods
//
// [Bayes] is the best method for most sweeps, and runs for W&B's `method: bayes`. It begins with spread points
// ([Halton]), then fits a Gaussian process. A third of the later points comes from [TPE], which is better on
// plateaus. Running trials count as points whose result is the model's own prediction, so parallel workers get
// different points. A diverged training counts as the worst result so far, so the search keeps away from it.
//
// With several goals, [Bayes] fits a process to each, and maximizes the expected gain in hypervolume. [NSGA2] proposes faster, but
// needs more trials.
//
// [CMAES] learns how numbers depend on each other, but needs more trials.
//
// # Special cases
//
//   - If `run_cap` allows fewer than 50 configurations, a fifth of them are initial points. A range such as 0 to 0.99 is spread by the logarithm of
//     the distance from 1, which suits momentum and discount factors. Lists of numbers are ordered.
//   - In [Bayes], a running trial counts with its best value so far once it has a quarter as many values as the longest complete trial. That needs a
//     search space in the file, one reported objective that is ranked by its best value, and no metric constraints.
//   - In a define-by-run sweep, a pruned trial never counts among the better half.
//   - For a pruner, a new curve begins when the step decreases, as in cross-validation. With `last` or `mean`, other trials only have to reach the
//     best trial's final result. A trial that is certain to violate a constraint is compared with all trials.
//   - A gap of NaN must have at least `min_iter` values, or more than `patience`, to count as divergence. Without the guard, a trial that has had no
//     finite value runs for half as long as the best complete trial.
package search
