package coordinator

import (
	"fmt"
	"slices"

	"swath/coordinator/files"
	"swath/sweeps"
)

// A record here is a [sweeps.SourceText]: the files of a project, with their digests and their text. A source list is a record without the text.

// sourceTextKey identifies a [sweeps.SourceText].
type sourceTextKey struct {
	sweep sweeps.SweepID
	id    string
}

// SourceText returns the source text that a sweep was last sent; the zero value if it stores none.
func (c *Coordinator) SourceText(nameOrID string) (sweeps.SourceText, error) {
	sw, err := c.findSweep(nameOrID)
	if err != nil {
		return sweeps.SourceText{}, err
	}
	return c.store.SourceText(sw.ID, sw.Code.Sources)
}

// SourceList returns a record of a sweep without its text. If the record is missing, it has no files, and is partial.
func (c *Coordinator) SourceList(sweep sweeps.SweepID, id string) (*sweeps.SourceText, error) {
	if known, has := c.sourceLists.Get(sourceTextKey{sweep, id}); has {
		return known, nil
	}
	text, err := c.store.SourceText(sweep, id)
	if err != nil || text.IsZero() {
		return &sweeps.SourceText{ID: id, Partial: true}, err
	}
	return c.cacheSourceList(sweep, text), nil
}

// cacheSourceList makes a record available to workers. A new sweep may get its first trial before the record can be stored.
func (c *Coordinator) cacheSourceList(sweep sweeps.SweepID, text sweeps.SourceText) *sweeps.SourceText {
	list := text.WithoutText()
	c.sourceLists.Put(sourceTextKey{sweep, text.ID}, &list)
	return &list
}

// storeSourceText stores a record. No trial needs its text, so a failure does not fail the request.
func (c *Coordinator) storeSourceText(id sweeps.SweepID, text sweeps.SourceText) {
	if text.IsZero() {
		return
	}
	if sw, err := c.store.Sweep(string(id)); err != nil || (text.ID == "" && sw.Code.Version != text.Version) {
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

// AttemptSourceText returns the files that an attempt found when it started, and its trial with the Run of that attempt.
func (c *Coordinator) AttemptSourceText(ref sweeps.AttemptRef) (text sweeps.SourceText, ran *sweeps.Trial, err error) {
	sw, t, err := files.ReadRecords(c.store, ref.TrialKey)
	if err != nil {
		return text, nil, err
	}
	attempts := t.AllAttempts()
	i := slices.IndexFunc(attempts, func(a sweeps.PastAttempt) bool { return a.Attempt == ref.Attempt && a.Run != nil })
	if i < 0 {
		return text, nil, fmt.Errorf("%w: trial %d has no record of what attempt %d ran; hint: `swath explain` lists its attempts", sweeps.ErrNotFound, t.Index, ref.Attempt)
	}
	run, ran := attempts[i].Run, new(*t)
	ran.Run = run
	// Compatibility: needed for data of releases up to 59b84696.
	if run.Files == nil { // an old record, so only the code version can be compared
		for _, id := range []string{"", sw.Code.Sources} {
			if text, err = c.store.SourceText(sw.ID, id); err != nil || (text.Version != "" && sweeps.SameCode(text.Version, run.Code)) {
				return text, ran, err
			}
		}
		return sweeps.SourceText{}, ran, nil
	}
	var changed sweeps.SourceText
	if text, err = c.store.SourceText(sw.ID, run.Files.Sources); err == nil && run.Files.Texts != "" {
		changed, err = c.store.SourceText(sw.ID, run.Files.Texts)
	}
	return text.WithChanges(run.Files.Changes, changed), ran, err
}
