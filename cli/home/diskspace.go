package home

import (
	"fmt"

	"swath/internal/fileio"
	"swath/sweeps"
)

// MinFreeSpace is the free space in bytes that a home's disk needs before anything begins: enough for the files of an
// empty home and some trials. If the disk fills up later, the coordinator waits for space.
const MinFreeSpace = 1 << 20

// CheckSpace refuses a home on a nearly full disk, where every trial would fail because its output cannot be written.
func CheckSpace(dir string) error {
	if free, _, known := fileio.DiskSpace(fileio.NearestExistingDir(dir)); known && free < MinFreeSpace {
		return fmt.Errorf("%w: no space left for the home %s (%d KiB are free)\nhint: free some space on that disk, or choose a home on another disk with --home DIR",
			sweeps.ErrStorage, dir, free>>10)
	}
	return nil
}
