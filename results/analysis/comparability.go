package analysis

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps/spec"
)

// WhyNotComparable returns the reasons why the results of several sweeps cannot be ranked together; none if they can. The reasons follow
// from the sweep files alone. Like the hints of a query, they begin in lower case and have no period.
func WhyNotComparable(names []string, files []*spec.Spec) []string {
	var reasons, objectives []string
	var sources []results.Source
	for i, file := range files {
		objectives = append(objectives, describeObjective(file)+" in "+names[i])
		sources = append(sources, results.Source{Name: names[i], File: file})
	}
	if slices.ContainsFunc(files, func(file *spec.Spec) bool { return file.Objective != files[0].Objective }) {
		reasons = append(reasons, "the sweeps have different objectives: "+strings.Join(objectives, ", "))
	}
	if results.ConstraintMismatchNote(files...) != "" {
		reasons = append(reasons, "the sweeps have different metric constraints")
	}
	if note := results.ResultRuleMismatchNote(sources, results.ObjectiveOf(files...).Name); note != "" {
		reasons = append(reasons, note)
	}
	return reasons
}

func describeObjective(file *spec.Spec) string {
	switch o := file.Objective; {
	case len(file.ParetoObjectives()) > 1:
		return "several"
	case o.Name == "":
		return "none"
	case o.Goal == "":
		return o.Name + " without a goal"
	default:
		return fmt.Sprintf("%s %s", o.Goal, o.Name)
	}
}
