package analysis

import "math"

// Score is the result that every output states for a configuration.
type Score struct {
	Value NullFloat `json:"value"`
	// CI is half of the 95% confidence interval. It is unknown if a seed diverged, because the mean of the others is biased, and if
	// all seeds gave the same result, because the script may ignore them.
	CI    NullFloat  `json:"ci"`
	Count int        `json:"count"`
	Basis ScoreBasis `json:"basis"`
	Lost  int        `json:"lost,omitempty"` // fresh seeds that diverged or failed

	freedom float64 // of the interval
}

// ScoreBasis is the noun for what a score is the mean of.
type ScoreBasis string

// The bases of scores.
const (
	BasisTrials     ScoreBasis = "trial"      // those by which the configuration is ranked, so a winner's mean is optimistic
	BasisFreshSeeds ScoreBasis = "fresh seed" // they took no part in the selection of a settled winner
)

// Score returns the mean of the configuration's fresh seeds if settling has measured it, and otherwise the mean by which it is ranked.
func (s *Configuration) Score() Score {
	score := Score{Value: s.Mean, CI: s.CI, Count: s.Count, Basis: BasisTrials}
	if s.fresh != nil {
		score = *s.fresh
	} else if s.noise != nil {
		score.freedom = s.noise.freedom
	}
	if score.CI == 0 { // identical seeds; Configuration.CI keeps the 0 of released JSON
		score.CI = NullFloat(math.NaN())
	}
	return score
}

// estimate returns an estimate with the score's interval, for differences between sweeps.
func (s Score) estimate() Estimate {
	standardError := float64(s.CI) / Estimate{variance: 1, freedom: s.freedom}.HalfWidth(1)
	return Estimate{Value: float64(s.Value), N: s.Count, variance: standardError * standardError, freedom: s.freedom}
}

// FreshResult is the released JSON form of a score from fresh seeds.
type FreshResult struct {
	Mean  NullFloat `json:"mean"`
	CI    NullFloat `json:"ci"`
	Seeds int       `json:"seeds"`
	Lost  int       `json:"lost,omitempty"`
}

// FreshResult returns nil unless the score is from fresh seeds.
func (s Score) FreshResult() *FreshResult {
	if s.Basis != BasisFreshSeeds {
		return nil
	}
	return &FreshResult{s.Value, s.CI, s.Count, s.Lost}
}
