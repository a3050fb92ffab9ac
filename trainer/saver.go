package trainer

import (
	"time"

	"swath/trainer/checkpoint"
	"swath/trainer/nn"
)

const (
	// Saving takes at most one part in savingShare of an attempt's time.
	savingShare = 10
	// bytesPerWeight is what a weight takes in a checkpoint, with Adam's two moments.
	bytesPerWeight = 3 * 4
	// Checkpoints up to smallCheckpoint bytes take milliseconds, and are never skipped.
	smallCheckpoint = 8 << 20
	// assumedTimePerByte is that of a modest disk. It is used until a checkpoint has been timed.
	assumedTimePerByte = 3 * time.Nanosecond
)

// saver writes the checkpoints of a loop, and skips those for which there is no time. It also keeps the weights of the best epoch, and
// writes them whenever the worker might otherwise not get them: after a skipped checkpoint, within an epoch, and after a divergence.
type saver struct {
	Options
	dir              *checkpoint.Dir
	weights          *nn.Params
	describe         func(Position) (*checkpoint.Checkpoint, error)
	best             bestEpoch
	perEpoch, epochs int

	started    time.Time
	spent      time.Duration // on saving, since started
	expected   time.Duration // for the next checkpoint
	hasSkipped bool
}

func newSaver(o Options, dir *checkpoint.Dir, weights *nn.Params, describe func(Position) (*checkpoint.Checkpoint, error)) *saver {
	if o.Now == nil {
		o.Now = time.Now
	}
	return &saver{Options: o, dir: dir, weights: weights, describe: describe, best: newBestEpoch(o.BestEpoch, weights), started: o.Now()}
}

// attachTo sets the hooks of a loop.
func (s *saver) attachTo(l *Loop) {
	l.Checkpoint, l.Diverged = s.save, s.saveBestEpoch
	s.perEpoch, s.epochs = l.StepsPerEpoch, l.Epochs
	if needsEveryEpoch := s.BestEpoch != nil && s.BestEpoch.Goal == ""; needsEveryEpoch {
		return
	}
	if size := s.weights.Count() * bytesPerWeight; size > smallCheckpoint {
		s.expected, l.SkipCheckpoint = time.Duration(size)*assumedTimePerByte, s.skip
	}
	report := l.Report
	l.Report = func(step int64, metrics map[string]float64) error {
		s.best.observe(metrics)
		return report(step, metrics)
	}
}

// skip reports whether the checkpoint after an epoch would take too long.
func (s *saver) skip(at Position) (skip bool, err error) {
	now := s.Now()
	// The training may end at any moment, so there must be time for its last checkpoint, too.
	skip = (s.spent+2*s.expected)*savingShare > now.Sub(s.started)
	s.hasSkipped = s.hasSkipped || skip
	err = s.endEpoch(at)
	s.spent += s.Now().Sub(now)
	return skip, err
}

// endEpoch keeps the weights if the epoch is the best so far. A second call for the same epoch does nothing.
func (s *saver) endEpoch(at Position) error {
	if isLast := at.Epoch > s.epochs; !s.best.endEpoch() || isLast {
		return nil
	}
	return s.best.keep(at.Steps(s.perEpoch))
}

// save writes a checkpoint. The best epoch comes first, because an attempt that resumes from the checkpoint could not recover it.
func (s *saver) save(at Position) error {
	began := s.Now()
	defer func() { s.spent += s.Now().Sub(began) }()
	endsEpoch := at.Done == 0
	if endsEpoch {
		if err := s.endEpoch(at); err != nil {
			return err
		}
	}
	c, err := s.describe(at)
	if err != nil {
		return err
	}
	describing := s.Now().Sub(began)
	// The worker uploads only the newest checkpoint, so one that a stop saves often displaces that of the epoch before.
	if s.hasSkipped || !endsEpoch {
		if err := s.best.writeIfBefore(c, s.dir.Identity); err != nil {
			return err
		}
	}
	writingBegan := s.Now()
	if err := s.dir.Save(c); err != nil {
		return err
	}
	s.expected = describing + s.Now().Sub(writingBegan)
	if s.OnCheckpoint == nil {
		return nil
	}
	return s.OnCheckpoint(checkpoint.FileName(c.Step), c.Step, endsEpoch)
}

// saveBestEpoch writes only the best epoch, for a training whose current state is of no use.
func (s *saver) saveBestEpoch(at Position) error {
	if s.best.keptStep == 0 {
		return nil
	}
	c, err := s.describe(at)
	if err != nil {
		return err
	}
	return s.best.writeIfBefore(c, s.dir.Identity)
}
