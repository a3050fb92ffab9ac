package report

import (
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
)

// mostRetried is the number of trials whose earlier attempts are looked up. Each takes a whole record.
const mostRetried = 500

// earlier counts the attempts that came before the latest attempts of the trials.
type earlier struct {
	all     int
	ends    tally // their classes
	unknown int   // attempts whose time is not known
}

// addEarlierAttempts makes each row span all attempts of its trial. A row knows only the latest attempt, which may have trained the last
// minute of ten hours.
func (s *Sweep) addEarlierAttempts() error {
	s.Rows = slices.Clone(s.Rows)
	var retried []int64
	place := map[int64]int{}
	for i := range s.Rows {
		switch r := &s.Rows[i]; {
		case r.Attempts < 2 || r.ReusedFrom != "":
		case len(retried) < mostRetried:
			retried, place[r.Index] = append(retried, r.Index), i
		default:
			s.earlier.unrecorded(r.Attempts - 1)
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
			s.earlier.add(a)
			if !a.Started.IsZero() {
				r.Started = a.Started
			}
			if timed(a) {
				r.Duration += max(0, a.Ended.Sub(a.Started))
			}
		}
		s.earlier.unrecorded(max(0, missing))
	}
	return err
}

// timed reports whether the record of an attempt says how long it ran. A lost attempt ends when the loss is noticed, which may be days later.
func timed(a sweeps.PastAttempt) bool {
	return !a.Started.IsZero() && a.Outcome.Class != sweeps.ClassLost
}

func (e *earlier) add(a sweeps.PastAttempt) {
	e.all++
	e.ends.add(string(a.Outcome.Class))
	if !timed(a) && !a.Started.IsZero() {
		e.unknown++
	}
}

// unrecorded counts attempts of which nothing is known.
func (e *earlier) unrecorded(n int) { e.all, e.unknown = e.all+n, e.unknown+n }

// atLeast stands before a sum of times that lacks some attempts.
func (e *earlier) atLeast() string {
	if e.unknown > 0 {
		return "at least "
	}
	return ""
}

// sentence says how the earlier attempts ended, and whether their time counts; empty if there are none.
func (e *earlier) sentence() string {
	if e.all == 0 {
		return ""
	}
	text := times(e.all, "earlier attempt")
	var ends []string
	for _, class := range e.ends.names {
		ends = append(ends, fmt.Sprintf("%d %s", e.ends.count[class], class))
	}
	if len(ends) > 0 {
		text += " (" + strings.Join(ends, ", ") + ")"
	}
	if e.unknown > 0 {
		return fmt.Sprintf("%s: trial times exclude %s of unknown length", text, times(e.unknown, "attempt"))
	}
	return text + ": trial times include all attempts"
}
