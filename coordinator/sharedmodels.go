package coordinator

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/plural"
	"swath/internal/retry"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// answerModelReview answers a ReviewModels effect of the dispatcher, outside the loop. It keeps trying, because a result that was spoiled
// must not stay, and a rerun fails while the disk is full.
func (c *Coordinator) answerModelReview(ctx context.Context, q dispatch.ReviewModels) {
	for ctx = asSwath(ctx); ; {
		err := c.reviewModels(ctx, q)
		if err == nil || isNotFound(err) || ctx.Err() != nil {
			return
		}
		c.cfg.Log.Warn("cannot review the trials that have shared a model; retrying", "sweep", q.Sweep, "err", err)
		retry.Wait(ctx, 5*time.Second)
	}
}

// reviewModels applies the decisions of [sweeps.ReviewModels].
func (c *Coordinator) reviewModels(ctx context.Context, q dispatch.ReviewModels) error {
	c.rerunMu.Lock()
	defer c.rerunMu.Unlock()
	sw, err := c.findSweep(string(q.Sweep))
	if err != nil || !sw.ModelWatch.IsDue {
		return err
	}
	trials, err := c.readAllTrials(sw.ID)
	if err != nil {
		return err
	}
	current, err := c.specs.get(sw)
	if err != nil {
		return err
	}
	review := sweeps.ReviewModels(sw, trials, c.objectiveCurves(current.spec))
	edited := sw.Clone()
	edited.AddedOutputs, edited.ResumesAddedOutputs = review.AddedOutputs, review.Resumes
	parsed, err := parseStoredSpec(edited)
	if err != nil {
		return err
	}
	if !slices.Equal(review.AddedOutputs, sw.AddedOutputs) {
		edit := dispatch.AddOutputs{Sweep: sw.ID, Entries: review.AddedOutputs, Resumes: review.Resumes, ResumeDisabled: parsed.spec.ResumeDisabled}
		if err := c.applyEvent(ctx, edit); err != nil {
			return err
		}
	}
	if len(review.Repeated) > 0 {
		which := sweeps.Rerun{Indices: review.Repeated, Finished: true, Fresh: true, Unstarted: sw.TargetReached} // one of them may have reached it
		if _, _, err := c.rerunLocked(ctx, sw, parsed, which, true); err != nil {
			return err
		}
	}
	answer := dispatch.ModelsReviewed{ReviewModels: q, Review: review}
	if spoiled := review.Spoiled[len(sw.ModelWatch.Spoiled):]; len(spoiled) > 0 {
		if _, _, err := c.discardLocked(ctx, sw, indicesOf(spoiled), sweeps.UnrankedSpoiled); err != nil {
			return err
		}
		answer.PauseReason = "its trials read each other's " + plural.List(review.Shared)
	}
	for _, question := range review.Questions {
		isNew := !slices.ContainsFunc(sw.ModelWatch.Questions, func(earlier sweeps.ModelQuestion) bool { return earlier.Path == question.Path && !earlier.IsSkip })
		if isNew && !question.IsSkip { // a trial that skips its training costs nothing
			answer.PauseReason = fmt.Sprintf("trial %d trained on from %s, which no trial of this sweep had saved", question.Ref.Index, question.Path)
		}
	}
	return c.applyEvent(ctx, answer)
}

func (c *Coordinator) objectiveCurves(file *spec.Spec) sweeps.ObjectiveCurves {
	name := file.WorkerObjective()
	return sweeps.ObjectiveCurves{Name: name, FirstStep: func(ref sweeps.AttemptRef) (step int64, hasValues bool) {
		_ = c.curves.View(file).Read(ref, name, func(p sweeps.Point) bool { // after an error, the trial is repeated
			step, hasValues = p.Step, true
			return false
		})
		return step, hasValues
	}}
}

func indicesOf(attempts []sweeps.AttemptRef) (indices []int64) {
	for _, ref := range attempts {
		indices = append(indices, ref.Index)
	}
	return slices.Compact(slices.Sorted(slices.Values(indices)))
}

// sharedModelWarnings says what has become of the models that the trials of a sweep shared.
func (c *Coordinator) sharedModelWarnings(sw *sweeps.Sweep) (list sweeps.Warnings) {
	w := sw.ModelWatch
	if len(sw.AddedOutputs) > 0 {
		list.Add(sweeps.NewWarning(sweeps.WarnAddedOutputs, fmt.Sprintf("trials overwrote each other's %s, so swath has added that to `outputs`: "+
			"each trial now starts without it and saves its own, and any trial that read another one's trains again", plural.List(sw.AddedOutputs))))
	}
	if questions := c.modelQuestionWarnings(sw); questions.Has(sweeps.WarnMixedResults) { // the answer settles the rest too
		return append(list, questions...)
	} else if questions != nil {
		list = append(list, questions...)
	}
	if w.Obstacle == "" && len(w.Spoiled) == 0 {
		return list
	}
	problem := "the sweep was cancelled while trials shared " + plural.List(w.Shared)
	var fixes []string
	if w.Obstacle != "" {
		shared := slices.DeleteFunc(slices.Clone(w.Shared), func(entry string) bool { return slices.Contains(sw.AddedOutputs, entry) })
		problem = fmt.Sprintf("trials share %s, which swath cannot make private, because %s", plural.List(shared), w.Obstacle)
		fixes = []string{"let the script save and load its model in `$SWATH_CHECKPOINT_DIR`, which is separate for each trial"}
	}
	if w.Obstacle == sweeps.ObstacleFunction {
		fixes = []string{functionModelRemedy}
	}
	if w.HasCrashedWithAddedOutputs() {
		fixes = append(fixes, "if the script needs other files with its model, list them all under `outputs`; if it starts from a model of yours, save under another name")
	}
	spoiled, _ := c.TrialsAt(sw.ID, indicesOf(w.Spoiled)) // after an error, the warning only says less
	var indices []int64
	isAccepted := true
	for _, t := range spoiled {
		if t.IsDiscarded() && slices.Contains(w.Spoiled, t.LatestAttempt()) {
			indices = append(indices, t.Index)
			isAccepted = isAccepted && t.Ended.Before(sw.MixAcceptedAt)
		}
	}
	kind := sweeps.WarnShared
	switch {
	case indices != nil:
		kind = sweeps.WarnSpoiled
		problem = fmt.Sprintf("%s %s may have read another trial's model, and cannot be ranked; %s", trialNoun(indices), plural.List(indexRanges(indices)), problem)
		if w.Obstacle == sweeps.ObstacleFunction {
			fixes = append(fixes, "if sharing is intended, pass `outputs=[]`")
			break
		}
		fixes = append(fixes, "to train again, run `"+shell.Quote(rerunCommand(sw.Name, indices)...)+"`",
			"if sharing is intended, add `outputs: []` to the sweep file, and run it again")
	case w.Obstacle == "":
		return list
	}
	list = append(list, sweeps.Warning{Kind: kind, Trial: sweeps.WholeSweep, Problem: problem, Fix: strings.Join(fixes, "\n")})
	if isAccepted {
		return list
	}
	return append(list, withholdWinner(sw, "some trials are not ranked")...)
}
