package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/internal/shell"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// The ranking has only results. The notes in this file account for the other trials that could have won.

// UnscoredTrialsNote names the trials that ran to their end without reporting the objective, although others reported it.
func (c *Conclusion) UnscoredTrialsNote() string {
	var unscored []string
	finished, anyReported := 0, false
	for _, r := range c.rows {
		if r.State != sweeps.TrialFinished {
			continue
		}
		finished++
		if _, reported := r.Metrics[c.Metric]; reported {
			anyReported = true
		} else if !r.IsStoppedEarly() {
			unscored = append(unscored, fmt.Sprint(r.Index))
		}
	}
	if unscored == nil || !anyReported || c.Goal == "" || c.PartName != "" {
		return ""
	}
	return fmt.Sprintf("%d of %d finished trials (%s) did not report %s, and cannot be ranked.",
		len(unscored), finished, plural.JoinAtMost(unscored, maxRows), c.namer.displayName(c.Metric))
}

// findUnfinishedLeaders returns the failed and cancelled trials that were ahead of the leader. A script may crash after its last epoch,
// and a time limit tends to cancel the largest models.
func (c *Conclusion) findUnfinishedLeaders(leader *Configuration) (found []results.Row) {
	isAhead := func(v float64) bool { return c.Goal.Better(v, float64(leader.Mean)) }
	configurationOf := map[int64]*Configuration{}
	for _, s := range c.Configurations {
		for _, index := range slices.Concat(s.Trials, s.OtherTrials) {
			configurationOf[index] = s
		}
	}
	for _, r := range c.rows {
		isUnfinished := r.State == sweeps.TrialFailed || r.State == sweeps.TrialCancelled
		if !isUnfinished || r.Class == sweeps.ClassDiverged || !r.HasFeasibleValue(c.Metric) {
			continue
		}
		s, value := configurationOf[r.Index], r.Best[c.Metric]
		if s != leader && isAhead(value) && isAhead(s.meanIfRestReached(value)) {
			found = append(found, r)
		}
	}
	return found
}

// meanIfRestReached returns the mean that the configuration would have if all its trials without a result had the value. So one lucky seed
// does not put a poor configuration ahead. s may be nil.
func (s *Configuration) meanIfRestReached(value float64) float64 {
	if s == nil || s.Count == 0 {
		return value
	}
	finishedShare := float64(s.Count) / float64(max(len(s.Trials), s.Count+1))
	return finishedShare*float64(s.Mean) + (1-finishedShare)*value
}

// describeUnfinishedLeaders returns those in one state, the best first, and the sentences about them.
func (c *Conclusion) describeUnfinishedLeaders(state sweeps.TrialState, fate string) (leaders []results.Row, text string) {
	leaders = slices.DeleteFunc(slices.Clone(c.unfinishedLeaders), func(r results.Row) bool { return r.State != state })
	if len(leaders) == 0 {
		return nil, ""
	}
	slices.SortStableFunc(leaders, func(a, b results.Row) int {
		return cmp.Compare(c.Goal.Cost(a.Best[c.Metric]), c.Goal.Cost(b.Best[c.Metric]))
	})
	name, factor := c.namer.labels.Of(c.Metric)
	text = fmt.Sprintf("Trial %d reached %s %s and could have won, but it %s and is excluded.",
		leaders[0].Index, name, results.FormatNumber(factor*leaders[0].Best[c.Metric]), fate)
	var others []string
	for _, r := range leaders[1:] {
		others = append(others, fmt.Sprint("trial ", r.Index))
	}
	if others != nil {
		text += " The same holds for " + plural.JoinAtMost(others, maxRows) + "."
	}
	return leaders, text
}

func (c *Conclusion) failedLeadersNote() string {
	_, text := c.describeUnfinishedLeaders(sweeps.TrialFailed, "failed")
	return text
}

// cancelledLeadersNote also gives the command that finishes the trials.
func (c *Conclusion) cancelledLeadersNote() string {
	leaders, text := c.describeUnfinishedLeaders(sweeps.TrialCancelled, "was cancelled")
	if leaders == nil || c.file.Trainer == spec.ImportedTrainer {
		return text
	}
	var trials []string
	for _, r := range leaders {
		trials = append(trials, shell.Quote(fmt.Sprintf("%s/%d", cmp.Or(r.Sweep, c.namer.sweep, "SWEEP"), r.Index)))
	}
	text += " To finish the training, run `swath rerun " + strings.Join(trials, " ") + "`."
	if c.file.TimeLimit > 0 { // a rerun gets the same limit again
		text += fmt.Sprintf(" If that takes more than %s, raise `time_limit`.", c.file.TimeLimit)
		if c.file.SoftTimeLimit == 0 {
			text += fmt.Sprintf(" With `time_limit: {soft: %s}`, running trials finish.", c.file.TimeLimit)
		}
	}
	return text
}
