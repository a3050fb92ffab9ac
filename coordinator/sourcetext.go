package coordinator

import (
	"swath/sweeps"
)

// SourceText returns the source text of a sweep; the zero value if it stores none.
func (c *Coordinator) SourceText(nameOrID string) (sweeps.SourceText, error) {
	sw, err := c.find(nameOrID)
	if err != nil {
		return sweeps.SourceText{}, err
	}
	return c.store.SourceText(sw.ID)
}

// keepSourceText stores the text of a sweep's code version. No trial needs it, so a failure does not fail the submission.
func (c *Coordinator) keepSourceText(id sweeps.SweepID, text sweeps.SourceText) {
	if text.Version == "" {
		return
	}
	if sw, err := c.store.Sweep(string(id)); err != nil || sw.Code.Version != text.Version {
		return
	}
	err := text.Check()
	if err == nil {
		err = c.store.PutSourceText(id, text)
	}
	if err != nil {
		c.cfg.Log.Warn("cannot store the source text of a sweep", "id", id, "err", err)
	}
}
