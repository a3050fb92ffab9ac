package sweeps

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"swath/internal/datasplit"
)

// MetricKind says how a recorded number is displayed. It is partly a guess, so it never affects a result, and a query can name any kind.
type MetricKind string

// The kinds.
const (
	MetricCurve   MetricKind = "curve"
	MetricScore   MetricKind = "score"   // a single value
	MetricSetting MetricKind = "setting" // printed once before training, such as the size of a data split
	MetricRenamed MetricKind = "renamed" // a test score that is displayed under another name: test_acc for "Test: acc=0.9"
)

// TestPrefix begins the other name of a renamed test score.
const TestPrefix = "test_"

// IsMeasured reports whether metrics of this kind are displayed among the results. Those of an unknown kind are.
func (k MetricKind) IsMeasured() bool { return k != MetricSetting && k != MetricRenamed }

// MetricInfo describes a metric of a sweep.
type MetricInfo struct {
	Name     string     `json:"name"`
	Kind     MetricKind `json:"kind"`
	Unlisted bool       `json:"unlisted,omitempty"`
	// OnTest says that it is a test score, although its name does not. Scores are renamed only once a sweep has an objective.
	OnTest bool `json:"-"`
	// IsConstant says that the sweep file does not name it, and that it has one value in all finished trials of several configurations.
	IsConstant bool `json:"-"`
}

// DisplayRole says where summaries and reports show a metric.
type DisplayRole int

// The roles.
const (
	DisplayCurve      DisplayRole = iota // also a metric of an unknown kind
	DisplayTestScore                     // measured on the test data, once or repeatedly
	DisplayFinalScore                    // any other score that is measured once
	DisplayIncidental                    // a single value that is a speed, or looks like a setting
	DisplayConstant                      // equal in all trials
	DisplayHidden                        // a setting, or a score that is shown under another name
)

// Role returns the role of the metric. value is its value in the trials that are shown.
func (m MetricInfo) Role(value float64) DisplayRole {
	isSpeed := IsSpeedMetric(m.Name) || strings.Contains(strings.ToLower(m.Name), "latency") // elsewhere, latency ranks as a goal
	switch {
	case !m.Kind.IsMeasured():
		return DisplayHidden
	case m.IsConstant:
		return DisplayConstant
	case m.OnTest || isTestScore(m.Name):
		return DisplayTestScore
	case m.Kind != MetricScore:
		return DisplayCurve
	case isSpeed || LooksLikeSetting(m.Name, value):
		return DisplayIncidental
	}
	return DisplayFinalScore
}

// MetricCatalog has the metrics of a sweep, the most relevant first.
type MetricCatalog []MetricInfo

// Info describes a metric. One that is unknown has only its name.
func (c MetricCatalog) Info(metric string) MetricInfo {
	if i := slices.IndexFunc(c, func(m MetricInfo) bool { return m.Name == metric }); i >= 0 {
		return c[i]
	}
	return MetricInfo{Name: metric}
}

// ByName returns the descriptions by name, for callers that look up many.
func (c MetricCatalog) ByName() map[string]MetricInfo {
	infos := make(map[string]MetricInfo, len(c))
	for _, m := range c {
		infos[m.Name] = m
	}
	return infos
}

// Kind returns the kind of a metric; empty if it is unknown.
func (c MetricCatalog) Kind(metric string) MetricKind { return c.Info(metric).Kind }

// UnlistedMetrics returns the measured metrics that the default columns lack.
func (c MetricCatalog) UnlistedMetrics() (names []string) {
	for _, m := range c {
		if m.Unlisted && m.Kind.IsMeasured() {
			names = append(names, m.Name)
		}
	}
	return names
}

// LooksLikeSetting guesses from its name and value whether a number is a setting. It is for outputs that do not show when training began.
func LooksLikeSetting(name string, value float64) bool {
	evidence := ClassifyName(name)
	if evidence == NamesMetric || evidence == NamesQuantity || IsSpeedMetric(name) {
		return false
	}
	isCount := value > 1 && value == float64(int64(value))
	return evidence == NamesSetting || isCount
}

var speedWords = strings.Fields("time runtime elapsed duration eta second seconds sec secs ms speed throughput fps flos flops")

// IsSpeedMetric reports whether a metric's name is that of a time or a rate.
func IsSpeedMetric(metric string) bool {
	isSpeed := func(word string) bool { return slices.Contains(speedWords, word) }
	words := metricNameWords(metric)
	last := words[len(words)-1]
	if strings.HasSuffix(metric, "/s") || isSpeed(last) {
		return true
	}
	return slices.ContainsFunc(words, isSpeed) && !NamesScore(metric)
}

// DependsOnLoad reports whether a metric's name is that of a time or a rate that other programs on the machine change. A count of operations is
// none, and neither is the error of a predicted time.
func DependsOnLoad(metric string) bool {
	has := func(words ...string) bool {
		return slices.ContainsFunc(metricNameWords(metric), func(word string) bool { return slices.Contains(words, word) })
	}
	isSpeed := (IsSpeedMetric(metric) && !has("flos", "flops")) || has("wall", "walltime", "sps", "qps", "rps", "tps", "mfu")
	return strings.Contains(strings.ToLower(metric), "latency") || (isSpeed && !NamesScore(metric))
}

// isTestScore reports whether a metric's name is that of a score on the test data.
func isTestScore(metric string) bool {
	words := metricNameWords(metric)
	return (slices.Contains(words, "test") || slices.Contains(words, "testing")) && !IsSpeedMetric(metric)
}

// IsLoss reports whether a metric's name is that of a loss.
func IsLoss(metric string) bool { return strings.Contains(strings.ToLower(metric), "loss") }

// IsTestTwin reports whether a metric is the objective on the test data, as test_acc is for val_acc and for acc.
func IsTestTwin(metric, objective string) bool {
	withoutSplit := func(name string) []string {
		return slices.DeleteFunc(metricNameWords(name), func(word string) bool { return datasplit.Of(word) != datasplit.None })
	}
	return isTestScore(metric) && slices.Equal(withoutSplit(metric), withoutSplit(objective))
}

// MetricRelevance orders metrics by how much a reader of results cares about them: test scores first, then final values, validation scores
// and others whose name tells a goal. It is negative for speeds.
func MetricRelevance(metric string) (rank int) {
	switch {
	case IsSpeedMetric(metric):
		return -1
	case isTestScore(metric):
		rank = 6
	case strings.HasPrefix(metric, FinalPrefix):
		rank = 4
	case isHeldOutMetric(metric):
		rank = 2
	}
	if NamesScore(metric) {
		rank++
	}
	return rank
}

// SortedByRelevance sorts names of metrics, the most relevant first, and removes duplicates.
func SortedByRelevance(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	relevance := make(map[string]int, len(names))
	for _, name := range names {
		relevance[name] = MetricRelevance(name)
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(relevance[b], relevance[a]) })
	return names
}

// CurvesFirst returns the names of metrics for a list of candidates: the curves and then the others, each by relevance.
func CurvesFirst(metrics map[string]Summary) []string {
	var curves, others []string
	for _, name := range SortedByRelevance(slices.Collect(maps.Keys(metrics))) {
		if metrics[name].IsCurve() {
			curves = append(curves, name)
		} else {
			others = append(others, name)
		}
	}
	return append(curves, others...)
}

// IsCurve reports whether a metric has several values. Two equal ones may be an option that the script has printed twice.
func (s Summary) IsCurve() bool { return s.Count > 2 || s.Min < s.Max }
