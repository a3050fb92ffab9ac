package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Conclusion is the answer to a sweep: the best setting, which others may be as good, what each parameter does, and which trials do not
// count. Every view shows this answer, and computes no means of its own.
//
// The unit is the setting. Its trials count with their mean, so more seeds for one setting move no other mean. Trials that were stopped early
// count in no mean, because their values are from a shorter training.
type Conclusion struct {
	Answer string      `json:"answer"` // the first sentences; empty before there is a result
	Metric string      `json:"metric"`
	Goal   sweeps.Goal `json:"goal,omitempty"`
	// Settings are all settings, the best first. Those that break a limit come after the others, and those without a result last.
	Settings []*Setting `json:"settings"`
	Count    int        `json:"count"` // of all settings, if only the best ones are listed
	// Tradeoffs are the settings on the Pareto front of several goals.
	Tradeoffs []*Setting `json:"tradeoffs,omitempty"`
	Effects   []Effect   `json:"effects"`
	Unclear   []string   `json:"unclear,omitempty"` // the parameters of which too little is known
	Trials    int        `json:"trials"`
	Stopped   int        `json:"stopped"` // trials that were stopped early
	// Short says that all trials with a result were stopped early. Only then do their values count.
	Short bool `json:"short,omitempty"`
	// Moving says that the training had not ended, so that the order may change; empty if the curves were not read, or have levelled off.
	Moving string `json:"moving,omitempty"`
	// Names are the parameters in which settings differ, and Goals the metrics with a goal if there are several.
	Names []string           `json:"names"`
	Goals []sweeps.Objective `json:"-"`

	lead     string            // the first sentence
	remarks  []string          // the others
	common   int64             // the last step that all trials reached, if some were stopped early; else 0
	at       map[int64]float64 // values at this step, by trial, which count instead of the results
	compared []*Setting        // those with a result that keep the limits
	moving   []*Setting        // those that may overtake the best one, because the training had not ended
	labels   spec.Labels       // what the sentences call parameters and metrics
	noise    noise
	limits   string
	grid     bool // all settings are combined with the same others
}

// Conclude answers a sweep from its trials.
func Conclude(file *spec.Spec, rows []results.Row) *Conclusion {
	return ConcludeFor(results.Metric(file.Objective, rows), file, rows)
}

// ConcludeDataset is like [Conclude] for the trials of a dataset that match a filter expression. If some trials were stopped early,
// it reads their curves and computes the effects at the last step that all trials reached.
func ConcludeDataset(d *results.Dataset, where string) (*Conclusion, error) {
	s, err := d.Where(where)
	if err != nil {
		return nil, err
	}
	rows, err := s.Read()
	if err != nil {
		return nil, err
	}
	file := d.Source().File
	c := Conclude(file, rows)
	early := c.Early()
	if early == "" || !d.HasCurves() {
		return c, nil
	}
	values, err := s.NumbersByIndex(results.ViewName(early))
	if err != nil {
		return nil, err
	}
	c.Compare(file, rows, values)
	return c, nil
}

// ConcludeFor answers a sweep as if the metric were the objective. Without a goal for the metric there are only means.
func ConcludeFor(metric string, file *spec.Spec, rows []results.Row) *Conclusion {
	c := &Conclusion{Settings: []*Setting{}, Names: []string{}, Metric: metric, Trials: len(rows), limits: file.Limits.String(), grid: file.Method == spec.Grid, Effects: []Effect{}}
	c.Goal = results.GoalsOf(file)[c.Metric]
	if goals := file.Objectives(); len(goals) > 1 {
		c.Goals = goals
	}
	c.Short = true
	for i := range rows {
		if r := &rows[i]; r.Stopped() {
			c.Stopped++
			if _, ok := c.value(r); ok && (c.common == 0 || r.Reached < c.common) {
				c.common = r.Reached
			}
		} else if _, ok := c.value(&rows[i]); ok {
			c.Short = false
		}
	}
	c.Short = c.Short && c.Stopped > 0
	c.Settings = append(c.Settings, c.settings(rows)...)
	c.Names, c.Count = append(c.Names, varying(file, c.Settings)...), len(c.Settings)
	for _, s := range c.Settings[:min(len(c.Settings), mostListed)] {
		s.Name = c.name(s)
	}
	valued := withResult(c.Settings)
	if len(valued) == 0 {
		return c
	}
	c.noise = noiseOf(valued)
	c.compared = slices.DeleteFunc(slices.Clone(valued), func(s *Setting) bool { return s.Over > 0 })
	if c.Goal != "" {
		c.noise.compare(valued, c.Goal)
		c.tradeoffs()
		c.effects(file, valued)
	}
	c.say()
	return c
}

