package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Conclusion is the summary of a sweep: the best configuration, those that are not significantly worse, the effect of each parameter, and
// the trials that are excluded. Every view shows it, and computes no means of its own.
type Conclusion struct {
	Answer string   `json:"answer"`          // the summary as text, including the notes; empty before there is a result
	Notes  []string `json:"notes,omitempty"` // the caveats at the end of Answer
	// OwnNotes are the notes that do not come from a part, for views that show each part with its notes. Only set if there are parts.
	OwnNotes []string    `json:"own_notes,omitempty"`
	Metric   string      `json:"metric"`
	Goal     sweeps.Goal `json:"goal,omitempty"`
	// Rule names the value of a trial's curve that counts: "best value", "last value", "mean of all values" or "mean of the last 5 values".
	Rule string `json:"rule,omitempty"`
	// Settings has all configurations, the best first. Those that violate a metric constraint follow the others, and those without a
	// result come last. With separate parameters, it has the configurations of each part in turn.
	Settings []*Setting `json:"settings"`
	Count    int        `json:"count"` // of all configurations, including those that are not listed
	// Tradeoffs is the Pareto front of a multi-objective sweep.
	Tradeoffs []*Setting `json:"tradeoffs,omitempty"`
	Effects   []Effect   `json:"effects"`
	Unclear   []string   `json:"unclear,omitempty"` // the parameters about which the trials show nothing
	Trials    int        `json:"trials"`
	Stopped   int        `json:"stopped"` // trials that were stopped early
	// Saved is what early stopping saved. Misleading warns that early ranks do not predict final ranks.
	Saved      *Saving `json:"saved,omitempty"`
	Misleading string  `json:"misleading,omitempty"`
	// Baseline is nil if no trial has run one. With separate parameters, each part has its own.
	Baseline *Baseline `json:"baseline,omitempty"`
	// Others are the winner's other metrics, the most relevant first; see [Conclusion.AddOthers]. With parts, each has its own.
	Others []OtherMetric `json:"others,omitempty"`
	// Short is true if all trials with a result were stopped early. Only then do their values count.
	Short bool `json:"short,omitempty"`
	// Adaptive is true if a search chose the configurations from earlier results.
	Adaptive bool `json:"adaptive,omitempty"`
	// IdenticalSeeds is true if all seeds gave the same result. The intervals then reflect only rounding.
	IdenticalSeeds bool `json:"identical_seeds,omitempty"`
	// Moving warns that training has not converged, so that the ranking may change; empty if the curves were not read, or are flat.
	Moving string `json:"moving,omitempty"`
	// Settle is nil unless the sweep has added seeds to settle its best configuration.
	Settle *Settlement `json:"settle,omitempty"`
	// Check and MaxSettleTrials describe the dashboard's buttons. Only it sets them; see the methods of [Ranking].
	Check           *Check `json:"check,omitempty"`
	MaxSettleTrials int64  `json:"max_settle_trials,omitempty"`
	// Names are the parameters in which configurations differ, and Averaged those that are averaged over, other than the seed.
	Names    []string `json:"names"`
	Averaged []string `json:"averaged,omitempty"`
	// Parts has a summary for each value of the separate parameters, such as each dataset. In a part, Label names the value,
	// "dataset=mnist", and For has the released form, "dataset mnist".
	Parts []*Conclusion `json:"parts,omitempty"`
	For   string        `json:"for,omitempty"`
	Label string        `json:"label,omitempty"`
	// Table has the best configuration of each part, and the differences between compared values. It is nil without parts, without a
	// goal, and with several objectives.
	Table *PartsTable        `json:"table,omitempty"`
	Goals []sweeps.Objective `json:"-"` // the objectives, if there are several

	file         *spec.Spec
	rows         []results.Row
	roles        roles
	race         *race             // nil unless settling has added trials
	overtaken    bool              // a later extension has beaten the winner of the race
	ignoredSeeds bool              // added seeds only copied the results of folds
	tuned        tuned             // of a part
	reported     reported          // of a part
	lead         string            // the first sentence
	remarks      []string          // the sentences between the first and the notes
	ahead        int               // stopped trials that count, because they had already beaten the complete ones
	common       int64             // the last step that all trials reached, if some were stopped early; else 0
	at           map[int64]float64 // values at this step, by trial, which count instead of the results
	budget       float64           // the largest budget with a result in a multi-fidelity search
	compared     []*Setting        // those with a result that meet the metric constraints
	moving       []*Setting        // those that may overtake the best one with more training
	labels       spec.Labels       // what the sentences call parameters and metrics
	noise        *noise            // nil without a result, and if there are parts
	limits       string
	grid         bool
	unseeded     bool // no trial has a seed
	peaks        bool // the best value of some trial is not its last value
	crash        *results.Row
	atEdge       []edge
	grouping     string // for groups: the note on the configurations that they were compared on
	matched      bool   // for groups: configurations that some groups lack were left out
}

