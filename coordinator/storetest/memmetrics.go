package storetest

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/sweeps"
)

// MemMetrics is a coordinator.MetricStore in memory. The zero value is empty.
type MemMetrics struct {
	mu     sync.RWMutex
	points map[sweeps.AttemptRef][]sweeps.Point // by sequence number
	// inheritedPoints are the points of earlier attempts that an attempt's series continue; see coordinator.MetricStore.
	inheritedPoints map[sweeps.AttemptRef]map[string][]sweeps.Point
}

var _ coordinator.MetricStore = (*MemMetrics)(nil)

// Append implements coordinator.MetricStore.
func (m *MemMetrics) Append(batches []curves.Batch) ([]int64, error) {
	for _, b := range batches {
		if b.Ref.Sweep == "" || b.Ref.Index < 0 || b.Ref.Attempt < 0 {
			return nil, fmt.Errorf("%w: points of %q, which does not name an attempt", sweeps.ErrInvalid, b.Ref)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.points == nil {
		m.points = map[sweeps.AttemptRef][]sweeps.Point{}
	}
	next := make([]int64, len(batches))
	for i, b := range batches {
		have := int64(len(m.points[b.Ref]))
		if b.First == curves.AfterRecorded {
			b.First = have
		}
		if b.First >= 0 && b.First <= have && b.First+int64(len(b.Points)) > have {
			m.inheritEarlierPoints(b.Ref, b.Points[have-b.First:])
			m.points[b.Ref] = append(m.points[b.Ref], b.Points[have-b.First:]...)
		}
		next[i] = int64(len(m.points[b.Ref]))
	}
	return next, nil
}

// inheritEarlierPoints gives each metric that is new in this attempt its points below the first new step, from the latest earlier
// attempt that has the metric.
func (m *MemMetrics) inheritEarlierPoints(ref sweeps.AttemptRef, points []sweeps.Point) {
	for _, p := range points {
		if m.inheritedPoints[ref] == nil {
			if m.inheritedPoints == nil {
				m.inheritedPoints = map[sweeps.AttemptRef]map[string][]sweeps.Point{}
			}
			m.inheritedPoints[ref] = map[string][]sweeps.Point{}
		}
		if _, begun := m.inheritedPoints[ref][p.Metric]; begun {
			continue
		}
		m.inheritedPoints[ref][p.Metric] = nil // marks the metric as begun
		earlier := ref
		for earlier.Attempt--; earlier.Attempt > 0 && !p.Anew; earlier.Attempt-- {
			list := slices.DeleteFunc(m.allPoints(earlier), func(q sweeps.Point) bool { return q.Metric != p.Metric })
			if len(list) == 0 {
				continue
			}
			m.inheritedPoints[ref][p.Metric] = slices.DeleteFunc(list, func(q sweeps.Point) bool { return q.Step >= p.Step })
			break
		}
	}
}

// allPoints returns the points of an attempt, after the earlier points that its series continue.
func (m *MemMetrics) allPoints(ref sweeps.AttemptRef) (list []sweeps.Point) {
	for _, points := range m.inheritedPoints[ref] {
		list = append(list, points...)
	}
	return append(list, m.points[ref]...)
}

// Summaries implements coordinator.MetricStore.
func (m *MemMetrics) Summaries(ref sweeps.AttemptRef) (map[string]sweeps.Summary, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	out := map[string]sweeps.Summary{}
	for _, p := range m.allPoints(ref) {
		out[p.Metric] = out[p.Metric].Add(p)
	}
	return out, nil
}

// Read implements coordinator.MetricStore.
func (m *MemMetrics) Read(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error {
	m.mu.RLock()
	all := m.allPoints(ref)
	m.mu.RUnlock() // fn may be slow
	byName := map[string][]sweeps.Point{}
	for _, p := range all {
		if metric != "" && p.Metric != metric {
			continue
		}
		if p.Anew {
			byName[p.Metric] = nil
			p.Anew = false
		}
		byName[p.Metric] = append(byName[p.Metric], p)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		for _, p := range byName[name] {
			if !fn(p) {
				return nil
			}
		}
	}
	return nil
}

// Remove implements coordinator.MetricStore.
func (m *MemMetrics) Remove(id sweeps.SweepID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.points, func(ref sweeps.AttemptRef, _ []sweeps.Point) bool { return ref.Sweep == id })
	return nil
}

// Close implements coordinator.MetricStore. The store can still be used.
func (m *MemMetrics) Close() error { return nil }
