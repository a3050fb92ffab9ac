package analysis

import (
	"math"
	"slices"

	"swath/sweeps"
)

// Standings is the ranking for a program that draws it beside the trials.
type Standings struct {
	// Leaders has the feasible configurations of each part in turn, the best first. A Pareto front is complete, and precedes the others.
	Leaders []Standing `json:"leaders"`
	// BaselineTrials are those of all parts. BaselineMean is null if each part has its own.
	BaselineTrials []int64   `json:"baseline_trials"`
	BaselineMean   NullFloat `json:"baseline_mean"`
}

// Standing is the position of a configuration in the ranking of its part.
type Standing struct {
	Part      string `json:"part,omitempty"` // its label
	Place     int    `json:"place"`          // from 0
	IsOnFront bool   `json:"front,omitempty"`
	BestTrial int64  `json:"best_trial"`
	Count     int    `json:"count"` // of the trials by which it is ranked
	Score     Score  `json:"score"`
	// Metric is that of the score. It is set only among sweeps without a common objective.
	Metric string `json:"metric,omitempty"`
	// RankingCI is the interval of the mean by which it is ranked.
	RankingCI   NullFloat            `json:"ranking_ci"`
	Goals       map[string]NullFloat `json:"goals,omitempty"`
	IsContender bool                 `json:"rival,omitempty"`
	Remark      string               `json:"remark,omitempty"` // why its score may not fit its place
}

// Standings lists the leading configurations.
func (c *Conclusion) Standings() Standings {
	out := Standings{Leaders: []Standing{}, BaselineTrials: []int64{}, BaselineMean: NullFloat(math.NaN())}
	if c.Baseline != nil {
		out.BaselineMean = c.Baseline.Mean
	}
	parts := c.PartsOrSelf()
	for _, part := range parts[:min(len(parts), maxListed)] {
		if part.Baseline != nil {
			out.BaselineTrials = append(out.BaselineTrials, part.Baseline.Trials...)
		}
		leaders := slices.Clone(part.ParetoFront)
		for _, s := range part.feasible[:min(len(part.feasible), maxListed)] {
			if !slices.Contains(part.ParetoFront, s) {
				leaders = append(leaders, s)
			}
		}
		for place, s := range leaders {
			if s.BestTrial != nil && !sweeps.IsDiverged(float64(s.Mean)) {
				out.Leaders = append(out.Leaders, Standing{
					Part: part.Label, Place: place, IsOnFront: place < len(part.ParetoFront), BestTrial: *s.BestTrial, Count: s.Count,
					Score: s.Score(), RankingCI: s.CI, Goals: s.Goals, IsContender: s.IsContender, Remark: s.remark(),
				})
			}
		}
	}
	return out
}

func (s *Configuration) remark() string {
	switch {
	case s.fresh != nil:
		return "fresh seeds"
	case s.hasSurvivorBias: // it ranks below complete configurations
		return s.MissingTrialsText()
	case s.Unchecked:
		return "fewer seeds"
	case s.IsDistantContender:
		return "distant"
	}
	return ""
}
