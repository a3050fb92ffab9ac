// Package memo is a bounded cache for values that can be computed again. It is safe for concurrent use.
package memo

import (
	"cmp"
	"maps"
	"sync"
)

// Cache remembers values that can be found or made again. When it is full, it begins anew. The zero Cache is ready for use, by several
// goroutines.
type Cache[K comparable, V any] struct {
	MaxEntries int // how many values it has at most; 0 is 256

	mu sync.Mutex
	m  map[K]V
}

// Get returns the value of a key, and whether there is one.
func (m *Cache[K, V]) Get(key K) (v V, has bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, has = m.m[key]
	return v, has
}

// GetOrCompute returns the value of a key. If there is none, it remembers what first returns.
func (m *Cache[K, V]) GetOrCompute(key K, first func() V) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, has := m.m[key]
	if !has {
		v = first()
		m.put(key, v)
	}
	return v
}

// Put remembers the value of a key.
func (m *Cache[K, V]) Put(key K, v V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.put(key, v)
}

func (m *Cache[K, V]) put(key K, v V) {
	_, has := m.m[key]
	overflows := !has && len(m.m) >= cmp.Or(m.MaxEntries, 256)
	if m.m == nil || overflows {
		m.m = map[K]V{}
	}
	m.m[key] = v
}

// Clear drops all values.
func (m *Cache[K, V]) Clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.m = nil
}

// ForgetFunc drops the values of all keys for which outdated returns true.
func (m *Cache[K, V]) ForgetFunc(outdated func(K) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.m, func(key K, _ V) bool { return outdated(key) })
}

// Forget drops the value of a key.
func (m *Cache[K, V]) Forget(key K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.m, key)
}
