package progress

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
	"swath/worker"
	"swath/worker/outputpaths"
)

// maxOutputs limits the winners whose outputs are described.
const maxOutputs = 4

// DescribeWinnerOutputs returns the lines that say where the outputs of a sweep's winners are, and how to fetch them. winners may be nil for a
// sweep with one ranking. There are no lines if the trials saved nothing, or if the coordinator does not answer: the results matter more.
func (a *Follower) DescribeWinnerOutputs(ctx context.Context, cl *home.Client, sw *sweeps.SweepStatus, file *spec.Spec, winners []analysis.Winner) (lines []analysis.Line) {
	if len(winners) == 0 {
		winners = []analysis.Winner{{}}
	}
	add := func(label, prefix string, texts ...string) {
		for _, text := range texts {
			lines = append(lines, analysis.Line{Label: label, Text: prefix + a.WithConnFlags(text)})
		}
	}
	for i, w := range winners[:min(len(winners), maxOutputs)] {
		selector := "/" + sweeps.BestTrial + w.Selector()
		prefix := ""
		if len(winners) > 1 {
			prefix = w.Label + ": "
		}
		if found, err := cl.FindTrials(ctx, string(sw.ID)+selector); err == nil && len(found) == 1 {
			name := tabular.CleanCommand(shell.Quote(sw.Name + selector))
			model := DescribeModel(ctx, cl, sw, file, found[0], name)
			add("model", prefix, model...)
			if model == nil && i == 0 { // the other winners need the same change
				add("model", prefix, describeUnstoredModel(sw, file, name)...)
			}
			add("files", prefix, a.describeArtifacts(ctx, cl, sw, file, found[0], name, model != nil)...)
		}
	}
	if len(lines) == 0 || len(winners) > maxOutputs {
		if checkpoints, _ := cl.Checkpoints(ctx, string(sw.ID), ""); len(checkpoints) > 0 {
			add("models", "", "`swath checkpoints "+shell.Quote(sw.Name)+"`")
		}
	}
	return lines
}

// earlierModelStep names the step of the winner's model if that is not its last checkpoint. It is empty otherwise, and after an error.
func earlierModelStep(ctx context.Context, cl *home.Client, id sweeps.SweepID, file *spec.Spec) string {
	checkpoints, _ := cl.Checkpoints(ctx, "", string(id)+"/"+sweeps.BestTrial)
	if len(checkpoints) == 0 || checkpoints[0].Last {
		return ""
	}
	return CheckpointStep(file, checkpoints[0].Step)
}

// DescribeSharedModel says why a trial from before the sweep's added outputs has no stored model.
func DescribeSharedModel(sw *sweeps.SweepStatus, trial string) string {
	text := fmt.Sprintf("not stored, because trials shared %s at that time; `swath rerun %s` trains it again", plural.List(sw.AddedOutputs), trial)
	if sw.AllWarnings.Has(sweeps.WarnEditIgnored) {
		text += ", with the current code, so undo your edit first"
	}
	return text
}

// describeUnstoredModel says what the trials have saved in the project, and how to get a model of the best trial, which name selects.
func describeUnstoredModel(sw *sweeps.SweepStatus, file *spec.Spec, name string) []string {
	if len(sw.AddedOutputs) > 0 {
		entries := slices.Concat(file.Outputs, sw.AddedOutputs) // the file may have been parsed before they were added
		return []string{DescribeSharedModel(sw, name), "for the next sweep, " + outputpaths.Project{Outputs: file.Outputs}.OutputsHint(entries)}
	}
	i := slices.IndexFunc(sw.AllWarnings, func(w sweeps.Warning) bool { return w.Kind == sweeps.WarnSavedModel })
	if i < 0 {
		return nil
	}
	note := sw.AllWarnings[i]
	lines := append([]string{"not stored: " + note.Problem}, strings.Split(note.Fix, "\n")...)
	if sweepfile.PathOf(sw.Sweep) == "" { // it may have come from standard input, or over HTTP
		return lines
	}
	return append(lines, fmt.Sprintf("then `swath run %s --from %s` trains the winner again", tabular.CleanCommand(shell.Quote(sw.File)), name))
}

