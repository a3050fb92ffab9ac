package app

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/internal/plural"
)

// SweepArgs returns an error unless the arguments name at least one sweep.
func SweepArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("%s needs the name of a sweep, or several names or patterns\nhint: `swath ls` lists the sweeps", cmd.CommandPath())
	}
	return nil
}

// ExactArgs returns an error unless there are n arguments. what describes them in the message.
func ExactArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return fmt.Errorf("%s takes %s, but got %s\nhint: see `swath %s`", cmd.CommandPath(), what, plural.Count(len(args), "argument"), HelpArgs(cmd))
		}
		return nil
	}
}

// ExactSweepArgs is [ExactArgs] for a command whose first argument is a sweep.
func ExactSweepArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return fmt.Errorf("%s needs the name of a sweep\nhint: `swath ls` lists the sweeps", cmd.CommandPath())
		}
		return ExactArgs(n, what)(cmd, args)
	}
}

// CompleteWith returns a shell completion function for a fixed list of values.
func CompleteWith[T ~string](values []T) cobra.CompletionFunc {
	list := make([]string, len(values))
	for i, v := range values {
		list[i] = string(v)
	}
	return cobra.FixedCompletions(list, cobra.ShellCompDirectiveNoFileComp)
}

// SplitList splits names at commas.
func SplitList(s string) (names []string) {
	for name := range strings.SplitSeq(s, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// AtLeastOneArg returns an error if there is no argument. what describes the arguments in the message.
func AtLeastOneArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return ExactArgs(1, what)(cmd, args)
		}
		return nil
	}
}

// OptionalArg returns an error if there is more than one argument. what describes the argument in the message.
func OptionalArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 {
			return ExactArgs(1, what)(cmd, args)
		}
		return nil
	}
}

// HelpArgs returns the arguments with which swath prints the help of a command.
func HelpArgs(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath()+" --help", cmd.Root().Name()+" ")
}
