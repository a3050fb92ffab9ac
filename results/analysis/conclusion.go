package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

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
	// Score is that of the best feasible configuration. With parts, each has its own.
	Score *Score `json:"score,omitempty"`
	// Configurations has all configurations, the best first. Those that violate a metric constraint follow the others, and those without a
	// result come last. With separate parameters, it has the configurations of each part in turn.
	Configurations []*Configuration `json:"settings"`
	Count          int              `json:"count"` // of all configurations, including those that are not listed
	// ParetoFront is the Pareto front of a multi-objective sweep.
	ParetoFront []*Configuration `json:"tradeoffs,omitempty"`
	Effects     []Effect         `json:"effects"`
	// A parameter without an effect sentence is in NoEffectParams if the trials exclude a meaningful effect, and otherwise in UnclearParams.
	// EffectNotes has the sentences about both, in JSON output only.
	UnclearParams  []string `json:"unclear,omitempty"`
	NoEffectParams []string `json:"no_effect,omitempty"`
	EffectNotes    []string `json:"effect_notes,omitempty"`
	Trials         int      `json:"trials"`
	StoppedEarly   int      `json:"stopped"` // trials that were stopped early
	// Savings is what early stopping saved. EarlyRankWarning warns that early ranks do not predict final ranks.
	Savings          *ComputeSavings `json:"saved,omitempty"`
	EarlyRankWarning string          `json:"misleading,omitempty"`
	// Baseline is nil if no trial has run one. With separate parameters, each part has its own.
	Baseline *Baseline `json:"baseline,omitempty"`
	// OtherMetrics are the winner's other metrics, the most relevant first; see [Conclusion.AddOtherMetrics]. With parts, each has its own.
	OtherMetrics []OtherMetric `json:"others,omitempty"`
	// AllStoppedEarly is true if all trials with a result were stopped early. Only then do their values count.
	AllStoppedEarly bool `json:"short,omitempty"`
	// AllTied is true if no configuration is the best, because all feasible ones have the same result.
	AllTied bool `json:"tied,omitempty"`
	// Adaptive is true if a search chose the configurations from earlier results.
	Adaptive bool `json:"adaptive,omitempty"`
	// IdenticalSeeds is true if all seeds gave the same result. The intervals then reflect only rounding.
	IdenticalSeeds bool `json:"identical_seeds,omitempty"`
	// ConvergenceWarning warns that training has not converged, so that the ranking may change; empty if the curves were not read, or are flat.
	ConvergenceWarning string `json:"moving,omitempty"`
	// Settle is nil unless the sweep has added seeds to settle its best configuration.
	Settle *Settlement `json:"settle,omitempty"`
	// Check and MaxSettleTrials describe the dashboard's buttons. CardLines are the [Conclusion.Lines], and CardNotes the
	// [Conclusion.MainNotes]. Only the dashboard's server sets them.
	CardLines       []Line     `json:"lines,omitempty"`
	CardNotes       []string   `json:"card_notes,omitempty"`
	Check           *SeedCheck `json:"check,omitempty"`
	MaxSettleTrials int64      `json:"max_settle_trials,omitempty"`
	// VaryingParams are the parameters in which configurations differ, and AveragedParams those that are averaged over, other than the seed.
	VaryingParams  []string `json:"names"`
	AveragedParams []string `json:"averaged,omitempty"`
	// Parts has a summary for each value of the separate parameters, such as each dataset. In a part, Label names the value,
	// "dataset=mnist", and PartName has the released form, "dataset mnist".
	Parts    []*Conclusion `json:"parts,omitempty"`
	PartName string        `json:"for,omitempty"`
	Label    string        `json:"label,omitempty"`
	// Table has the best configuration of each part, and the differences between compared values. It is nil without parts, without a
	// goal, and with several objectives.
	Table *PartsTable        `json:"table,omitempty"`
	Goals []sweeps.Objective `json:"-"` // the objectives, if there are several
	// Catalog tells scores from settings. Set it before [Conclusion.AddOtherMetrics]; without it, all numbers count as scores.
	Catalog sweeps.MetricCatalog `json:"-"`
	// Importances returns the importances for Metric. The first call fits the model, and copies of the summary share it.
	Importances func() Importances `json:"-"`

	ranking             partRanking // what the summary describes, in the units of the trials
	namer               namer
	file                *spec.Spec
	rows                []results.Row
	roles               roles
	tunedResult         tunedResult      // of a part
	winnerMetrics       winnerMetrics    // of a part
	leadSentence        string           // the first sentence
	shortLead           string           // the same without configurations; may be empty
	remarks             []string         // the sentences between the first and the notes
	lastValueNotes      []string         // those of Notes that rank by last values
	feasible            []*Configuration // the feasible configurations of the ranking, in the units of the labels
	mayOvertake         []*Configuration // those that may overtake the best one with more training
	constraints         string           // the metric constraints
	isGrid              bool
	unseeded            bool          // no trial has a seed
	bestDiffersFromLast bool          // the best value of some trial is not its last value
	unfinishedLeaders   []results.Row // failed and cancelled trials that were ahead of the winner
	rangeEdges          []rangeEdge
	groupingNote        string // for groups: the note on the configurations that they were compared on
	omitsUnmatched      bool   // for groups: configurations that some groups lack were left out
}

