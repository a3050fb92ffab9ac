package spec

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/search"
)

// Budget says how a search that promotes makes training runs longer: by larger values of one parameter, such as epochs.
type Budget struct {
	// Parameter is the dotted name of this parameter. Rungs are its values, ascending.
	Parameter string
	Rungs     []any
	// Eta is the ratio between the values of neighbouring rungs. One in Eta training runs is promoted.
	Eta float64
	// Sampler is the method that chooses new points.
	Sampler Method
	// Resume says that a promoted trial may resume from a checkpoint, if there is one. Otherwise it starts from scratch. By default, only
	// a population and a built-in trainer do, because a script's schedule may depend on the total length.
	Resume bool
	// ResumeStated says that the file has the key resume, so that Resume is the user's decision and not the default.
	ResumeStated bool
	// Population is how many members train side by side.
	Population int
	// Passes is how often Hyperband runs all its rounds.
	Passes int
	// Guard says that ASHA checks whether short training runs predict long ones, and promotes more if they do not.
	Guard bool

	param int // index of Parameter in Space.params
}

// Promotes reports whether the method gives good points larger budgets.
func (m Method) Promotes() bool { return m == ASHA || m == Hyperband || m == PBT }

// promotingMethodNames returns the names of the methods that promote.
func promotingMethodNames() (names []string) {
	for _, m := range Methods() {
		if m.Promotes() {
			names = append(names, string(m))
		}
	}
	return names
}

// ContinuesTrials reports whether trials may resume from the checkpoints of other trials that have finished.
func (s *Spec) ContinuesTrials() bool {
	return s.Continue != "" || (s.Budget != nil && s.Budget.Resume)
}

// RequestsContinuation reports whether the file explicitly asks that trials continue each other.
func (s *Spec) RequestsContinuation() bool {
	budgetResumes := s.Budget != nil && s.Budget.Resume && s.Budget.ResumeStated
	return s.ChangesParametersDuringTraining() || s.Continue != "" || budgetResumes
}

// TrainerContinues reports whether a built-in trainer gives the result of a plain run with params, if it resumes from the checkpoint of a
// trial that had a lower value of one parameter.
type TrainerContinues func(trainer, param string, params sweeps.Params) bool

// promotionResumes reports whether a promoted trial with these parameters resumes from a checkpoint.
func (s *Spec) promotionResumes(params sweeps.Params) bool {
	if s.Trainer != "" && s.Budget.Resume && !s.RequestsContinuation() {
		return s.TrainerContinues != nil && s.TrainerContinues(s.Trainer, s.Budget.Parameter, params)
	}
	return s.Budget.Resume
}

// ExtensionResumes reports whether a trial that extends another one resumes from its checkpoint, unless the user decides that.
func (s *Spec) ExtensionResumes(parent, params sweeps.Params) bool {
	if s.RequestsContinuation() {
		return true
	}
	if s.Trainer == "" || s.TrainerContinues == nil {
		return false
	}
	for name, value := range params {
		if !identicalValues(parent[name], value) && !s.TrainerContinues(s.Trainer, name, params) {
			return false
		}
	}
	return true
}

// ChangesParametersDuringTraining reports whether parameters may change in the middle of a training.
func (s *Spec) ChangesParametersDuringTraining() bool { return s.Method == PBT }

// promoter is the rule by which the method spends the budget.
func (s *Spec) promoter() search.Promoter {
	b := s.Budget
	switch s.Method {
	case Hyperband:
		return b.brackets()
	case PBT:
		return search.Population{Members: b.Population, Generations: len(b.Rungs), Seed: s.Seed}
	default:
		asha := search.ASHA{Rungs: len(b.Rungs), Eta: b.Eta, Resumes: b.Resume}
		for i := 0; b.Guard && i < len(b.Rungs); i++ {
			asha.Guard = append(asha.Guard, asNumber(b.Rungs[i]))
		}
		return asha
	}
}

func (b *Budget) brackets() search.Brackets {
	return search.Brackets{Rungs: len(b.Rungs), Eta: b.Eta, Passes: b.Passes}
}

// trialCount is how many trials the method has in all; math.MaxInt64 if there is no end.
func (b *Budget) trialCount(m Method) int64 {
	switch m {
	case Hyperband:
		return int64(b.brackets().RunCount())
	case PBT:
		return int64(b.Population) * int64(len(b.Rungs))
	default:
		return math.MaxInt64
	}
}

// initialTrialCount is how many trials begin at a new point before any trial is promoted.
func (b *Budget) initialTrialCount(m Method) int64 {
	switch m {
	case Hyperband:
		return b.brackets().FirstBracketSize()
	case PBT:
		return int64(b.Population)
	default:
		return int64(math.Ceil(b.Eta))
	}
}

