package spec

import (
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
)

// Configurations says which trials of a sweep have the same configuration: those that differ only in averaged parameters, in their budget
// and in output paths. Everything that groups trials uses it.
type Configurations struct {
	// AveragedParams has the seeds and folds, and the parameters that follow them.
	AveragedParams []string
	// BudgetParams has the parameter that a multi-fidelity search raises, followed by the derived parameters, which may depend on it.
	BudgetParams []string

	outputs []string // the file's output paths; trials from before an edit may have another value, or none
	space   *Space
}

// Configurations returns the rule that groups the sweep's trials. The parameters in tuned distinguish configurations, whatever their
// roles. s may be nil.
func (s *Spec) Configurations(tuned ...string) Configurations {
	if s == nil || s.Space == nil {
		s = &Spec{Space: &Space{}}
	}
	c := Configurations{space: s.Space}
	isAveraged := func(r ParameterRole) bool {
		followsTuned := r.Follows != "" && slices.Contains(tuned, r.Follows)
		return r.Role == Average && !slices.Contains(tuned, r.Name) && !followsTuned
	}
	if isAveraged(s.RoleOf(seedParameter)) {
		c.AveragedParams = []string{seedParameter}
	}
	if s.Budget != nil && !slices.Contains(tuned, s.Budget.Parameter) {
		c.BudgetParams = []string{s.Budget.Parameter}
	}
	for _, p := range s.Space.params {
		name := p.name()
		switch {
		case name == seedParameter, p.zipMembers != nil: // the seed is handled above, and a zip's row number is in no trial
		case p.isOutputPath():
			c.outputs = append(c.outputs, name)
		case isAveraged(s.Space.roleOf(p)):
			c.AveragedParams = append(c.AveragedParams, name)
		case c.BudgetParams != nil && p.isComputed():
			c.BudgetParams = append(c.BudgetParams, name)
		}
	}
	return c
}

// ConfigurationKey is [Configurations.Key] for a single trial. For many trials, call [Spec.Configurations] once.
func (s *Spec) ConfigurationKey(params sweeps.Params) string { return s.Configurations().Key(params) }

// Key identifies the configuration of a trial.
func (c Configurations) Key(params sweeps.Params) string {
	own := params.Without(c.AveragedParams...).Without(c.BudgetParams...).Without(c.outputs...)
	for name, v := range params {
		if c.IsOutputPath(name, v) {
			own = own.Without(name)
		}
	}
	return string(sweeps.AppendNormalizedJSON(make([]byte, 0, 256), map[string]any(own)))
}

// IsOutputPath reports whether a parameter only says where a trial writes. The value decides if the file does not have the parameter.
func (c Configurations) IsOutputPath(name string, value any) bool {
	return slices.Contains(c.outputs, name) || (command.IsTrialPath(value) && c.space.lacksParameter(name))
}

// isOutputPath reports whether the parameter's only value is a path of the trial's own. Several values are a choice that the user tunes.
func (p *param) isOutputPath() bool {
	return len(p.values) == 1 && len(p.includeValues) == 0 && command.IsTrialPath(p.values[0])
}

// withoutOutputPaths removes the file's constant output paths from an earlier trial's parameters, so that a new trial gets the current ones.
func (s *Spec) withoutOutputPaths(params sweeps.Params) sweeps.Params {
	for _, p := range s.Space.params {
		if p.dist == Constant && p.isOutputPath() {
			params = params.Without(p.name())
		}
	}
	return params
}
