package trainer

import (
	"errors"
	"fmt"
	"maps"

	"swath/trainer/checkpoint"
)

// History passes reports of metrics on, and remembers them for checkpoints. A trial's
// metrics are read from its latest attempt only. So an attempt that resumes from a
// checkpoint must begin with the earlier reports. If the worker has not copied them into
// the report file, History reports them again.
type History struct {
	// Sink records the metrics, as protocol.Session's Report does.
	Sink func(step int64, metrics map[string]float64) error
	// AlreadyReported says that the report file already has the reports that the checkpoint
	// remembers.
	AlreadyReported bool

	reports []checkpoint.Report
}

// Report records metrics at a step.
func (h *History) Report(step int64, metrics map[string]float64) error {
	if err := h.Sink(step, metrics); err != nil {
		return err
	}
	h.reports = append(h.reports, checkpoint.Report{Step: step, Metrics: maps.Clone(metrics)})
	return nil
}

// Reports returns everything that was reported, for a checkpoint.
func (h *History) Reports() []checkpoint.Report { return h.reports }

// Replay reports the metrics that a checkpoint remembers. It must be called before the
// first Report.
func (h *History) Replay(reports []checkpoint.Report) error {
	if len(h.reports) > 0 {
		return errors.New("the reports of a checkpoint must be replayed before new reports")
	}
	if h.AlreadyReported {
		h.reports = append(h.reports, reports...)
		return nil
	}
	for _, r := range reports {
		if err := h.Report(r.Step, r.Metrics); err != nil {
			return fmt.Errorf("reporting step %d again: %w", r.Step, err)
		}
	}
	return nil
}
