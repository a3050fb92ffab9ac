package spec

import (
	"encoding/json"
	"strings"

	"swath/sweeps"
)

// RankingRulesFile is the file of an export that has the [RankingRules] as JSON.
const RankingRulesFile = "ranking.json"

// RankingRules are the facts that decide the winner, and that a table of trials does not show.
type RankingRules struct {
	Goals       []RankingGoal       `json:"goals,omitempty"`
	Front       bool                `json:"front,omitempty"` // the result is a Pareto front; otherwise, the first goal decides
	Constraints []RankingConstraint `json:"constraints,omitempty"`
	Roles       map[string]Role     `json:"roles,omitempty"` // those that the file states, by parameter
	Settle      *RankingSettle      `json:"settle,omitempty"`
	Budget      *RankingBudget      `json:"budget,omitempty"`
	// Params has the parameters of each trial with their types, by index; see [sweeps.Params.JSON].
	Params map[int64]json.RawMessage `json:"params,omitempty"`
	// Origins has the trials that a user or settling added, by index.
	Origins map[int64]sweeps.OriginKind `json:"origins,omitempty"`
	// Warnings are those that affect the results.
	Warnings sweeps.Warnings `json:"warnings,omitempty"`
}

// RankingSettle says how a sweep was settled; see [Settle].
type RankingSettle struct {
	Within   float64 `json:"within,omitempty"`
	MaxSeeds int     `json:"max_seeds"`
	Grid     bool    `json:"grid,omitempty"` // the planned trials count in the race, because no search selected them
}

// RankingBudget is the budget of a multi-fidelity search, which ranks only its longest training runs; see [Budget].
type RankingBudget struct {
	Method    Method          `json:"method"`
	Parameter string          `json:"parameter"`
	Rungs     json.RawMessage `json:"rungs"`
}

// RankingGoal is an objective.
type RankingGoal struct {
	Metric string      `json:"metric"`
	Goal   sweeps.Goal `json:"goal"`
}

// RankingConstraint is a metric constraint; see [sweeps.MetricConstraint].
type RankingConstraint struct {
	Metric string  `json:"metric"`
	Least  bool    `json:"at_least"`
	Strict bool    `json:"strict"`
	Bound  float64 `json:"bound"`
}

// RankingRules returns the rules by which the sweep ranks its configurations.
func (s *Spec) RankingRules() RankingRules {
	rules := RankingRules{Front: s.ParetoObjectives() != nil, Roles: map[string]Role{}}
	for _, o := range s.Objectives() {
		rules.Goals = append(rules.Goals, RankingGoal{o.Name, o.Goal})
	}
	for _, l := range s.MetricConstraints {
		rules.Constraints = append(rules.Constraints, RankingConstraint(l))
	}
	for _, p := range s.Space.Parameters() {
		// A table does not show that a width follows from the compared model, so with the same role it would be compared on its own.
		if role := s.RoleOf(p.Name); role.Stated && (role.Follows == "" || !role.Role.SplitsSearch() || strings.HasPrefix(p.Name, role.Follows+".")) {
			rules.Roles[p.Name] = role.Role
		}
	}
	if s.Settle != nil {
		rules.Settle = &RankingSettle{Within: s.Settle.Within, MaxSeeds: s.Settle.MaxSeeds, Grid: !s.SettlesOnlyFinalists()}
	}
	if s.Budget != nil {
		rules.Budget = &RankingBudget{s.Method, s.Budget.Parameter, sweeps.AppendJSON(nil, s.Budget.Rungs)}
	}
	return rules
}
