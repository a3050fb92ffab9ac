package spec

import (
	"fmt"
	"maps"
	"slices"

	"swath/sweeps"
)

// OwnSeeds returns the seeds that the file lists as parameters, and that a repetition could change.
func (s *Spec) OwnSeeds() (varied, pinned []string) {
	for _, p := range s.Space.params {
		switch {
		case p.isComputed(), p.zipMembers != nil, !isSeedName(p.name()), s.Space.roleOf(p).Role != Average: // no seed that can be changed
		case p.dist == Constant:
			pinned = append(pinned, p.name())
		default:
			varied = append(varied, p.name())
		}
	}
	return varied, pinned
}

// NeedsSeedChoice reports whether a user must choose one of the program's seeds before the sweep can get more.
func (s *Spec) NeedsSeedChoice(code sweeps.Code) bool {
	varied, _ := s.OwnSeeds()
	addsSeeds := s.Repeat > 0 || s.Settle != nil
	listsSeeds := varied != nil || !s.Space.lacksParameter(seedParameter)
	isUndecided := code.SeedChoices != "" && code.SeedName == ""
	return isUndecided && !addsSeeds && !listsSeeds
}

// SeedParameters returns the parameters that a repetition changes: the seeds that the file varies, or else the parameter that repeat
// would add. A pinned seed changes only if SeedName names no other. It is empty if the file has a parameter seed that cannot be changed.
func (s *Spec) SeedParameters() []string {
	varied, pinned := s.OwnSeeds()
	switch {
	case s.Repeat > 0:
		return append([]string{seedParameter}, varied...)
	case varied != nil:
		return varied
	case slices.Contains(pinned, seedParameter):
		return []string{seedParameter}
	case slices.Contains(pinned, s.SeedName):
		return []string{s.SeedName}
	case pinned != nil && s.SeedName == "":
		return pinned[:1]
	case s.Space.lacksParameter(seedParameter):
		return []string{seedParameter}
	}
	return nil
}

// SeedsToChange returns the parameters that get an added seed. Unlike settling, a user may also change a seed that is not averaged.
func (s *Spec) SeedsToChange() []string {
	if names := s.SeedParameters(); names != nil {
		return names
	}
	return []string{seedParameter}
}

// WhyCannotAddSeeds says why the sweep's configurations cannot be repeated with other seeds. It is empty if they can.
func (s *Spec) WhyCannotAddSeeds() string {
	name := s.SeedsToChange()[0]
	isComputed := func(p *param) bool { return p.name() == name && p.isComputed() }
	switch {
	case s.Trainer == ImportedTrainer:
		return "it was imported"
	case slices.ContainsFunc(s.Space.params, isComputed):
		return name + " is computed from other parameters; hint: change those instead"
	case s.Repeat < 2 && !s.CanSetParameter(name):
		return fmt.Sprintf(notPassedFormat, name)
	}
	return ""
}

// Repetition is a trial that repeats a configuration with an added seed.
type Repetition struct {
	Parent int64          // the index of an earlier trial of the configuration
	Params sweeps.Params  // of that trial
	Values map[string]any // the fold: the other averaged parameters, by dotted name
	Phase  Phase
	Seed   int64
}

// Repeat computes a repetition as the trial with this index.
func (p *Plan) Repeat(index int64, r Repetition) (sweeps.PlannedTrial, error) {
	values := map[string]any{}
	maps.Copy(values, r.Values)
	names := p.spec.SeedsToChange()
	for _, name := range names {
		values[name] = r.Seed
	}
	params, err := p.spec.overrideParams(p.spec.withoutOutputPaths(r.Params), values)
	if err != nil {
		return sweeps.PlannedTrial{}, fmt.Errorf("repeat trial %d of sweep %s: %w", r.Parent, p.spec.Name, err)
	}
	t := sweeps.PlannedTrial{Index: index, ID: p.trialID(params, index), Params: params, Origin: sweeps.TrialOrigin{Kind: sweeps.OriginSettled, Parent: r.Parent}}
	switch r.Phase {
	case Planned:
		t.Origin.Kind = sweeps.OriginRepeated
		t.Why = fmt.Sprintf("it repeats trial %d with %s=%d", r.Parent, names[0], r.Seed)
	case Race:
		t.Why = fmt.Sprintf("settling repeats trial %d with another seed, to compare it with the other contenders", r.Parent)
	case Fresh:
		t.Why = fmt.Sprintf("settling repeats trial %d with a fresh seed, to measure the winner without selection bias", r.Parent)
	}
	return t, nil
}
