package results

import (
	"hash/maphash"
	"math"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// This file decides what a program that draws trials must not infer from their values: how each has ended, whether it can be the best,
// and which trials share a configuration.

// The roles of columns that are no [spec.Role].
const (
	RoleBudget      = "budget"      // the parameter that a multi-fidelity search raises
	RoleComputed    = "computed"    // a parameter that may depend on the budget
	RoleOutput      = "output"      // a parameter that only says where a trial writes
	RoleConstrained = "constrained" // a metric with a constraint
)

// paramRole returns a parameter's [spec.Role], or why it is no part of a configuration. example is one of its values.
func paramRole(file *spec.Spec, name string, example any) string {
	configurations := file.Configurations()
	isOrContains := func(group string) bool { return name == group || strings.HasPrefix(name, group+".") }
	switch budget := slices.IndexFunc(configurations.BudgetParams, isOrContains); {
	case slices.ContainsFunc(configurations.AveragedParams, isOrContains):
		return string(spec.Average)
	case budget == 0:
		return RoleBudget
	case budget > 0:
		return RoleComputed
	case configurations.IsOutputPath(name, example):
		return RoleOutput
	}
	if role := file.RoleOf(name).Role; role != spec.Average {
		return string(role)
	}
	return string(spec.Tune) // the file does not have it, so its name alone does not merge configurations
}

// trialFacts returns the columns OfKind, OfEligible and OfConfiguration.
func (d *Dataset) trialFacts() ([]Data, error) {
	n := d.TotalTrials()
	kinds, eligible, configurations := make([]float64, 0, n), make([]float64, 0, n), make([]float64, 0, n)
	fullBudgets, err := d.fullBudgets()
	if err != nil {
		return nil, err
	}
	var objectives []sweeps.Objective
	var hashConfiguration func(Cursor) float64
	err = d.scan(nil, nil, func(c Cursor, p columns.Place) bool {
		if p.Row == 0 {
			objectives, hashConfiguration = stateObjectives(c.source.File), configurationHasher(c.source, c.batch)
		}
		hasDiverged := slices.ContainsFunc(objectives, func(o sweeps.Objective) bool { return c.completion(o.Name) == sweeps.CompletionDiverged })
		kind := c.kind(objectives)
		if kind == kindFinished && c.budget() < fullBudgets[c.source] {
			kind = kindShort
		}
		// Its own sweep's constraints count, even beside sweeps that have others.
		isEligible := !hasDiverged && kind != kindFailed && kind != kindCancelled && len(c.violatedConstraints()) == 0
		kinds = append(kinds, float64(kind))
		eligible = append(eligible, float64(boolValue(isEligible).bits))
		configurations = append(configurations, hashConfiguration(c))
		return true
	})
	return []Data{
		{Name: OfKind, Kind: OfKind, Type: typeText, Texts: trialKindNames, Values: kinds},
		{Name: OfEligible, Kind: OfEligible, Type: typeNumber, Values: eligible},
		{Name: OfConfiguration, Kind: OfConfiguration, Type: typeNumber, Values: configurations},
	}, err
}

// budget returns how long a trial of a multi-fidelity search trained; NaN for other methods.
func (c Cursor) budget() float64 {
	if c.source.File.Budget == nil {
		return math.NaN()
	}
	return c.value(columns.Key{Space: columns.Param, Name: c.source.File.Budget.Parameter}).floatOrNaN()
}

func (c Cursor) isExtension() bool {
	return sweeps.ParseOriginKind(c.value(columns.Key{Name: columns.Origin}).str).Extends()
}

// fullBudgets returns the largest budget with which each multi-fidelity search has finished a trial of its own.
func (d *Dataset) fullBudgets() (map[*Source]float64, error) {
	full := map[*Source]float64{}
	if !slices.ContainsFunc(d.objectives.files, func(file *spec.Spec) bool { return file.Budget != nil }) {
		return full, nil
	}
	return full, d.scan(nil, nil, func(c Cursor, _ columns.Place) bool {
		if c.budget() > full[c.source] && c.kind(nil) == kindFinished && !c.isExtension() {
			full[c.source] = c.budget()
		}
		return true
	})
}

var configurationSeed = maphash.MakeSeed()

// configurationHasher returns a function that gives two trials the same number if they are of one sweep, and have the same
// [spec.Configurations.Key]. It reads columns, because a million keys would take seconds. The numbers hold for this process only.
func configurationHasher(source *Source, b *columns.Batch) func(Cursor) float64 {
	var keys []columns.Key
	for _, h := range b.Heads() {
		if h.Space != columns.Param {
			continue
		}
		if role := paramRole(source.File, h.Name, h.FirstValue()); !slices.Contains([]string{string(spec.Average), RoleBudget, RoleComputed, RoleOutput}, role) {
			keys = append(keys, h.Key)
		}
	}
	type cell struct {
		name, text string
		number     float64
	}
	return func(c Cursor) float64 {
		sum := maphash.String(configurationSeed, source.Name)
		for _, key := range keys { // a sum does not depend on the order of a batch's columns
			switch v := c.value(key); {
			case v.kind == float, v.kind == integer && int64(v.float()) == v.bits:
				sum += maphash.Comparable(configurationSeed, cell{name: key.Name, number: v.float()})
			case v.kind != missing:
				sum += maphash.Comparable(configurationSeed, cell{name: key.Name, text: v.plainText(), number: float64(v.kind)})
			}
		}
		return float64(sum >> 11) // all remaining bits fit in a float
	}
}
