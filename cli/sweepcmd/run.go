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

func (a *commands) runCommand() *cobra.Command {
	var asJSON, noCheck bool
	var loading sweepfile.FileOptions
	cmd := &cobra.Command{
		Use:         "run FILE",
		Short:       "Run a whole sweep on this machine, and show the results",
		Annotations: app.Serving,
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
		Args: sweepfile.OneFile,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("coordinator") {
				return errors.New("run starts its own coordinator: leave --coordinator out, or submit the sweep to the other coordinator with `swath submit FILE`")
			}
			reuse, err := sweepfile.ReuseOf(cmd.Flags())
			if err != nil {
				return err
			}
			return a.run(cmd.Context(), args[0], loading, localrun.RunOptions{Named: cmd.Flags().Changed("name"), AsJSON: asJSON, Check: !noCheck, Reuse: reuse})
		},
	}
	a.local.AddFlags(cmd.Flags())
	cmd.Flags().String("name", "", "name of the sweep (default from the file)")
	sweepfile.AddReuseFlags(cmd.Flags())
	loading.AddFlags(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print events as JSON on standard output, one per line")
	cmd.Flags().BoolVar(&noCheck, "no-check", false, "do not look for the program and the data before starting")
	return cmd
}

func (a *commands) run(ctx context.Context, file string, loading sweepfile.FileOptions, opt localrun.RunOptions) error {
	a.Yes = true // whoever can write to the home may go on with its sweeps
	f, err := a.files.Load(file, loading)
	if err != nil {
		return err
	}
	if err := f.CheckReuse(opt.Reuse); err != nil {
		return err
	}
	if opt.Check {
		if err := f.Check(); err != nil {
			return err
		}
		if err := f.CheckData(ctx, a.Config.Data, a.Note); err != nil {
			return err
		}
	}
	name := f.Spec.Name
	if opt.Named {
		name = a.Config.Name
		a.Config.Name = "" // the name is the sweep's, not the worker's
		if err := sweeps.CheckName(name); err != nil {
			return err
		}
	}
	return a.local.RunJob(ctx, &localrun.Job{
		File: f, AsJSON: opt.AsJSON,
		Choose: func(ctx context.Context, cl *home.Client) (localrun.RunTarget, error) {
			return a.local.ChooseRun(ctx, cl, name, opt, f)
		},
		Begin: func(ctx context.Context, cl *home.Client, t localrun.RunTarget, gpus string) (bool, error) {
			return true, a.beginRun(ctx, cl, f, t, gpus, opt)
		},
	})
}

// beginRun submits the sweep, or resumes it. gpus says which GPUs trials see if the sweep file does not.
func (a *commands) beginRun(ctx context.Context, cl *home.Client, f *sweepfile.SweepFile, target localrun.RunTarget, gpus string, opt localrun.RunOptions) error {
	if target.Resumed {
		if err := a.local.ResumeRun(ctx, cl, target); err != nil {
			return err
		}
	} else {
		data, err := a.files.SendData(ctx, cl, target.Id, f, false)
		if err != nil {
			return err
		}
		code, err := a.files.SendCode(ctx, cl, target.Id, f, false)
		if err != nil {
			return err
		}
		_, err = cl.Submit(ctx, sweeps.Submission{ID: target.Id, Source: f.Source, File: f.Path, Name: target.Name, WorkDir: f.WorkDir, By: home.UserName(), Code: code, Data: data, Reuse: opt.Reuse, Program: f.ProgramDigest()})
		if err != nil {
			return err
		}
		a.checkChannels(ctx, cl, f, target.Id)
	}
	if !opt.AsJSON {
		a.Note("%s", f.Summary(target.Name))
		if gpus != "" {
			a.Note("%s", gpus)
		}
	}
	return nil
}
