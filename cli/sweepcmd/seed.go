package sweepcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// chooseSeed decides and says where a sweep's added seeds go, before any of them trains. name is the user's choice, if any. It returns
// the seed of trials that had none, or "" if the coordinator's record has it.
func (a *commands) chooseSeed(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, name string) (defaultSeed string, err error) {
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return "", err
	}
	found := f.FindSeed()
	names := found.Names()
	name = cmp.Or(strings.TrimLeft(name, "-"), st.Code.SeedName)
	switch {
	case name != "":
	case len(names) == 0:
		if found.IsLost {
			a.Note("note: %s", sweepfile.LostSeedNote)
		}
		return found.Default, nil
	case len(names) == 1:
		name = names[0]
	case !a.CanAsk():
		return "", fmt.Errorf("the script has several seeds: %s\nhint: choose one, as in --seed-name %s", strings.Join(names, ", "), names[0])
	default:
		if name, err = a.Prompt(fmt.Sprintf("The script has several seeds: %s. Which one should vary?", strings.Join(names, ", "))); err != nil {
			return "", err
		}
	}
	if name == "" || name != st.Code.SeedName {
		i := slices.Index(names, name)
		if i < 0 {
			return "", fmt.Errorf("%q is not a seed that can be chosen\nhint: %s", name, seedChoices(names))
		}
		if err := cl.SetSeedName(ctx, string(st.ID), name, found.Candidates[i].Default); err != nil {
			return "", err
		}
	}
	a.Note("seed sets %s", name)
	return "", nil
}

func seedChoices(names []string) string {
	if len(names) == 0 {
		return "omit --seed-name, or list the seed under `parameters` in a new sweep"
	}
	return "choose one of " + strings.Join(names, ", ")
}
