//go:build !linux

package cli

// runAsInit has nothing to do where there are no containers.
func runAsInit() (code int, isInit bool) { return 0, false }
