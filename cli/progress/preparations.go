package progress

import (
	"slices"

	"swath/internal/lazyregexp"
	"swath/internal/plural"
)

// preparationSentence matches a worker's name, its activity, and any reason for which it waits. It skips the progress of a copy.
var preparationSentence = lazyregexp.New(`^worker (\S+) (.*?)(?:: \d+% of [^;]*(.*))?$`)

// groupPreparations keeps the first sentence about each activity, and adds the other workers' names to it. The sentences must be sorted.
func groupPreparations(sentences []string) (lines []string) {
	var activities []string // one for each line
	workers := map[string][]string{}
	for _, sentence := range sentences {
		worker, activity := "", sentence
		if m := preparationSentence().FindStringSubmatch(sentence); m != nil {
			worker, activity = m[1], m[2]+m[3]
		}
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
