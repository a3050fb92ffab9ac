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
//
// # Special cases
//
//   - A null is passed as the string None if the option has another default, is required or has its own converter, or if the script compares it with
//     "None". A counting flag is repeated, and a flag that stores false is passed for false.
//   - Any package may read the arguments, except common ones such as numpy and torch. So a script that imports another one, or is in another language
//     than Python or a shell's, gets only a warning about a parameter that it does not read, unless its own parser would reject it. The source is not
//     checked for gRPC clients, nor for HTTP users who are not admins.
//   - In a line, the name of a variable must be in capitals, and a parameter of that name takes precedence. An assignment that needs an unset
//     variable is left out. In an override for Hydra, ${NAME} stays an interpolation if the config has that key, or if the variable is not set.
//   - The values that a wrapper gives to its script count as those of the user's line. A variable or a computed value is unknown, and so are all
//     values if the wrapper has an array, `set --`, or syntax that bash does not accept. Counting the arguments with $# is not reading them.
//   - A baseline gets no argument for an unknown value, so it trains as the line does by hand. There is no baseline if a grid has an unknown value,
//     or if the command cannot run without it.
//   - ${resume} prefers the checkpoint that the script reported, then last.ckpt, then the highest number. A proposed sweep file never passes it,
//     because some scripts train longer after resuming.
package command
