package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

func (a *app) libraryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "library",
		Short: "List the sweeps that ship with swath",
		Long: `Library lists the sweeps inside this program: the question that each answers, how long that takes, and
which data it needs. They run from any folder: write @ before the name.`,
		Example: `  swath library
  swath library show vit-heads > mine.yaml
  swath run @quickstart`,
		Args: exactArgs(0, "no arguments, or the verb show"),
		RunE: func(*cobra.Command, []string) error { return a.library() },
	}
	cmd.AddCommand(&cobra.Command{
		Use:     "show NAME",
		Short:   "Print the sweep file, to read it or to start your own file from it",
		Example: `  swath library show vit-heads > mine.yaml`,
		Args:    exactArgs(1, "one sweep of the library"),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := inLibrary(strings.TrimPrefix(args[0], "@"))
			if err == nil {
				_, err = a.stdout.Write(s.Source)
			}
			return err
		},
		ValidArgsFunction: cobra.FixedCompletions(libraryNames(""), cobra.ShellCompDirectiveNoFileComp),
	})
	return cmd
}

func (a *app) library() error {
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
		rows = append(rows, cells(s.Name, plan.Count().Trials, s.Takes, data, s.Question))
	}
	return a.printTable([]string{"NAME", "TRIALS", "TAKES", "DATA", "QUESTION"}, rows)
}

// readSweep reads a sweep file, or the sweep of the library that @NAME means. If a file has that name, the file is
// read.
func (a *app) readSweep(file string) ([]byte, error) {
	name, ok := strings.CutPrefix(file, "@")
	if !ok || isFile(file) {
		source, err := a.readFile(file)
		if _, known := library.Get(file); known && err != nil {
			return nil, fmt.Errorf("%w: the sweep of the library is @%s", err, file)
		}
		return source, err
	}
	s, err := inLibrary(name)
	return s.Source, err
}

// inLibrary returns a sweep of the library by its name.
func inLibrary(name string) (library.Sweep, error) {
	s, ok := library.Get(name)
	if ok {
		return s, nil
	}
	hint := ""
	if near := suggest.Nearest(name, libraryNames("")); near != "" {
		hint = fmt.Sprintf(" (did you mean %s?)", near)
	}
	return s, fmt.Errorf("%w: the library has no sweep %q%s: `swath library` lists them", sweeps.ErrNotFound, name, hint)
}

func libraryNames(before string) (names []string) {
	for _, s := range library.All() {
		names = append(names, before+s.Name)
	}
	return names
}
