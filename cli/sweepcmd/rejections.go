package sweepcmd

import (
	"cmp"
	"context"
	"errors"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps/spec"
)

// reportRejections applies the checks of run to a plan. Most failures are warnings, because the sweep may be submitted from another
// machine. With strict, those of the project's files are errors.
func (a *commands) reportRejections(ctx context.Context, f *sweepfile.File, strict bool) error {
	if len(f.Spec.SubmitErrors) > 0 && !strict {
		return nil // plan has printed them first
	}
	programErr := f.CheckRun(false)
	if programErr == nil {
		programErr = f.CheckOtherObjectives()
	}
	if programErr != nil && f.Spec.Trainer != "" {
		return programErr
	}
	_, dataErr := f.ScanData()
	if err := cmp.Or(programErr, dataErr); err != nil && strict {
		return err
	}
	a.warnOfErrors(programErr)
	a.warnOfErrors(dataErr)
	a.warnOfErrors(f.CheckData(ctx, a.Config.Data, a.Config.SSHLoginAddress() != "", a.Warn))
	a.warnOfErrors(a.checkFitsLocalRun(ctx, f))
	return nil
}

// checkFitsLocalRun returns an error if run would train on this machine, and it is too small.
func (a *commands) checkFitsLocalRun(ctx context.Context, f *sweepfile.File) error {
	m, err := a.host.ThisMachine(ctx)
	if err != nil {
		return err
	}
	tooSmall := m.CheckFits(f, a.Config.Slots)
	if tooSmall == nil || a.hasCoordinator(ctx) {
		return nil
	}
	return tooSmall
}

// hasCoordinator reports whether there is a coordinator whose workers could train instead of this machine.
func (a *commands) hasCoordinator(ctx context.Context) bool {
	if cmp.Or(a.Config.Coordinator, a.Config.SSHLoginAddress(), a.Config.TokenLoginAddress()) != "" {
		return true
	}
	cl, err := a.Config.ConnectToHome(ctx, home.ToRun)
	if err != nil || cl == nil {
		return false
	}
	cl.Close()
	return true
}

// warnOfErrors prints an error, if any, as warnings.
func (a *commands) warnOfErrors(err error) {
	var list spec.FileErrors
	var one *spec.FileError
	switch {
	case errors.As(err, &list):
		for _, e := range list {
			a.PrintFileWarning(e)
		}
	case errors.As(err, &one):
		a.PrintFileWarning(one)
	case err != nil:
		a.Warn("%s", console.ErrorLine(err))
	}
}
