package resultcmd

import "swath/results/figures"

// methodFigure draws the figure sensitivity or tuning.
func methodFigure(sweep string, d figures.Data, opt plotOptions) (figures.Figure, error) {
	m, err := d.MethodsOfOnlyProblem()
	switch {
	case err != nil:
		return figures.Figure{}, err
	case opt.kind == "tuning":
		return m.TuningCurves(), nil
	case opt.x != "":
		return m.Sensitivity(opt.x), nil
	case m.MainParameter() == "":
		return figures.Figure{}, errNothingVaries(sweep, " that have the same compared value")
	}
	return m.Sensitivity(m.MainParameter()), nil
}
