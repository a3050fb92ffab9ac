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

// answer completes the text about the winner with the state of the sweep, or replaces it if there is no winner.
func (s *Sweep) answer(winner string) string {
	text := s.best(winner)
	ended := s.Counts.Ended()
	allEnded := s.Total >= 0 && ended >= s.Total
	if ended == 0 || allEnded {
		return text
	}
	of := ""
	if s.Total >= 0 {
		of = " of " + times(s.Total, "trial")
	}
	if s.State.Terminal() {
		return fmt.Sprintf("%s The sweep was stopped after %d%s.", text, ended, of)
	}
	return fmt.Sprintf("%s The sweep is still running, and %d%s have ended.", text, ended, of)
}

// best returns the text about the winner, or explains why there is none.
func (s *Sweep) best(winner string) string {
	finished := int(s.digest.Counts.Finished)
	switch {
	case len(s.Rows) == 0:
		return "No trial has started yet."
	case finished == 0 && s.State.Terminal():
		return "No trial finished. " + s.digest.Sentence() + "."
	case finished == 0:
		return "No trial has finished yet."
	case s.data.Metric == "":
		return fmt.Sprintf("%s finished, and reported no metric.", times(finished, "trial"))
	case s.MayBe.WithholdWinner():
		return fmt.Sprintf("The metric is ambiguous: several printed numbers could be %s. The command swath results %s lists the candidates.", s.data.Metric, s.Name)
	case s.labelled.Answer == "":
		return fmt.Sprintf("%s finished, but none has a finite value of %s.", times(finished, "trial"), s.data.Metric)
	}
	return winner
}

// card returns the labeled lines of the summary.
func (s *Sweep) card() (t Table) {
	add := func(label, text string) {
		if text != "" {
			t.Rows = append(t.Rows, []string{capitalize(label), strings.ReplaceAll(text, "`", "")}) // a cell has no markup
		}
	}
	c := s.labelled
	lines := c.Lines()
	if s.hasOneWinner() {
		add("best trial", fmt.Sprintf("%s/%d", s.Name, s.digest.Best.Index))
		add("parameters", c.Configurations[0].Label)
		add("model", strings.Join(s.Model, ", "))
		lines = append(c.ScoreLines(""), lines...)
	}
	for _, line := range lines {
		add(line.Label, line.Text)
	}
	add("constraints", s.digest.Limited())
	return t
}

func (s *Sweep) hasOneWinner() bool {
	return s.digest.Best != nil && !s.digest.Alike && s.found.Parts == nil && s.found.Goals == nil
}

func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// effects returns the main effects, except the plain differences that a claim measures. An effect's interval is corrected for all
// comparisons and a claim's is not, so one difference would have two intervals.
func (s *Sweep) effects() []string {
	list := s.labelled.MainEffects()
	for _, e := range s.labelled.Effects {
		isClaimed := slices.ContainsFunc(s.Claims, func(c spec.Claim) bool { return c.Parameter == e.Parameter && len(c.At) == 0 })
		if isClaimed {
			list = slices.DeleteFunc(list, func(text string) bool { return text == e.Sentence && strings.HasSuffix(text, " than "+e.Worse) })
		}
	}
	return list
}

// conclude computes the summary, and reads the curves that decide it.
func (s *Sweep) conclude() error {
	s.found = analysis.Conclude(s.File, s.Rows)
	s.found.Catalog = s.Catalog
	if s.Selected != nil {
		if err := s.found.AddOthers(s.Selected); err != nil {
			return err
		}
	}
	deciding := map[int64]bool{}
	for _, setting := range s.found.Deciding() {
		for _, index := range setting.Trials {
			deciding[index] = true
		}
	}
	var rows []*results.Row
	early := s.found.Early() != ""
	for i := range s.Rows {
		if r := &s.Rows[i]; r.State == sweeps.TrialFinished && (early || deciding[r.Index]) {
			rows = append(rows, r)
		}
	}
	if len(rows) < 2 {
		return nil
	}
	points, err := s.Points(s.found.Metric)(rows)
	if err != nil {
		return err
	}
	curves, values := map[int64][]float64{}, map[int64]float64{}
	for _, r := range rows {
		for _, p := range points[r.Index] {
			if !r.Stopped() {
				curves[r.Index] = append(curves[r.Index], p.Y)
			}
			if p.X <= float64(s.found.Common()) {
				values[r.Index] = p.Y
			}
		}
	}
	s.found.CheckConvergence(curves)
	if early {
		s.found.Compare(values)
	}
	return nil
}
