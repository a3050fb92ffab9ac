package resultcmd

import (
	"context"
	"fmt"

	"swath/cli/home"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// selectTrial restricts a plot to a trial, such as SWEEP/best, and returns its sweep. By default, the figure has the objective and the same
// quantity on other data, because the gap between them shows overfitting.
func selectTrial(ctx context.Context, cl *home.Client, trial string, opt *plotOptions) (sweep string, err error) {
	if opt.sweeps != "" || opt.where != "" {
		return "", fmt.Errorf("%w: %s is one trial, so --sweeps and --where do not apply\nhint: name its sweep instead", sweeps.ErrInvalid, trial)
	}
	found, err := cl.FindTrials(ctx, trial)
	if err != nil {
		return "", err
	}
	t := found[0]
	st, err := cl.Sweep(ctx, string(t.Sweep))
	if err != nil {
		return "", err
	}
	opt.trial = fmt.Sprintf("Trial %d", t.Index)
	opt.where = fmt.Sprintf("index == %d", t.Index)

	file, err := spec.Parse(st.Source, st.File)
	if err != nil {
		return "", err
	}
	objective := file.Objective.Name
	drawsCurves := (opt.kind == "" || opt.kind == "curves") && opt.x == ""
	if len(opt.metrics) > 0 || objective == "" || !drawsCurves {
		return st.Name, nil
	}
	opt.metrics, opt.hasDefaultMetrics = []string{objective}, true
	catalog, _ := cl.Catalog(ctx, st.ID) // an older coordinator has none
	for _, m := range catalog {
		isSameQuantity := m.Name != objective && sweeps.NameWithoutSplit(m.Name) == sweeps.NameWithoutSplit(objective)
		if isSameQuantity && m.Kind == sweeps.MetricCurve {
			opt.metrics = append(opt.metrics, m.Name)
		}
	}
	return st.Name, nil
}