// Conclude summarizes a sweep from its trials.
func Conclude(file *spec.Spec, rows []results.Row) *Conclusion {
	return ConcludeSweep("", file, rows)
}

// ConcludeSweep is like [Conclude], for a summary whose notes are shown. Their commands need the name of the sweep.
func ConcludeSweep(name string, file *spec.Spec, rows []results.Row) *Conclusion {
	c := newConclusion(rank(RankedMetric(file, rows), file, rows, rolesOf(file, rows)), newNamer(file, rows))
	c.namer.sweep = name
	c.conclude()
	return c
}

// DescribeFinerStates is [results.DescribeFinerStates] for the trials of a conclusion, which may be nil.
func (c *Conclusion) DescribeFinerStates(state sweeps.TrialState) string {
	if c == nil {
		return ""
	}
	return results.DescribeFinerStates(c.rows, state, c.file)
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
	c := ConcludeSweep(d.Source().Name, d.Source().File, rows)
	if !d.HasCurves() {
		return c, nil
	}
	c.Catalog = d.Source().Catalog
	err = c.AddOtherMetrics(func(trials []int64, visit func(int64, sweeps.Point)) error {
		for _, index := range trials {
			if err := d.Source().Points(index, sweeps.AtSelectedStep, func(p sweeps.Point) bool { visit(index, p); return true }); err != nil {
				return err
			}
		}
		return nil
	})
	early := c.CommonStepColumn()
	if err != nil || early == "" {
		return c, err
	}
	values, err := s.NumbersByIndex(results.ViewName(early))
	if err != nil {
		return nil, err
	}
	c.CompareAtCommonStep(values)
	return c, nil
}

// ConcludeFor summarizes a sweep as if the metric were the objective. Without a goal for the metric, there are only means.
// The parameters in tuned are treated as tuned, regardless of their roles.
func ConcludeFor(metric string, file *spec.Spec, rows []results.Row, tuned ...string) *Conclusion {
	c := newConclusion(rank(metric, file, rows, rolesOf(file, rows, tuned...)), newNamer(file, rows))
	c.conclude()
	return c
}

