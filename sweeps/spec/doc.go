// Package spec is the sweep language: it reads a sweep file and computes its trials.
//
// # Vocabulary
//
//   - [Parse] decodes a file into a [Spec]. A mistake is a [FileError] with its line and column.
//   - A [Space] holds the parameters, the formulas of derived parameters, and the constraints.
//   - A [Plan] computes the trial of an index: [Plan.At]. Nothing is expanded ahead.
//   - [Spec.Task] is what workers need to know of the file. Package command makes the command lines of trials from it.
//
// # Rules
//
//   - A trial is computed from (spec, index) and from nothing else, so the list of trials
//     depends neither on the number of workers nor on the order of events, and a space of
//     10^12 points costs no more to submit than one of ten.
//   - A file that W&B accepts means the same here. A part that would mean something else is an
//     error that says what to write.
//   - No file may take swath down: not by its size, its aliases, or a panic of a library.
//
// Only this package reads sweep files. The records that it computes are those of package sweeps.
//
// # Objectives
//
// A search learns nothing from trials that lack its objective, and must not spend its budget on them. requiredmetrics.go says which metrics
// the ranking and the search need. The dispatcher pauses a search once if its first three configurations lack them, and continues it if a
// trial then reports them. An edit that corrects the objective keeps those trials only if little of the budget was lost ([ClassifyEdit]).
//
// If the file leaves `metric` empty, the coordinator chooses one from the first results (sweeps.ChooseObjective), and stores it as an edit. Until
// then, a search runs only its initial trials, which need no results ([Spec.AwaitsObjective]). The sweep does not end before the coordinator has
// tried to choose.
//
// # Edited sweeps
//
// An edited sweep keeps all versions of its file. Each version owns a range of indices (see [Plan.ContinueAfterVersion]), so a trial of an
// earlier version is still computed from that version. A new version skips the configurations that the sweep already has.
//
// An ended sweep continues with another objective, or with several winners, only if every finished trial is inside the new space. A grid or random
// search without early stopping survives a mistyped objective if its first finished trial printed any score, so a second typo loses no trials.
package spec
