package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/home"
	"swath/sweeps"
)

func (a *app) submitCommand() *cobra.Command {
	var noCheck bool
	var loading fileOptions
	cmd := &cobra.Command{
		Use:   "submit FILE",
		Short: "Submit a sweep to a coordinator, and print its name",
		Example: `  swath submit sweep.yaml --coordinator 127.0.0.1:7420
  swath watch $(swath submit sweep.yaml --name second-try)`,
		Args: oneFile,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := ""
			if cmd.Flags().Changed("name") {
				name = a.Config.Name
				if err := sweeps.CheckName(name); err != nil {
					return err
				}
			}
			reuse, err := reuseOf(cmd.Flags())
			if err != nil {
				return err
			}
			return a.submit(cmd.Context(), args[0], name, reuse, loading, !noCheck)
		},
	}
	cmd.Flags().String("name", "", "name of the sweep (default from the file)")
	addReuseFlags(cmd.Flags())
	loading.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&noCheck, "no-check", false, "do not look for the program on this machine")
	return cmd
}

// checkChannels says if the coordinator lacks a channel that the sweep's news should go through.
func (a *app) checkChannels(ctx context.Context, cl *home.Client, f *sweepFile, id sweeps.SweepID) {
	if len(f.spec.Notify) == 0 {
		return
	}
	st, err := cl.Sweep(ctx, string(id))
	if err != nil {
		return // the sweep is accepted, and its status says the same
	}
	for _, note := range st.Notes {
		a.note("%s: %s", st.Name, note)
	}
}

func (a *app) submit(ctx context.Context, file, name string, reuse *bool, loading fileOptions, check bool) error {
	f, err := a.load(file, loading)
	if err != nil {
		return err
	}
	if err := f.checkReuse(reuse); err != nil {
		return err
	}
	if check {
		if err := f.check(); err != nil {
			return err
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return err
	}
	defer cl.Close()
	id := newSweepID()
	data, err := a.sendData(ctx, cl, id, f, true)
	if err != nil {
		return err
	}
	code, err := a.sendCode(ctx, cl, id, f, true)
	if err != nil {
		return err
	}
	st, err := cl.Submit(ctx, sweeps.Submission{ID: id, Source: f.source, File: f.path, Name: name, WorkDir: f.workDir, By: home.UserName(), Code: code, Data: data, Reuse: reuse, Program: f.programDigest()})
	if err != nil {
		if errors.Is(err, sweeps.ErrExists) {
			return fmt.Errorf("%w: %s: %s", sweeps.ErrExists, f.describe(), oneLine(err))
		}
		return err
	}
	if name == "" && st.Name != f.spec.Name {
		a.note("another person has a sweep named %s: this one is %s", f.spec.Name, st.Name)
	}
	a.note("%s", f.summary(st.Name))
	a.checkChannels(ctx, cl, f, st.ID)
	if err := a.noteMachines(ctx, cl, f); err != nil {
		return err
	}
	if idle := f.idleClusterGPUsNote(ctx, cl); idle != "" {
		a.note("%s", idle)
	}
	fmt.Fprintln(a.stdout, st.Name)
	return nil
}
