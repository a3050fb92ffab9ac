// Package scrape finds metrics in the output of programs that were not written for swath, mainly in the lines that they print.
// Package protocol handles the metrics that a program reports explicitly.
//
// # Vocabulary
//
//   - A [Rule] names a metric, and may have a pattern that locates it.
//   - A [Value] is a number that was found for a metric. It has a step, the line that it came from, what it measures ([Kind]),
//     and how it is printed ([Form]).
//   - A phase is a data split: the kind [Training], [Validation] or [Test], or 0 if nothing names one.
//   - A block is the run of lines below a title, such as "Validation:" or "Fold 1". A fold's title labels its result, but not the
//     points of its curve: those of all folds form one series, in which package objective sees the steps begin again.
//   - A rival is another number of a table or a document that the metric's name matches equally well.
//   - A point is a value that is recorded in the metric's series. [Choice] decides which values become points.
//
// # How output is read
//
// A [Parser] follows a file line by line, and its [Scanner] finds the values on each line. Each layout has its own source file:
// table.go, text.go (a number after the metric's name), lists.go (several numbers for one name), progressbar.go, title.go and pattern.go.
// In a table (row.go), a JSON document (document.go) or a run of records (record.go), a number has a path, and a name selects
// among paths (path.go).
// Three files classify a number: phase.go by data split, subject.go by what it describes, and unit.go by unit. The scanner keeps
// the context that later lines depend on, such as the last epoch and a table's headings. The parser keeps the values in a
// journal (journal.go), and each [Reader] makes points of them, so no line is scanned twice.
//
// A program may print several kinds of values under one name: per batch and per epoch, for training and validation, per class and
// overall. One [Choice] sees the values of all readers of an attempt, and keeps those of the best [Kind]. In a tie, it keeps the
// first. Package objective reconsiders the choice once several trials have ended, using all of their output.
//
// A curve ends with its training, and later values get other names (final.go, stage.go). An attempt that resumes inherits the points and
// the readers' [Memory], but not the value of a final evaluation (closingpoint.go). TestTheReaderResumes checks that it gets the
// curve of an uninterrupted run.
//
// [Survey] finds the metrics that have no rule in a whole output, from a sample of its lines. A [Sampler] keeps the lines
// that a survey needs when a log is shortened.
//
// # Supporting more output
//
// The set of rules is complete: with each further rule, the effect of a change becomes less predictable. Fix a rule that misreads a number,
// with an example in the tests, but add none. For output that no rule reads, the user selects the line with `read`.
//
// # Special cases
//
//   - An objective, a constrained metric, an input of a derived metric and an unlisted metric have the unit of the sweep's first value. Other listed
//     metrics have the unit of each trial's first value.
//   - "Eval loss" matches val_loss only if the script prints no curve as "Val loss". best_val_acc does not match val_acc.
//   - In a path, / and . are interchangeable, and a last part named value, score or result may be omitted. Rows and records with an epoch or a step
//     form a curve, and so does a list without labels in a result file.
//   - A value labeled "test" that is the only one at its step is also recorded as the final value, because it may be the last validation. No value is
//     set aside if the script prints only one score, or if the metric has `read`, `pattern` or `mean`.
//   - With `mean`, a fold that is printed again replaces its earlier value, lines about single classes count only if nothing else matches, and a mean
//     that the script prints is the result.
//   - A metric that is reported once stays a single value when a trial continues another one, unless each continuation adds one epoch, or the method
//     is PBT. So a script that evaluates only once in a continuation of several epochs gets no curve.
package scrape
