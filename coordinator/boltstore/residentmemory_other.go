//go:build !linux

package boltstore

// residentFileBytes cannot tell here how many bytes of files are resident, so the maps are never emptied.
func residentFileBytes() (bytesResident int64, ok bool) { return 0, false }

func releaseMappedPages(uintptr, int64) {}

func setReadAhead(uintptr, int64, bool) {}
