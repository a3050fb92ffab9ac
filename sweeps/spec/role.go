package spec

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
	"swath/sweeps"
)

// Role says what a sweep does with the values of a parameter.
type Role string

// The roles of parameters.
const (
	// Tune is a hyperparameter: the sweep looks for its best value.
	Tune Role = "tune"
	// Average is a source of noise, such as a seed or a fold: a configuration is judged by its mean over the values.
	Average Role = "average"
	// Separate is a choice of problem, such as a dataset: each value has its own best configuration.
	Separate Role = "separate"
	// Compared is a choice of method, such as an optimizer: each value is tuned on its own, and the tuned results are compared.
	Compared Role = "compare"
)

// SplitsSearch reports whether each value of a parameter with this role has its own search and its own best configuration.
func (r Role) SplitsSearch() bool { return r == Separate || r == Compared }

var roleNames = []string{string(Tune), string(Average), string(Separate), string(Compared)}

// ParameterRole is the role of one parameter.
type ParameterRole struct {
	Name string // nested names joined by dots
	Role Role
	// Stated is true if the file gives the role, with the key role or repeat. Otherwise the role is inferred.
	Stated bool
	// Follows names the parameter from which this one has its role, through zip or expr. It is empty for most.
	Follows string
}

// Roles returns the roles of the parameters that vary, including the seed that repeat adds.
func (s *Spec) Roles() []ParameterRole {
	var out []ParameterRole
	for _, p := range s.Space.Parameters() {
		if p.Distribution != Constant && (p.Size != 1 || p.Distribution == Derived) {
			out = append(out, s.RoleOf(p.Name))
		}
	}
	if s.Repeat > 1 {
		out = append(out, s.RoleOf(seedParameter))
	}
	return out
}

// RoleOf returns the role of a parameter, by its dotted name. The file need not have the parameter, and s may be nil:
// the role is then inferred from the name alone.
func (s *Spec) RoleOf(name string) ParameterRole {
	if s != nil && s.Space != nil {
		if s.Repeat > 0 && name == seedParameter {
			return ParameterRole{Name: name, Role: Average, Stated: true}
		}
		for _, p := range s.Space.params {
			if own := p.name(); own == name {
				return s.Space.roleOf(p)
			} else if strings.HasPrefix(name, own+".") { // a key of a value that is a mapping
				if r := s.Space.roleOf(p); r.Stated || r.Role != Tune {
					return ParameterRole{Name: name, Role: r.Role, Stated: r.Stated, Follows: cmp.Or(r.Follows, own)}
				}
			}
		}
	}
	return ParameterRole{Name: name, Role: InferRole(name, nil)}
}

var (
	wordBoundary = lazyregexp.New(`([a-z\d])([A-Z])`)
	// A count or a switch is a hyperparameter, whatever it counts: n_fold, use_seed.
	countOrSwitch = lazyregexp.New(`^(n|k|nb|no|num|number|max|min|use|fix|set)_`)
	// seed, data_seed, random_state
	seedName = lazyregexp.New(`(^|_)(random|manual|rng)?seed(_?(id|idx|index|val|value|everything|\d))?$|(^|_)random_state$`)
	// fold, cv_fold, fold_idx
	foldName = lazyregexp.New(`^((cv|val|valid|validation|test|eval|data|outer|current)_)?fold(_?(id|idx|index|no))?$`)
	// run, split_id, repetition
	counterName = lazyregexp.New(`^((cv|data)_)?(split|run|rep|repetition|replicate|trial)(_?(id|idx|index|no|number))?$`)
	// dataset, env_id, data.name
	problemName = lazyregexp.New(`(^|\.)(data_?set|benchmark|task|env)([_.](name|id))?$|(^|\.)data[_.]name$`)
)

// InferRole guesses the role of a parameter from its dotted name, and from its values, which may be nil if they are unknown.
func InferRole(name string, values []any) Role {
	if name == seedParameter {
		return Average
	}
	name, last := toSnakeCase(name)
	switch {
	case countOrSwitch().MatchString(last) || slices.ContainsFunc(values, isFractionOrBool):
		return Tune
	case seedName().MatchString(last), foldName().MatchString(last):
		return Average
	case counterName().MatchString(last) && isCounterSequence(values): // split may also be a percentage, or the name of a method
		return Average
	case problemName().MatchString(name):
		return Separate
	}
	return Tune
}

// toSnakeCase returns a dotted name in lowercase with underscores, and its last part.
func toSnakeCase(dotted string) (name, last string) {
	name = strings.ToLower(strings.ReplaceAll(wordBoundary().ReplaceAllString(dotted, "${1}_$2"), "-", "_"))
	return name, name[strings.LastIndexByte(name, '.')+1:]
}