// say puts the answer into words.
func (c *Conclusion) say() {
	said := c.sentences()
	c.lead, c.remarks = said[0], said[1:]
	c.Moving = c.convergenceWarning()
	c.Answer = strings.TrimSpace(strings.Join(said, " ") + " " + c.Moving)
}

// withResult returns the settings of which a trial counts.
func withResult(list []*Setting) []*Setting {
	return slices.DeleteFunc(slices.Clone(list), func(s *Setting) bool { return s.Count == 0 })
}

// Standing says how the setting of a trial compares with the best one; empty if it has no result.
func (c *Conclusion) Standing(index int64) string {
	at := slices.IndexFunc(c.Settings, func(s *Setting) bool { return slices.Contains(s.Trials, index) })
	if at < 0 || c.Settings[at].Count == 0 || c.Goal == "" || len(c.Names) == 0 || len(c.Tradeoffs) > 0 {
		return ""
	}
	s, best := c.Settings[at], c.Settings[0]
	said := fmt.Sprintf("%s reaches %s %s (%s)", c.name(s), c.Metric, s.reached(), s.counted())
	switch {
	case s == best:
		return said + ", the best of all settings"
	case s.Over > 0:
		return said + ", and breaks a limit on results"
	case !isFinite(float64(s.BehindCI)):
		return said + fmt.Sprintf(", %s behind %s; one trial of each setting cannot show whether that is chance", results.FormatNumber(float64(s.Behind)), best.Name)
	case s.Rival:
		return said + fmt.Sprintf(", and may be as good as the best setting, %s", best.Name)
	default:
		return said + fmt.Sprintf(", %s worse than the best setting, %s", PlusMinus(float64(s.Behind), float64(s.BehindCI)), best.Name)
	}
}

// mostListed is how many settings a program gets.
const mostListed = 100

// maxCurves limits the number of curves that are read to compare trials at a common step.
const maxCurves = 4000

// Early returns the value of the objective with which all trials can be compared, if some were stopped early: acc.at(3), at the last step that all
// reached. It is empty if there is none, or if so many curves would take long to read.
func (c *Conclusion) Early() string {
	if c.common == 0 || c.Goal == "" || c.Trials > maxCurves {
		return ""
	}
	return fmt.Sprintf("%s.at(%d)", c.Metric, c.common)
}

// Common returns the last step that all trials reached, if some were stopped early.
func (c *Conclusion) Common() int64 { return c.common }

// Compare computes the effects anew, from the values of [Conclusion.Early] by trial. Otherwise only the trials that a search liked would say
// what it did not like.
func (c *Conclusion) Compare(file *spec.Spec, rows []results.Row, values map[int64]float64) {
	early := &Conclusion{Metric: c.Metric, Goal: c.Goal, Names: c.Names, Short: true, at: values}
	valued := withResult(early.settings(rows))
	if len(valued) == 0 {
		return
	}
	early.noise = noiseOf(valued)
	early.effects(file, valued)
	for i := range early.Effects {
		if e := &early.Effects[i]; e.Sentence != "" {
			e.Step = c.common
			e.Sentence = c.told(e)
		}
	}
	c.Effects, c.Unclear = early.Effects, early.Unclear
}

// Listed returns the answer with only the best settings, for programs.
func (c *Conclusion) Listed() *Conclusion {
	short := *c
	short.Settings, short.Tradeoffs = c.Settings[:min(len(c.Settings), mostListed)], c.Tradeoffs[:min(len(c.Tradeoffs), mostListed)]
	short.compared = nil
	return &short
}

// value returns the trial's result: the best value of a metric with a goal, the last value of another one.
func (c *Conclusion) value(r *results.Row) (float64, bool) {
	if c.at != nil {
		_, ok := r.Result(c.Metric)
		v, has := c.at[r.Index]
		return v, ok && has && isFinite(v)
	}
	if c.Goal != "" {
		return r.Result(c.Metric)
	}
	v, has := r.Metrics[c.Metric]
	return v, has && isFinite(v) && r.State == sweeps.TrialFinished
}

