//go:build !linux

package gpu

// reserve always succeeds, because schedulers share GPU nodes only on Linux.
func reserve(string) bool { return true }

// hold always succeeds, because only Linux has abstract sockets.
func hold(string) (release func(), ok bool) { return func() {}, true }

func newProbe() (isHeld func(string) bool, done func()) {
	return func(string) bool { return false }, func() {}
}