// newConclusion returns a summary with the fields that the ranking and the sweep file give.
func newConclusion(p *partRanking, n namer) *Conclusion {
	file := p.file
	c := &Conclusion{
		Metric: p.metric, Goal: p.goal, Goals: p.objectives, AveragedParams: p.averagedParams, Adaptive: file.Method.IsAdaptive(),
		Configurations: append([]*Configuration{}, p.configurations...), ParetoFront: p.front, VaryingParams: []string{}, Effects: []Effect{},
		Trials: len(p.rows), StoppedEarly: p.stoppedCount, AllStoppedEarly: p.allStopped, IdenticalSeeds: p.noise.hasIdenticalSeeds(),
		ranking: *p, namer: n, file: file, rows: p.rows, roles: p.roles, feasible: p.feasible, bestDiffersFromLast: p.bestDiffersFromLast,
		constraints: file.MetricConstraints.String(), isGrid: file.Method == spec.Grid,
		Importances: sync.OnceValue(func() Importances { return ImportancesFor(p.metric, file, p.rows) }),
	}
	if c.Goal != "" {
		c.Rule = ResultRuleName(file, c.Metric)
	}
	c.unseeded = !slices.ContainsFunc(c.rows, func(r results.Row) bool { _, has := r.Params[results.SeedParam]; return has })
	return c
}

// conclude adds the names, the effects and the text to a new summary.
func (c *Conclusion) conclude() {
	c.Savings = c.estimateSavings()
	if c.ranking.parts != nil {
		c.concludeParts()
		return
	}
	// The race repeats only the leaders, which would distort the effects. So they come from the configurations before it.
	final := c.Configurations
	adoptedRace := c.ranking.beforeRace != nil
	if adoptedRace {
		c.Configurations = c.ranking.beforeRace
	}
	c.VaryingParams = append(c.VaryingParams, c.findVaryingParams()...)
	c.Count = len(c.Configurations)
	c.nameListedConfigurations()
	c.Baseline = c.markBaseline()
	valued := withResult(c.Configurations)
	if len(valued) == 0 {
		return
	}
	if c.Goal != "" {
		isPopulation := c.file.ChangesParametersDuringTraining() // the values of the last round do not explain a member's result
		c.setEarlyRankWarningFromBudgets()
		if !isPopulation {
			c.estimateEffects(valued[0])
		}
		if adoptedRace {
			c.Configurations = final
			c.nameListedConfigurations()
			c.Baseline = c.markBaseline()
		}
		c.setGainOverBaseline()
		if len(c.feasible) > 0 && len(c.ParetoFront) == 0 {
			c.unfinishedLeaders = c.findUnfinishedLeaders(c.feasible[0])
		}
		if !isPopulation {
			c.rangeEdges = c.findRangeEdges()
		}
	}
	c.composeText()
}

// nameListedConfigurations names the configurations that JSON output lists.
func (c *Conclusion) nameListedConfigurations() {
	for _, s := range c.Configurations[:min(len(c.Configurations), maxListed)] {
		c.setNames(s)
	}
}

// Ranking returns the ranking that the summary describes.
func (c *Conclusion) Ranking() Ranking { return Ranking{&c.ranking} }

// IsUnpromoted reports whether a multi-fidelity search gave the trial a smaller budget than its best trials. Its value is in no mean.
func (c *Conclusion) IsUnpromoted(r *results.Row) bool { return c.ranking.isUnpromoted(r) }

// PartParams returns the parameters whose values each have their own ranking: the separate and the compared ones.
func (c *Conclusion) PartParams() []string { return c.roles.partParamNames() }

// ComparedParams returns the parameters whose values are compared after each was tuned.
func (c *Conclusion) ComparedParams() []string { return c.roles.comparedParamNames() }

// maxListed limits the configurations in JSON output.
const maxListed = 100

// maxCurves limits the number of curves that are read to compare trials at a common step.
const maxCurves = 4000

// CommonStepColumn returns the value by which all trials can be compared if some were stopped early: acc.at(3), for the last step that all reached.
// It is empty if there is none, if nothing needs it, or if so many curves would take long to read.
func (c *Conclusion) CommonStepColumn() string {
	searchesWithoutPruner := c.Adaptive && c.file.EarlyTerminate == nil
	if c.ranking.commonStep == 0 || c.Goal == "" || searchesWithoutPruner || c.Trials > maxCurves {
		return ""
	}
	return fmt.Sprintf("%s.at(%d)", c.Metric, c.ranking.commonStep)
}