// startingRung returns the rung on which the new point with this number begins; false if there are fewer points.
func (b *Budget) startingRung(m Method, number int64) (rung int, ok bool) {
	switch m {
	case Hyperband:
		return b.brackets().StartingRung(number)
	case PBT:
		return 0, number < int64(b.Population)
	default:
		return 0, true
	}
}

// rungOf is the rung of a trial; false if it has none.
func (b *Budget) rungOf(params sweeps.Params) (int, bool) {
	v, _ := params.Get(b.Parameter)
	i := slices.IndexFunc(b.Rungs, func(r any) bool { return asNumber(r) == asNumber(v) })
	return i, i >= 0
}

// IsSameForTrials reports whether two trials have the same budget.
func (b *Budget) IsSameForTrials(x, y *sweeps.Trial) bool {
	v, _ := x.Params.Get(b.Parameter)
	w, _ := y.Params.Get(b.Parameter)
	return asNumber(v) == asNumber(w)
}

// budgetKeys are the keys of a budget, by method.
var budgetKeys = map[Method][]string{
	ASHA:      {"parameter", "eta", "sampler", "resume", "guard"},
	Hyperband: {"parameter", "eta", "sampler", "resume", "passes"},
	PBT:       {"parameter", "population"},
}

// decodeBudget decodes the budget key: the name of a parameter, or a mapping.
func (d *decoder) decodeBudget(s *Spec, n *yaml.Node) *Budget {
	b := &Budget{Eta: 3, Sampler: Random, Resume: s.Method == PBT || s.Trainer != "", Population: 8, Passes: 1}
	if s.Method == ASHA {
		b.Sampler = Bayes
	}
	keys := budgetKeys[s.Method]
	if keys == nil {
		d.warnf(n, "budget has no effect with method %s; it applies only to %s", s.Method, strings.Join(promotingMethodNames(), ", "))
		return nil
	}
	nameNode := n
	if n.Kind == yaml.MappingNode {
		entries, _ := d.decodeMapping(n, "budget")
		nameNode = nil
		for _, e := range entries {
			switch {
			case !slices.Contains(keys, e.key):
				d.reportUnknownKey(e, "budget of method "+string(s.Method), keys)
			case e.key == "parameter":
				nameNode = e.value
			case e.key == "eta":
				eta, ok := d.decodeNumber(e.value, "budget.eta")
				b.Eta = eta.f
				if ok && b.Eta <= 1 {
					d.errorf(e.value, "budget.eta must be greater than 1, not %s, because one in eta trials is promoted", eta.text)
					return nil
				}
			case e.key == "sampler":
				b.Sampler = d.decodeSampler(e.value)
			case e.key == "resume":
				b.Resume = d.decodeBool(e.value, "budget.resume")
				b.ResumeStated = true
			case e.key == "guard":
				b.Guard = d.decodeBool(e.value, "budget.guard")
			case e.key == "passes":
				passes, _ := d.decodeInt(e.value, "budget.passes", 1, maxPasses)
				b.Passes = int(passes)
			case e.key == "population":
				members, _ := d.decodeInt(e.value, "budget.population", 2, maxPopulation)
				b.Population = int(members)
			}
		}
		if nameNode == nil {
			d.errorf(n, "budget has no parameter; hint: specify the parameter that sets the training length, as in budget: {parameter: epochs}")
			return nil
		}
	}
	name, ok := d.decodeNonEmptyString(nameNode, "budget")
	if !ok {
		return nil
	}
	b.Parameter = name
	b.param = slices.IndexFunc(s.Space.params, func(p *param) bool { return p.name() == name })
	if b.param < 0 {
		d.errorf(nameNode, "budget: there is no parameter %q%s", name, suggest.DidYouMean(name, s.Space.names()))
		return nil
	}
	p := s.Space.params[b.param]
	if !d.deriveRungs(s, b, p, nameNode) {
		return nil
	}
	// The rest of the language sees a constant. A trial on a higher rung gets another value of the parameter.
	texts := make([]string, len(b.Rungs))
	for i, v := range b.Rungs {
		texts[i] = sweeps.FormatValue(v)
	}
	p.dist, p.values = Constant, b.Rungs[:1]
	p.rungs = len(b.Rungs)
	p.boundsInFile = strings.Join(texts, ", ")
	return b
}

// sampler returns the method that chooses new points.
func (s *Spec) sampler() Method {
	if s.Budget != nil {
		return s.Budget.Sampler
	}
	return s.Method
}

func (d *decoder) decodeSampler(n *yaml.Node) Method {
	samplers := []string{string(Random), string(Bayes), string(TPE)}
	name, ok := d.decodeString(n, "budget.sampler")
	if ok && !slices.Contains(samplers, name) {
		d.errorf(n, "budget.sampler must be one of %s, not %q", strings.Join(samplers, ", "), shorten(name))
	}
	return Method(name)
}

