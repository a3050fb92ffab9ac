package app

import (
	"fmt"

	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
)

// DiskReserveCheck returns a function that explains why no new work should start on the disk of the home directory. The
// function returns "" if the free space is sufficient or unknown.
func (a *App) DiskReserveCheck() func() string {
	return func() string {
		free, total, known := fileio.DiskSpace(a.Config.Home)
		least := max(a.Config.DiskReserve.BytesFor(total), home.MinFreeSpace)
		if !known || free >= least {
			return ""
		}
		return fmt.Sprintf("the disk of %s has %s left, less than the reserve of %s", a.Config.Home, bytesize.Format(free), bytesize.Format(least))
	}
}

// IsDiskFull reports whether the home's disk cannot even hold the few files that a trial writes.
func (a *App) IsDiskFull() bool {
	free, _, known := fileio.DiskSpace(a.Config.Home)
	return known && free < home.MinFreeSpace
}
