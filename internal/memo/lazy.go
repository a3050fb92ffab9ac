package memo

import "sync"

// Lazy is a [Cache] for values that are slow to compute from data that changes. An entry exists before its inputs are read, so forgetting
// it also drops a value that is still being computed from the old inputs.
type Lazy[K comparable, V any] struct {
	Cache[K, func() (V, error)]
}

// Load returns the value of a key, and computes it if there is none. An error is not remembered.
func (m *Lazy[K, V]) Load(key K, compute func() (V, error)) (V, error) {
	v, err := m.GetOrCompute(key, func() func() (V, error) { return sync.OnceValues(compute) })()
	if err != nil {
		m.Forget(key)
	}
	return v, err
}
