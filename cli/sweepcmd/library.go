package sweepcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/sweepfile"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

func (a *commands) libraryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "library",
		Short: "List the built-in sweeps",
		Long: `List the built-in sweeps, with the question that each answers, its duration and its dataset. To run one from any
directory, write @ before its name.`,
		Example: `  swath library
  swath library show vit-heads > mine.yaml
  swath run @quickstart`,
		Args: app.ExactArgs(0, "no arguments, or the subcommand show"),
		RunE: func(*cobra.Command, []string) error { return a.listLibrary() },
	}
	a.AddJSONFlag(cmd.Flags(), "print each sweep as a line of JSON")
	cmd.AddCommand(&cobra.Command{
		Use:     "show NAME",
		Short:   "Print the file of a built-in sweep",
		Example: `  swath library show vit-heads > mine.yaml`,
		Args:    app.ExactArgs(1, "one built-in sweep"),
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

// librarySweep is a line of `library --json`.
type librarySweep struct {
	Name     string `json:"name"`
	Trials   int64  `json:"trials"`
	Takes    string `json:"takes"`
	Dataset  string `json:"dataset"`
	Question string `json:"question"`
}

func (a *commands) listLibrary() error {
	var rows [][]string
	var list []librarySweep
	for _, s := range library.All() {
		_, plan, err := spec.Read(s.Source, s.Name+".yaml")
		if err != nil {
			return err
		}
		first, err := plan.At(plan.NextCandidateIndex(0))
		if err != nil {
			return err
		}
		data, _ := first.Params["dataset"].(string)
		rows = append(rows, app.Cells(s.Name, plan.Count().Trials, s.RunTime, data, s.Question))
		list = append(list, librarySweep{s.Name, plan.Count().Trials, s.RunTime, data, s.Question})
	}
	if a.JSON {
		return app.PrintJSONLines(a.App, list, func(s librarySweep) librarySweep { return s })
	}
	const fullTableWidth = 120 // below it, the question needs the room
	if width, _ := console.TerminalWidth(a.Stdout); width > 0 && width < fullTableWidth {
		for _, row := range rows {
			clear(row[1:3]) // omits TRIALS and TAKES
		}
	}
	return a.PrintTable([]string{"NAME", "TRIALS", "TAKES", "DATA", "QUESTION"}, rows)
}
