//go:build unix && !linux

package keeper

// applyNiceness does nothing: only Linux divides the CPU between sessions.
func applyNiceness() {}
