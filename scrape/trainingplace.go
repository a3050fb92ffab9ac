package scrape

import (
	"math"
	"strings"

	"swath/trainer/protocol"
)

// recordEpoch records the epoch behind its label, and reports whether there is one. Unlike a step, it may have a fraction, or be
// quoted as in 'epoch': '0.5'.
func (p *scanState) recordEpoch(rest string) bool {
	for _, quote := range []string{`'`, `"`} {
		if quoted, is := strings.CutPrefix(rest, quote+": "+quote); is {
			rest, _, _ = strings.Cut(quoted, quote)
		}
	}
	if epoch, how := numberAfter(rest); how > noStep && epoch >= 0 && epoch < math.MaxInt64 {
		p.ExactEpoch = epoch + 1
		return true
	}
	return false
}

// Place returns how far the training had come when it printed one of the points that Next returned last.
func (r *Reader) Place(p protocol.Point) protocol.Place {
	for _, late := range r.choice.latePoints {
		if late.Point == p {
			return late.place
		}
	}
	return r.choice.sources[p.Metric].trainingPlace(r.last.Reached)
}

// latePoint is a point that has waited, and where the training was when it was printed.
type latePoint struct {
	protocol.Point
	place protocol.Place
}

// trainingPlace returns the place of the last point of a source, which may be nil. exactEpoch is as in [scanState].
func (s *Source) trainingPlace(exactEpoch float64) protocol.Place {
	place := protocol.Place{Epoch: exactEpoch - 1, Step: -1}
	if s != nil && (s.Stepped || s.Step != 0) {
		place.Step = float64(s.Step)
	}
	return place
}

// Rewind makes the steps of a metric continue from an earlier one.
func (c *Choice) Rewind(metric string, step int64) { c.steps.Take(metric, step, true) }
