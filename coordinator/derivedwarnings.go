package coordinator

import (
	"fmt"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// derivedWarnings warns about finished trials that have no value of a derived metric, and about inputs whose steps do not fit together.
func (c *Coordinator) derivedWarnings(sw *sweeps.Sweep, file *spec.Spec) (list sweeps.Warnings) {
	if sw.Counts.Finished == 0 || len(file.DerivedMetrics()) == 0 {
		return nil
	}
	batches, err := c.store.Columns(sw.ID, c.metrics.Summaries)
	if err == nil {
		data := results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, c.cfg.Now())
		for _, name := range file.DerivedMetrics() {
			var w sweeps.Warning
			if w, err = (metricView{c: c, file: file}).warning(sw, data, name); err != nil {
				break
			}
			if w.Problem != "" {
				list.Add(w)
			}
		}
	}
	if err != nil { // the rest of the status does not depend on it
		c.cfg.Log.Warn("cannot check the derived metrics", "sweep", sw.Name, "err", err)
	}
	return list
}

// warning returns the problem of a derived metric, if it has one. It examines the first trial without a value, or else the first with one.
func (v metricView) warning(sw *sweeps.Sweep, data *results.Dataset, metric string) (w sweeps.Warning, err error) {
	const complete = `state == "finished" && class != "stopped"` // a trial that was stopped early has not reported its final metrics
	lacking, _, err := data.Matching(complete + " && " + results.MetricName(metric) + " == nil")
	if err != nil {
		return w, err
	}
	examined := lacking
	if len(lacking) == 0 {
		first, err := data.Select(results.Question{Where: complete, Sort: "index", Limit: 1})
		if err != nil {
			return w, err
		}
		if examined, err = first.Indices(); err != nil || len(examined) == 0 {
			return w, err
		}
	}
	rows, err := v.c.store.Rows(sw.ID, examined[:1])
	if err != nil || rows[0] == nil {
		return w, err
	}
	series, err := v.derive(rows[0].Latest(), metric)
	w = sweeps.NewWarning(sweeps.WarnDerived, series.Problem)
	if series.Missing != "" {
		w.Fix = fmt.Sprintf("compare the name with what the script prints: `swath logs %s`", command.Quoted(fmt.Sprintf("%s/%d", sw.Name, examined[0])))
	}
	if len(lacking) > 0 {
		const most = 100
		w.Trial, w.Others, w.Truncated = lacking[0], lacking[1:min(len(lacking), most+1)], len(lacking) > most+1
	}
	return w, err
}
