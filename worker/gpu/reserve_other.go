//go:build !linux

package gpu

// reserveDevice always succeeds, because schedulers share GPU nodes only on Linux.
func reserveDevice(string) bool { return true }

// holdSocketName always succeeds, because only Linux has abstract sockets.
func holdSocketName(string) (release func(), ok bool) { return func() {}, true }

func newSocketProbe() (isHeld func(string) bool, done func()) {
	return func(string) bool { return false }, func() {}
}