// DescribeModel says how to fetch the model of a best trial, which name selects on the command line, or why that is not possible.
func DescribeModel(ctx context.Context, cl *home.Client, sw *sweeps.SweepStatus, file *spec.Spec, best *sweeps.Trial, name string) []string {
	model, err := cl.FindTrialWithModel(ctx, best)
	if err != nil {
		model = best
	}
	trial := fmt.Sprintf("%s/%d", sw.ID, model.Index)
	checkpoints, _ := cl.Checkpoints(ctx, "", trial)
	unsent, _ := cl.UnsentCheckpoints(ctx, "", trial)
	switch final := slices.IndexFunc(unsent, func(u sweeps.UnsentCheckpoint) bool { return u.Complete }); {
	case final >= 0:
		return []string{fmt.Sprintf("%s,  only in %s", console.ByteSize(unsent[final].Size), unsent[final].Location())}
	case model.Outcome.OutputUnsent:
		return []string{"its checkpoint was not uploaded; see the warning above"}
	case len(checkpoints) == 0 && len(best.Checkpoints) > 0:
		return []string{"its checkpoint has been deleted; `swath rerun " + name + "` trains it again"}
	case len(checkpoints) == 0 && file.DiscardFinalModel:
		return []string{"its checkpoint was not kept, because the sweep file has `keep_best: 0`"}
	case len(checkpoints) == 0:
		return nil
	case checkpoints[0].Missing:
		return []string{"its checkpoint is missing from the shared directory; `swath rerun " + name + "` trains it again"}
	}
	checkpoint := checkpoints[0]
	details := console.ByteSize(checkpoint.Size)
	score, _ := ModelScore(file, sw.ReadFrom, checkpoint.Checkpoint)
	if score != "" {
		details += ", " + CheckpointStep(file, checkpoint.Step)
	}
	lines := []string{fmt.Sprintf("`swath checkpoints get %s --out DIR` (%s)", name, details)}
	if model.Index != best.Index {
		lines = append(lines, strings.TrimSuffix(fmt.Sprintf("of the best stored seed, trial %d: %s", model.Index, score), ": "))
	}
	if isWorse, hasBest := compareWithBestStep(file, model, checkpoint, checkpoints); hasBest {
		lines = append(lines, score+"; add --best for the best step")
	} else if isWorse {
		lines = append(lines, score+", not at the best step")
	} else if note := unscoredModelNote(file, model, checkpoint); note != "" {
		lines = append(lines, note)
	}
	if checkpoint.Unseen {
		lines = append(lines, "the coordinator cannot read the shared directory, so that command needs a connected worker that has it, "+
			"or --shared-checkpoints DIR on a machine that has it")
	}
	return lines
}

// describeArtifacts is like [DescribeModel] for a trial's artifacts.
func (a *Follower) describeArtifacts(ctx context.Context, cl *home.Client, sw *sweeps.SweepStatus, file *spec.Spec, best *sweeps.Trial, name string, hasModel bool) []string {
	artifacts, _ := cl.Artifacts(ctx, "", fmt.Sprintf("%s/%d", sw.ID, best.Index))
	artifacts = slices.DeleteFunc(artifacts, wire.ListedArtifact.IsReplaced)
	if command.CopiedConfig(file.Task().Command, best.Params).Path != "" && len(artifacts) == 1 {
		return nil // only swath's copy of the config file
	}
	isOnlyConfig := len(artifacts) == 1 && configfile.IsConfigFile(artifacts[0].Name)
	if len(artifacts) == 0 || (hasModel && isOnlyConfig) {
		return nil
	}
	size := int64(0)
	for _, x := range artifacts {
		size += x.Size
	}
	where := fmt.Sprintf("`swath artifacts get %s --out DIR`", name)
	if i := slices.IndexFunc(artifacts, func(x wire.ListedArtifact) bool { return !x.Kept }); i >= 0 {
		where = fmt.Sprintf("on worker %s, in artifacts/%s/%d of its home directory", artifacts[i].Worker, sw.Name, best.Index)
	}
	// A large file there may be a hard link to the stored one, so saving over it would change the only copy.
	isLinked := func(x wire.ListedArtifact) bool { return x.Kept && x.Size >= sweeps.MinLinkedArtifact }
	if dir := worker.ArtifactsDirIncluding(a.Config.Home, sw.Name, best.LatestAttempt()); dir != "" && !slices.ContainsFunc(artifacts, isLinked) {
		where = shell.Quote(dir)
	}
	return []string{fmt.Sprintf("%s (%s)", where, console.ByteSize(size))}
}

