package report

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// scope says what the results leave out: the trials that a filter excludes, and those that the sweep has not run.
func (s *Sweep) scope() (list []string) {
	if s.Where != "" {
		list = append(list, fmt.Sprintf("This report is filtered, and covers only the trials with %s.", s.Where))
	}
	if s.State == sweeps.SweepFinished {
		return list
	}
	total := s.PlannedTotal()
	completed := s.Counts.Finished + s.Counts.Failed
	progress := pluralize(completed, "trial")
	if total >= 0 {
		progress = fmt.Sprintf("%d of %s", completed, pluralize(total, "trial"))
	}
	switch {
	case s.File.OutOfTime(s.Sweep):
		return append(list, fmt.Sprintf("The sweep was stopped at its time limit, after %s.", progress))
	case s.State == sweeps.SweepCancelled, s.State == sweeps.SweepCancelling:
		return append(list, fmt.Sprintf("The sweep was cancelled after %s.", progress))
	case s.State == sweeps.SweepPaused:
		return append(list, fmt.Sprintf("The sweep is unfinished: it was paused after %s.", progress))
	}
	return append(list, fmt.Sprintf("The sweep is unfinished: it is still running, after %s.", progress))
}

// leadSentence returns the highlighted answer. It names the values of a single winner; several winners have a table.
func (s *Sweep) leadSentence() string {
	if s.hasOneWinner() {
		return s.labeledConclusion.FullLeadSentence()
	}
	return s.labeledConclusion.LeadSentence()
}

// headline returns the text about the winner, or explains why there is none.
func (s *Sweep) headline(winner string) string {
	finished, scores := int(s.summary.Counts.Finished), s.conclusion.FinalScoresSentence()
	switch {
	case len(s.Rows) == 0:
		return "No trial has started yet."
	case finished == 0 && s.State.Terminal():
		return "No trial finished. " + s.summary.Sentence() + "."
	case finished == 0:
		return "No trial has finished yet."
	case s.data.Metric == "":
		return fmt.Sprintf("%s finished, and reported no metric.", pluralize(finished, "trial"))
	case scores != "" && s.Total == 1:
		return scores
	case s.HasMixedResults():
		return fmt.Sprintf("There is no winner, because the results are not comparable. The command swath status %s shows how to rerun the affected trials or accept the results.", s.Name)
	case s.MayBe.WithholdWinner():
		return strings.TrimSpace(fmt.Sprintf("The metric is ambiguous: several printed numbers could be %s. The command swath results %s lists the candidates. %s",
			s.data.Metric, s.Name, s.conclusion.UnscoredTrialsNote()))
	case s.labeledConclusion.Answer == "" && s.conclusion.AllStoppedEarly:
		return "No trial has a result, because all that finished were stopped early."
	case s.labeledConclusion.Answer == "":
		return fmt.Sprintf("%s finished, but none has a finite value of %s.", pluralize(finished, "trial"), s.data.Metric)
	}
	return winner
}

// summaryTable returns the labeled lines of the summary.
func (s *Sweep) summaryTable() (t Table) {
	add := func(label, text string) {
		if text != "" {
			t.Rows = append(t.Rows, []string{capitalize(label), strings.ReplaceAll(text, "`", "")}) // a cell has no markup
		}
	}
	c := s.labeledConclusion
	lines := c.Lines()
	if s.hasOneWinner() {
		add("best trial", fmt.Sprintf("%s/%d", s.Name, s.summary.Best.Index))
		if values := c.Configurations[0].Label; !strings.Contains(s.leadSentence(), values) {
			add("parameters", values)
		}
		add("model", strings.Join(s.Model, ", "))
		lines = append(c.ScoreLines(nil), lines...)
	} else if s.Total == 1 {
		add("model", strings.Join(s.Model, ", "))
	} else {
		lines = append(lines, c.ConstantsLine()...) // no table has them
	}
	for _, line := range lines {
		add(line.Label, line.Text)
	}
	add("constraints", s.summary.ViolationsSentence())
	return t
}

func (s *Sweep) hasOneWinner() bool {
	return s.summary.Best != nil && !s.summary.HasIdenticalResults && s.conclusion.Parts == nil && s.conclusion.Goals == nil
}

func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// effectSentences returns the main effects, except the plain differences that a claim measures. An effect's interval is corrected for all
// comparisons and a claim's is not, so one difference would have two intervals.
func (s *Sweep) effectSentences() []string {
	list := s.labeledConclusion.MainEffectSentences()
	for _, e := range s.labeledConclusion.Effects {
		isClaimed := slices.ContainsFunc(s.Claims, func(c spec.Claim) bool { return c.Parameter == e.Parameter && len(c.At) == 0 })
		if isClaimed && s.labeledConclusion.IsPlainDifference(&e) {
			list = slices.DeleteFunc(list, func(text string) bool { return text == e.Sentence })
		}
	}
	return list
}

// conclude computes the summary, and reads the curves that decide it.
func (s *Sweep) conclude() error {
	s.conclusion = analysis.ConcludeSweep(s.Name, s.File, s.Rows)
	s.conclusion.Catalog = s.Catalog
	if s.ReadSelectedStep != nil {
		if err := s.conclusion.AddOtherMetrics(s.ReadSelectedStep); err != nil {
			return err
		}
	}
	deciding := map[int64]bool{}
	for _, configuration := range s.conclusion.ConvergenceCandidates() {
		for _, index := range configuration.Trials {
			deciding[index] = true
		}
	}
	var rows []*results.Row
	comparesAtCommonStep := s.conclusion.CommonStepColumn() != ""
	for i := range s.Rows {
		if r := &s.Rows[i]; r.State == sweeps.TrialFinished && (comparesAtCommonStep || deciding[r.Index]) {
			rows = append(rows, r)
		}
	}
	if len(rows) < 2 {
		return nil
	}
	points, err := s.Points(s.conclusion.Metric)(rows)
	if err != nil {
		return err
	}
	curves, valuesAtCommonStep := map[int64][]float64{}, map[int64]float64{}
	for _, r := range rows {
		for _, p := range points[r.Index] {
			if !r.IsStoppedEarly() {
				curves[r.Index] = append(curves[r.Index], p.Y)
			}
			if p.X <= float64(s.conclusion.CommonStep()) {
				valuesAtCommonStep[r.Index] = p.Y
			}
		}
	}
	s.conclusion.CheckConvergence(curves)
	if comparesAtCommonStep {
		s.conclusion.CompareAtCommonStep(valuesAtCommonStep)
	}
	return nil
}
