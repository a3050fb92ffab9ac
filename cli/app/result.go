package app

import (
	"fmt"

	"github.com/spf13/cobra"
)

// WithJSONFlag adds --json to a command. what describes the output.
func (a *App) WithJSONFlag(what string, cmd *cobra.Command) *cobra.Command {
	a.AddJSONFlag(cmd.Flags(), "print JSON, "+what)
	return cmd
}

// PrintResult prints v with --json, and otherwise a line of text.
func (a *App) PrintResult(v any, format string, args ...any) error {
	if a.JSON {
		return a.PrintJSON(v)
	}
	_, err := fmt.Fprintf(a.Stdout, format+"\n", args...)
	return err
}
