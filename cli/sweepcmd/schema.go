package sweepcmd

import (
	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/sweeps/spec"
)

func (a *commands) schemaCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "schema",
		Short: "Print the JSON Schema of sweep files, for editors",
		Long: `Schema prints a JSON Schema of sweep files. With it an editor completes keys, explains them and marks
mistakes. Editors with the YAML language server (VS Code, Neovim, Emacs and others) use the schema if
a sweep file begins with the line

  # yaml-language-server: $schema=sweep.schema.json

The schema does not check formulas and does not count trials: swath plan does.`,
		Example: `  swath schema > sweep.schema.json`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			_, err := a.Stdout.Write(spec.Schema())
			return err
		},
	}
}
