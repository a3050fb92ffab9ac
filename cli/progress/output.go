package progress

import (
	"context"
	"fmt"
	"math"
	"slices"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker"
)

// mostOutputs limits the winners whose outputs are described.
const mostOutputs = 4

// DescribeOutput returns the lines that say where the outputs of a sweep's winners are, and how to fetch them. winners may be nil for a
// sweep with one ranking. There are no lines if the trials saved nothing, or if the coordinator does not answer: the results matter more.
func (a *Follower) DescribeOutput(ctx context.Context, cl *home.Client, sw *sweeps.SweepStatus, file *spec.Spec, winners []analysis.Winner) (lines []string) {
	if len(winners) == 0 {
		winners = []analysis.Winner{{}}
	}
	for _, w := range winners[:min(len(winners), mostOutputs)] {
		selector := "/" + sweeps.BestTrial + w.Selector()
		if found, err := cl.FindTrials(ctx, string(sw.ID)+selector); err == nil && len(found) == 1 {
			for _, line := range a.describeOutputOf(ctx, cl, sw, file, found[0], command.Quoted(sw.Name+selector)) {
				if len(winners) > 1 {
					line = "for " + w.Label + ", " + line
				}
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 || len(winners) > mostOutputs {
		if checkpoints, _ := cl.Checkpoints(ctx, string(sw.ID), ""); len(checkpoints) > 0 {
			lines = append(lines, "checkpoints:  swath checkpoints "+sw.Name)
		}
	}
	return lines
}

// describeOutputOf describes the output of a best trial, which name selects on the command line.
func (a *Follower) describeOutputOf(ctx context.Context, cl *home.Client, sw *sweeps.SweepStatus, file *spec.Spec, best *sweeps.Trial, name string) (lines []string) {
	model, err := cl.FindModel(ctx, best)
	if err != nil {
		model = best
	}
	trial := fmt.Sprintf("%s/%d", sw.ID, model.Index)
	checkpoints, _ := cl.Checkpoints(ctx, "", trial)
	unsent, _ := cl.Unsent(ctx, "", trial)
	final := slices.IndexFunc(unsent, func(u sweeps.Unsent) bool { return u.Complete })
	switch {
	case final >= 0:
		lines = append(lines, fmt.Sprintf("best trial's checkpoint (%s):  only in %s", console.ByteSize(unsent[final].Size), unsent[final].Location()))
	case model.Outcome.Hint.Kind == sweeps.WarnOutput:
		lines = append(lines, "its checkpoint was not uploaded; see the warning above")
	case len(checkpoints) > 0:
		k := checkpoints[0]
		if k.Missing {
			lines = append(lines, "the best trial's checkpoint is missing from the shared directory; `swath rerun "+name+"` trains it again")
			break
		}
		about := console.ByteSize(k.Size)
		if score, _ := ModelScore(file, sw.ReadFrom, k.Checkpoint); score != "" {
			about += fmt.Sprintf(", step %d, %s", k.Step, score)
		}
		what := "best trial's checkpoint"
		if model.Index != best.Index {
			what = fmt.Sprintf("checkpoint of the best stored seed, trial %d", model.Index)
		}
		lines = append(lines, fmt.Sprintf("%s (%s):  swath checkpoints get %s --out DIR", what, about, name))
		if k.Unseen {
			lines = append(lines, "the coordinator cannot read the shared directory, so that command needs a connected worker that has it, "+
				"or --shared-checkpoints DIR on a machine that has it")
		}
		if note := BestStepNote(file, model, k, checkpoints, name); note != "" {
			lines = append(lines, note)
		}
	case len(best.Checkpoints) > 0:
		lines = append(lines, "the best trial's checkpoint has been deleted; `swath rerun "+name+"` trains it again")
	case file.DiscardOutput:
		lines = append(lines, "its checkpoint was not kept, because the sweep file has `keep_best: 0`")
	}
	artifacts, _ := cl.Artifacts(ctx, "", fmt.Sprintf("%s/%d", sw.ID, best.Index))
	artifacts = slices.DeleteFunc(artifacts, wire.ListedArtifact.IsReplaced)
	if command.CopiedSettings(file.Task().Command, best.Params).Path != "" && len(artifacts) == 1 {
		return lines // only swath's copy of the config file
	}
	if len(artifacts) == 0 {
		return lines
	}
	size := int64(0)
	for _, x := range artifacts {
		size += x.Size
	}
	where := fmt.Sprintf("swath artifacts get %s --out DIR", name)
	if i := slices.IndexFunc(artifacts, func(x wire.ListedArtifact) bool { return !x.Kept }); i >= 0 {
		where = fmt.Sprintf("on worker %s, in artifacts/%s/%d of its home directory", artifacts[i].Worker, sw.Name, best.Index)
	}
	// A large file there may be a hard link to the stored one, so saving over it would change the only copy.
	isLinked := func(x wire.ListedArtifact) bool { return x.Kept && x.Size >= sweeps.MinLinkedArtifact }
	if dir := worker.ArtifactsUpTo(a.Config.Home, sw.Name, best.Latest()); dir != "" && !slices.ContainsFunc(artifacts, isLinked) {
		where = dir
	}
	return append(lines, fmt.Sprintf("best trial's artifacts (%s):  %s", console.ByteSize(size), where))
}

// FindModel returns the trial whose model stands for that of a best trial, and warns if it is another seed.
func FindModel(ctx context.Context, a *app.App, cl *home.Client, best *sweeps.Trial) (*sweeps.Trial, error) {
	t, err := cl.FindModel(ctx, best)
	if err != nil || t.Index == best.Index {
		return t, err
	}
	st, err := cl.Sweep(ctx, string(t.Sweep))
	if err != nil {
		return nil, err
	}
	score := ""
	if f, err := sweepfile.ParseRecorded(st); err == nil && len(f.Spec.Objectives()) > 0 {
		o := f.Spec.Objectives()[0]
		value, _ := t.Metrics[o.Name].Best(o.Goal)
		score = fmt.Sprintf(" (%s %s)", o.Name, results.FormatNumber(value))
	}
	a.Warn("the model of trial %s/%d is not kept; using trial %[1]s/%[3]d%s, the best stored seed of the same configuration", st.Name, best.Index, t.Index, score)
	return t, nil
}

// ModelScore describes the value of the objective that goes with a checkpoint; empty for none. It is the model's own score only if the
// script has reported the pair, because a script may also save earlier or averaged weights.
func ModelScore(file *spec.Spec, from *sweeps.MetricSource, k sweeps.Checkpoint) (text string, isOwn bool) {
	if file.Objective.Name == "" || math.IsNaN(k.Value) {
		return "", false
	}
	score, when, how := file.Objective.Name+" "+results.FormatNumber(k.Value), "just before or after", "printed"
	switch {
	case k.Pairing == sweeps.PairingReported, file.Trainer != "":
		return score, true
	case k.Pairing == sweeps.PairingAfter:
		when = "after"
	case k.Pairing == sweeps.PairingBefore:
		when = "before"
	}
	if from == nil || from.Line == "" || from.Metric != file.Objective.Name {
		how = "recorded"
	}
	return fmt.Sprintf("saved %s %s was %s", when, score, how), false
}

// MissedBestHint explains why keep_best did not keep the checkpoint of a trial's best step.
const MissedBestHint = "the checkpoint of that step was not uploaded, or was deleted when better trials were ahead. " +
	"If epochs are short, lower --checkpoint-every or let the script report its checkpoints"

// BestStepNote says how to get the model of a trial's best step, if its checkpoint k is of another step. kept are the trial's
// checkpoints, and name selects it on the command line.
func BestStepNote(file *spec.Spec, t *sweeps.Trial, k wire.ListedCheckpoint, kept []wire.ListedCheckpoint, name string) string {
	o := file.Objective
	summary := t.Metrics[o.Name]
	value, step := summary.Best(o.Goal)
	if summary.Count == 0 || !file.Counting(o.Name).Best() || math.IsNaN(k.Value) || !o.Goal.Better(value, k.Value) {
		return ""
	}
	note := fmt.Sprintf("its best %s, %s, was at step %d. ", o.Name, results.FormatNumber(value), step)
	if slices.ContainsFunc(kept, func(other wire.ListedCheckpoint) bool { return other.Best && other.Value == value }) {
		return note + fmt.Sprintf("`swath checkpoints get %s --best` fetches that model", name)
	}
	if file.Retention.Best > 0 {
		return note + "That model is in the checkpoint only if the script keeps it, because " + MissedBestHint
	}
	return note + "That model is in the checkpoint only if the script keeps it; otherwise, set `checkpoints: {keep_best: 1}` and fetch it with --best"
}
