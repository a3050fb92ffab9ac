package search

import (
	"fmt"
	"slices"
	"strings"
)

// Verdict compares a method of swath with the rival's best method and with random search, after all trials.
type Verdict struct {
	Parallel        int
	Method          string
	Rival           string   // the rival's method with the lowest regret over all problems; empty without a rival
	RegretRatio     float64  // the regret over all problems, divided by that of the rival's method
	LosesToRivalOn  []string // the problems on which a method of the rival has less regret
	LosesToRandomOn []string // the problems on which random search has less regret
}

// afterAllTrials is the index of the final value in Row.Regret.
const afterAllTrials = 2

// Verdicts compares the methods of swath that learn with the others.
func Verdicts(rows []Row) (verdicts []Verdict) {
	for _, r := range rows {
		if r.Problem != AllProblems || !isSwathMethod(r.Method) || r.Method == "random" {
			continue
		}
		v := Verdict{Parallel: r.Parallel, Method: r.Method}
		for _, other := range rows {
			isBaseline := !isSwathMethod(other.Method) || other.Method == "random"
			if other.Parallel != r.Parallel || !isBaseline {
				continue
			}
			if other.Problem == AllProblems {
				if ratio := r.Regret[afterAllTrials] / other.Regret[afterAllTrials]; other.Method != "random" && ratio > v.RegretRatio {
					v.Rival, v.RegretRatio = other.Method, ratio
				}
				continue
			}
			mine := rows[slices.IndexFunc(rows, func(m Row) bool {
				return m.Parallel == r.Parallel && m.Method == r.Method && m.Problem == other.Problem
			})]
			switch {
			case max(mine.Regret[afterAllTrials], minRegret) <= max(other.Regret[afterAllTrials], minRegret): // it wins or ties
			case other.Method == "random":
				v.LosesToRandomOn = append(v.LosesToRandomOn, other.Problem)
			case !slices.Contains(v.LosesToRivalOn, other.Problem):
				v.LosesToRivalOn = append(v.LosesToRivalOn, other.Problem)
			}
		}
		verdicts = append(verdicts, v)
	}
	return verdicts
}

func (v Verdict) String() string {
	text := fmt.Sprintf("%s, %d at once:", v.Method, v.Parallel)
	if v.Rival != "" {
		text += fmt.Sprintf(" %.2f times the regret of %s; behind the rival on %s;", v.RegretRatio, v.Rival, joinProblemNames(v.LosesToRivalOn))
	}
	return text + " behind random search on " + joinProblemNames(v.LosesToRandomOn)
}

func joinProblemNames(names []string) string {
	if len(names) == 0 {
		return "no problem"
	}
	return strings.Join(names, ", ")
}
