package sweepcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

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
	strict  bool
	hasSet  bool // --set was given
	hasFrom bool // --from was given
	locate  bool
	hasName bool // --name was given
	isCall  bool // --call was given
}

func (a *commands) runCommand() *cobra.Command {
	var opt runOptions
	cmd := &cobra.Command{
		Use:         "run FILE",
		Short:       "Run a sweep from a sweep file or a training script",
		Annotations: app.LongLivedAnnotation,
		Long: `Run a sweep, show its progress, and print the results. Given a training script
instead of a sweep file, propose a sweep file for its options, and run it if you agree.

To sweep a command that already trains, write it after --, and say with --vary what to try. Lists such as
width=64,128 make a grid, and a range such as lr=1e-5..1e-2 makes a Bayesian search. swath saves the sweep file,
and the same line later runs that file again, with your edits. Without --maximize or --minimize, swath chooses
the objective from what the script prints.

Repeat the command to resume an interrupted sweep, to retry failed trials, or to continue with a higher
--run-cap or --time-limit. With other ranges, values or objectives, a sweep that has ended continues, and
repeats no trial. If nothing has changed, or if the script or a constant has, this starts a new sweep under the
next free name.

--from trains the configuration of one trial again, as for a final model on all data. That run is a sweep named
NAME-final, which has no objective and keeps its model.

Runs that use the same swath home directory share their slots.

Trials run on this machine, unless swath up or swath coordinator has started a coordinator. Its
workers then get your code and data, and Ctrl-C leaves the sweep running. The same holds after a
login over SSH, where --home selects this machine.`,
		Example: `  swath run sweep.yaml
  swath run --maximize val_acc --vary lr=1e-5..1e-2 --vary width=64,128 -- python train.py
  swath run train.py                                     propose a sweep for a script
  swath run sweep.yaml --set epochs=5
  swath run sweep.yaml --from sweep.yaml/best --set full=true
  swath run @quickstart                                  run a built-in sweep`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("coordinator") {
				return errors.New("run starts its own coordinator, so it does not take --coordinator\nhint: omit the flag, or use `swath submit FILE`")
			}
			if opt.locate {
				where, err := a.local.LocateTrials(cmd.Context())
				if err != nil {
					return err
				}
				return a.PrintJSON(where)
			}
			opt.hasName, opt.hasSet = cmd.Flags().Changed("name"), cmd.Flags().Changed("set")
			opt.hasFrom, opt.isCall = cmd.Flags().Changed("from"), cmd.Flags().Changed("call")
			opt.strict, _ = cmd.Flags().GetBool("strict") // the flag exists
			file, err := a.files.SweepFileOfArgs(cmd, args, &opt.file)
			if err != nil {
				return err
			}
			return a.run(cmd.Context(), file, opt)
		},
	}
	a.local.AddFlags(cmd.Flags())
	a.local.AddListenFlag(cmd.Flags())
	cmd.Flags().String("name", "", "name of the sweep (default from the file)")
	opt.file.AcceptCommand(cmd)
	opt.file.AddFromFlag(cmd.Flags())
	opt.reuse.AddFlags(cmd.Flags())
	opt.file.AddFlags(cmd.Flags())
	cmd.Flags().Lookup("strict").Usage += ", and exit with code 1 if a constrained metric never gets a value"
	a.AddJSONFlag(cmd.Flags(), "print events as JSON, one per line")
	cmd.Flags().BoolVar(&opt.file.NoCheck, "no-check", false, "do not check that the program and the data exist, that the script takes the parameters, or that your models have a backup")
	cmd.Flags().BoolVar(&opt.locate, "locate", false, "only print where the trials would run")
	cmd.Flags().Lookup("locate").Hidden = true
	return cmd
}

func (a *commands) run(ctx context.Context, file string, opt runOptions) error {
	a.Yes = true // whoever can write to the home may resume its sweeps
	f, reuse, err := a.files.ReadNew(ctx, file, opt.file, opt.reuse)
	if err != nil {
		return err
	}
	if err := f.CheckRun(opt.file.NoCheck); err != nil {
		return err
	}
	name := f.Spec.Name
	if opt.hasName {
		name = a.Config.Name
		a.Config.Name = "" // the name is the sweep's, not the worker's
		if err := sweeps.CheckName(name); err != nil {
			return err
		}
	}
	request := localrun.Request{Name: name, HasName: opt.hasName, HasOverrides: opt.hasSet, Reuse: reuse, IsFinalModel: opt.hasFrom, IsCall: opt.isCall}
	if err := a.local.PreferUnfinishedLocalSweep(ctx, request, f); err != nil {
		return err
	}
	job := &localrun.Job{
		File: f, AsJSON: a.JSON, Strict: opt.strict, WholeFile: true,
		Choose: func(ctx context.Context, cl *home.Client) (localrun.Target, error) {
			target, err := a.local.ChooseTarget(ctx, cl, request, f)
			if err == nil && !target.Resumed {
				err = f.CheckNewSweep(opt.file.NoCheck)
			} else if err == nil {
				a.warnOfErrors(f.Mistakes())
			}
			return target, err
		},
		Begin: func(ctx context.Context, cl *home.Client, t localrun.Target, gpuNote func() (string, bool)) (bool, error) {
			return true, a.beginRun(ctx, cl, f, t, gpuNote, reuse)
		},
	}
	if a.Config.SSHLoginAddress() != "" {
		return a.local.RunAtLogin(ctx, job)
	}
	if !opt.file.NoCheck {
		if err := f.CheckData(ctx, a.Config.Data, false, a.Warn); err != nil {
			return err
		}
	}
	remote := cmp.Or(a.Config.Coordinator, a.Config.TokenLoginAddress())
	trainsHere := !home.InUse(a.Config.Home) || home.ServedByRun(a.Config.Home) // otherwise, the home's coordinator gets the sweep
	if remote != "" && !a.Config.HomeFirst && trainsHere {
		a.Note("note: swath run trains on this machine, not at the coordinator %s\nhint: to use its workers, run `swath submit` with the same arguments", remote)
	}
	return a.local.RunJob(ctx, job)
}

// beginRun submits the sweep, or resumes it. gpuNote returns a note on the GPUs that trials use, or "".
func (a *commands) beginRun(ctx context.Context, cl *home.Client, f *sweepfile.File, target localrun.Target, gpuNote func() (string, bool), reuse *bool) error {
	if target.Resumed {
		if err := a.local.Resume(ctx, cl, f, target); err != nil {
			return err
		}
	} else {
		sendsFiles := a.local.SendsFiles(ctx, cl, f)
		st, err := a.files.Submit(ctx, cl, f, sweepfile.Submission{ID: target.ID, Name: target.Name, Reuse: reuse, MayRunRemotely: sendsFiles})
		if err != nil {
			return err
		}
		if sendsFiles {
			a.files.ReportCodeSent(st)
		}
		a.warnOfMissingChannels(ctx, cl, f, target.ID)
	}
	if !a.JSON {
		plan := f.Summary(target.Name)
		slots := target.Slots
		if limit := f.Spec.MaxConcurrentTrials; limit > 0 {
			slots = min(slots, limit)
		}
		if slots > 0 && f.Count.Trials != 1 && !f.Spec.Resources.AutoGPU {
			plan += fmt.Sprintf("; %d at a time", slots)
		}
		a.Note("%s", plan)
		a.reportScales(f)
	}
	switch note, isWarning := gpuNote(); {
	case note == "":
	case isWarning:
		a.Warn("%s", note)
	case !a.JSON:
		a.Note("%s", note)
	}
	return nil
}
