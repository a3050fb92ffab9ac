// Package command passes a trial's parameters to its script. [ReadProgram] finds the script's options, defaults and seeds by regular
// expressions, without running it, and [Line] uses them to build the command line.
//
// # Vocabulary
//
//   - The command of a [sweeps.Task] is a list of items, as in the sweep file.
//   - A macro stands for something that only the trial or its machine knows: ${program}, or ${args} for the
//     parameters. [MacroName] finds the macro that an item consists of.
//   - [Names] are macros that may be a part of a word: runs/${sweep}-${index}.
//   - An [Option] is a way in which the program takes a parameter. [ReadProgram] finds the options in the program's source, whichever
//     library declares them.
//   - An [Invocation] is a parsed command: its launcher, script, subcommand and arguments.
//   - A remainder is an argument that takes all following words, and an override sets a key of the script's config, as in lr=0.1.
//   - [Line] replaces the macros. The result is what the process is started with.
//
// # Rules
//
//   - Macros mean what they mean to W&B. So values are printed as Python prints them (package pyformat), or as Hydra reads
//     them (hydra.go).
//   - Whoever shows a command line and whoever runs it call the same function.
//   - A command is parsed only here. [Scripts] finds its script, and an [Invocation] gives each argument its declaration. Lints, hints and the
//     rewriting of a user's command line all ask these two. TestArgparseSeesOnlyTheVariedValueChange compares that rewriting with argparse.
//   - [Line] defines what stored sweeps run, so its results must not change. A parameter that needs another place in the command gets a macro
//     of its own (placement.go).
package command
