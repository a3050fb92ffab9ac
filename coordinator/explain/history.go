package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/internal/plural"
	"swath/sweeps"
)

// AttemptHistory describes a trial's attempts, the latest first: where each ran, for how long, how it ended, and what it ran. setup says that the
// sweep has setup commands, for which the first trials of a worker wait.
func AttemptHistory(sw *sweeps.Sweep, t *sweeps.Trial, now time.Time, setup bool) (lines []string) {
	if t.IsReused() || t.Attempt == 0 {
		return nil
	}
	lastRunID := "" // the ID of the run that was described last
	for _, a := range slices.Backward(t.AllAttempts()) {
		line := attemptLine(a, now)
		if a.Started.IsZero() && a.Ended.IsZero() && setup {
			line += fmt.Sprintf(", or for the sweep's setup, whose output `swath logs %s/%d` shows", sw.Name, t.Index)
		}
		lines = append(lines, line)
		if a.Run == nil {
			continue
		}
		if a.Run.ID == lastRunID {
			lines = append(lines, "  ran the same")
			continue
		}
		lastRunID = a.Run.ID
		lines = append(lines, runLines(sw, t, a.Run)...)
	}
	if first := t.Attempt - len(t.Past); len(t.Past) > 0 && t.Past[0].Attempt > 1 && first > 1 {
		lines = append(lines, fmt.Sprintf("attempts before %d were returned before they started, or are no longer recorded", t.Past[0].Attempt))
	}
	return lines
}

// attemptLine describes an attempt in one line.
func attemptLine(a sweeps.PastAttempt, now time.Time) string {
	s := fmt.Sprintf("attempt %d%s", a.Attempt, describeWorker(a.WorkerName))
	switch {
	case a.Started.IsZero() && a.Ended.IsZero():
		return s + ": queued for a slot"
	case a.Ended.IsZero():
		return s + ": running for " + formatDuration(now.Sub(a.Started))
	case a.Started.IsZero():
		s += ", never started"
	default:
		s += ", ran for " + formatDuration(a.Ended.Sub(a.Started))
	}
	s += ", ended " + a.Ended.UTC().Format("2006-01-02 15:04:05 UTC")
	// A worker that cannot start a trial reports it as lost, although the worker is still there.
	if isStartFailure := a.Started.IsZero() && a.Outcome.Class == sweeps.ClassLost; isStartFailure {
		return s + ": " + a.Outcome.Describe()
	}
	s += ": " + string(a.Outcome.Class)
	if a.Outcome.Message != "" {
		s += ": " + a.Outcome.Message
	}
	return s
}

// formatDuration prints a duration to the second, or short ones to the millisecond.
func formatDuration(d time.Duration) string {
	if d < 10*time.Second {
		return max(0, d).Round(time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// runLines describes what an attempt ran.
func runLines(sw *sweeps.Sweep, t *sweeps.Trial, r *sweeps.Provenance) []string {
	lines := append(commandLines(sw, t, r), fmt.Sprintf("  program: %s, in %s on host %s", r.Program, r.Dir, r.Host))
	if r.Python != "" && r.Python != r.Program {
		lines = append(lines, "  Python: "+r.Python)
	}
	code := r.Code
	if r.Commit != "" {
		code += ", git commit " + r.Commit[:min(12, len(r.Commit))]
		if r.Dirty {
			code += " with uncommitted changes"
		}
	}
	if code != "" {
		lines = append(lines, "  code: "+strings.TrimPrefix(code, ", "))
	}
	if sweeps.CodeEdited(r.Code) {
		lines = append(lines, "  warning: the code was edited while this attempt ran, so its result may come from either version",
			fmt.Sprintf("  hint: to run the trial again, use `swath rerun %s`", trialArgument(sw, t)))
	} else if !sweeps.SameCode(r.Code, sw.Code.Version) {
		lines = append(lines, "  the code was changed, or differs between machines; the submitted version is "+sw.Code.Version)
	}
	if changed := changedFiles(r.Files); len(changed) > 0 {
		lines = append(lines, "  changed since the submission: "+plural.List(changed))
	}
	if r.CPUModel != "" {
		lines = append(lines, fmt.Sprintf("  CPU: %s, %g cores", r.CPUModel, r.Cores))
	}
	if len(r.GPUs) > 0 {
		lines = append(lines, "  GPUs: "+strings.Join(r.GPUs, ", "))
	}
	if r.Warm != "" {
		lines = append(lines, "  preloading: "+r.Warm)
	}
	return lines
}

func changedFiles(files *sweeps.RunFiles) (names []string) {
	if files != nil {
		for _, c := range files.Changes {
			if c.DigestAfter != c.Digest {
				names = append(names, c.Path)
			}
		}
	}
	return names
}
