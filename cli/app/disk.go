package app

import (
	"fmt"

	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
)

// DiskReserveCheck returns a function that says why nothing new should begin on the home's disk; empty if there is enough space, or
// the space is unknown.
func (a *App) DiskReserveCheck() func() string {
	return func() string {
		free, total, known := fileio.Space(a.Config.Home)
		least := max(a.Config.DiskReserve.Of(total), home.LeastSpace)
		if !known || free >= least {
			return ""
		}
		return fmt.Sprintf("the disk of %s has %s left, less than the reserve of %s", a.Config.Home, bytesize.Format(free), bytesize.Format(least))
	}
}

// DiskFull reports whether the home's disk cannot even hold the few files that a trial writes.
func (a *App) DiskFull() bool {
	free, _, known := fileio.Space(a.Config.Home)
	return known && free < home.LeastSpace
}
