package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"swath/coordinator/files"
	"swath/internal/shell"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// preserveFilesBeforeRerun keeps the files of those trials that have a result. After an error, they must not be rerun.
func (c *Coordinator) preserveFilesBeforeRerun(sw *sweeps.Sweep, trials []*sweeps.Trial) error {
	trials = slices.DeleteFunc(slices.Clone(trials), func(t *sweeps.Trial) bool {
		hasResult := t.State == sweeps.TrialFinished || t.IsDiscarded()
		return !hasResult || t.IsReused()
	})
	if len(trials) == 0 || c.cfg.Artifacts == nil {
		return nil
	}
	all, err := c.Files.Artifacts.List(sw.ID)
	if err != nil {
		return err
	}
	for _, t := range trials {
		if err := c.Files.PreserveResultFiles(t, all); err != nil {
			return fmt.Errorf("nothing was rerun, because the files of trial %d cannot be kept: %w; hint: to give them up, run `swath clean %s --checkpoints --artifacts`",
				t.Index, err, shell.Quote(sw.Name))
		}
	}
	return nil
}

// explainReplacedResults describes the results that reruns of a trial have replaced.
func (c *Coordinator) explainReplacedResults(sw *sweeps.Sweep, file *spec.Spec, t *sweeps.Trial) (lines []string, err error) {
	for _, a := range slices.Backward(t.AllAttempts()) {
		if !a.Outcome.Class.FinishesTrial() || a.Attempt > t.FreshAfter || t.IsReused() {
			continue
		}
		metrics, err := c.curves.FinalSummaries(sw.ID, sweeps.AttemptRef{TrialKey: t.TrialKey, Attempt: a.Attempt})
		if err != nil {
			return nil, err
		}
		artifacts, err := c.Files.Artifacts.OfTrial(t)
		if err != nil {
			return nil, err
		}
		line := fmt.Sprintf("a rerun replaced the result of attempt %d", a.Attempt)
		if curve := metrics[file.Objective.Name]; curve.Count > 0 {
			value, _ := curve.Best(file.Objective.Goal)
			line += fmt.Sprintf(", %s %s", file.Objective.Name, results.FormatNumber(value))
		}
		if dir := sweeps.ReplacedDir(a.Attempt); slices.ContainsFunc(artifacts, func(x files.ListedArtifact) bool { return strings.HasPrefix(x.Name, dir) }) {
			line += "; its files are among the trial's artifacts, under " + dir
		}
		lines = append(lines, line)
	}
	return lines, nil
}
