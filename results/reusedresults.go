package results

import (
	"fmt"
	"strconv"
	"strings"

	"swath/sweeps/columns"
)

// trainingRun identifies the attempt that produced a result. A trial that reuses the result has the same start time. The name of the
// sweep would not do, because a later sweep may have the same name.
type trainingRun struct{ index, startTime int64 }

func trainingRunOf(c Cursor) (run trainingRun, reused bool) {
	run = trainingRun{c.Index, c.value(columns.Key{Name: columns.Started}).bits}
	origin := c.value(columns.Key{Name: columns.ReusedFrom}).str // NAME/INDEX#ATTEMPT
	index, _, _ := strings.Cut(origin[strings.LastIndex(origin, "/")+1:], "#")
	if n, err := strconv.ParseInt(index, 10, 64); err == nil {
		run.index = n
		reused = true
	}
	return run, reused
}

// reusedResults lets a result that several sweeps share count once in each group. A copy is no new sample, and would narrow the interval.
type reusedResults struct {
	groupsByRun  map[trainingRun]map[*groupState]bool // has only the runs that were reused
	skippedCount int
}

// findReusedResults finds the results that the sweeps have reused.
func (s *Selection) findReusedResults() (*reusedResults, error) {
	k := &reusedResults{groupsByRun: map[trainingRun]map[*groupState]bool{}}
	if !s.Fields.isMultiSweep || !s.Fields.hasReusedTrials {
		return k, nil
	}
	return k, s.scan(nil, nil, func(c Cursor, _ columns.Place) bool {
		if run, reused := trainingRunOf(c); reused {
			k.groupsByRun[run] = map[*groupState]bool{}
		}
		return true
	})
}

// recordAndCheckDuplicate records that a group has the trial's result, and reports whether it already had it.
func (k *reusedResults) recordAndCheckDuplicate(c Cursor, group *groupState) (isDuplicate bool) {
	if len(k.groupsByRun) == 0 {
		return false
	}
	run, _ := trainingRunOf(c)
	groups := k.groupsByRun[run]
	if groups[group] {
		k.skippedCount++
		return true
	}
	if groups != nil {
		groups[group] = true
	}
	return false
}

func (k *reusedResults) hints() []string {
	if k.skippedCount == 0 {
		return nil
	}
	return []string{fmt.Sprintf("a result that several sweeps share counts once in its group; reused trials that are left out: %d", k.skippedCount)}
}
