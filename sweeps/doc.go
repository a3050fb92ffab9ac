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
//   - Each question about a result has one definition, so that a search optimizes what is ranked. [ResultRule] selects a trial's result,
//     [Completion] and [Unranked] say whether it has one, and [Feasibility] whether it meets the metric constraints. spec.Configurations groups trials into
//     configurations, and Spec.TrialsPerConfiguration says when one is complete. The search, the ranking, `patience`, `target`, claims and
//     retention all use these. Pruners judge incomplete curves, so they share only the comparison with a constraint.
//   - A trial's files belong to the attempt whose score is shown; see [Trial.StartedOverSince].
//   - Every message about changed code or data comes from [CompareCode].
//   - The table in warningkind.go gives each kind of warning its level, and says what clears it. The level decides which outputs show it.
//
// # Messages
//
// Code decides by kinds, sentinel errors, [Cause], [Unranked] and [Trial.Origin], so that a message can be reworded. These places still read swath's own text:
//
//   - Labels such as "hint:", "note:" and "error:", and the commands in hints (WithConnFlags), are the markup of messages.
//   - spec.ParseHintEntries reads hints, because warnings are stored as text. Build such hints with [EntryHint], whose round trip is tested.
//   - sweeps/spec/marks.go reads the comments that swath writes into a sweep file instead of keys. They mark guessed outputs that the user has
//     not confirmed, a suggested run_cap, and a baseline outside the grid. Add no more of them.
//   - ParseHint, Hint.Warnings, Outcome.ConvertFormerText, and the decoders in packages boltstore and wire read old records, which have no kinds.
//   - ColumnsErrorPrefix, ParsePreparation, commandLabel, SelfCheckFailed and OutdatedJobReason are needed
//     because only text arrives from the other process.
//   - [Warning.WithFactsFromText] reads the warnings of earlier releases, which have no fields for their facts.
//   - [ErrorKind] groups errors by their text, and an import finds [CauseRecurring] there, because exports have no column for it.
//   - tabular.Wrap, unwrappedLine, and code that trims a prefix to compose a message change only the layout.
//   - In the dashboard, withoutRepetitions hides the lines of `swath explain` that a trial's page shows elsewhere.
//   - In Python, CALL_TERMS and the searches of trial logs for "swath warning:" and "in _load" adapt messages for a caller without a sweep file.
//
// # Hung trials
//
// A trial is reported once its silence has lasted five minutes, ten of its intervals, and twice as long as any pause after which a trial of its sweep
// continued. One that still prints is reported if it has no new step, and has run ten times as long as any finished trial. The default stop needs at
// least three values, and a silence of three such pauses. It spares a trial that evaluates its model after a training of the usual length. If no
// complete trial has the same planned length, the next shorter length counts. The retry of a crash is also stopped once it has gone without a new
// step for longer than any finished trial ran, so that the sweep ends. See hang.go.
//
// # Choosing an objective
//
// A minimum, a maximum or a deviation ranks below a mean of the same quantity, and precision and recall rank below their F1 score. A name with words
// of both goals, such as loss_iou, implies none, and times and counts are no scores. If the only validation or test scores have an unknown goal, the
// user is asked, and no training score is chosen. If the choice is no validation metric, a search waits for its first trial, because a faster one may
// have given up early. See chooseobjective.go.
//
// # Shared models
//
// An attempt takes over a model that is older than itself if it loads it, and one of these holds (takeover.go):
//
//   - It saves that file, or another of its numbered series. A member of the series that the script, its command or a parameter names is an input.
//   - Several trials write that file.
//   - It exits with 0 without a score, although other trials have one, or although it has found a numbered checkpoint.
//   - It repeats the score of the trial that saved the model.
//
// A retry may take over its own trial's model if its epochs continue. Otherwise the model becomes private, and the trial trains again, with the
// trials that were pruned after it began. A model that the trials of a local run only overwrite one after another stays in the project, and each
// trial's last version becomes its checkpoint. A model also cannot be private if the system has no links, the home has no room, or the first two
// trials with their own copy crash. With added outputs, an interrupted trial starts over, unless its script uses its checkpoint directory.
package sweeps
