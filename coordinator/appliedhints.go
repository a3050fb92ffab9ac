package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A warning's hint often proposes an entry for the sweep file. Once an edit has added it, the hint is obsolete, but the trials that ran
// before the edit still have the problem. If the entry is a parameter (byParameters), a rerun does not help, because a trial keeps its parameters.

// withoutAppliedHints replaces each hint that an edit of the sweep file has followed by the way to repair the earlier trials. It drops
// the warning once they have all run again.
func (c *Coordinator) withoutAppliedHints(sw *sweeps.Sweep, stored sweeps.Warnings) (list sweeps.Warnings) {
	if len(sw.Versions) == 0 {
		return stored
	}
	for _, w := range stored {
		if edit, byParameters := versionBeforeFix(sw, w); edit != nil {
			affected, all := c.affectedTrialsBeforeEdit(sw, w, edit, byParameters)
			switch {
			case len(affected) > 0:
				w.Fix = repairHint(sw, affected, all, byParameters)
			case all:
				continue
			default: // the remedy has not helped, but another may
				w.Fix = strings.Join(slices.DeleteFunc(strings.Split(w.Fix, "\n"), func(line string) bool {
					followed, _ := spec.ParseHintEntries(line).AppliedIn(sw.Source)
					return followed
				}), "\n")
			}
		}
		list = append(list, w)
	}
	return list
}

// versionBeforeFix returns the last version of the file that lacks a warning's remedy, if the current version has it.
func versionBeforeFix(sw *sweeps.Sweep, w sweeps.Warning) (before *sweeps.Version, byParameters bool) {
	if w.Trial == sweeps.WholeSweep || w.Kind.Info().ClearedBy&sweeps.ByRerun == 0 {
		return nil, false
	}
	advice := spec.ParseHintEntries(w.Fix)
	followed, byParameters := advice.AppliedIn(sw.Source)
	for i := len(sw.Versions) - 1; followed && i >= 0; i-- {
		if had, _ := advice.AppliedIn(sw.Versions[i].Source); !had {
			return &sw.Versions[i], byParameters
		}
	}
	return nil, false
}

// affectedTrialsBeforeEdit returns the trials that a warning concerns, and that ran without an edit. all is false if there may be more.
func (c *Coordinator) affectedTrialsBeforeEdit(sw *sweeps.Sweep, w sweeps.Warning, edit *sweeps.Version, byParameters bool) (affected []*sweeps.Trial, all bool) {
	const maxTrials = 200 // every status reads them
	named := append([]int64{w.Trial}, w.Others...)
	mayAffectOthers := w.Truncated || w.Kind.IsSampled()
	seen := 0
	visit := func(t *sweeps.Trial) bool {
		if t == nil || t.Index >= edit.Next {
			return false
		}
		if t.State != sweeps.TrialCancelled && !t.Started.IsZero() && (byParameters || t.Started.Before(edit.EditedAt)) {
			affected = append(affected, t)
		}
		seen++
		return seen < maxTrials
	}
	if slices.Max(named) >= edit.Next { // the problem has occurred again since
		return nil, false
	}
	if mayAffectOthers {
		err := c.store.Trials(sw.ID, 0, visit)
		return affected, err == nil && seen < maxTrials
	}
	slices.Sort(named)
	rows, err := c.store.Rows(sw.ID, named)
	for _, t := range rows {
		visit(t)
	}
	return affected, err == nil && len(affected) > 0 // a rerun withdraws such a warning, so it has been raised again
}

// repairHint returns the fix of a warning whose hint the file follows.
func repairHint(sw *sweeps.Sweep, affected []*sweeps.Trial, all, byParameters bool) string {
	const maxListed = 20
	var indices, ended []string
	for _, t := range affected[:min(len(affected), maxListed)] {
		indices = append(indices, fmt.Sprint(t.Index))
		if t.State.Terminal() {
			ended = append(ended, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, t.Index)))
		}
	}
	which := strings.Join(indices, ", ")
	if len(affected) > maxListed || !all {
		which += " and more"
	}
	text := fmt.Sprintf("the sweep file now has the fix, but %s ran without it (%s)", plural.Count(len(affected), "trial"), which)
	switch {
	case byParameters:
		return fmt.Sprintf("%s; a trial keeps its parameters, so repeat the sweep with `swath run %s --name %s`", text, shell.Quote(sw.File), shell.Quote(sw.Name+"-fixed"))
	case len(ended) > 0:
		return fmt.Sprintf("%s; repair the results with `swath rerun %s --fresh`", text, strings.Join(ended, " "))
	}
	return text
}
