package sweepcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/shell"
	"swath/sweeps"
)

// resumingTrials returns the trials that a rerun selects and that will resume from a checkpoint of their own.
func resumingTrials(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, request sweeps.Rerun) ([]*sweeps.Trial, error) {
	if f, err := sweepfile.ParseRecorded(st); request.Fresh || (err == nil && f.Spec.ResumeDisabled) {
		return nil, nil
	}
	kept, err := cl.Checkpoints(ctx, string(st.ID), "")
	if err != nil || len(kept) == 0 {
		return nil, err
	}
	stored := map[string]bool{}
	for _, k := range kept {
		stored[k.Digest] = true
	}
	var resuming []*sweeps.Trial
	err = cl.Trials(ctx, string(st.ID), func(t *sweeps.Trial) bool {
		i := t.ResumePoint()
		hasOwnCheckpoint := i >= 0 && stored[t.Checkpoints[i].Digest] && t.Checkpoints[i].Attempt != 0
		if !hasOwnCheckpoint || !t.State.Terminal() || t.Outcome.Class.FinishesTrial() {
			return true
		}
		isSelectedAsFailed := request.Failed && t.State == sweeps.TrialFailed
		if isSelectedAsFailed || slices.Contains(request.Indices, t.Index) {
			resuming = append(resuming, t)
		}
		return true
	})
	return resuming, err
}

// printResumePoints prints where trials resume, and warns if the code has changed since they ran.
func (a *commands) printResumePoints(st *sweeps.SweepStatus, resuming []*sweeps.Trial) {
	const maxListed = 10
	if len(resuming) == 0 {
		return
	}
	code := sweepfile.CurrentCodeVersion(st)
	var outdated []*sweeps.Trial
	for i, t := range resuming {
		if c := t.Checkpoints[t.ResumePoint()]; i < maxListed {
			a.Note("trial %d resumes from checkpoint %d of attempt %d", t.Index, c.Step, c.Attempt)
		}
		if code != "" && t.CodeVersion() != "" && !sweeps.SameCode(code, t.CodeVersion()) {
			outdated = append(outdated, t)
		}
	}
	if rest := len(resuming) - maxListed; rest > 0 {
		a.Note("the checkpoints of the remaining %s are listed by `swath checkpoints %s`", console.TrialCount(int64(rest)), st.Name)
	}
	if len(outdated) > 0 {
		example := fmt.Sprintf("%s/%d", st.Name, outdated[0].Index)
		a.Warn("the code has changed since the checkpoints of %s were saved\nhint: to train from the beginning, add --fresh, as in `swath rerun %s --fresh`",
			console.TrialCount(int64(len(outdated))), example)
	}
}

// replacedArtifactDirs returns the newest directory of replaced files for each trial that has one. It only serves a note, so it ignores errors.
func replacedArtifactDirs(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, which sweeps.Rerun) map[int64]string {
	if which.Failed {
		return nil
	}
	dirs := map[int64]string{}
	list, _ := cl.Artifacts(ctx, string(st.ID), "")
	for _, x := range list {
		if x.IsReplaced() {
			dirs[x.Index] = strings.Join(strings.SplitAfter(x.Name, "/")[:2], "") // replaced/ and the directory below it
		}
	}
	return dirs
}

// printReplacedFiles says where a rerun has kept the files of the old results.
func (a *commands) printReplacedFiles(st *sweeps.SweepStatus, before, now map[int64]string) {
	maps.DeleteFunc(now, func(index int64, dir string) bool { return before[index] == dir })
	if len(now) == 0 {
		return
	}
	first := slices.Min(slices.Collect(maps.Keys(now)))
	a.Note("the old files of %s are kept: `swath artifacts get %s --out DIR` fetches them into DIR/%s",
		console.TrialCount(int64(len(now))), shell.Quote(fmt.Sprintf("%s/%d", st.Name, first)), now[first])
}
