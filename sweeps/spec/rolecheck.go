package spec

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// checkRoles reports the roles that the method cannot honor, and warns of a search that tunes a seed, a fold or a dataset.
func (d *decoder) checkRoles(s *Spec) {
	if len(d.errs) > 0 || d.fixedValues != nil {
		return
	}
	warn := func(at position, format string, args ...any) {
		d.warnings = append(d.warnings, s.errorAt(at, format, args...))
	}
	space := s.Space
	grid := s.roleGrid() // nil if the method chooses all parameters; see rolegrid.go
	for _, p := range space.params {
		if p.dist == Constant || p.isComputed() {
			continue
		}
		r := space.roleOf(p)
		hasOneValue := p.zipRow == nil && p.gridSize() == 1
		if r.Role == Tune || r.Follows != "" || hasOneValue {
			continue
		}
		if at, has := s.positions.keys["early_terminate"]; has {
			if text := MixedProblemsWarning(s.EarlyTerminate, r); text != "" {
				warn(at, "%s", text)
			}
		}
		if r.Role == Compared && len(s.Objectives()) > 1 {
			warn(p.at, "role: compare needs a single objective, so each value of %q only gets its own Pareto front; hint: turn the other goals into constraints", r.Name)
		}
		switch {
		case s.Method == Grid, s.Trainer == ImportedTrainer: // no search chooses the values
		case !r.Stated && s.Method.IsAdaptive():
			warn(p.at, "%s", tunedRoleWarning(s, p, r))
		case !r.Stated: // random draws favor no value
		case grid == nil && s.Unique && s.RunCap > 0:
			d.errorAt(p.at, "role: %s of %q cannot be combined with unique and run_cap, which run arbitrary combinations; hint: remove unique", r.Role, r.Name)
		case grid == nil && s.Unique: // the whole grid runs, in a shuffled order
		case p.zipRow != nil && space.roleOf(p.zipRow).Role != r.Role:
			d.errorAt(p.at, "role: %s needs a different value of %q in each row of zip; hint: take the parameter out of zip, or use method: grid", r.Role, r.Name)
		case r.Role == Average && s.Method.Promotes():
			d.errorAt(p.at, "role: average cannot be combined with method %s; hint: use method: bayes, or fix %q to one value", s.Method, r.Name)
		case r.Role == Average && s.DefineByRun:
			d.errorAt(p.at, "role: average cannot be combined with define_by_run; hint: loop over %q in the trial, and report the mean", r.Name)
		case p.when != nil:
			d.errorAt(p.at, "role: %s cannot be combined with when; hint: remove the condition of %q, or use method: grid", r.Role, r.Name)
		case p.gridSize() == 0 || grid.averagedCount > maxRoleCombinations || grid.problemCount > maxRoleCombinations:
			d.errorAt(p.at, "role: %s runs every value of %q, which allows at most %d combinations; hint: list a few values", r.Role, r.Name, maxRoleCombinations)
		}
	}
	if grid == nil || len(d.errs) > 0 {
		return
	}
	conditions := slices.Clone(space.constraints)
	for _, i := range space.conditional {
		conditions = append(conditions, space.params[i].when)
	}
	for _, x := range conditions {
		for _, i := range x.inputParams {
			if r := space.roleOf(space.params[i]); r.Stated && r.Role == Average && space.params[i].dist != Constant {
				d.errorAt(x.at, "%s reads %q, but each configuration runs with all of its values; hint: remove the condition, or use method: grid", x.subject, r.Name)
			}
		}
	}
	if each := s.TrialsPerConfiguration(); grid.averagedCount > 1 && s.RunCap%each != 0 {
		warn(s.positions.keys["run_cap"], "run_cap counts trials, and each configuration takes %d, so the last one is incomplete; hint: write run_cap: %d", each, (s.RunCap/each+1)*each)
	}
}

// tunedRoleWarning describes the harm of searching over a parameter whose name suggests another role.
func tunedRoleWarning(s *Spec, p *param, r ParameterRole) string {
	const keep = "role: tune keeps the search as it is"
	if r.Role == Separate {
		return fmt.Sprintf("method %s tunes %q, so it favors the easiest value; hint: add role: separate to the parameter to find the best configuration for each value; %s", s.Method, r.Name, keep)
	}
	fix := "add role: average to the parameter to run each configuration with all of its values"
	listed := p.zipRow != nil || (p.gridSize() > 0 && p.gridSize() <= 20)
	switch {
	case s.Method.Promotes():
		fix = "give it one value"
	case r.Name == seedParameter && listed:
		fix += ", or replace it with repeat: 3"
	case r.Name == seedParameter:
		fix = "replace it with repeat: 3"
	case !listed:
		fix = "list a few values, and " + fix
	}
	return fmt.Sprintf("method %s tunes %q, so it favors lucky values; hint: %s; %s", s.Method, r.Name, fix, keep)
}

// RoleNotes describes the parameters that are not tuned, one sentence for each. It omits seed, which is always a repetition.
func (s *Spec) RoleNotes() (notes []string) {
	for _, r := range s.Roles() {
		if r.Role == Tune || r.Follows != "" || r.Name == seedParameter {
			continue
		}
		note := fmt.Sprintf("results are averaged over %q", r.Name)
		switch r.Role {
		case Separate:
			note = fmt.Sprintf("each value of %q has its own best configuration", r.Name)
		case Compared:
			note = fmt.Sprintf("each value of %q is tuned on its own, and the tuned results are compared", r.Name)
		}
		if !r.Stated {
			note += fmt.Sprintf(" (role: %s, inferred from the name; to look for its best value, add role: tune)", r.Role)
		}
		notes = append(notes, note)
	}
	return notes
}

// withoutRoles returns a copy of the parameters key without the roles, which do not change the trials of a grid.
func withoutRoles(parameters *yaml.Node) *yaml.Node {
	if parameters == nil || resolveAlias(parameters).Kind != yaml.MappingNode {
		return parameters
	}
	out := *resolveAlias(parameters)
	out.Content = slices.Clone(out.Content)
	for i := 1; i < len(out.Content); i += 2 {
		from := resolveAlias(out.Content[i])
		if from.Kind != yaml.MappingNode {
			continue
		}
		p := *from
		p.Content = nil
		for k := 0; k+1 < len(from.Content); k += 2 {
			switch key, value := from.Content[k], from.Content[k+1]; key.Value {
			case "role": // dropped
			case "parameters":
				p.Content = append(p.Content, key, withoutRoles(value))
			default:
				p.Content = append(p.Content, key, value)
			}
		}
		out.Content[i] = &p
	}
	return &out
}