// IsSeed reports whether an option or a config key with this default value is a seed, by the rule for parameters.
func IsSeed(name string, value any) bool {
	return isSeedName(name) && InferRole(name, []any{value}) == Average
}

func isSeedName(name string) bool {
	_, last := toSnakeCase(name)
	return seedName().MatchString(last)
}

// isFractionOrBool reports whether a value is a fraction or a boolean, and so cannot identify a seed, a fold or a dataset.
func isFractionOrBool(v any) bool {
	f, isFloat := v.(float64)
	_, isBool := v.(bool)
	return isBool || (isFloat && f != math.Trunc(f))
}

// isCounterSequence reports whether the values are 0, 1, 2, ... or 1, 2, 3, ..., in any order.
func isCounterSequence(values []any) bool {
	sorted, ok := sortedNumbers(values)
	if !ok || len(sorted) == 0 {
		return false
	}
	first, last := asNumber(sorted[0]), asNumber(sorted[len(sorted)-1])
	return (first == 0 || first == 1) && last-first == float64(len(sorted)-1)
}

// ownRole returns the role that a parameter has by its key or by its name, regardless of other parameters.
func (p *param) ownRole() ParameterRole {
	r := ParameterRole{Name: p.name(), Role: p.role, Stated: p.role != ""}
	if r.Stated {
		return r
	}
	values := slices.Concat(p.distinct, p.includeValues)
	switch {
	case p.dist == Constant:
		values = slices.Concat(p.values, p.includeValues)
	case p.dist == IntUniform && p.gridSize() <= 100:
		for i := range p.gridSize() {
			values = append(values, p.gridValue(i))
		}
	case p.isRealValued():
		values = []any{0.5}
	}
	r.Role = InferRole(r.Name, values)
	return r
}

// isRealValued reports whether the values are real numbers that are neither listed nor rounded.
func (p *param) isRealValued() bool { return p.kind == kindFloat && p.distinct == nil && p.q.f == 0 }

// roleOf returns the role of a parameter. A parameter without a role of its own may follow another one.
func (s *Space) roleOf(p *param) ParameterRole {
	own := p.ownRole()
	if own.Stated {
		return own
	}
	follow := func(r ParameterRole) ParameterRole {
		return ParameterRole{Name: own.Name, Role: r.Role, Stated: r.Stated, Follows: cmp.Or(r.Follows, r.Name)}
	}
	switch {
	case p.zipMembers != nil || p.zipRow != nil:
		if r := s.zipGroupRole(cmp.Or(p.zipRow, p)); r.Role != Tune && r.Name != own.Name && (r.Stated || own.Role == Tune) {
			return follow(r)
		}
	case p.dist == Derived && own.Role == Tune:
		// A value that changes with the fold cannot be part of a configuration. A value that depends only on the dataset
		// belongs to the dataset.
		var separate []ParameterRole
		tuned := false
		for _, i := range p.expr.inputParams {
			switch r := s.roleOf(s.params[i]); {
			case r.Role == Average: // settling changes even a constant seed
				return follow(r)
			case s.params[i].dist == Constant: // it does not affect the role
			case r.Role.SplitsSearch():
				separate = append(separate, r)
			default:
				tuned = true
			}
		}
		if len(separate) > 0 && !tuned {
			return follow(separate[0])
		}
	}
	return own
}

// zipGroupRole returns the role of a zip group, which is that of a member whose value identifies the row. An inferred role
// applies to the group only if the sweep varies something else, because a table of configurations may have a column of seeds.
func (s *Space) zipGroupRole(row *param) ParameterRole {
	alone := !slices.ContainsFunc(s.params, func(q *param) bool { return q != row && q.gridSize() != 1 })
	found := ParameterRole{Role: Tune}
	for _, q := range row.zipMembers {
		acceptsInferred := !alone && found.Role == Tune
		if r := q.ownRole(); r.Role != Tune && (r.Stated || acceptsInferred) && allDiffer(q.distinct) {
			found = r
		}
	}
	return found
}

func allDiffer(values []any) bool {
	seen := map[string]bool{}
	for _, v := range values {
		seen[string(sweeps.AppendNormalizedJSON(nil, v))] = true
	}
	return len(seen) == len(values)
}

// decodeRole decodes the role key of a parameter or of a group.
func (d *decoder) decodeRole(n *yaml.Node, name string) Role {
	text, ok := d.decodeString(n, "role")
	if ok && !slices.Contains(roleNames, text) {
		d.errorf(n, "unknown role %q of parameter %q: use tune, average, separate or compare%s", shorten(text), name, suggest.DidYouMean(text, roleNames))
		return ""
	}
	return Role(text)
}
