package resultcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"swath/cli/home"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// selectTrial restricts a plot to a trial, such as SWEEP/best, and returns its sweep. By default, the figure has the objective and the same
// quantity on other data, because the gap between them shows overfitting.
func selectTrial(ctx context.Context, cl *home.Client, trial string, opt *plotOptions) (sweep string, err error) {
	drawsCurves := opt.kind == "" || opt.kind == "curves"
	comparesTrials := cmp.Or(opt.sweeps, opt.where, opt.by, opt.x, opt.y) != "" || opt.limit != 0
	if comparesTrials || (!drawsCurves && opt.kind != "images") {
		return "", fmt.Errorf("%w: %s is one trial, which has only curves and images\n"+
			"hint: name its sweep for other figures, and for --sweeps, --where, --limit, --by, --x and --y", sweeps.ErrInvalid, trial)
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

	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return "", err
	}
	catalog, err := cl.Catalog(ctx, st.ID)
	if err != nil {
		return "", err
	}
	curves := slices.DeleteFunc(catalog, func(m sweeps.MetricInfo) bool { return m.Kind != sweeps.MetricCurve })
	objective := file.Objective.Name
	if objective == "" && len(curves) > 0 { // as in a final model
		objective = curves[0].Name
	}
	if len(opt.metrics) > 0 || objective == "" || !drawsCurves {
		return st.Name, nil
	}
	opt.metrics, opt.hasDefaultMetrics = []string{objective}, true
	for _, m := range curves {
		if m.Name != objective && sweeps.NameWithoutSplit(m.Name) == sweeps.NameWithoutSplit(objective) {
			opt.metrics = append(opt.metrics, m.Name)
		}
	}
	return st.Name, nil
}
