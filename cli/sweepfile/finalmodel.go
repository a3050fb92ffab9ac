package sweepfile

import (
	"context"

	"swath/cli/home"
	"swath/sweeps/spec"
)

// LoadFinalModel is Load for a sweep that trains the configuration of a trial once; see [spec.FinalModelFile].
func (a *Loader) LoadFinalModel(ctx context.Context, file, trial string, opt Options) (*File, error) {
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
	if s, err := spec.Parse(search.Source, search.File); err == nil && s.ChangesParametersDuringTraining() {
		a.Warn("population-based training changed the parameters along the way, but this run has only their last values")
	}
	a.ReportFileChanges(ctx, cl, search, "; the final model uses the current files")
	opt.sourceTrial = t
	opt.seed = &Seed{search.Code.SeedName, search.Code.Seed}
	f, err := a.Load(file, opt)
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
