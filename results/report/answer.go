package report

import (
	"fmt"
	"strings"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// answer summarizes the results in a few sentences.
func (s *Sweep) answer() string {
	text := s.best()
	ended := s.Counts.Ended()
	if ended == 0 || s.Total >= 0 && ended >= s.Total {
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

// best names the best configuration, or explains why there is none.
func (s *Sweep) best() string {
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
	if over := s.digest.Limited(); over != "" {
		return s.labelled.Headline() + " " + over + "."
	}
	return s.labelled.Headline()
}

// card returns the lines of the terminal's summary, for a sweep with one winner. It has no rows for other sweeps.
func (s *Sweep) card() (t Table) {
	c, best := s.labelled, s.digest.Best
	if best == nil || s.digest.Alike || c.Answer == "" || c.Parts != nil || c.Goals != nil || s.MayBe.WithholdWinner() {
		return t
	}
	add := func(label string, texts ...string) {
		if text := strings.TrimSpace(strings.Join(texts, " ")); text != "" {
			t.Rows = append(t.Rows, []string{label, strings.ReplaceAll(text, "`", "")}) // a cell has no markup
		}
	}
	add("Best trial", fmt.Sprintf("%s/%d", s.Name, best.Index))
	for _, line := range c.ScoreLines("") {
		add(strings.ToUpper(line.Label[:1])+line.Label[1:], line.Text)
	}
	add("Model", strings.Join(s.Model, ", "))
	add("Notes", append([]string{c.Remarks()}, c.MainNotes()...)...)
	return t
}

// conclude computes the summary, and reads the curves that decide it.
func (s *Sweep) conclude() error {
	s.found = analysis.Conclude(s.File, s.Rows)
	if s.found.Catalog = s.Catalog; s.Selected != nil {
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
