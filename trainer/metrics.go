package trainer

import (
	"fmt"
	"slices"
	"strings"
)

// Metric is something that a trainer reports.
type Metric struct {
	Name string // a K at its end stands for a number, from 1
	Help string // one line: meaning, when it is reported, with which parameters
	// ByEpoch says that the metric's steps count epochs. Otherwise they count optimizer steps, as those of checkpoints do.
	ByEpoch bool
	// Names returns the names under which a trial with these parameters reports the metric. Nil: Name, whatever the
	// parameters are.
	Names func(v Values) []string
}

// ReportedIf returns a [Metric.Names] for a metric that only some trials report.
func ReportedIf(name string, reported func(v Values) bool) func(v Values) []string {
	return func(v Values) []string {
		if reported(v) {
			return []string{name}
		}
		return nil
	}
}

// MetricNames returns the names of the metrics that a trial with these parameters reports. It fails if the parameters are not
// valid.
func (t *Trainer) MetricNames(params map[string]any) ([]string, error) {
	v, err := Decode(t.Name, t.Params, params)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, m := range t.Metrics {
		if m.Names == nil {
			names = append(names, m.Name)
		} else {
			names = append(names, m.Names(v)...)
		}
	}
	return names, nil
}

// EpochMetrics returns the names of the metrics whose steps count epochs, with a # in place of a number.
func (t *Trainer) EpochMetrics() (names []string) {
	for _, m := range t.Metrics {
		name, isNumbered := strings.CutSuffix(m.Name, "K")
		if isNumbered {
			name += "#"
		}
		if m.ByEpoch {
			names = append(names, name)
		}
	}
	return names
}

// findMetric returns the metric to which a name belongs, whatever the parameters; nil if there is none.
func (t *Trainer) findMetric(name string) *Metric {
	series := strings.TrimRight(name, "0123456789") + "K"
	endsInNumber := series != name+"K"
	i := slices.IndexFunc(t.Metrics, func(m Metric) bool { return m.Name == name || (endsInNumber && m.Name == series) })
	if i < 0 {
		return nil
	}
	return &t.Metrics[i]
}

// CheckMetric returns an error for a metric that no trial reports. reported has the metrics of the trials that were looked
// at; all says whether these are all trials. If they are not, a metric that other trials may report is accepted.
func (t *Trainer) CheckMetric(name string, reported []string, all bool) error {
	if slices.Contains(reported, name) {
		return nil
	}
	m := t.findMetric(name)
	switch {
	case m == nil:
		return fmt.Errorf("%s has no metric %q%s", t.Name, name, suggestName(name, reported))
	case all:
		return fmt.Errorf("no trial reports %s (%s: %s)", name, m.Name, m.Help)
	}
	return nil
}
