package results

import (
	"fmt"
	"strconv"
	"strings"

	"swath/sweeps/columns"
)

// trainingRun identifies the attempt that produced a result. A trial that reuses the result has the same start time. The name of the
// sweep would not do, because a later sweep may have the same name.
type trainingRun struct{ index, started int64 }

func trainingRunOf(c Cursor) (run trainingRun, reused bool) {
	run = trainingRun{c.Index, c.value(columns.Key{Name: columns.Started}).bits}
	origin := c.value(columns.Key{Name: columns.ReusedFrom}).str // NAME/INDEX#ATTEMPT
	index, _, _ := strings.Cut(origin[strings.LastIndex(origin, "/")+1:], "#")
	if n, err := strconv.ParseInt(index, 10, 64); err == nil {
		run.index, reused = n, true
	}
	return run, reused
}

// copies lets a result that several sweeps share count once in each group. A copy is no new sample, and would narrow the interval.
type copies struct {
	counted map[trainingRun]map[*groupState]bool // has only the runs that were reused
	skipped int
}

// findCopies finds the results that the sweeps have reused.
func (s *Selection) findCopies() (*copies, error) {
	k := &copies{counted: map[trainingRun]map[*groupState]bool{}}
	if !s.Fields.sweeps || !s.Fields.reused {
		return k, nil
	}
	return k, s.scan(nil, nil, func(c Cursor, _ columns.Place) bool {
		if run, reused := trainingRunOf(c); reused {
			k.counted[run] = map[*groupState]bool{}
		}
		return true
	})
}

// repeats reports whether a group already has the trial's result.
func (k *copies) repeats(c Cursor, group *groupState) bool {
	if len(k.counted) == 0 {
		return false
	}
	run, _ := trainingRunOf(c)
	groups := k.counted[run]
	if groups[group] {
		k.skipped++
		return true
	}
	if groups != nil {
		groups[group] = true
	}
	return false
}

func (k *copies) hints() []string {
	if k.skipped == 0 {
		return nil
	}
	return []string{fmt.Sprintf("a result that several sweeps share counts once in its group; reused trials that are left out: %d", k.skipped)}
}
