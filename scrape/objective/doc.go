// Package objective weighs which number in the output of a sweep's trials is the asked metric. It decides late, from all trials.
//
// # Vocabulary
//
//   - A reading is one of the numbers that are printed with the metric's name, wherever they stand: the second number behind the name on
//     lines about the validation, or a column below it.
//   - A sign is a fact about a reading that makes it more or less likely, such as that the number belongs to another name.
//   - An outcome is a best trial, with the readings that name it.
//
// # Rules
//
//   - Every number that may belong to the name is a reading. What is equal in all trials tells nothing and is dropped, unless it is recorded.
//   - If the name is not printed, a part of it is looked for. If nothing is printed with that, the numbers on lines without words are the
//     readings.
//   - The chances of readings that name the same trial add up. [Candidates] is silent if the likeliest trial is also the best one by the recorded
//     values. Otherwise people choose.
//   - People see a reading as a part of its line: see [sweeps.LinePattern]. It is shown only if that part finds the same best trial.
//   - There is one table of signs with fitted weights, and no rule for a single program. Another program is another output in testdata. A
//     further sign needs five programs whose readings it mends.
package objective
