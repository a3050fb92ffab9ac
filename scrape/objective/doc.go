// Package objective decides which printed number is a sweep's objective. It compares the output of several trials after they have
// ended, so it has more evidence than package scrape has while one trial runs.
//
// # Vocabulary
//
//   - A reading is a position at which a number is printed with the metric's name, such as the second number after the name on
//     validation lines, or a column below the name.
//   - A sign is a feature that makes a reading more or less likely, for example that the number belongs to another name.
//   - An outcome is a best trial, together with the readings that select it.
//
// # Rules
//
//   - If the name is read from a table or a document, the candidates are the full names of the values that it matches there (path.go).
//   - Otherwise, every number that could belong to the name is a reading. A reading that is equal in all trials is dropped, unless it is the
//     recorded one.
//   - If the name is not printed, a part of the name is searched for. If that fails as well, the readings are the numbers on
//     lines without words.
//   - The probabilities of readings that select the same trial are added. [Candidates] returns nothing if the most likely trial
//     is also the best one by the recorded values. Otherwise the user chooses. The user is also asked about a running total, such as
//     the elapsed time, because its minimum is only its first value.
//   - An element of a list is no reading, nor is an error bar, the count or the speed of a progress bar, or the value of the pair
//     before the metric's own.
//   - Users see a reading as a fragment of its line; see [sweeps.ReadTemplateToPattern]. A reading is shown only if that fragment selects
//     the same best trial, and beside a curve only if it selects the same values.
//   - A recorded curve is the first candidate, and keeps its winner. Single values beside it, such as a test score, are none (curve.go).
//   - If no other number is a candidate, but the recorded values may not be one curve, the user chooses the last or the best (lastorbest.go).
//   - There is one table of signs with fitted weights, and no rule for a single program. A new program adds its output to
//     testdata. A new sign must correct the readings of five programs.
package objective
