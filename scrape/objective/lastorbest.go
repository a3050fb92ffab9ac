package objective

import (
	"math"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/scrape"
	"swath/sweeps"
)

var (
	epochLabel = lazyregexp.New(`(?i)\bepoch\W+\d+`)
	stepLabel  = lazyregexp.New(`(?i)\b(step|iter|iteration)\W+\d`)
	// meanLabel causes a warning, so it leaves out error bars and "overall", which the points of an ordinary curve have too.
	meanLabel = lazyregexp.New(`(?i)(\b|_)(mean|avg|average)(\b|_)`)
	// runLabel serves only to count runs. Unlike the title of a fold, it may be anywhere on a line, and labels no value.
	runLabel = lazyregexp.New(`(?i)\b(fold|repetition|repeat|run|split|seed)\W+\d+`)
	// evaluationEpisode matches a line whose count begins again with each evaluation, and not with another run.
	evaluationEpisode = lazyregexp.New(`(?i)\b(eval|test|val)\w*\W*episode`)
)

// maxFolds is the length up to which a series without steps may be one of folds. A longer one is a curve.
const maxFolds = 10

// lastAndBestCandidates returns the last and the best values as candidates if the recorded values may not be one curve, so that the best one is luck.
func lastAndBestCandidates(metric string, goal sweeps.Goal, trials []Trial) []sweeps.ObjectiveCandidate {
	var recorded []float64
	for _, t := range trials {
		recorded = append(recorded, t.RecordedValue)
	}
	best := candidateForBestTrial(trials, recorded, goal)
	winner := max(0, slices.IndexFunc(trials, func(t Trial) bool { return t.Index == best.Trial }))
	bestOfWinner, sources := readBestValues([]string{metric}, goal, trials[winner])
	source := sources[metric]
	line := source.First.Line
	restarts := hasSeveralCurves(trials, trials[winner].Text, line)
	hasSteps := source.Stepped || source.Step > 0 || source.ExactEpoch > 0 || source.Cadence.MaxPerStep > 0
	mayBeFolds := !hasSteps && source.Values > 1 && source.Values <= maxFolds
	if !restarts && !mayBeFolds {
		return nil
	}

	values := lastValues(scrape.Rule{Name: metric, Last: true, Unit: source.Unit}, trials)
	last := candidateForBestTrial(trials, values, goal)
	changesWinner := best.Trial >= 0 && goal.Better(last.Value, values[winner])
	// The best mean of the folds so far is a wrong score, even if it belongs to the right trial.
	isPartialMean := meanLabel().MatchString(line) && goal.Better(bestOfWinner[0], values[winner])
	if !restarts && !changesWinner && !isPartialMean {
		return nil
	}
	return lastOrBest(last, best)
}

// RestartCandidates is [Candidates] for values that a report, a logger or a pattern has selected. line is where one is printed, if any.
func RestartCandidates(goal sweeps.Goal, trials []Trial, line string) []sweeps.ObjectiveCandidate {
	if len(trials) == 0 || !hasSeveralCurves(trials, trials[0].Text, line) {
		return nil
	}
	var last, best []float64
	for _, t := range trials {
		last = append(last, t.LastValue)
		best = append(best, t.RecordedValue)
	}
	return lastOrBest(candidateForBestTrial(trials, last, goal), candidateForBestTrial(trials, best, goal))
}

// hasSeveralCurves reports whether the training begins again in some trial. text is a trial's output, and line has one of its values.
func hasSeveralCurves(trials []Trial, text, line string) bool {
	// Steps below an epoch's title may be counted within that epoch.
	titles := slices.Compact(epochLabel().FindAllString(text, -1))
	hasOneRun := len(titles) > 0 && !slices.Contains(titles[1:], titles[0])
	isWithinEpoch := hasOneRun && stepLabel().MatchString(line) && !epochLabel().MatchString(line)
	return !isWithinEpoch && slices.ContainsFunc(trials, func(t Trial) bool { return t.Restarts })
}

// lastOrBest returns the choice between the last and the best value of the recorded curve.
func lastOrBest(last, best sweeps.ObjectiveCandidate) []sweeps.ObjectiveCandidate {
	last.Last, last.Curve = true, true
	best.Recorded, best.Curve = true, true
	last.Chance, best.Chance = 0.5, 0.5
	return []sweeps.ObjectiveCandidate{last, best}
}

// averagesEpochs reports whether a candidate is the mean of all epochs of several runs, which is the score of no model. It then
// has more values than there are runs.
func averagesEpochs(r sweeps.ObjectiveCandidate, t Trial) bool {
	if !r.Mean || !t.Restarts {
		return false
	}
	rules := []scrape.Rule{{Name: "mean", Pattern: sweeps.ReadTemplateToPattern(r.Read), Mean: true}}
	_, sources, _ := scrape.ReadAll(rules, strings.NewReader(t.Text), strings.NewReader("")) // the candidate's value came from this rule
	source := sources["mean"]
	runs := slices.Compact(slices.Sorted(slices.Values(runLabel().FindAllString(t.Text, -1))))
	return len(source.UnlabeledParts()) > len(runs) && !evaluationEpisode().MatchString(source.First.Line)
}

// lastValues returns the last value that a rule records in each trial, or NaN.
func lastValues(rule scrape.Rule, trials []Trial) []float64 {
	values := slices.Repeat([]float64{math.NaN()}, len(trials))
	for i, t := range trials {
		if points, _, err := scrape.ReadAll([]scrape.Rule{rule}, strings.NewReader(t.Text), strings.NewReader("")); err == nil && len(points) > 0 {
			values[i] = points[len(points)-1].Value
		}
	}
	return values
}

// candidateForBestTrial returns a reading with the best of the trials' values, and with its trial unless all are equal.
func candidateForBestTrial(trials []Trial, values []float64, goal sweeps.Goal) sweeps.ObjectiveCandidate {
	if best := []rune(winnerIndices(values, goal)); len(best) > 0 {
		return sweeps.ObjectiveCandidate{Trial: trials[best[0]].Index, Value: values[best[0]]}
	}
	return sweeps.ObjectiveCandidate{Trial: -1, Value: values[0]}
}
