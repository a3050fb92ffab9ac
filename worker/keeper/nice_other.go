//go:build unix && !linux

package keeper

// keepNice does nothing: only Linux divides the CPU between sessions.
func keepNice() {}
