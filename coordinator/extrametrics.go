package coordinator

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/coordinator/curves"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/command"
)

// This file answers the questions that ask for more than the metrics that a sweep file lists: for unlisted metrics, which are
// parsed from the output, and for the values in config files.

const (
	// maxTrialsWithUnlisted limits the trials of a sweep whose unlisted metrics are read although nobody has asked for them.
	maxTrialsWithUnlisted = 2000
	// sampledTrials is how many trials are searched for a name. A misspelled one must not cost a pass over a large sweep.
	sampledTrials = 500
)

// Extras selects what to add to the records of trials.
type Extras struct {
	NamedIn    string          // the unlisted metrics that this text of a question names
	AllMetrics bool            // all unlisted metrics that are measured
	Config     []string        // these keys of config files, as parameters with [sweeps.ConfigPrefix]
	Secrets    command.Secrets // are hidden in parameters and errors

	settings bool // with AllMetrics, the other unlisted metrics too
}

// AllColumns is like [Coordinator.Columns], without secrets, and with all unlisted metrics unless the sweep is large.
func (c *Coordinator) AllColumns(sw *sweeps.Sweep, secrets command.Secrets) ([]*columns.Batch, error) {
	if sw.DispatchedTrials <= maxTrialsWithUnlisted {
		if list, err := c.ColumnsWithExtras(sw, Extras{AllMetrics: true, Secrets: secrets, settings: true}); list != nil || err != nil {
			return list, err
		}
	}
	return c.ColumnsWithout(sw, secrets)
}

// ColumnsWithExtras is like [Coordinator.Columns], with extras. It returns nil if the trials have none.
func (c *Coordinator) ColumnsWithExtras(sw *sweeps.Sweep, extras Extras) ([]*columns.Batch, error) {
	if v, err := c.curves.ViewOf(sw.ID); err != nil || (!v.HasUnlisted() && extras.Config == nil) {
		return nil, err
	}
	found, left := false, sampledTrials
	list, err := results.Trials(func(fn func(*sweeps.Trial) bool) error {
		return c.TrialsWithExtras(sw, extras, func(t *sweeps.Trial, hasExtras bool) bool {
			found = found || hasExtras
			left--
			return (found || left > 0 || extras.AllMetrics) && fn(t)
		})
	}).ByColumn()
	if !found {
		list = nil
	}
	return list, err
}

// TrialsWithExtras is like [Coordinator.Trials], with extras.
func (c *Coordinator) TrialsWithExtras(sw *sweeps.Sweep, extras Extras, fn func(t *sweeps.Trial, hasExtras bool) bool) error {
	v, err := c.curves.ViewOf(sw.ID)
	var catalog sweeps.MetricCatalog
	if err == nil && extras.AllMetrics && !extras.settings {
		var typical *sweeps.Trial
		if typical, err = c.typicalTrial(sw); err == nil {
			catalog, err = c.curves.CatalogOf(typical, false) // finding the constants would read all trials again
		}
	}
	if err != nil {
		return err
	}
	configs := configReader{c, v.File(), map[string]*storedProject{}}
	isWanted := func(name string) bool {
		return (extras.AllMetrics && catalog.Kind(name).IsMeasured()) || mentionsName(extras.NamedIn, name)
	}
	inParams := extras.Secrets.For(command.InResults)
	var failed error
	err = c.Trials(string(sw.ID), func(t *sweeps.Trial) bool {
		with, metricsErr := withUnlistedMetrics(v, t, isWanted)
		params, configErr := configs.columnValues(t, extras.Config)
		failed = cmp.Or(metricsErr, configErr)
		if failed != nil {
			return false
		}
		if len(params) > 0 {
			maps.Copy(params, t.Params)
			with.Params = params
		}
		with.Params, with.Outcome.Message = inParams.HideInParams(with.Params), extras.Secrets.Hide(t.Outcome.Message)
		return fn(with, len(with.Metrics) > len(t.Metrics) || len(params) > 0)
	})
	return cmp.Or(failed, err)
}

// WithAllMetrics returns a trial with the metrics that it has in [Coordinator.AllColumns].
func (c *Coordinator) WithAllMetrics(sw *sweeps.Sweep, t *sweeps.Trial) (*sweeps.Trial, error) {
	v, err := c.curves.ViewOf(sw.ID)
	if err != nil || sw.DispatchedTrials > maxTrialsWithUnlisted {
		return t, err
	}
	return withUnlistedMetrics(v, t, func(string) bool { return true })
}

// withUnlistedMetrics returns a copy of a trial that has the wanted unlisted metrics, as if the sweep file listed them. Every row with such
// metrics is built from it.
func withUnlistedMetrics(v curves.View, t *sweeps.Trial, isWanted func(metric string) bool) (*sweeps.Trial, error) {
	metrics, err := v.UnlistedSummaries(t)
	maps.DeleteFunc(metrics, func(name string, _ sweeps.Summary) bool { return !isWanted(name) })
	with := *t
	if len(metrics) > 0 {
		maps.Copy(metrics, t.Metrics)
		with.Metrics = metrics
	}
	return &with, err
}

// MeasuredSeries is like [Coordinator.Series] for all trials and metrics, including the unlisted ones that are measured.
func (c *Coordinator) MeasuredSeries(sw *sweeps.Sweep, fn func(*sweeps.Trial, []sweeps.Point) bool) error {
	view, err := c.curves.ViewOf(sw.ID)
	if err != nil {
		return err
	}
	r := seriesReader{view: view, fn: fn, names: map[string]bool{}, wantsMore: true}
	err = c.TrialsWithExtras(sw, Extras{AllMetrics: true}, func(t *sweeps.Trial, _ bool) bool {
		for _, r.metric = range slices.Sorted(maps.Keys(t.Shown().Metrics)) {
			if !r.read(t) {
				return false
			}
		}
		return true
	})
	return cmp.Or(r.err, err, c.checkNotRemoved(sw.ID))
}

// mentionsName reports whether a text has a name that is not a part of a longer one. "best.acc > 0.9" mentions acc,
// but "val_acc" and "train.acc" do not.
func mentionsName(text, name string) bool {
	inName := func(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	for from := 0; ; from++ {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return false
		}
		from += i
		before := text[:from]
		for _, namespace := range []string{"metrics.", "best.", "best_step."} {
			before = strings.TrimSuffix(before, namespace)
		}
		previous, _ := utf8.DecodeLastRuneInString(strings.TrimSuffix(before, "."))
		next, _ := utf8.DecodeRuneInString(text[from+len(name):])
		if !inName(previous) && !inName(next) {
			return true
		}
	}
}
