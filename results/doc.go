// Package results is the read side of swath. It answers questions about the trials of sweeps: it filters, sorts, groups
// and formats them, and finds the best trial.
//
// # Vocabulary
//
//   - A [Source] is a sweep with its trials by column, in the batches of package columns. [Trials] converts records.
//   - A [Cursor] points at a trial in a batch. Everything that is computed for a trial is read through it, so a question
//     costs only the columns that it names.
//   - [Fields] has the names in the trials of a sweep. Filters, sort keys and columns
//     all resolve names through it, so a name means the same everywhere.
//   - A [Filter] is a compiled expression, an [Order] is a list of sort keys, and a [Column] is a column to print.
//   - A [Question] is what a user typed about the trials. Its answer is a [Selection]: which trials, in order.
//     A [Dataset] answers repeated questions.
//   - A [Row] is one trial with all its values; a [SeriesRow] is one recorded point.
//   - A [Writer] prints trials in a [Format].
//   - A [Summary] counts the trials of a sweep, and finds the best single trial.
//
// Statistical inference is in package analysis, which builds on this package. Only the descriptive statistics that --agg
// needs are here: [MeanWithInterval], [CriticalT] and [Quantile].
//
// # Names
//
// A bare name is one of the columns that every trial has (trial, index, state, attempts,
// worker, duration_s, error, ...), else a parameter, else a metric, in this order.
// params.x, metrics.y, best.y and best_step.y reach columns that a bare name hides.
// params["a-b"] reaches a name that is not an identifier. A nested parameter is
// optimizer.lr, whether it was recorded as a group or under the dotted name.
//
// # Rules
//
//   - Everything here is a function of its arguments: no clock, no store, no network.
//   - This package never changes rows. They share their maps with the records that
//     they come from.
//   - A missing value is not an error: comparisons with it are false, it sorts last, and
//     it prints as nothing. A null parameter is a missing value. Comparisons with NaN are
//     false, too, and NaN sorts after the numbers in both directions.
//   - A mistake of the user is an error that wraps [sweeps.ErrInvalid], is one line, and
//     says what would be right.
package results
