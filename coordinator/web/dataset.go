package web

import (
	"reflect"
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

// dataset is a recent copy of a sweep's trials, which answers the questions of open pages.
type dataset struct {
	*results.Dataset
	source      results.Source
	from        *coordinator.Coordinator // the coordinator that was read; another coordinator needs a new dataset, as the old one's files may be closed
	sweep       *sweeps.Sweep
	file        *spec.Spec
	annotations map[int64]sweeps.Annotation
	parts       []*dataset // of a joint dataset: one for each of its sweeps
	read        time.Time

	rest budget // while it lasts, the trials of a running sweep are not read again

	answers memo.Cache[string, *cachedAnswer] // by question; pages mostly ask the same
}

// cachedAnswer is the cached answer to a question.
type cachedAnswer struct {
	once  sync.Once
	value any
	err   error
}

// memoize returns the cached answer to a question about the trials, or computes it. So ten open pages cost little more
// than one.
func memoize[T any](d *dataset, question string, ask func() (T, error)) (T, error) {
	x := d.answers.Of(question, func() *cachedAnswer { return &cachedAnswer{} })
	x.once.Do(func() {
		w := begin()
		x.value, x.err = ask()
		d.rest.spend(w.took())
	})
	value, _ := x.value.(T) // it has the type of the question
	return value, x.err
}

// datasets caches the datasets that were used last.
type datasets struct {
	mu    sync.Mutex
	bySID map[sweeps.SweepID]*slot
}

// slot holds the dataset of a sweep. Of several requests for the same sweep, only one reads the trials.
type slot struct {
	mu   sync.Mutex
	data *dataset
	used time.Time
}

// keptSweeps bounds the cached datasets. A page asks about the same sweeps again and again.
const keptSweeps = 16

func (d *datasets) slot(id sweeps.SweepID) *slot {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.bySID == nil {
		d.bySID = map[sweeps.SweepID]*slot{}
	}
	p := d.bySID[id]
	if p == nil {
		if len(d.bySID) >= keptSweeps {
			var oldest sweeps.SweepID
			for other, p := range d.bySID {
				if oldest == "" || p.used.Before(d.bySID[oldest].used) {
					oldest = other
				}
			}
			delete(d.bySID, oldest)
		}
		p = &slot{}
		d.bySID[id] = p
	}
	p.used = time.Now()
	return p
}

func (d *datasets) forget() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.bySID)
}

// freshFor is the age up to which the trials of a running sweep are always reused. A page that lacks some trials asks
// again.
const freshFor = time.Second

// get returns the trials of a sweep, or of several whose names are separated by commas. The trials of a running sweep may
// be out of date: they are read again when they are older than freshFor and the dataset's rest is over. See budget.
func (d *datasets) get(c *coordinator.Coordinator, name string) (*dataset, error) {
	if names := strings.Split(name, ","); len(names) > 1 {
		return d.joint(c, names)
	}
	sw, err := c.Record(sweeps.SweepID(name))
	if err != nil {
		return nil, err
	}
	annotations, err := c.Annotations(sw.ID)
	if err != nil {
		return nil, err
	}
	p := d.slot(sw.ID)
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.data; old != nil && old.from == c && reflect.DeepEqual(old.annotations, annotations) && old.isRecentEnough(sw) {
		return old, nil
	}
	file, err := spec.Parse(sw.Source, sw.File)
	if err != nil {
		return nil, err
	}
	w := begin()
	batches, err := c.AllColumns(sw)
	if err != nil {
		return nil, err
	}
	catalog, err := c.Catalog(sw)
	if err != nil {
		return nil, err
	}
	source := results.Source{
		Name: sw.Name, File: file, Batches: batches, Edits: sw.Edits(), Marks: annotations, Catalog: catalog,
		Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
			return c.EachPoint(sweeps.TrialKey{Sweep: sw.ID, Index: index}, metric, fn)
		},
	}
	next := &dataset{Dataset: results.NewDataset(source, w.begun), source: source, from: c, sweep: sw, file: file, annotations: annotations, read: time.Now()}
	next.rest.spend(w.took())
	p.data = next
	return next, nil
}

// joint returns the trials of several sweeps as one dataset. It is kept until one of the sweeps is read again.
func (d *datasets) joint(c *coordinator.Coordinator, names []string) (*dataset, error) {
	next := &dataset{read: time.Now()}
	var sources []results.Source
	var ids []string
	for _, name := range names {
		part, err := d.get(c, name)
		if err != nil {
			return nil, err
		}
		if slices.Contains(ids, string(part.sweep.ID)) {
			continue
		}
		next.parts = append(next.parts, part)
		sources = append(sources, part.source)
		ids = append(ids, string(part.sweep.ID))
	}
	p := d.slot(sweeps.SweepID(strings.Join(ids, ",")))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.data == nil || !slices.Equal(p.data.parts, next.parts) {
		next.Dataset, next.file = results.JointDataset(sources, next.read), next.parts[0].file
		p.data = next
	}
	return p.data, nil
}

// isRecentEnough reports whether the dataset may still answer questions about the sweep.
func (d *dataset) isRecentEnough(sw *sweeps.Sweep) bool {
	if sw.State.Terminal() {
		return d.same(sw)
	}
	return time.Since(d.read) < freshFor || d.rest.left() > 0
}

// same reports whether the sweep has ended, and has not changed since its trials were read.
func (d *dataset) same(sw *sweeps.Sweep) bool {
	was := d.sweep
	return sw.State.Terminal() && sw.Counts.Running == 0 && was.Counts == sw.Counts && was.Ended.Equal(sw.Ended) && len(was.Reread) == len(sw.Reread) && len(was.Versions) == len(sw.Versions)
}
