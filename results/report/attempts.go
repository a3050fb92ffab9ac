package report

import (
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
)

// maxRetriedTrials is the number of trials whose earlier attempts are looked up. Each takes a whole record.
const maxRetriedTrials = 500

// earlierAttempts counts the attempts that came before the latest attempts of the trials.
type earlierAttempts struct {
	count        int
	classes      tally // their classes
	untimedCount int   // attempts whose time is not known
}

// includeEarlierAttemptTimes makes each row span all attempts of its trial. A row knows only the latest attempt, which may have trained the last
// minute of ten hours.
func (s *Sweep) includeEarlierAttemptTimes() error {
	s.Rows = slices.Clone(s.Rows)
	var retried []int64
	place := map[int64]int{}
	for i := range s.Rows {
		switch r := &s.Rows[i]; {
		case r.Attempts < 2 || r.ReusedFrom != "": // no earlier attempt in this sweep
		case len(retried) < maxRetriedTrials:
			retried = append(retried, r.Index)
			place[r.Index] = i
		default:
			s.earlierAttempts.addUnrecorded(r.Attempts - 1)
		}
	}
	if len(retried) == 0 {
		return nil
	}
	records, err := s.Records(retried)
	for _, t := range records {
		r := &s.Rows[place[t.Index]]
		missing := r.Attempts - 1
		for _, a := range slices.Backward(t.Past) {
			if !a.Outcome.Class.Resumable() { // a user ran the trial again, from the beginning
				missing = 0
				break
			}
			missing--
			s.earlierAttempts.add(a)
			if !a.Started.IsZero() {
				r.Started = a.Started
			}
			if hasKnownDuration(a) {
				r.Duration += max(0, a.Ended.Sub(a.Started))
			}
		}
		s.earlierAttempts.addUnrecorded(max(0, missing))
	}
	return err
}

// hasKnownDuration reports whether the record of an attempt says how long it ran. A lost attempt ends when the loss is noticed, which may be days later.
func hasKnownDuration(a sweeps.PastAttempt) bool {
	return !a.Started.IsZero() && a.Outcome.Class != sweeps.ClassLost
}

func (e *earlierAttempts) add(a sweeps.PastAttempt) {
	e.count++
	if a.Started.IsZero() {
		e.classes.add("never started")
		return
	}
	e.classes.add(string(a.Outcome.Class))
	if !hasKnownDuration(a) {
		e.untimedCount++
	}
}

// addUnrecorded counts attempts of which nothing is known.
func (e *earlierAttempts) addUnrecorded(n int) { e.count, e.untimedCount = e.count+n, e.untimedCount+n }

// lowerBoundPrefix stands before a sum of times that lacks some attempts.
func (e *earlierAttempts) lowerBoundPrefix() string {
	if e.untimedCount > 0 {
		return "at least "
	}
	return ""
}

// sentence says how the earlier attempts ended, and whether their time counts; empty if there are none.
func (e *earlierAttempts) sentence() string {
	if e.count == 0 {
		return ""
	}
	text := pluralize(e.count, "earlier attempt")
	var ends []string
	for _, class := range e.classes.names {
		ends = append(ends, fmt.Sprintf("%d %s", e.classes.count[class], class))
	}
	if len(ends) > 0 {
		text += " (" + strings.Join(ends, ", ") + ")"
	}
	if e.untimedCount > 0 {
		return fmt.Sprintf("%s: trial times exclude %s of unknown length", text, pluralize(e.untimedCount, "attempt"))
	}
	return text + ": trial times include all attempts"
}
