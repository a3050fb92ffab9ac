package sweepcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/sweepfile"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

func (a *commands) libraryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "library",
		Short: "List the sweeps that ship with swath",
		Long: `Library lists the sweeps inside this program: the question that each answers, how long that takes, and
which data it needs. They run from any folder: write @ before the name.`,
		Example: `  swath library
  swath library show vit-heads > mine.yaml
  swath run @quickstart`,
		Args: app.ExactArgs(0, "no arguments, or the verb show"),
		RunE: func(*cobra.Command, []string) error { return a.library() },
	}
	cmd.AddCommand(&cobra.Command{
		Use:     "show NAME",
		Short:   "Print the sweep file, to read it or to start your own file from it",
		Example: `  swath library show vit-heads > mine.yaml`,
		Args:    app.ExactArgs(1, "one sweep of the library"),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := sweepfile.FromLibrary(strings.TrimPrefix(args[0], "@"))
			if err == nil {
				_, err = a.Stdout.Write(s.Source)
			}
			return err
		},
		ValidArgsFunction: cobra.FixedCompletions(sweepfile.LibraryNames(""), cobra.ShellCompDirectiveNoFileComp),
	})
	return cmd
}

func (a *commands) library() error {
	var rows [][]string
	for _, s := range library.All() {
		_, plan, err := spec.Read(s.Source, s.Name+".yaml")
		if err != nil {
			return err
		}
		first, err := plan.At(plan.Skip(0))
		if err != nil {
			return err
		}
		data, _ := first.Params["dataset"].(string)
		rows = append(rows, app.Cells(s.Name, plan.Count().Trials, s.Takes, data, s.Question))
	}
	return a.PrintTable([]string{"NAME", "TRIALS", "TAKES", "DATA", "QUESTION"}, rows)
}
