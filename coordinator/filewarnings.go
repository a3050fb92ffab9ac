package coordinator

import (
	"fmt"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
)

// fileWarnings returns warnings about checkpoints that are at risk or were evicted. They are computed from the
// current state, so each disappears with its cause.
func (c *Coordinator) fileWarnings(sw *sweeps.Sweep) (list sweeps.Warnings) {
	f, err := c.files.get(sw.ID)
	if err == nil && len(f.Unsent)+len(f.Evicted) == 0 {
		return nil
	}
	judged, err := c.judgeUnsent(sw)
	if err != nil {
		c.cfg.Log.Warn("cannot check which checkpoints are only on workers", "sweep", sw.Name, "err", err)
	}
	for _, j := range judged {
		switch {
		case j.Running && c.fence.live(j.Ref):
			list.Add(sweeps.Warning{
				Kind: sweeps.WarnUnprotected, Trial: j.Ref.Index,
				Problem: fmt.Sprintf("has files in %s, but no recent resume point, because %s", j.Location(), j.Reason),
				Fix:     "an interruption would lose the work since its last uploaded checkpoint; see the guide \"Resume after a crash\"",
			})
		case j.disposition == sweeps.DispositionUpload && (j.Reason != "" || j.Temporary):
			list.Add(unsentWarning(sw, j))
		}
	}
	for _, e := range f.Evicted {
		if c.isStillEvicted(sw, e) {
			list.Add(sweeps.Warning{
				Kind: sweeps.WarnEvicted, Trial: e.Index,
				Problem: "had one of the best models, which was deleted because " + e.Reason,
				Fix:     fmt.Sprintf("`swath rerun %s` trains it again", command.Quoted(fmt.Sprintf("%s/%d", sw.Name, e.Index))),
			})
		}
	}
	return list
}

func unsentWarning(sw *sweeps.Sweep, j judgedUnsent) sweeps.Warning {
	what := "latest checkpoint"
	if j.trial.State == sweeps.TrialFinished {
		what = "final model"
	}
	w := sweeps.Warning{
		Kind: sweeps.WarnUnsent, Trial: j.Ref.Index,
		Problem: fmt.Sprintf("has its %s only in %s", what, j.Location()),
		Fix:     fmt.Sprintf("the worker retries the upload while it runs; `swath checkpoints %s` lists such directories", command.Quoted(sw.Name)),
	}
	if j.Reason != "" {
		w.Problem += ", because the upload failed: " + j.Reason
	}
	if j.Temporary {
		w.Fix = "copy the directory before the job ends; " + w.Fix
	}
	return w
}

// isStillEvicted reports whether a record still refers to an evicted model. A rerun replaces it.
func (c *Coordinator) isStillEvicted(sw *sweeps.Sweep, e sweeps.Eviction) bool {
	if c.Kept(e.Digest) {
		return false
	}
	rows, err := c.store.Rows(sw.ID, []int64{e.Index})
	return err != nil || slices.ContainsFunc(sw.Best, func(k sweeps.KeptCheckpoint) bool { return k.Digest == e.Digest }) ||
		rows[0] != nil && slices.ContainsFunc(rows[0].Checkpoints, func(k sweeps.Checkpoint) bool { return k.Digest == e.Digest })
}

// explainUnsent says where the unsent checkpoints of a trial are.
func (c *Coordinator) explainUnsent(sw *sweeps.Sweep, index int64) (lines []string, err error) {
	judged, err := c.judgeUnsent(sw)
	for _, j := range judged {
		switch {
		case j.Ref.Index != index, j.disposition == sweeps.DispositionDelete:
		case !j.Running:
			lines = append(lines, j.Describe())
		case c.fence.live(j.Ref):
			lines = append(lines, fmt.Sprintf("it has files in %s, but no recent resume point, because %s", j.Location(), j.Reason))
		}
	}
	return lines, err
}
