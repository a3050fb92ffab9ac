package cli

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/results"
)

// repeatableValue is a flag's value that keeps every use, but is no [pflag.SliceValue].
type repeatableValue interface{ Repeatable() }

// handleRepeatedFlags combines the filters of --where, and warns about other flags whose last value has replaced a different one.
func (a *invocation) handleRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing { // as for shell completion
		return nil
	}
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	values := map[string][]string{}
	err := flags.ParseAll(a.args, func(flag *pflag.Flag, value string) error {
		switch flag.Value.(type) {
		case pflag.SliceValue, repeatableValue:
		default:
			values[flag.Name] = append(values[flag.Name], value)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch given := slices.Compact(values[name]); {
		case len(given) == 1:
		case name == "where":
			err = flags.Set(name, results.JoinFilters(given))
		default: // the message has no value, which could be a token
			a.Warn("--%s is given with different values, and only the last one applies", name)
		}
	}
	return err
}
