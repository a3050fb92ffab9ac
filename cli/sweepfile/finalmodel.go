package sweepfile

import (
	"context"
	"errors"

	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/sweeps/spec"
)

// AddFromFlag adds --from, for the commands that call [Loader.ReadNew].
func (opt *Options) AddFromFlag(f *pflag.FlagSet) {
	f.String("from", "", "train only the configuration of this `trial`, instead of searching")
	opt.from = f.Lookup("from")
}

// ReadNew is Read for a new sweep. It also returns whether the flags override the file's reuse, or nil.
func (a *Loader) ReadNew(ctx context.Context, file string, opt Options, flags ReuseOptions) (f *File, reuse *bool, err error) {
	if reuse, err = flags.Override(); err != nil {
		return nil, nil, err
	}
	if opt.from != nil && opt.from.Changed {
		if flags.reuse {
			a.Warn("--reuse has no effect with --from, which always trains the model again")
		}
		reuse = new(false)
		f, err = a.readFinalModel(ctx, file, opt.from.Value.String(), opt)
	} else {
		f, err = a.Read(file, opt)
	}
	if err != nil {
		return nil, nil, err
	}
	return f, reuse, f.CheckReuse(reuse)
}

// readFinalModel is Read for a sweep that trains the configuration of a trial once; see [spec.FinalModelFile].
func (a *Loader) readFinalModel(ctx context.Context, file, trial string, opt Options) (*File, error) {
	if trial == "" { // an unset shell variable must not start a search
		return nil, errors.New("--from needs a trial, such as SWEEP/best")
	}
	cl, err := a.Config.Connect(ctx, home.ToRead, trial)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	t, search, err := cl.FindTrialAndSweep(ctx, trial)
	if err != nil {
		return nil, err
	}
	for _, w := range search.AllWarnings.ShownWithResults() {
		a.PrintWarning(search.Name+": ", w)
	}
	if !search.State.Terminal() {
		a.Warn("sweep %s has not ended, so the winner may change", search.Name)
	}
	if s, err := spec.ParseSweep(search.Sweep); err == nil && s.ChangesParametersDuringTraining() {
		a.Warn("population-based training changed the parameters along the way, but this run has only their last values")
	}
	a.ReportFileChanges(ctx, cl, search, "; the final model uses the current files")
	opt.sourceTrial = t
	opt.seed = &Seed{search.Code.SeedName, search.Code.Seed}
	f, err := a.Read(file, opt)
	if err != nil {
		return nil, err
	}
	f.Path = "-" // as for every generated file, so that the path still means the search
	planned, err := f.firstTrial()
	if err == nil {
		a.Note("from trial %s/%d: %s", search.Name, t.Index, planned.Params.JSON())
	}
	return f, err
}
