package spec

import "swath/sweeps"

// RankingRulesFile is the file of an export that has the [RankingRules] as JSON.
const RankingRulesFile = "ranking.json"

// RankingRules are the parts of a sweep file that decide the winner, and that a table of trials does not show.
type RankingRules struct {
	Goals       []RankingGoal       `json:"goals,omitempty"`
	Front       bool                `json:"front,omitempty"` // the result is a Pareto front; otherwise, the first goal decides
	Constraints []RankingConstraint `json:"constraints,omitempty"`
	Roles       map[string]Role     `json:"roles,omitempty"` // those that the file states, by parameter
}

// RankingGoal is an objective.
type RankingGoal struct {
	Metric string      `json:"metric"`
	Goal   sweeps.Goal `json:"goal"`
}

// RankingConstraint is a metric constraint; see [sweeps.Limit].
type RankingConstraint struct {
	Metric string  `json:"metric"`
	Least  bool    `json:"at_least"`
	Strict bool    `json:"strict"`
	Bound  float64 `json:"bound"`
}

// RankingRules returns the rules by which the sweep ranks its configurations.
func (s *Spec) RankingRules() RankingRules {
	rules := RankingRules{Front: s.Front() != nil, Roles: map[string]Role{}}
	for _, o := range s.Objectives() {
		rules.Goals = append(rules.Goals, RankingGoal{o.Name, o.Goal})
	}
	for _, l := range s.Limits {
		rules.Constraints = append(rules.Constraints, RankingConstraint(l))
	}
	for _, p := range s.Space.Parameters() {
		if role := s.RoleOf(p.Name); role.Stated {
			rules.Roles[p.Name] = role.Role
		}
	}
	return rules
}