// varying returns the parameters in which settings differ, in the order of the file, without derived ones.
func varying(file *spec.Spec, list []*Setting) []string {
	order := map[string]int{}
	for i, p := range file.Space.Parameters() {
		if order[p.Name] = i; p.Distribution == spec.Derived {
			order[p.Name] = -1
		}
	}
	all := results.ParamNames(len(list), func(i int) sweeps.Params { return list[i].Params })
	found := slices.DeleteFunc(all, func(name string) bool {
		first, _ := list[0].Params.Get(name)
		return order[name] < 0 || !slices.ContainsFunc(list, func(s *Setting) bool {
			v, _ := s.Params.Get(name)
			return results.CompareValues(v, first) != 0
		})
	})
	slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(order[a], order[b]) })
	return found
}

// tradeoffs finds the settings on the Pareto front, in the order of the first goal.
func (c *Conclusion) tradeoffs() {
	if len(c.Goals) == 0 {
		return
	}
	costs := make([][]float64, len(c.compared))
	for i, s := range c.compared {
		for _, goal := range c.Goals {
			v, has := s.Goals[goal.Name]
			if !has {
				v = NullFloat(math.NaN())
			}
			costs[i] = append(costs[i], goal.Goal.Cost(float64(v)))
		}
	}
	for _, front := range sweeps.Fronts(costs, 1) {
		for _, i := range front {
			c.Tradeoffs = append(c.Tradeoffs, c.compared[i])
		}
	}
}

// name names a setting by the parameters in which settings differ.
func (c *Conclusion) name(s *Setting) string {
	var parts []string
	for _, name := range c.Names {
		if v, _ := s.Params.Get(name); v == nil {
			parts = append(parts, "no "+c.called(name))
		} else {
			parts = append(parts, c.called(name)+" "+brief(v))
		}
	}
	return strings.Join(parts, ", ")
}

// sentences are the answer.
func (c *Conclusion) sentences() (said []string) {
	say := func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }
	best := c.Settings[0]
	metric := c.called(c.Metric)
	reached := fmt.Sprintf("%s %s (%s)", metric, best.reached(), best.counted())
	extreme := "lowest"
	if c.Goal == sweeps.Maximize {
		extreme = "highest"
	}
	switch {
	case c.Goal == "":
		say("The sweep file does not say whether large or small values of %s are good.", metric)
	case len(c.Names) == 0:
		say("The trials reach %s.", reached)
	case len(c.compared) == 0:
		say("No setting keeps the limits on results. The nearest is %s, which reaches %s.", best.Name, reached)
	case len(c.Tradeoffs) > 0:
		say("%s", c.traded())
	case len(c.compared) > 1 && c.compared[0].Mean == c.compared[len(c.compared)-1].Mean:
		say("No setting is the best: all %d have the same %s, %s.", len(c.compared), metric, results.FormatNumber(float64(best.Mean)))
	case c.limits != "":
		say("Best is %s, with the %s %s among the settings that keep the limits on results: %s.", best.Name, extreme, reached, c.limits)
		said = append(said, c.rivals()...)
	default:
		say("Best is %s, with the %s %s.", best.Name, extreme, reached)
		said = append(said, c.rivals()...)
	}
	switch {
	case c.Short:
		say("All trials were stopped early: their values are from shorter trainings.")
	case c.Stopped == 1:
		say("1 of %d trials was stopped early, and does not count.", c.Trials)
	case c.Stopped > 1:
		say("%d of %d trials were stopped early, and do not count.", c.Stopped, c.Trials)
	}
	return said
}

// rivals says which settings may be as good as the best one.
func (c *Conclusion) rivals() (said []string) {
	best := c.compared[0]
	if best.Diverged+best.Failed > 0 {
		if i := slices.IndexFunc(c.compared, func(s *Setting) bool { return s.Diverged+s.Failed == 0 }); i > 0 {
			said = append(said, fmt.Sprintf("The best setting of which no trial diverged or failed is %s.", c.name(c.compared[i])))
		}
	}
	others := c.compared[1:]
	var rivals []*Setting
	for _, s := range others {
		if s.Rival {
			rivals = append(rivals, s)
		}
	}
	switch {
	case len(others) == 0:
		return said
	case !(c.noise.freedom > 0):
		return append(said, "One trial of each setting cannot show whether the differences are chance.")
	case len(rivals) == 0 && len(others) == len(c.Settings)-1:
		return append(said, "All other settings are worse by more than chance explains.")
	case len(rivals) == 0:
		return append(said, "All other settings with a result are worse by more than chance explains.")
	case len(rivals) == 1:
		return append(said, fmt.Sprintf("The difference from %s may be chance.", rivals[0].Name))
	default:
		return append(said, fmt.Sprintf("The differences from %d of %d others may be chance. The next best is %s.", len(rivals), len(others), rivals[0].Name))
	}
}

