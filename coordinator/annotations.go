package coordinator

import (
	"context"
	"fmt"

	"swath/sweeps"
)

// Annotate changes the tags and notes of trials that were started. m.Sweep may also be the sweep's name.
func (c *Coordinator) Annotate(ctx context.Context, m sweeps.AnnotationChange) error {
	if err := m.Check(); err != nil {
		return err
	}
	sw, err := c.find(string(m.Sweep))
	if err != nil {
		return err
	}
	m.Sweep = sw.ID
	trials, err := c.store.Rows(sw.ID, m.Indices)
	if err != nil {
		return fmt.Errorf("read the trials of sweep %q: %w", sw.Name, err)
	}
	for i, t := range trials {
		if t != nil {
			continue
		}
		if _, err := c.FindTrial(fmt.Sprintf("%s/%d", sw.ID, m.Indices[i])); err != nil { // it says why there is no such trial
			return err
		}
	}
	act := &sweeps.AuditEntry{Verb: "tag", Sweep: sw.ID, Of: sw.Name, Detail: m.String()}
	return c.request(ctx, request{act: act, mark: &m}.personal(ctx))
}

// Annotations returns what people noted about the trials of a sweep, by index.
func (c *Coordinator) Annotations(id sweeps.SweepID) (map[int64]sweeps.Annotation, error) {
	marks, err := c.store.Annotations(id)
	if err != nil {
		return nil, fmt.Errorf("read the tags of sweep %s: %w", id, err)
	}
	return marks, nil
}