// CommonStep returns the last step that all trials reached, if some were stopped early.
func (c *Conclusion) CommonStep() int64 { return c.ranking.commonStep }

// CompareAtCommonStep estimates the effects again, from the values of [Conclusion.CommonStepColumn] by trial. The complete trials alone would not show why
// the others were stopped. It also checks whether these values predict the final ranks.
func (c *Conclusion) CompareAtCommonStep(values map[int64]float64) {
	c.setEarlyRankWarningFromStep(values)
	if c.Adaptive {
		return
	}
	for _, part := range c.PartsOrSelf() {
		atStep := part.ranking.rerankAtStep(values)
		if atStep.noise == nil {
			continue
		}
		early := &Conclusion{
			Metric: c.Metric, Goal: c.Goal, VaryingParams: part.VaryingParams, Configurations: atStep.configurations, AllStoppedEarly: true,
			ranking: *atStep, namer: c.namer, file: c.file, roles: part.roles, isGrid: c.isGrid, bestDiffersFromLast: atStep.bestDiffersFromLast,
		}
		early.estimateEffects(part.Configurations[0])
		part.Effects = append([]Effect{}, early.Effects...)
		part.UnclearParams, part.NoEffectParams = early.UnclearParams, early.NoEffectParams
		for i := range part.Effects {
			if e := &part.Effects[i]; e.Sentence != "" || slices.Contains(part.NoEffectParams, e.Parameter) {
				e.Step = c.ranking.commonStep
				e.Sentence = part.effectSentence(e)
			}
		}
	}
	c.mergeEffectsOfParts()
}

// TruncateForJSON returns the summary with only the best configurations, for JSON output. Its ranking is empty.
func (c *Conclusion) TruncateForJSON() *Conclusion {
	short := *c
	short.EffectNotes = c.effectNotes()
	short.Configurations, short.ParetoFront = c.Configurations[:min(len(c.Configurations), maxListed)], c.ParetoFront[:min(len(c.ParetoFront), maxListed)]
	short.feasible = nil
	short.rows = nil
	short.Importances = func() Importances { return Importances{} }
	short.Parts = nil
	// The result may be cached, so its ranking must not hold on to all trials either.
	p := &short.ranking
	p.rows, p.parts = nil, nil
	p.configurations = nil
	p.feasible = nil
	p.front = nil
	p.beforeRace = nil
	for _, part := range c.Parts[:min(len(c.Parts), maxListed)] {
		short.Parts = append(short.Parts, part.TruncateForJSON())
	}
	return &short
}

// findVaryingParams returns the parameters in which configurations differ, in the order of the file, without derived ones and the budget.
func (c *Conclusion) findVaryingParams() []string {
	file, list := c.file, c.Configurations
	order := map[string]int{} // the position in the file; -1 to omit the parameter
	for i, p := range file.Space.Parameters() {
		order[p.Name] = i
		if p.Distribution == spec.Derived || slices.Contains(c.roles.budgetParams, p.Name) {
			order[p.Name] = -1
		}
	}
	all := results.ParamNames(len(list), func(i int) sweeps.Params { return list[i].Params })
	found := slices.DeleteFunc(all, func(name string) bool {
		first, _ := list[0].Params.Get(name)
		return order[name] < 0 || !slices.ContainsFunc(list, func(s *Configuration) bool {
			v, _ := s.Params.Get(name)
			isOutputPath := c.roles.configurations.IsOutputPath
			return results.CompareValues(v, first) != 0 && !isOutputPath(name, v) && !isOutputPath(name, first)
		})
	})
	slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(order[a], order[b]) })
	return found
}
