package results

import (
	"strings"
	"testing"
	"time"
)

func TestComparingDurationsWarnsAboutRetries(t *testing.T) {
	file, trials := askable(t)
	for _, trial := range trials {
		trial.Attempt, trial.Started, trial.Ended = 1, start0, start0.Add(time.Hour)
	}
	trials[2].Attempt, trials[2].Ended = 2, start0.Add(time.Minute) // its width is 8
	const warning = "1 of 4 trials had more than one attempt, but duration_s covers only the latest; --where 'attempts == 1' excludes them"
	for question, want := range map[*Question]string{
		{Pareto: "f1,duration_s"}:                         warning,
		{Sort: "duration_s", Limit: 1}:                    warning,
		{GroupBy: "width", Agg: "mean(duration_s)"}:       warning,
		{Where: "duration_s > 100"}:                       warning, // it is missing from the answer
		{Where: "width == 8", Sort: "-duration"}:          "1 of 2 trials had more than one attempt, but duration covers only the latest; --where 'attempts == 1' excludes them",
		{}:                                                "",
		{Where: "width == 16", Sort: "duration_s"}:        "",
		{Where: "attempts == 1", Pareto: "f1,duration_s"}: "",
		{Where: "attempts == 1 and duration_s > 100"}:     "",
	} {
		a, err := question.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Fatalf("%+v: %v", question, err)
		}
		got := ""
		for _, hint := range a.Hints {
			if strings.Contains(hint, "attempt") {
				got += hint
			}
		}
		if got != want {
			t.Errorf("%+v: the warning is %q, want %q", question, got, want)
		}
	}
}
