package sweepfile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// objectiveFlag is --maximize or --minimize. Both add to one list, because the order of the objectives matters.
type objectiveFlag struct {
	goal       sweeps.Goal
	objectives *[]sweeps.Objective
}

func (opt *Options) addObjectiveFlags(f *pflag.FlagSet) {
	for _, goal := range []sweeps.Goal{sweeps.Maximize, sweeps.Minimize} {
		usage := fmt.Sprintf("%s the metric `NAME`, overriding the sweep file; repeat it for several objectives", goal)
		f.Var(objectiveFlag{goal, &opt.objectives}, string(goal), usage)
	}
}

func (f objectiveFlag) Set(name string) error {
	switch {
	case strings.TrimSpace(name) == "" || strings.HasPrefix(name, "-"):
		return errors.New("it needs the name of a metric, such as val_acc")
	case slices.ContainsFunc(*f.objectives, func(o sweeps.Objective) bool { return o.Name == name }):
		return errors.New("that objective is named twice")
	}
	*f.objectives = append(*f.objectives, sweeps.Objective{Name: name, Goal: f.goal})
	return nil
}

// GetSlice returns the names that the flag was given.
func (f objectiveFlag) GetSlice() (names []string) {
	for _, o := range *f.objectives {
		if o.Goal == f.goal {
			names = append(names, o.Name)
		}
	}
	return names
}

func (f objectiveFlag) String() string { return strings.Join(f.GetSlice(), ",") }
func (f objectiveFlag) Type() string   { return "string" }

// Repeatable says that a second use does not replace the first.
func (f objectiveFlag) Repeatable() {}

// saveObjectives writes the objectives of the flags to the file that a line has saved before.
func (a *Loader) saveObjectives(file string, objectives []sweeps.Objective) error {
	source, err := a.ReadFile(file)
	changed := spec.WithObjectives(source, objectives)
	if err != nil || a.Command == "plan" || len(spec.Differences(source, changed)) == 0 {
		return err
	}
	return Rewrite(file, append(bytes.TrimRight(changed, "\n"), '\n'))
}

// withChosenObjective returns a new sweep file with the objectives of the flags, or else with those that the user chose for the script before.
func (a *Loader) withChosenObjective(source []byte, earlier earlierWork, opt Options) []byte {
	if earlier.ranking != nil {
		inherited := spec.WithRankingOf(source, earlier.ranking)
		r, err := resolve("sweep.yaml", inherited, Options{NoCheck: true}) // a derived metric may need another parameter
		if err == nil && opt.objectives == nil {
			var goals []string
			for _, o := range r.Spec.Objectives() {
				goals = append(goals, fmt.Sprintf("%s %s", o.Goal, o.Name))
			}
			a.Note("the objective is to %s, as in %s", plural.List(goals), earlier.rankedSweep)
		}
		if err == nil {
			source = inherited
		}
	}
	return bytes.ReplaceAll(spec.WithObjectives(source, opt.objectives), []byte("\n\n"), []byte("\n")) // a new file need not keep its line numbers
}