// reached formats the mean, with its interval if that is known.
func (s *Setting) reached() string {
	if s.CI > 0 {
		return Means([]*Setting{s})[0]
	}
	return results.FormatNumber(float64(s.Mean))
}

// counted says which trials the mean of a setting has.
func (s *Setting) counted() string {
	said := "mean of " + s.Of() + " trials"
	if len(s.Trials) == 1 {
		said = "one trial"
	}
	if isFinite(float64(s.CI)) && s.CI > 0 {
		said += " and its 95 % confidence interval"
	}
	if lost := s.Lost(); lost != "" {
		said += "; " + lost
	}
	return said
}

// Of says how many of the setting's trials count: "3", or "2 of 4".
func (s *Setting) Of() string {
	if s.Count < len(s.Trials) {
		return fmt.Sprintf("%d of %d", s.Count, len(s.Trials))
	}
	return strconv.Itoa(s.Count)
}

// Lost says why trials of a setting do not count: "1 diverged, 1 stopped early". It is empty if none did.
func (s *Setting) Lost() string {
	var said []string
	for _, c := range []struct {
		n    int
		what string
	}{{s.Diverged, "diverged"}, {s.Failed, "failed"}, {s.Stopped, "stopped early"}} {
		if c.n > 0 {
			said = append(said, fmt.Sprintf("%d %s", c.n, c.what))
		}
	}
	return strings.Join(said, ", ")
}

// mostTraded is how many trade-offs a sentence has.
const mostTraded = 7

// traded names the best trade-offs with all their goals; of many, some that are spread evenly.
func (c *Conclusion) traded() string {
	var goals, each []string
	for _, goal := range c.Goals {
		goals = append(goals, c.called(goal.Name))
	}
	n := min(len(c.Tradeoffs), mostTraded)
	for i := range n {
		s := c.Tradeoffs[i*(len(c.Tradeoffs)-1)/max(n-1, 1)]
		var values []string
		for j, goal := range c.Goals {
			values = append(values, goals[j]+" "+results.FormatNumber(float64(s.Goals[goal.Name])))
		}
		if lost := s.Lost(); lost != "" {
			values = append(values, lost)
		}
		each = append(each, fmt.Sprintf("%s (%s)", s.Name, strings.Join(values, ", ")))
	}
	if len(c.Tradeoffs) == 1 {
		return fmt.Sprintf("Best in %s is %s.", strings.Join(goals, " and "), each[0])
	}
	some := ""
	if n < len(c.Tradeoffs) {
		some = fmt.Sprintf(", %d of %d", n, len(c.Tradeoffs))
	}
	return fmt.Sprintf("Best trade-offs between %s%s: %s.", strings.Join(goals, " and "), some, strings.Join(each, "; "))
}

// PlusMinus formats a difference with half of its interval for a sentence: 0.065 ± 0.003. The interval has one digit, or two if the first is 1.
// It is left out if it is unknown, or 0 but for rounding errors.
func PlusMinus(v, half float64) string {
	if !(half > 1e-9*math.Abs(v)) || !isFinite(half) {
		return results.FormatNumber(v)
	}
	places := -int(math.Floor(math.Log10(half)))
	if half*math.Pow10(places) < 1.95 {
		places++
	}
	places = min(max(places, 0), 12)
	return strconv.FormatFloat(v, 'f', places, 64) + " ± " + strconv.FormatFloat(half, 'f', places, 64)
}

// Means formats the means of a column of settings alike, with their intervals.
func Means(list []*Setting) []string {
	means, around := make([]float64, len(list)), make([]float64, len(list))
	for i, s := range list {
		means[i], around[i] = float64(s.Mean), float64(s.CI)
	}
	return results.FormatMeans(means, around)
}
