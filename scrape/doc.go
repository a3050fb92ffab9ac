// Package scrape finds metrics in what a program puts out without knowing swath: above all in the
// lines that it prints. What a program reports on purpose is the matter of package protocol.
//
// # Vocabulary
//
//   - A [Rule] names a metric, and may say by a pattern where it stands.
//   - A [Value] is a number that was found for a metric. It has its step, the line that it was read
//     from, of what it is the value ([Kind]), and how it is printed ([Form]).
//   - A point is a value that counts: it is recorded in the metric's series. [Choice] decides which
//     of the values are points.
//
// # How output is read
//
// A [Reader] follows a file line by line. Its [Scanner] finds the values on each line, one file of
// this package for each kind of place: table.go, text.go (behind a metric's name), lists.go (several
// numbers for a name), bar.go, title.go, pattern.go. Three files say of what a number is: phase.go of which data, subject.go of which of
// several things, unit.go in which unit. The scanner remembers what later lines depend on, such as the
// last epoch and a table's headings, in the reader's [Position]. So a reader that continues from a saved
// position finds the same values.
//
// A program may print one name for several kinds of values: for each batch and each epoch, for the
// training and the validation, for each class and all. One [Choice] sees the values of all readers of
// an attempt, and keeps those of the best [Kind]. Where two are equally good, it keeps the first. Which number
// is meant is weighed again when several trials have ended, from all that they printed: see package objective.
//
// A further kind of output needs two things: code that makes a Value of each number, and a Kind that
// says how much these values are worth beside others. The choice does the rest.
//
// One more program is an example in the tests, and perhaps a word in a list. An expression needs three examples. Otherwise each program
// adds a rule, and nobody can say any more what a rule changes. People choose the line for any other program.
package scrape