// Conclude summarizes a sweep from its trials.
func Conclude(file *spec.Spec, rows []results.Row) *Conclusion {
	return ConcludeFor(rankedMetric(file, rows), file, rows)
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
	c := Conclude(d.Source().File, rows)
	if !d.HasCurves() {
		return c, nil
	}
	err = c.AddOthers(func(trials []int64, visit func(int64, sweeps.Point)) error {
		for _, index := range trials {
			if err := d.Source().Points(index, sweeps.AtSelectedStep, func(p sweeps.Point) bool { visit(index, p); return true }); err != nil {
				return err
			}
		}
		return nil
	})
	early := c.Early()
	if err != nil || early == "" {
		return c, err
	}
	values, err := s.NumbersByIndex(results.ViewName(early))
	if err != nil {
		return nil, err
	}
	c.Compare(values)
	return c, nil
}

// ConcludeFor summarizes a sweep as if the metric were the objective. Without a goal for the metric, there are only means.
// The parameters in tuned are treated as tuned, regardless of their roles.
func ConcludeFor(metric string, file *spec.Spec, rows []results.Row, tuned ...string) *Conclusion {
	return conclude(metric, file, rows, rolesOf(file, rows, tuned...), "")
}

// conclude summarizes a sweep, or the part of it with the given name.
func conclude(metric string, file *spec.Spec, rows []results.Row, r roles, part string) *Conclusion {
	c := newConclusion(metric, file, rows, r, part)
	c.Saved = c.estimateSaving()
	if parts := r.split(rows); parts != nil {
		c.concludeParts(parts)
		return c
	}
	valued := c.rankConfigurations()
	c.Names, c.Count = append(c.Names, c.varying()...), len(c.Settings)
	for _, s := range c.Settings[:min(len(c.Settings), mostListed)] {
		c.setNames(s)
	}
	c.Baseline = c.findBaseline()
	if len(valued) == 0 {
		return c
	}
	if c.Goal != "" {
		c.compareBaseline()
		c.checkBudgetRanks()
		if !file.Adjusts() { // the values of the last round do not explain a member's result
			c.effects(valued[0])
		}
		c.adoptRace()
		c.addOtherTrials()
		for _, s := range c.Settings { // those outside the race are not compared
			s.Undecided = s.Undecided && s.Rival
		}
		if c.crash = c.bestCrash(rows); !file.Adjusts() {
			c.atEdge = c.findEdges()
		}
	}
	c.say()
	return c
}

func newConclusion(metric string, file *spec.Spec, rows []results.Row, r roles, part string) *Conclusion {
	c := &Conclusion{
		Settings: []*Setting{}, Names: []string{}, Effects: []Effect{}, Metric: metric, Goal: results.GoalsOf(file)[metric], Trials: len(rows),
		Adaptive: file.Method.Searches(), Averaged: r.ofRole(spec.Average), For: part,
		file: file, rows: rows, roles: r, limits: file.Limits.String(), grid: file.Method == spec.Grid,
	}
	if part != "" && len(rows) > 0 {
		c.Label = c.describe(rows[0].Params, c.Separate())
	}
	if goals := file.Objectives(); len(goals) > 1 {
		c.Goals = goals
	}
	if c.Goal != "" {
		c.Rule = RuleOf(file, metric)
	}
	c.unseeded = !slices.ContainsFunc(rows, func(r results.Row) bool { _, has := r.Params[results.SeedParam]; return has })
	c.countTrials()
	return c
}

// rankConfigurations ranks the configurations of one part, and returns those with a result. If settling has added seeds, adoptRace
// completes the ranking.
func (c *Conclusion) rankConfigurations() (valued []*Setting) {
	c.Settings = append(c.Settings, c.candidates(c.findRace(c.roles.latest(c.rows)))...)
	if valued = withResult(c.Settings); len(valued) == 0 {
		return nil
	}
	c.IdenticalSeeds = c.noise.identical()
	c.compared = slices.DeleteFunc(slices.Clone(valued), func(s *Setting) bool { return s.Over > 0 })
	if c.Goal != "" {
		compare(valued, c.Goal, len(valued)-1, count(c.Settings, (*Setting).pruned))
		c.tradeoffs()
	}
	return valued
}

// countTrials counts the trials that were stopped early, and finds how far the trials trained.
func (c *Conclusion) countTrials() {
	complete := false
	for i := range c.rows {
		r := &c.rows[i]
		_, ok := c.value(r)
		switch {
		case r.Stopped():
			if c.Stopped++; ok && (c.common == 0 || r.Reached < c.common) {
				c.common = r.Reached
			}
		case ok:
			complete, c.budget = true, max(c.budget, c.roles.budget(r))
		}
	}
	c.Short = !complete && c.Stopped > 0
}

