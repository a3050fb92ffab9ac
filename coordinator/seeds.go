package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"swath/coordinator/dispatch"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// AddSeeds repeats the configurations of some trials with other seeds, for all folds. It returns why each new trial exists.
func (c *Coordinator) AddSeeds(ctx context.Context, nameOrID string, request sweeps.SeedRequest) (*sweeps.SweepStatus, []string, error) {
	return c.addTrials(ctx, nameOrID, func(sw *sweeps.Sweep, parsed *parsedSpec) ([]*sweeps.Trial, error) {
		if why := parsed.spec.WhyCannotAddSeeds(); why != "" {
			return nil, fmt.Errorf("%w: cannot add seeds to sweep %q: %s", sweeps.ErrInvalid, sw.Name, why)
		}
		if err := checkSeedIsChosen(sw, parsed.spec); err != nil {
			return nil, err
		}
		for _, index := range request.Indices {
			if _, err := c.endedTrial(sw, index); err != nil {
				return nil, err
			}
		}
		trials, err := c.readAllTrials(sw.ID)
		if err != nil {
			return nil, err
		}
		request.DefaultSeed = cmp.Or(request.DefaultSeed, sw.Code.Seed)
		list, err := analysis.PlanAddedSeeds(parsed.spec, c.toResultRows(parsed.spec, trials), request)
		if err != nil {
			return nil, err
		}
		if len(list) == 0 {
			return nil, fmt.Errorf("%w: each selected configuration of sweep %q has %d seeds already", sweeps.ErrInvalid, sw.Name, request.Total)
		}
		return parsed.planRepetitions(sw.Next, list)
	})
}

// checkSeedIsChosen returns an error if added seeds have several possible destinations, because the trials could be exact copies.
func checkSeedIsChosen(sw *sweeps.Sweep, file *spec.Spec) error {
	if !file.NeedsSeedChoice(sw.Code) {
		return nil
	}
	return fmt.Errorf("%w: the script has several seeds: %s; hint: choose one with `swath extend %s --best 3 --seeds 5 --seed-name NAME`",
		sweeps.ErrConflict, sw.Code.SeedChoices, sw.Name)
}

func hasAddedSeed(t *sweeps.Trial) bool {
	return t.Origin.Kind == sweeps.OriginRepeated || t.Origin.Kind == sweeps.OriginSettled
}

// SetSeedName chooses the option or config key that gets a sweep's added seeds. It fails if trials have had their seeds elsewhere,
// because a rerun would then change their results.
func (c *Coordinator) SetSeedName(ctx context.Context, nameOrID, name, defaultSeed string) (*sweeps.SweepStatus, error) {
	sw, err := c.findSweepToChange(ctx, nameOrID)
	if err != nil {
		return nil, err
	}
	trials, err := c.readAllTrials(sw.ID)
	if err != nil {
		return nil, err
	}
	hasSeed := func(t *sweeps.Trial) bool {
		_, has := t.Params[sweeps.SeedParam]
		return (has || hasAddedSeed(t)) && t.State != sweeps.TrialFailed
	}
	if name != sw.Code.SeedName && slices.ContainsFunc(trials, hasSeed) {
		return nil, fmt.Errorf("%w: trials of sweep %q already have seeds that did not set %s; hint: run its file as a new sweep, with --name",
			sweeps.ErrConflict, sw.Name, name)
	}
	event := func(sw *sweeps.Sweep) dispatch.Event {
		return dispatch.SetSeedName{Sweep: sw, Name: name, Default: defaultSeed}
	}
	if _, err := c.applyWithCurrentRecord(ctx, sw, event); err != nil {
		return nil, err
	}
	c.specs.Forget(sw.ID)
	return c.Sweep(string(sw.ID))
}

// planRepetitions returns the trials with added seeds, from an index on.
func (ps *parsedSpec) planRepetitions(index int64, list []spec.Repetition) (trials []*sweeps.Trial, err error) {
	for i, r := range list {
		planned, err := ps.plan.Repeat(index+int64(i), r)
		if err != nil {
			return nil, err
		}
		trials = append(trials, &sweeps.Trial{ID: planned.ID, Params: planned.Params, Why: planned.Why, Origin: planned.Origin})
	}
	return trials, nil
}

func (c *Coordinator) toResultRows(file *spec.Spec, trials []*sweeps.Trial) []results.Row {
	rows := make([]results.Row, len(trials))
	objectives, now := results.ObjectivesOf(file), c.cfg.Now()
	for i, t := range trials {
		rows[i] = results.FromTrial(t, objectives, now)
	}
	return rows
}
