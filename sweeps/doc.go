// Package sweeps holds the records of swath: what a sweep, a trial and a worker are, and
// which states they may be in. It is the lowest layer: it imports nothing
// else of swath, knows no clock, disk or network, and everything it computes is a
// function of its arguments. Package spec reads sweep files and computes their trials.
//
// # Vocabulary
//
//   - A sweep is a submitted sweep file: a search space, a method, an objective,
//     a trainer and a budget.
//   - A trial is one point of the space, to be trained once. Its identity is its
//     content: [TrialID] is a hash of the trainer and the parameters.
//   - An attempt is one execution of a trial on one worker. Attempts of a trial are
//     numbered from 1 and the number only grows; it fences off reports of older attempts.
//   - A worker is the agent on a machine; it offers slots, each of which runs one
//     trial at a time.
//   - A metric is a named series; a [Point] is one (step, value, time) of it.
//
// # Rules
//
//   - A state changes only along the tables in state.go.
//   - Strings, not ordinals, name states and classes wherever they are stored or
//     sent.
package sweeps
