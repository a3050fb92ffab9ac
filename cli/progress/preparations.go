package progress

import (
	"slices"

	"swath/internal/plural"
	"swath/sweeps"
)

// groupPreparations keeps the first sentence about each activity, and adds the other workers' names to it. The sentences must be sorted.
func groupPreparations(sentences []string) (lines []string) {
	var activities []string // one for each line
	workers := map[string][]string{}
	for _, sentence := range sentences {
		worker, activity := sweeps.ParsePreparation(sentence)
		if workers[activity] == nil {
			activities = append(activities, activity)
			lines = append(lines, sentence)
		}
		workers[activity] = append(workers[activity], worker)
	}
	for i, activity := range activities {
		if names := slices.Compact(workers[activity]); len(names) > 1 {
			lines[i] += " (also on " + plural.List(names[1:]) + ")"
		}
	}
	return lines
}