// FindModel returns the trial whose model stands for that of a best trial, and warns if it is another seed.
func FindModel(ctx context.Context, a *app.App, cl *home.Client, best *sweeps.Trial) (*sweeps.Trial, error) {
	t, err := cl.FindTrialWithModel(ctx, best)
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

// CheckpointStep names the step of a checkpoint.
func CheckpointStep(file *spec.Spec, step int64) string {
	return fmt.Sprintf("%s %d", results.CheckpointUnit(file), step)
}

// ModelScore describes the value of the objective that goes with a checkpoint; empty for none. It is the model's own score only if the
// script has reported the pair, because a script may also save earlier or averaged weights.
func ModelScore(file *spec.Spec, from *sweeps.MetricSource, checkpoint sweeps.Checkpoint) (text string, isOwn bool) {
	if file.Objective.Name == "" || math.IsNaN(checkpoint.Value) {
		return "", false
	}
	score := file.Objective.Name + " " + results.FormatNumber(checkpoint.Value)
	when := "just before or after"
	how := "printed"
	switch {
	case checkpoint.ValuePairing == sweeps.PairingReported, file.Trainer != "":
		return score, true
	case checkpoint.ValuePairing == sweeps.PairingAfter:
		when = "after"
	case checkpoint.ValuePairing == sweeps.PairingBefore:
		when = "before"
	}
	if from == nil || from.Line == "" || from.Metric != file.Objective.Name {
		how = "recorded"
	}
	return fmt.Sprintf("saved %s %s was %s", when, score, how), false
}

// MissedBestHint explains why the checkpoint of a trial's best step is not kept.
const MissedBestHint = "the checkpoint of that step was not saved, was replaced before it could be uploaded, or was deleted to make room"

// SavedOnceHint accompanies advice about the checkpoint of the best step, which may never have existed. It is a condition, because
// the record of a trial does not say how often its script saved.
const SavedOnceHint = "\nhint: if the script saves only at the end, rank by the last value instead: add `last: 1` under metric, and run the sweep file again"

// BestStepNote says how to get the model of a trial's best step, if its checkpoint k is of another step. kept are the trial's
// checkpoints, and name selects it on the command line.
func BestStepNote(file *spec.Spec, t *sweeps.Trial, k wire.ListedCheckpoint, kept []wire.ListedCheckpoint, name string) string {
	isWorse, hasBest := compareWithBestStep(file, t, k, kept)
	if !isWorse {
		return unscoredModelNote(file, t, k)
	}
	o := file.Objective
	value, step := t.Metrics[o.Name].Best(o.Goal)
	note := fmt.Sprintf("its best %s, %s, was at step %d. ", o.Name, results.FormatNumber(value), step)
	if hasBest {
		return note + fmt.Sprintf("`swath checkpoints get %s --best` fetches that model", name)
	}
	return note + "That model is in the checkpoint only if the script keeps it, because " + MissedBestHint + SavedOnceHint
}

// unscoredModelNote gives a trial's last value, if that is worse than its result and may belong to a checkpoint without a score.
// A trial that started before the objective was chosen has such a checkpoint.
func unscoredModelNote(file *spec.Spec, t *sweeps.Trial, checkpoint wire.ListedCheckpoint) string {
	o := file.Objective
	curve := t.Metrics[o.Name]
	best, _ := curve.Best(o.Goal)
	isUnscored := math.IsNaN(checkpoint.Value) && !checkpoint.ValueAmbiguous
	mayBeLast := checkpoint.Step == 0 || checkpoint.Step == curve.LastStep // a script may report the step itself
	endsWorse := curve.Count > 0 && file.Aggregation(o.Name).UsesBestValue() && o.Goal.Better(best, curve.Last)
	if !isUnscored || !mayBeLast || !endsWorse {
		return ""
	}
	return fmt.Sprintf("the model may be from the last step, where %s was %s; the best value was %s",
		o.Name, results.FormatNumber(curve.Last), results.FormatNumber(best))
}

// compareWithBestStep reports whether a checkpoint has a worse score than its trial's result, and if so, whether a kept one has the result.
func compareWithBestStep(file *spec.Spec, t *sweeps.Trial, checkpoint wire.ListedCheckpoint, kept []wire.ListedCheckpoint) (isWorse, hasBest bool) {
	o := file.Objective
	value, _ := t.Metrics[o.Name].Best(o.Goal)
	if t.Metrics[o.Name].Count == 0 || !file.Aggregation(o.Name).UsesBestValue() || math.IsNaN(checkpoint.Value) || !o.Goal.Better(value, checkpoint.Value) {
		return false, false
	}
	return true, slices.ContainsFunc(kept, func(other wire.ListedCheckpoint) bool { return other.Best && other.Value == value })
}
