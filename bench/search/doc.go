// Package search measures how well a search method finds good parameters: on problems that
// behave like training runs and take no time, with a known best value.
//
// The measure is the regret: how far the true value of the best trial so far is from the best
// value that there is. A rival, such as Optuna, is another process that proposes configurations over
// its standard input and output; see [Rival].
//
// Recorded training runs of real models are problems, too; see [LoadModelProblems]. The directory outside has the benchmarks of other
// projects, including those with several objectives.
package search
