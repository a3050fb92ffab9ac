package sweepcmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/sweeps/spec"
)

func (a *commands) schemaCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "schema",
		Short: "Print the JSON Schema of sweep files",
		Long: `Print the JSON Schema of sweep files, with which an editor can complete keys, describe them and mark errors. Editors that
use the YAML language server (VS Code, Neovim, Emacs and others) apply it if a sweep file starts with this line:

  # yaml-language-server: $schema=sweep.schema.json

The schema does not check expressions or count trials; swath plan does.`,
		Example: `  swath schema > sweep.schema.json`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			_, err := a.Stdout.Write(spec.Schema())
			return err
		},
	}
	a.AddJSONFlag(cmd.Flags(), "print JSON (the default)")
	return cmd
}
