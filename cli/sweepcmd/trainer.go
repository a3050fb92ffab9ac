package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/trainer"
	"swath/trainer/builtin"
	"swath/trainer/protocol"
)

// trainerCommand is the command with which workers run built-in trainers: the worker starts this same program again.
// Without a name the command lists the trainers.
func (a *commands) trainerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "trainer [NAME]",
		Short: "List the built-in trainers, or describe one",
		Long: `List the built-in trainers, or show the parameters and metrics of one. When a worker starts this command with the
environment of the trainer protocol, it trains that trial instead.`,
		Example: `  swath trainer vit`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return fmt.Errorf("%s takes at most one trainer, but got %d arguments\nhint: see `%s --help`", cmd.CommandPath(), len(args), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				for _, name := range builtin.Names() {
					t, _ := builtin.Lookup(name)
					if err := a.printResult(newTrainerJSON(t), "%s  %s", name, t.Summary); err != nil {
						return err
					}
				}
				return nil
			}
			t, ok := builtin.Lookup(args[0])
			if !ok {
				return fmt.Errorf("trainer %q does not exist\nhint: the built-in trainers are %s", args[0], strings.Join(builtin.Names(), ", "))
			}
			if !protocol.Attempted() {
				return a.describeTrainer(t)
			}
			return a.runTrainer(cmd.Context(), t)
		},
	}
	a.AddJSONFlag(cmd.Flags(), "print each trainer as a line of JSON")
	return cmd
}

// runTrainer runs a built-in trainer as the attempt that a worker has started.
func (a *commands) runTrainer(ctx context.Context, t builtin.Trainer) error {
	session, err := protocol.FromEnv()
	if err != nil {
		return err
	}
	err = t.Run(ctx, session)
	if errors.Is(err, context.Canceled) && !errors.As(err, new(trainer.InterruptedError)) {
		err = errors.New("interrupted before training started")
	}
	if err != nil {
		fmt.Fprintln(a.Stderr, err)
	}
	if code := session.Finish(err); code != 0 {
		return app.ExitCode(code)
	}
	return nil
}

func (a *commands) describeTrainer(t builtin.Trainer) error {
	if a.JSON {
		return a.PrintJSON(newTrainerJSON(t))
	}
	fmt.Fprintf(a.Stdout, "%s: %s\n\n", t.Name, t.Summary)
	w := tabwriter.NewWriter(a.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "PARAMETER\tDEFAULT\tMEANING")
	for _, p := range t.Params {
		fmt.Fprintf(w, "%s\t%v\t%s\n", p.Name, p.Default, p.Help)
	}
	fmt.Fprintln(w, "\nMETRIC\t\tMEANING")
	for _, m := range t.Metrics {
		fmt.Fprintf(w, "%s\t\t%s\n", m.Name, m.Help)
	}
	return w.Flush()
}

// trainerJSON is a line of `trainer --json`.
type trainerJSON struct {
	Name       string         `json:"name"`
	Summary    string         `json:"summary"`
	Parameters []trainerEntry `json:"parameters"`
	Metrics    []trainerEntry `json:"metrics"`
}

type trainerEntry struct {
	Name        string `json:"name"`
	Default     any    `json:"default,omitempty"`
	Description string `json:"description"`
}

func newTrainerJSON(t builtin.Trainer) trainerJSON {
	j := trainerJSON{Name: t.Name, Summary: t.Summary}
	for _, p := range t.Params {
		j.Parameters = append(j.Parameters, trainerEntry{p.Name, p.Default, p.Help})
	}
	for _, m := range t.Metrics {
		j.Metrics = append(j.Metrics, trainerEntry{Name: m.Name, Description: m.Help})
	}
	return j
}
