package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"swath/coordinator/dispatch"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// To settle a sweep is to add seeds to its leading configurations, in rounds, until the best one is known or the seeds are used up.

// Settle adds the key settle to the file of a sweep, and starts the first round if the sweep has ended. A zero field of the options
// keeps the file's value, or else the default.
func (c *Coordinator) Settle(ctx context.Context, nameOrID string, options spec.Settle) (*sweeps.SweepStatus, error) {
	sw, err := c.findSweepToChange(ctx, nameOrID)
	if err != nil {
		return nil, err
	}
	parsed, err := c.specs.get(sw)
	if err != nil {
		return nil, err
	}
	if why := parsed.spec.WhyCannotSettle(); why != "" {
		return nil, fmt.Errorf("%w: cannot settle sweep %q: settle %s", sweeps.ErrConflict, sw.Name, why)
	}
	if err := checkSeedIsChosen(sw, parsed.spec); err != nil {
		return nil, err
	}
	if sw.State.Terminal() && parsed.displacesGrid(sw.Next) {
		return nil, fmt.Errorf("%w: cannot settle sweep %q, because a part of its grid has not run; hint: finish it with `swath resume %[2]s`", sweeps.ErrConflict, sw.Name)
	}
	if old := parsed.spec.Settle; old != nil {
		options = spec.Settle{Within: cmp.Or(options.Within, old.Within), MaxSeeds: cmp.Or(options.MaxSeeds, old.MaxSeeds)}
	}
	if old := parsed.spec.Settle; old == nil || *old != options {
		edit := sweeps.Edit{Source: spec.WithSettle(sw.Source, options), File: sw.File, BaseVersion: len(sw.Versions) + 1}
		if _, _, err := c.Edit(ctx, string(sw.ID), edit); err != nil {
			var wrong *spec.FileError
			if errors.As(err, &wrong) { // its position is in a line that the user has not written
				err = fmt.Errorf("%w: cannot settle sweep %q: %s", sweeps.ErrInvalid, sw.Name, wrong.Message)
			}
			return nil, err
		}
	}
	c.rerunMu.Lock()
	defer c.rerunMu.Unlock()
	if err := c.resumeSettling(ctx, sw.ID); err != nil {
		return nil, err
	}
	return c.Sweep(string(sw.ID))
}

// resumeSettling starts the next round of a sweep that has ended, if it needs one. The dispatcher asks for the rounds of any other
// sweep. The caller holds c.rerunMu.
func (c *Coordinator) resumeSettling(ctx context.Context, id sweeps.SweepID) error {
	sw, err := c.findSweep(string(id))
	if err != nil {
		return err
	}
	if sw.State.Terminal() {
		parsed, err := c.specs.get(sw)
		if err != nil {
			return err
		}
		trials, err := c.readAllTrials(id)
		if err != nil {
			return err
		}
		round, err := c.planSettleRound(parsed, sw.Next, trials)
		if err != nil || len(round) == 0 {
			return err
		}
		defer c.renewProjectBackup(ctx, sw)()
		if err := c.applyEvent(ctx, dispatch.Rerun{Submit: dispatch.Submit{Sweep: sw, Plan: parsed.plan, Policy: parsed.policy()}, NewTrials: round}); err != nil {
			return err
		}
	}
	return c.wakeDormantSweep(ctx, sw)
}

// displacesGrid reports whether a trial that is added at an index would take the place of a configuration of a grid.
func (ps *parsedSpec) displacesGrid(index int64) bool {
	return ps.spec.Method == spec.Grid && ps.plan.DisplacesPlannedTrial(index)
}

// planSettleRound computes the trials of the next round, from an index on.
func (c *Coordinator) planSettleRound(parsed *parsedSpec, index int64, trials []*sweeps.Trial) ([]*sweeps.Trial, error) {
	if parsed.displacesGrid(index) { // the sweep was canceled, and only some of its trials were rerun
		return nil, nil
	}
	if slices.ContainsFunc(trials, parsed.spec.RanWithOtherSeed) {
		return nil, fmt.Errorf("%w: the trials choose their own seed; hint: let them use the parameter seed that swath passes", sweeps.ErrConflict)
	}
	return parsed.planRepetitions(index, analysis.NextSettleRound(parsed.spec, c.toResultRows(parsed.spec, trials)))
}

// answerSettleRound answers a NextRound effect of the dispatcher, outside the loop.
func (c *Coordinator) answerSettleRound(ctx context.Context, q dispatch.NextRound) {
	for {
		var trials []*sweeps.Trial
		sw, err := c.store.Sweep(string(q.Sweep))
		if err == nil {
			trials, err = c.trialCache.trials(q.Sweep, c.readAllTrials)
		}
		if isNotFound(err) {
			return // the sweep was removed
		}
		if err == nil {
			answer := dispatch.Round{Sweep: q.Sweep, Question: q.Question}
			parsed, err := c.specs.get(sw)
			if err == nil {
				answer.Trials, err = c.planSettleRound(parsed, q.Index, trials)
			}
			if err != nil {
				answer.Reason = "settling failed: " + err.Error()
			}
			c.enqueueEvent(answer)
			return
		}
		c.cfg.Log.Error("cannot read the trials of a sweep that settles; retrying", "sweep", q.Sweep, "err", err)
		sleep(ctx, lookupRetryDelay)
		if ctx.Err() != nil {
			return
		}
	}
}