// deriveRungs derives the rungs from the parameter's values or bounds.
func (d *decoder) deriveRungs(s *Spec, b *Budget, p *param, at *yaml.Node) bool {
	low, high := p.lo, p.hi
	switch {
	case p.when != nil, p.zipRow != nil:
		d.errorf(at, "budget: %s must exist in every trial and vary independently; hint: remove its when, and remove it from zip", b.Parameter)
		return false
	case p.dist == Categorical:
		if !isAscending(p.distinct) || asNumber(p.distinct[0]) <= 0 {
			d.errorf(at, "budget: the values of %s must be positive numbers in ascending order, because each promotion takes the next one", b.Parameter)
			return false
		}
		b.Rungs = p.distinct
	case p.dist == IntUniform:
		low, high = float64(p.intLo), float64(p.intHi)
	case p.dist != Uniform && p.dist != LogUniform:
		d.errorf(at, "budget: %s must have a minimum and a maximum; hint: write %s: {min: 1, max: 27}", b.Parameter, b.Parameter)
		return false
	}
	if b.Rungs == nil && low <= 0 {
		d.errorf(at, "budget: the minimum of %s must be greater than 0", b.Parameter)
		return false
	}
	if b.Rungs == nil {
		for _, v := range rungValues(s.Method, low, high, b.Eta) {
			if p.dist != IntUniform {
				b.Rungs = append(b.Rungs, v)
			} else if v := int64(math.Round(v)); len(b.Rungs) == 0 || v > b.Rungs[len(b.Rungs)-1].(int64) {
				b.Rungs = append(b.Rungs, v)
			}
		}
	}
	if len(b.Rungs) < 2 || len(b.Rungs) > maxRungs {
		d.errorf(at, "budget: %s has %d values, but must have 2 to %d; hint: change the bounds, or list the values", b.Parameter, len(b.Rungs), maxRungs)
		return false
	}
	return true
}

// maxRungs limits how often a training grows, maxPopulation how many members train side by side, and maxPasses how often
// Hyperband runs all its rounds.
const (
	maxRungs      = 1000
	maxPopulation = 10_000
	maxPasses     = 1000
)

// rungValues returns values from the smallest to the largest. Each is about eta times the one before. For a population
// they are the same distance apart.
func rungValues(m Method, low, high, eta float64) []float64 {
	var list []float64
	if m == PBT {
		for v := low; v < high*(1-1e-9) && len(list) <= maxRungs; v += low {
			list = append(list, v)
		}
		return append(list, high)
	}
	n := max(math.Round(math.Log(high/low)/math.Log(eta)), 1)
	for i := range int(min(n, maxRungs)) {
		list = append(list, low*math.Pow(high/low, float64(i)/n))
	}
	return append(list, high)
}

// missingBudgetMessage is the message for a file whose method promotes, but which has no budget.
func missingBudgetMessage(s *Spec) string {
	name := "epochs"
	addParameterHint := ", and epochs: {min: 1, max: 27} to the parameters"
	for _, known := range []string{"epochs", "max_epochs", "num_epochs", "num_train_epochs", "steps", "max_steps", "iterations"} {
		if slices.Contains(s.Space.names(), known) {
			name, addParameterHint = known, ""
			break
		}
	}
	return fmt.Sprintf("method %s needs the parameter that sets the training length; "+
		"hint: add budget: %s%s; hint: if the script has no such parameter, use method: random with early_terminate: {type: asha}", s.Method, name, addParameterHint)
}

// rejectConditionsOnBudget reports an error for a condition that depends on the budget. A condition that is true of a trial has to
// stay true when the trial is promoted.
func (d *decoder) rejectConditionsOnBudget(s *Spec) {
	conditions := slices.Clone(s.Space.constraints)
	for _, i := range s.Space.conditional {
		conditions = append(conditions, s.Space.params[i].when)
	}
	for _, x := range conditions {
		if s.Space.dependsOn(x, s.Budget.param) {
			d.errorAt(x.at, "%s depends on %s, which grows when a trial is promoted; hint: remove %s from the expression", x.subject, s.Budget.Parameter, s.Budget.Parameter)
		}
	}
}

// dependsOn reports whether an expression depends on a parameter, also through derived ones.
func (s *Space) dependsOn(x *expression, param int) bool {
	return slices.ContainsFunc(x.inputParams, func(i int) bool {
		if i == param {
			return true
		}
		p := s.params[i]
		return p.dist == Derived && p.expr != nil && s.dependsOn(p.expr, param)
	})
}
