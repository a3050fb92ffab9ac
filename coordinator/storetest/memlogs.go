package storetest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"swath/coordinator"
	"swath/sweeps"
)

// MemLogs is a coordinator.LogStore in memory. The zero value is empty.
type MemLogs struct {
	mu         sync.RWMutex
	streams    map[memStream][]byte
	writeTimes map[memStream]time.Time
}

var _ coordinator.LogStore = (*MemLogs)(nil)

type memStream struct {
	ref  sweeps.AttemptRef
	name string
}

// Append implements coordinator.LogStore.
func (m *MemLogs) Append(ref sweeps.AttemptRef, stream string, offset int64, data []byte) (next int64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.streams == nil {
		m.streams, m.writeTimes = map[memStream][]byte{}, map[memStream]time.Time{}
	}
	key := memStream{ref, stream}
	have := int64(len(m.streams[key]))
	if offset >= 0 && offset <= have && offset+int64(len(data)) > have {
		m.streams[key] = append(m.streams[key], data[have-offset:]...)
		m.writeTimes[key] = time.Now()
	}
	return int64(len(m.streams[key])), nil
}

// Size implements coordinator.LogStore.
func (m *MemLogs) Size(context.Context) (size int64, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, text := range m.streams {
		size += int64(len(text))
	}
	return size, nil
}

// Shorten implements coordinator.LogStore: memory is short-lived, so all stays.
func (m *MemLogs) Shorten(sweeps.SweepID, func(int64) bool) (freed int64, err error) { return 0, nil }

// IsShortened implements coordinator.LogStore.
func (m *MemLogs) IsShortened(sweeps.SweepID) bool { return false }

// Remove implements coordinator.LogStore.
func (m *MemLogs) Remove(id sweeps.SweepID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.streams, func(s memStream, _ []byte) bool { return s.ref.Sweep == id })
	return nil
}

// Read implements coordinator.LogStore.
func (m *MemLogs) Read(ref sweeps.AttemptRef, stream string, offset int64, limit int) ([]byte, error) {
	if offset < 0 {
		return nil, fmt.Errorf("%w: log of %s: negative offset %d", sweeps.ErrInvalid, ref, offset)
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	data := m.streams[memStream{ref, stream}]
	if offset >= int64(len(data)) || limit <= 0 {
		return nil, nil
	}
	data = data[offset:]
	return slices.Clone(data[:min(limit, len(data))]), nil
}

// Stat implements coordinator.LogStore.
func (m *MemLogs) Stat(ref sweeps.AttemptRef, stream string) (int64, time.Time, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	key := memStream{ref, stream}
	return int64(len(m.streams[key])), m.writeTimes[key], nil
}
