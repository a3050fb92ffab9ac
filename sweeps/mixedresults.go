package sweeps

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// WithholdsWinner reports whether no output names a winner until the user has chosen the objective, or has resolved a mix of versions.
func (s *SweepStatus) WithholdsWinner() bool { return s.MayBe.WithholdWinner() || s.HasMixedResults() }

// HasMixedResults reports whether the winner is withheld because the results mix versions of the code, the data or a package, or
// because trials have loaded a model that they should not have.
func (s *SweepStatus) HasMixedResults() bool { return s.AllWarnings.Has(WarnMixedResults) }

// HasModelTrouble reports whether trials have loaded a model that they should not have, and swath cannot repair that.
func (l Warnings) HasModelTrouble() bool { return l.Has(WarnSpoiled) || l.Has(WarnUsersModel) }

// MayWithholdWinner reports whether the record has a sign of a mix, apart from the versions of the code.
func (s *Sweep) MayWithholdWinner() bool {
	hasSharedModel := len(s.ModelWatch.Shared)+len(s.ModelWatch.Questions) > 0
	return hasSharedModel || s.PackagesVary() || s.ReadsVary() || (s.FilesVary && len(s.Data) > 0)
}

// AboutMix returns the warnings that name what has changed, followed by the one that withholds the winner. It is empty without the latter.
func (l Warnings) AboutMix() Warnings {
	if !l.Has(WarnMixedResults) {
		return nil
	}
	return l.Where(func(k WarningKind) bool {
		return slices.Contains([]WarningKind{WarnCodeChanged, WarnInput, WarnDataChanged, WarnPackages, WarnOldCode, WarnSpoiled, WarnUsersModel, WarnMixedResults}, k)
	})
}

// MixedResultsError returns the error of a command that needs the winner of a sweep with these warnings. It is nil unless a mix withholds the winner.
func (l Warnings) MixedResultsError(sweep string) error {
	var problems, hints []string
	for _, w := range l.AboutMix() {
		if w.Kind != WarnMixedResults {
			problems = append(problems, w.Message())
		}
		hints = append(hints, w.Fix)
	}
	if hints == nil {
		return nil
	}
	return fmt.Errorf("%w: sweep %q has no winner, because %s\nhint: %s", ErrNotFound, sweep, strings.Join(problems, ", and "), strings.Join(hints, "\nhint: "))
}

// Installation is an interpreter on a machine.
type Installation struct{ Host, Python string }

// packageVersions has the newest version of each package, by its name and where it is installed.
type packageVersions map[string]map[Installation]string

// changedSince describes the packages that differ from the newest state of the same installation. It must be called with the states in their order.
func (v packageVersions) changedSince(s CodeState) (changed []string) {
	for entry := range strings.FieldsSeq(s.Packages) {
		name, version, _ := strings.Cut(entry, "==")
		if v[name] == nil {
			v[name] = map[Installation]string{}
		}
		newest, isKnown := v[name][s.Installation]
		if !isKnown && s.Use != StateEvidence {
			v[name][s.Installation] = version
		} else if isKnown && newest != version {
			changed = append(changed, fmt.Sprintf("%s (from %s to %s)", name, version, newest))
		}
	}
	return changed
}

// differences describes the packages whose newest versions differ between installations. It names one place for each version.
func (v packageVersions) differences() (list []string) {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		places := map[string]string{}
		for in, version := range v[name] {
			place := fmt.Sprintf("%s on %s (%s)", version, in.Host, in.Python)
			if places[version] == "" || place < places[version] {
				places[version] = place
			}
		}
		if len(places) > 1 {
			list = append(list, name+" is "+strings.Join(slices.Sorted(maps.Values(places)), " and "))
		}
	}
	return list
}
