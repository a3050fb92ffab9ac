package coordinator

import (
	"context"
	"fmt"

	"swath/sweeps"
)

// Annotate changes the tags and notes of trials that were started. change.Sweep may also be the sweep's name.
func (c *Coordinator) Annotate(ctx context.Context, change sweeps.AnnotationChange) error {
	if err := change.Check(); err != nil {
		return err
	}
	sw, err := c.findSweepToChange(ctx, string(change.Sweep))
	if err != nil {
		return err
	}
	change.Sweep = sw.ID
	trials, err := c.store.Rows(sw.ID, change.Indices)
	if err != nil {
		return fmt.Errorf("read the trials of sweep %q: %w", sw.Name, err)
	}
	for i, t := range trials {
		if t != nil {
			continue
		}
		if _, err := c.FindTrial(fmt.Sprintf("%s/%d", sw.ID, change.Indices[i])); err != nil { // it says why there is no such trial
			return err
		}
	}
	entry := &sweeps.AuditEntry{Command: "tag", Sweep: sw.ID, Target: sw.Name, Detail: change.String()}
	defer c.watchers.Notify(sw.ID)
	return c.sendRequest(ctx, request{audit: entry, annotation: &change}.withUserFrom(ctx))
}

// Annotations returns the tags and notes of a sweep's trials, by index.
func (c *Coordinator) Annotations(id sweeps.SweepID) (map[int64]sweeps.Annotation, error) {
	annotations, err := c.store.Annotations(id)
	if err != nil {
		return nil, fmt.Errorf("read the tags of sweep %s: %w", id, err)
	}
	return annotations, nil
}