// Unpromoted reports whether a multi-fidelity search gave the trial a smaller budget than its best trials. Its value is in no mean.
func (c *Conclusion) Unpromoted(r *results.Row) bool { return c.roles.budget(r) < c.budget }

// Separate returns the parameters whose values each have their own ranking: the separate and the compared ones.
func (c *Conclusion) Separate() []string { return c.roles.ofRole(spec.Separate, spec.Compared) }

// Compared returns the parameters whose values are compared after each was tuned.
func (c *Conclusion) Compared() []string { return c.roles.ofRole(spec.Compared) }

// withResult returns the configurations that have a mean.
func withResult(list []*Setting) []*Setting {
	return slices.DeleteFunc(slices.Clone(list), func(s *Setting) bool { return s.Count == 0 })
}

// mostListed limits the configurations in JSON output.
const mostListed = 100

// maxCurves limits the number of curves that are read to compare trials at a common step.
const maxCurves = 4000

// Early returns the value by which all trials can be compared if some were stopped early: acc.at(3), for the last step that all reached.
// It is empty if there is none, if nothing needs it, or if so many curves would take long to read.
func (c *Conclusion) Early() string {
	if c.common == 0 || c.Goal == "" || c.Adaptive && c.file.EarlyStop == nil || c.Trials > maxCurves {
		return ""
	}
	return fmt.Sprintf("%s.at(%d)", c.Metric, c.common)
}

// Common returns the last step that all trials reached, if some were stopped early.
func (c *Conclusion) Common() int64 { return c.common }

// Compare estimates the effects again, from the values of [Conclusion.Early] by trial. The complete trials alone would not show why
// the others were stopped. It also checks whether these values predict the final ranks.
func (c *Conclusion) Compare(values map[int64]float64) {
	if c.checkStoppedRanks(values); c.Adaptive {
		return
	}
	for _, part := range c.Each() {
		early := &Conclusion{Metric: c.Metric, Goal: c.Goal, Names: part.Names, Short: true, at: values, file: c.file, roles: part.roles, grid: c.grid}
		if early.Settings = early.settings(part.rows); early.noise == nil {
			continue
		}
		early.effects(part.Settings[0])
		part.Effects, part.Unclear = append([]Effect{}, early.Effects...), early.Unclear
		for i := range part.Effects {
			if e := &part.Effects[i]; e.Sentence != "" {
				e.Step = c.common
				e.Sentence = part.told(e)
			}
		}
	}
	c.collectEffects()
}

// Listed returns the summary with only the best configurations, for JSON output.
func (c *Conclusion) Listed() *Conclusion {
	short := *c
	short.Settings, short.Tradeoffs = c.Settings[:min(len(c.Settings), mostListed)], c.Tradeoffs[:min(len(c.Tradeoffs), mostListed)]
	short.compared, short.rows, short.Parts = nil, nil, nil
	for _, part := range c.Parts[:min(len(c.Parts), mostListed)] {
		short.Parts = append(short.Parts, part.Listed())
	}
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

// varying returns the parameters in which configurations differ, in the order of the file, without derived ones and the budget.
func (c *Conclusion) varying() []string {
	file, list := c.file, c.Settings
	order := map[string]int{}
	for i, p := range file.Space.Parameters() {
		if order[p.Name] = i; p.Distribution == spec.Derived || slices.Contains(c.roles.progress, p.Name) {
			order[p.Name] = -1
		}
	}
	all := results.ParamNames(len(list), func(i int) sweeps.Params { return list[i].Params })
	found := slices.DeleteFunc(all, func(name string) bool {
		first, _ := list[0].Params.Get(name)
		return order[name] < 0 || !slices.ContainsFunc(list, func(s *Setting) bool {
			v, _ := s.Params.Get(name)
			isOutputPath := c.roles.configurations.IsOutputPath
			return results.CompareValues(v, first) != 0 && !isOutputPath(name, v) && !isOutputPath(name, first)
		})
	})
	slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(order[a], order[b]) })
	return found
}

// tradeoffs finds the configurations on the Pareto front, in the order of the first goal.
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
	// A mean of surviving seeds may be on the front, but cannot remove a complete configuration from it. Those are ranked first.
	complete := count(c.compared, func(s *Setting) bool { return !s.survivors })
	front := slices.Concat(sweeps.Fronts(costs, 1)...)
	if complete < len(costs) {
		front = append(slices.Concat(sweeps.Fronts(costs[:complete], 1)...), slices.DeleteFunc(front, func(i int) bool { return i < complete })...)
		slices.SortStableFunc(front, func(a, b int) int { return cmp.Compare(costs[a][0], costs[b][0]) })
	}
	for _, i := range front {
		c.Tradeoffs = append(c.Tradeoffs, c.compared[i])
	}
}
