package web

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/coordinator"
	"swath/internal/memo"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// dataset is a recent copy of a sweep's trials, which answers the queries of open pages.
type dataset struct {
	*results.Dataset
	key         string // in the cache
	source      results.Source
	coordinator *coordinator.Coordinator // the coordinator that was read; another coordinator needs a new dataset, as the old one's files may be closed
	sweep       *sweeps.Sweep
	file        *spec.Spec
	annotations map[int64]sweeps.Annotation
	parts       []*dataset // of a joint dataset: one for each of its sweeps
	revision    revision
	readAt      time.Time // every earlier change is included

	throttle throttle // during its cooldown, the trials of a running sweep are not read again

	answers memo.Cache[string, *cachedAnswer] // by query; pages mostly ask the same
}

// cachedAnswer is the cached answer to a query.
type cachedAnswer struct {
	once  sync.Once
	value any
	err   error
}

// memoize returns the cached answer to a query about the trials, or computes it. So ten open pages cost little more
// than one.
func memoize[T any](d *dataset, key string, compute func() (T, error)) (T, error) {
	answer := d.answers.GetOrCompute(key, func() *cachedAnswer { return &cachedAnswer{} })
	answer.once.Do(func() {
		w := startStopwatch()
		answer.value, answer.err = compute()
		d.throttle.addCooldownFor(w.busyTime())
	})
	value, _ := answer.value.(T) // it has the type of the query
	return value, answer.err
}

// datasetCache caches the datasets that were used last.
type datasetCache struct {
	mu      sync.Mutex
	entries map[string]*cacheEntry
}

// cacheEntry holds the dataset of a sweep. Of several requests for the same sweep, only one reads the trials.
type cacheEntry struct {
	mu      sync.Mutex
	data    *dataset
	lastUse time.Time
}

// maxCachedDatasets bounds the cached datasets. A page asks about the same sweeps again and again.
const maxCachedDatasets = 16

func (d *datasetCache) entryFor(id string) *cacheEntry {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.entries == nil {
		d.entries = map[string]*cacheEntry{}
	}
	p := d.entries[id]
	if p == nil {
		if len(d.entries) >= maxCachedDatasets {
			var oldest string
			for other, p := range d.entries {
				if oldest == "" || p.lastUse.Before(d.entries[oldest].lastUse) {
					oldest = other
				}
			}
			delete(d.entries, oldest)
		}
		p = &cacheEntry{}
		d.entries[id] = p
	}
	p.lastUse = time.Now()
	return p
}

func (d *datasetCache) clear() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.entries)
}

// minDatasetLifetime is the age up to which the trials of a running sweep are always reused. A page that lacks some trials asks
// again.
const minDatasetLifetime = time.Second

// get returns the trials of a sweep, or of several whose names are separated by commas. The trials of a running sweep may
// be out of date: they are read again when they are older than minDatasetLifetime and the dataset's cooldown is over. See throttle.
func (d *datasetCache) get(ctx context.Context, c *coordinator.Coordinator, name string) (*dataset, error) {
	if names := strings.Split(name, ","); len(names) > 1 {
		return d.getCombined(ctx, c, names)
	}
	sw, err := c.SweepRecord(sweeps.SweepID(name))
	if err != nil {
		return nil, err
	}
	annotations, err := c.Annotations(sw.ID)
	if err != nil {
		return nil, err
	}
	now := revisionOf(sw, annotations)
	secrets := c.SecretsToHide(coordinator.ForSharing(ctx), sw)
	key := fmt.Sprint(sw.ID, " ", len(secrets) < len(c.SecretsOf(sw))) // the owner gets more of the errors and notes, if the sweep has private text
	entry := d.entryFor(key)
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if old := entry.data; old != nil && old.coordinator == c && old.isRecentEnough(sw, now) {
		return old, nil
	}
	file, err := spec.ParseSweep(sw)
	if err != nil {
		return nil, err
	}
	watch := startStopwatch()
	batches, err := c.AllColumns(sw, secrets)
	if err != nil {
		return nil, err
	}
	catalog, err := c.MetricCatalog(sw)
	if err != nil {
		return nil, err
	}
	source := results.Source{
		Name: sw.Name, File: file, Batches: batches, Edits: sw.EditIndices(), Annotations: coordinator.HideInAnnotations(annotations, secrets), Catalog: catalog,
		Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
			return c.EachPoint(sweeps.TrialKey{Sweep: sw.ID, Index: index}, metric, fn)
		},
	}
	next := &dataset{
		Dataset: results.NewDataset(source, watch.startTime), key: key, source: source, coordinator: c, sweep: sw, file: file, annotations: annotations,
		revision: now, readAt: watch.startTime,
	}
	next.throttle.addCooldownFor(watch.busyTime())
	entry.data = next
	return next, nil
}

// getCombined returns the trials of several sweeps as one dataset. It is kept until one of the sweeps is read again.
func (d *datasetCache) getCombined(ctx context.Context, c *coordinator.Coordinator, names []string) (*dataset, error) {
	combined := &dataset{readAt: time.Now()}
	var sources []results.Source
	var ids []string
	for _, name := range names {
		part, err := d.get(ctx, c, name)
		if err != nil {
			return nil, err
		}
		if slices.Contains(ids, part.key) {
			continue
		}
		combined.parts = append(combined.parts, part)
		sources = append(sources, part.source)
		ids = append(ids, part.key)
		combined.revision = combined.revision.plus(part.revision)
		if !part.sweep.State.Terminal() && part.readAt.Before(combined.readAt) {
			combined.readAt = part.readAt
		}
	}
	entry := d.entryFor(strings.Join(ids, ","))
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if entry.data == nil || !slices.Equal(entry.data.parts, combined.parts) {
		combined.Dataset = results.JointDataset(sources, time.Now())
		combined.file = combined.parts[0].file
		entry.data = combined
	}
	return entry.data, nil
}

// partsOrSelf returns the dataset of each sweep.
func (d *dataset) partsOrSelf() []*dataset {
	if d.parts == nil {
		return []*dataset{d}
	}
	return d.parts
}

// isRecentEnough reports whether the dataset may still answer queries about the sweep. A user's change shows at once.
func (d *dataset) isRecentEnough(sw *sweeps.Sweep, now revision) bool {
	switch {
	case now.Settings != d.revision.Settings, now.Annotations != d.revision.Annotations:
		return false
	case sw.State.Terminal():
		return sw.Counts.Running == 0 && now == d.revision
	}
	return time.Since(d.readAt) < minDatasetLifetime || d.throttle.remainingCooldown() > 0
}
