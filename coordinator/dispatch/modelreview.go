package dispatch

import (
	"time"

	"swath/sweeps"
)

// When the end of an attempt makes a review of shared models due, the dispatcher asks for it (ReviewModels). The coordinator applies its
// decisions as other events, and then answers (ModelsReviewed). That a review is due is stored, so the question is asked again after a crash.

// ReviewModels asks the coordinator to apply [sweeps.ReviewModels].
type ReviewModels struct {
	Sweep    sweeps.SweepID
	Question int64
}

// To implements Effect.
func (ReviewModels) To() sweeps.WorkerID { return "" }

// AddOutputs replaces [sweeps.Sweep.AddedOutputs]. ResumeDisabled is that of the policy with them.
type AddOutputs struct {
	Sweep                   sweeps.SweepID
	Entries                 sweeps.Outputs
	Resumes, ResumeDisabled bool
}

func (AddOutputs) event() {}

// ModelsReviewed answers ReviewModels.
type ModelsReviewed struct {
	ReviewModels
	Review      sweeps.ModelReview
	PauseReason string // empty if the sweep continues
}

func (ModelsReviewed) event() {}

// recordModelUse records what a worker has observed about the models of an attempt that has ended.
func (s *State) recordModelUse(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) {
	if !sw.policy.ReviewsModels || !sw.RecordModelUse(t, out) {
		return
	}
	s.markDirty(sw)
	if sw.ModelWatch.IsDue {
		sw.modelQuestion = 0 // an open one lacks this attempt
		s.recallSweep(sw)
	}
}

// awaitsModelReview reports whether a sweep must wait for a review, and asks for it.
func (s *State) awaitsModelReview(sw *sweep) bool {
	if sw.isModelReviewDue() && sw.modelQuestion == 0 && !sw.policy.Dormant {
		s.lastQuestion++
		sw.modelQuestion = s.lastQuestion
		s.send(ReviewModels{Sweep: sw.ID, Question: sw.modelQuestion})
	}
	return sw.isModelReviewDue()
}

func (sw *sweep) isModelReviewDue() bool { return sw.ModelWatch.IsDue && sw.policy.ReviewsModels }

func (s *State) onAddOutputs(now time.Time, e AddOutputs) {
	if sw := s.sweeps[e.Sweep]; sw != nil {
		sw.SetAddedOutputs(e.Entries, e.Resumes, now)
		s.markDirty(sw)
		policy := sw.policy
		policy.ResumeDisabled = e.ResumeDisabled
		s.setPolicy(sw, policy)
	}
}

func (s *State) onModelsReviewed(now time.Time, e ModelsReviewed) {
	sw := s.sweeps[e.Sweep]
	if sw == nil {
		return
	}
	sw.ModelWatch.AddShared(e.Review.Shared)
	sw.ModelWatch.Obstacle, sw.ModelWatch.Spoiled, sw.ModelWatch.Questions = e.Review.Obstacle, e.Review.Spoiled, e.Review.Questions
	if sw.modelQuestion == e.Question {
		sw.ModelWatch.IsDue, sw.modelQuestion = false, 0
	}
	s.markDirty(sw)
	if e.PauseReason != "" && sw.MayStartTrials() {
		s.pause(now, sw, e.PauseReason)
	}
	s.endIfDone(now, sw)
}
