package sweepcmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/localrun"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// runOptions are the flags of `swath run`.
type runOptions struct {
	file    sweepfile.Options
	reuse   sweepfile.ReuseOptions
	asJSON  bool
	noCheck bool
	hasName bool // --name was given
}

func (a *commands) runCommand() *cobra.Command {
	var opt runOptions
	cmd := &cobra.Command{
		Use:         "run FILE",
		Short:       "Run a whole sweep on this machine, and show the results",
		Annotations: app.ServingAnnotation,
		Long: `Run starts a coordinator and a worker in this process, submits the sweep, shows its progress, and
prints the results: a table sorted by the objective, and the best trial's parameters.

For a program instead of a sweep file, run shows its options, and proposes a sweep file that varies some
of them. It writes the file and starts the sweep if you agree.

Everything is recorded in the home. The same command does what is left to do of the sweep: the trials
that have not run, and those that failed. If all have finished, or the trials or the program have
changed, it starts a new sweep under the next free name. Its first line says which. While it runs, swath
status, results and logs work in other terminals.

If another run works on the same home, this sweep runs in the slots of that run, too. If that run
ends first, this one goes on with the sweep.`,
		Example: `  swath run sweep.yaml
  swath run train.py                                     proposes a sweep of the program
  swath run sweep.yaml --set epochs=5
  swath run @quickstart                                  a sweep of the library
  swath run @vit-patch-size --data ~/datasets --slots 1`,
		Args: sweepfile.OneFileArg,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("coordinator") {
				return errors.New("run starts its own coordinator: leave --coordinator out, or submit the sweep to the other coordinator with `swath submit FILE`")
			}
			opt.hasName = cmd.Flags().Changed("name")
			return a.run(cmd.Context(), args[0], opt)
		},
	}
	a.local.AddFlags(cmd.Flags())
	cmd.Flags().String("name", "", "name of the sweep (default from the file)")
	opt.reuse.AddFlags(cmd.Flags())
	opt.file.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print events as JSON on standard output, one per line")
	cmd.Flags().BoolVar(&opt.noCheck, "no-check", false, "do not look for the program and the data before starting")
	return cmd
}

func (a *commands) run(ctx context.Context, file string, opt runOptions) error {
	reuse, err := opt.reuse.Override()
	if err != nil {
		return err
	}
	a.Yes = true // whoever can write to the home may go on with its sweeps
	f, err := a.files.Load(file, opt.file)
	if err != nil {
		return err
	}
	if err := f.CheckReuse(reuse); err != nil {
		return err
	}
	if !opt.noCheck {
		if err := f.Check(); err != nil {
			return err
		}
		if err := f.CheckData(ctx, a.Config.Data, a.Note); err != nil {
			return err
		}
	}
	name := f.Spec.Name
	if opt.hasName {
		name = a.Config.Name
		a.Config.Name = "" // the name is the sweep's, not the worker's
		if err := sweeps.CheckName(name); err != nil {
			return err
		}
	}
	return a.local.RunJob(ctx, &localrun.Job{
		File: f, AsJSON: opt.asJSON,
		Choose: func(ctx context.Context, cl *home.Client) (localrun.Target, error) {
			return a.local.ChooseTarget(ctx, cl, localrun.Request{Name: name, Named: opt.hasName, Reuse: reuse}, f)
		},
		Begin: func(ctx context.Context, cl *home.Client, t localrun.Target, gpus string) (bool, error) {
			return true, a.beginRun(ctx, cl, f, t, gpus, reuse, opt)
		},
	})
}

// beginRun submits the sweep, or resumes it. gpus says which GPUs trials see if the sweep file does not.
func (a *commands) beginRun(ctx context.Context, cl *home.Client, f *sweepfile.File, target localrun.Target, gpus string, reuse *bool, opt runOptions) error {
	if target.Resumed {
		if err := a.local.Resume(ctx, cl, target); err != nil {
			return err
		}
	} else {
		data, err := a.files.SendData(ctx, cl, target.ID, f, false)
		if err != nil {
			return err
		}
		code, err := a.files.SendCode(ctx, cl, target.ID, f, false)
		if err != nil {
			return err
		}
		_, err = cl.Submit(ctx, sweeps.Submission{
			ID: target.ID, Source: f.Source, File: f.Path, Name: target.Name, WorkDir: f.WorkDir, By: home.UserName(), Code: code,
			Data: data, Reuse: reuse, Program: f.ProgramDigest(),
		})
		if err != nil {
			return err
		}
		a.checkChannels(ctx, cl, f, target.ID)
	}
	if !opt.asJSON {
		a.Note("%s", f.Summary(target.Name))
		if gpus != "" {
			a.Note("%s", gpus)
		}
	}
	return nil
}
