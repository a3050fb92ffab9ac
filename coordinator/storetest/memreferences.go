package storetest

import (
	"sync"
	"sync/atomic"

	"swath/internal/sharedstore"
)

// MemReferences is a files.ReferenceStore in memory. The zero value is ready for use.
type MemReferences struct {
	copies sync.Map
	ledger atomic.Pointer[sharedstore.Ledger]
	used   atomic.Bool
}

// Put implements files.ReferenceStore.
func (m *MemReferences) Put(c sharedstore.Copy) error {
	m.used.Store(true)
	m.copies.Store(c.Digest, c)
	return nil
}

// Get implements files.ReferenceStore.
func (m *MemReferences) Get(digest string) (c sharedstore.Copy, found bool, err error) {
	v, _ := m.copies.Load(digest)
	c, found = v.(sharedstore.Copy)
	return c, found, nil
}

// Remove implements files.ReferenceStore.
func (m *MemReferences) Remove(digest string) error {
	m.copies.Delete(digest)
	return nil
}

// List implements files.ReferenceStore.
func (m *MemReferences) List() (map[string]sharedstore.Copy, error) {
	all := map[string]sharedstore.Copy{}
	for _, v := range m.copies.Range {
		if c, ok := v.(sharedstore.Copy); ok {
			all[c.Digest] = c
		}
	}
	return all, nil
}

// Ledger implements files.ReferenceStore.
func (m *MemReferences) Ledger() sharedstore.Ledger {
	if l := m.ledger.Load(); l != nil {
		return *l
	}
	return sharedstore.Ledger{}
}

// SaveLedger implements files.ReferenceStore.
func (m *MemReferences) SaveLedger(l sharedstore.Ledger) error {
	m.used.Store(true)
	m.ledger.Store(&l)
	return nil
}

// WasUsed implements files.ReferenceStore.
func (m *MemReferences) WasUsed() bool { return m.used.Load() }
