package sweepcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// editOptions are the flags of `swath edit`.
type editOptions struct {
	file    sweepfile.Options
	name    string
	by      string
	noCheck bool
}

func (a *commands) editCommand() *cobra.Command {
	var opt editOptions
	cmd := &cobra.Command{
		Use:   "edit SWEEP FILE",
		Short: "Change the file of a sweep, also while the sweep runs",
		Long: `Edit compares the file with the current file of the sweep, and shows the changes and their effects.
It asks before it changes anything, unless --yes is given.

Trials that have begun stay as they are, and none runs twice. All other trials come from the new
file. So a sweep can get wider ranges, more values, a higher run_cap, or another setup, priority,
time limit, timeout, number of retries or early-stopping rule. The goal can change unless a search or
early stopping has used it. Resources can change while none of the sweep's trials is on a worker. A
finished sweep goes on if the new file has more trials. A change that is not possible, such as another
program, is an error before anything happens.

The column version of swath results, and swath explain, show which version of the file a trial has.`,
		Example: `  swath edit vit-heads sweep.yaml
  swath edit vit-heads sweep.yaml --yes
  swath edit 'vit-*' --by anna`,
		Args: func(cmd *cobra.Command, args []string) error {
			if opt.by != "" && opt.name == "" {
				return app.SweepArgs(cmd, args)
			}
			if opt.name != "" {
				return app.ExactArgs(1, "one sweep, by name or id, and no file with --name")(cmd, args)
			}
			return app.ExactArgs(2, "one sweep, by name or id, and the new version of its file")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if opt.name != "" && opt.by != "" {
				return fmt.Errorf("%w: --name and --by: give one of them at a time", sweeps.ErrInvalid)
			}
			if opt.name != "" {
				return a.relabel(cmd.Context(), args[0], sweeps.Edit{Name: opt.name})
			}
			if opt.by != "" {
				return a.query.ForEachSweep(cmd.Context(), args, func(sweeps.SweepState) bool { return true }, func(sweep string) error {
					return a.relabel(cmd.Context(), sweep, sweeps.Edit{By: opt.by})
				})
			}
			return a.edit(cmd.Context(), args[0], args[1], opt)
		},
	}
	cmd.Flags().StringVar(&opt.name, "name", "", "give the sweep another name, and keep its file")
	cmd.Flags().StringVar(&opt.by, "by", "", "give the sweep to this person, and keep its file")
	opt.file.AddFlags(cmd.Flags())
	a.AddYesFlag(cmd.Flags())
	cmd.Flags().BoolVar(&opt.noCheck, "no-check", false, "do not look for the program on this machine")
	return cmd
}

// relabel gives a sweep another name or another owner.
func (a *commands) relabel(ctx context.Context, sweep string, e sweeps.Edit) error {
	cl, err := a.Config.Connect(ctx, home.ToTidy)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, _, err := cl.Edit(ctx, sweep, e)
	if err != nil {
		return err
	}
	if e.Name != "" {
		fmt.Fprintf(a.Stdout, "%s is called %s\n", sweep, st.Name)
		return nil
	}
	fmt.Fprintf(a.Stdout, "%s belongs to %s\n", st.Name, st.By)
	return nil
}

func (a *commands) edit(ctx context.Context, sweep, file string, opt editOptions) error {
	f, err := a.files.Load(file, opt.file)
	if err != nil {
		return err
	}
	if !opt.noCheck {
		if err := f.Check(); err != nil {
			return err
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToTidy)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return err
	}
	before, parseErr := sweepfile.ParseRecorded(st)
	if parseErr == nil {
		f = f.WithGoalOf(before.Spec)
	}
	differences := spec.Differences(st.Source, f.Source)
	if len(differences) == 0 {
		fmt.Fprintf(a.Stdout, "%s has the same settings as the current file of %s: nothing to change\n", f.DisplayName(), st.Name)
		return nil
	}
	if parseErr == nil { // here its errors can quote the file
		if c := spec.Compare(st.Sweep, before.Spec, f.Spec); len(c.Impossible) > 0 {
			return c.Impossible
		}
	}
	e := sweeps.Edit{Source: f.Source, File: f.Path, Of: len(st.Versions) + 1, Preview: true}
	_, effects, err := cl.Edit(ctx, string(st.ID), e)
	if err != nil {
		return err
	}
	a.local.PrintEdit(a.Stdout, differences, effects)
	if !a.Yes {
		if err := a.Confirm(fmt.Sprintf("change %s%s in this way?", st.Name, app.OtherOwner(cl, st)), "nothing was changed"); err != nil {
			return err
		}
	}
	e.Preview = false
	if st, _, err = cl.Edit(ctx, string(st.ID), e); err != nil {
		return err
	}
	a.say(st)
	if cl.Offline && st.State == sweeps.SweepRunning {
		a.Note("no coordinator runs on this home: `swath resume %s` goes on with the sweep", st.Name)
	}
	return nil
}
