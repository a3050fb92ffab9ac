package scrape

import (
	"fmt"
	"hash/fnv"
	"slices"
)

// Memory is what the readers of an attempt have learned about its output. A checkpoint stores it as JSON, so that the attempt that resumes
// selects the same values as an uninterrupted one. It has nothing of the current table, because a new process prints its own.
type Memory struct {
	Metrics map[string]savedSource `json:"metrics,omitempty"`
	Streams [2]streamConventions   `json:"streams,omitzero"`
}

type savedSource struct {
	Source
	Rules uint32 `json:"rules"` // see rulesFingerprint
}

// streamConventions are the parts of a scanState that outlast a process.
type streamConventions struct {
	Fractions bool        `json:"fractions,omitempty"`
	Epochless bool        `json:"epochless,omitempty"`
	Marks     decimalMark `json:"marks,omitempty"`
	Block     string      `json:"block,omitempty"`
	Fold      string      `json:"fold,omitempty"`
	// FoldErrorBars says that single folds print a deviation.
	FoldErrorBars bool `json:"fold_error_bars,omitempty"`
}

func (p *scanState) conventions() streamConventions {
	return streamConventions{p.Fractions, p.Epochless, p.DecimalMark, p.Block, p.Fold, p.FoldErrorBars}
}

func (p *scanState) restoreConventions(h streamConventions) {
	p.Fractions = h.Fractions
	p.Epochless = h.Epochless
	p.DecimalMark = h.Marks
	p.Fold = h.Fold
	p.beginBlock(h.Block)
	p.FoldErrorBars = h.FoldErrorBars
}

func (m Memory) conventions(stderr bool) streamConventions {
	if stderr {
		return m.Streams[1]
	}
	return m.Streams[0]
}

// SaveMemory returns what the readers of standard output and standard error have learned. finished says that the script has finished.
// closed has the metrics whose last point is a closing value, which the next attempt must not inherit.
func SaveMemory(readers [2]*Reader, rules []Rule, finished bool) (m Memory, closed []string) {
	m = Memory{Metrics: map[string]savedSource{}}
	for i, r := range readers {
		m.Streams[i] = r.last.Habits
		if finished {
			m.Streams[i].Block, m.Streams[i].Fold = "", ""
		}
	}
	for metric, s := range readers[0].choice.Sources() {
		isOnlyLogged := s.Kind == Logged && s.PrintedSource == nil
		if s.Kind == 0 || s.Kind == Reported || isOnlyLogged { // the report has all that is known
			continue
		}
		if s.dropClosingPoint(finished) {
			closed = append(closed, metric)
		}
		// A trial that continues this one prints a closing summary too. Two summaries would be taken for a better curve.
		if finished && s.Summary != nil && s.Summary.endsRun() {
			s.Summary = nil
		}
		s.Parts = slices.Clone(s.Parts)
		for i := range s.Parts { // a script that resumes may print its folds again, which gives none a second result
			s.Parts[i].Step = -1
		}
		s.Entry = s.Entry.withoutProcessTags()
		s.Cadence = s.Cadence.forResume(finished)
		s.ClosingPoint, s.OtherStream = nil, otherStream{} // only the attempt that printed a point can withhold it
		m.Metrics[metric] = savedSource{s, rulesFingerprint(rules, metric)}
	}
	return m, closed
}

// RestoreMemory gives new readers the memory of earlier ones. The choice must have counted the inherited points. A metric whose rules were
// edited is not recalled, so it continues with whatever the new rules find.
func RestoreMemory(readers [2]*Reader, rules []Rule, m Memory) {
	for i, r := range readers {
		r.last.Habits = m.Streams[i] // its parser recalls them itself
	}
	for metric, saved := range m.Metrics {
		s := readers[0].choice.sources[metric]
		switch {
		case s == nil, s.Kind == Reported, saved.Rules != rulesFingerprint(rules, metric): // the saved source no longer applies
		case s.Kind == Logged && saved.Kind == Logged:
			s.PrintedSource = saved.PrintedSource
		case s.Kind == Logged: // the logger's late values have replaced the printed ones
			s.PrintedSource = &saved.Source
		case saved.Kind != Logged:
			saved.Logger = s.Logger
			*s = saved.Source
			s.inferCadence()
		}
	}
}

// rulesFingerprint identifies the rules that may find a metric.
func rulesFingerprint(rules []Rule, metric string) uint32 {
	h := fnv.New32a()
	for _, r := range rules {
		if r.Name == metric || r.Pattern != "" {
			_, _ = fmt.Fprintf(h, "%q %q %t %t\n", r.Name, r.Pattern, r.Last, r.Mean) // a hash does not fail
		}
	}
	return h.Sum32()
}
