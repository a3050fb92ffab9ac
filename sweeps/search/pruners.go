package search

import (
	"time"

	"swath/sweeps"
)

// Pruners has one [Pruner] for each problem of a sweep (see [TrialInfo]), because the learning curves of different datasets are not
// comparable. Its methods are those of the trial's own pruner.
type Pruners struct {
	rule      Rule
	criteria  Criteria
	byProblem map[string]*Pruner
	problems  map[int64]string // by trial
	// HalfTime is half of the sweep's hard time limit, once that much has passed, and otherwise 0; see guard.go.
	HalfTime time.Duration
}

// NewPruners returns pruners that apply a rule.
func NewPruners(rule Rule, criteria Criteria) *Pruners {
	return &Pruners{rule: rule, criteria: criteria, byProblem: map[string]*Pruner{}, problems: map[int64]string{}}
}

// prunerOf returns the pruner of a trial. If the trial has not begun, that pruner ignores it.
func (p *Pruners) prunerOf(trial int64) *Pruner {
	problem := p.problems[trial]
	if p.byProblem[problem] == nil {
		p.byProblem[problem] = NewPruner(p.rule)
		p.byProblem[problem].criteria = p.criteria
	}
	return p.byProblem[problem]
}

// Begin calls [Pruner.Begin].
func (p *Pruners) Begin(trial int64, e TrialInfo) {
	p.Drop(trial)
	p.problems[trial] = e.Problem
	p.prunerOf(trial).Begin(trial, e)
}

// Drop calls [Pruner.Drop].
func (p *Pruners) Drop(trial int64) { p.prunerOf(trial).Drop(trial) }

// End calls [Pruner.End].
func (p *Pruners) End(trial int64, complete bool) { p.prunerOf(trial).End(trial, complete) }

// Report calls [Pruner.Report].
func (p *Pruners) Report(trial int64, point sweeps.Point) Verdict {
	pruner := p.prunerOf(trial)
	pruner.halfTime = p.HalfTime
	return pruner.Report(trial, point)
}

// ValueCount calls [Pruner.ValueCount].
func (p *Pruners) ValueCount(trial int64) int { return p.prunerOf(trial).ValueCount(trial) }

// HasProbablyFinished calls [Pruner.HasProbablyFinished].
func (p *Pruners) HasProbablyFinished(trial int64) bool {
	return p.prunerOf(trial).HasProbablyFinished(trial)
}

// RestoreDecisions calls [Pruner.RestoreDecisions].
func (p *Pruners) RestoreDecisions(trial int64, decided sweeps.Pruning) {
	p.prunerOf(trial).RestoreDecisions(trial, decided)
}

// RestoreValue calls [Pruner.RestoreValue].
func (p *Pruners) RestoreValue(trial int64, point sweeps.Point) {
	p.prunerOf(trial).RestoreValue(trial, point)
}

// ReportSecondary calls [Pruner.ReportSecondary].
func (p *Pruners) ReportSecondary(trial int64, point sweeps.Point) {
	p.prunerOf(trial).ReportSecondary(trial, point)
}
