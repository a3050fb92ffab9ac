package storetest

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"swath/coordinator/files"
	"swath/sweeps"
)

// MemArtifacts is a files.ArtifactStore in memory. The zero value is empty.
type MemArtifacts struct {
	mu    sync.Mutex
	order int
	files map[memArtifact]*memContent
}

var _ files.ArtifactStore = (*MemArtifacts)(nil)

type memArtifact struct {
	trial sweeps.TrialKey
	name  string
}

type memContent struct {
	sweeps.Artifact
	order int
	data  []byte
}

// Put implements files.ArtifactStore.
func (m *MemArtifacts) Put(a sweeps.Artifact, r io.Reader) error {
	c := &memContent{Artifact: a}
	c.Kept = r != nil
	if c.Kept {
		var err error
		if c.data, err = io.ReadAll(r); err != nil {
			return err
		}
		c.Size = int64(len(c.data))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files == nil {
		m.files = map[memArtifact]*memContent{}
	}
	m.order++
	c.order = m.order
	m.files[memArtifact{a.Ref.TrialKey, a.Name}] = c
	return nil
}

// List implements files.ArtifactStore.
func (m *MemArtifacts) List(id sweeps.SweepID) (list []sweeps.Artifact, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, c := range m.files {
		if key.trial.Sweep == id {
			list = append(list, c.Artifact)
		}
	}
	slices.SortFunc(list, sweeps.CompareArtifacts)
	return list, nil
}

type memFile struct{ *bytes.Reader }

func (memFile) Close() error { return nil }

// Open implements files.ArtifactStore.
func (m *MemArtifacts) Open(trial sweeps.TrialKey, name string) (io.ReadSeekCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.files[memArtifact{trial, name}]
	if c == nil || !c.Kept {
		return nil, fmt.Errorf("%w: artifact %q is not kept", sweeps.ErrNotFound, name)
	}
	return memFile{bytes.NewReader(c.data)}, nil
}

// Size implements files.ArtifactStore.
func (m *MemArtifacts) Size() (size int64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.files {
		size += int64(len(c.data))
	}
	return size, nil
}

// Link implements files.ArtifactStore. No file is in a store in memory.
func (*MemArtifacts) Link(sweeps.Artifact, string, time.Time, bool) (linked bool, err error) {
	return false, nil
}

// Forget implements files.ArtifactStore.
func (m *MemArtifacts) Forget(a sweeps.Artifact) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.files, memArtifact{a.Ref.TrialKey, a.Name})
	return nil
}

// ListCopies implements files.ArtifactStore.
func (m *MemArtifacts) ListCopies() (list []sweeps.Artifact, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range slices.SortedFunc(maps.Values(m.files), func(a, b *memContent) int { return a.order - b.order }) {
		if c.Kept {
			list = append(list, c.Artifact)
		}
	}
	return list, nil
}

// Evict implements files.ArtifactStore.
func (m *MemArtifacts) Evict(a sweeps.Artifact) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.files[memArtifact{a.Ref.TrialKey, a.Name}]; c != nil && c.Size == a.Size {
		c.Kept, c.data = false, nil
	}
	return nil
}

// Remove implements files.ArtifactStore.
func (m *MemArtifacts) Remove(id sweeps.SweepID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.files, func(key memArtifact, _ *memContent) bool { return key.trial.Sweep == id })
	return nil
}
