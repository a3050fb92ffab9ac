package analysis

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	// Without trials, a dataset has only the hints about differences between the files.
	return append(reasons, results.JointDataset(sources, time.Time{}).Hints...)
}

func describeObjective(file *spec.Spec) string {
	switch o := file.Objective; {
	case o.Name == "":
		return "none"
	case o.Goal == "":
		return o.Name + " without a goal"
	default:
		return fmt.Sprintf("%s %s", o.Goal, o.Name)
	}
}
