package boltstore

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
)

// residentFileBytes returns how many bytes of files are resident in this process.
func residentFileBytes() (bytesResident int64, ok bool) {
	b, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, false
	}
	// The third field is the resident pages that belong to files.
	fields := bytes.Fields(b)
	if len(fields) < 3 {
		return 0, false
	}
	pages, err := strconv.ParseInt(string(fields[2]), 10, 64)
	return pages * int64(os.Getpagesize()), err == nil
}

// releaseMappedPages makes the pages of a file's memory map not resident. They stay in the system's page cache.
func releaseMappedPages(address uintptr, size int64) {
	// The error is dropped: the pages then stay resident, as on other systems.
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, address, uintptr(size), syscall.MADV_DONTNEED)
}

// setReadAhead switches the system's read-ahead for a memory map. bbolt turns it off. Page by page, a disk takes seconds for the
// records of a large sweep.
func setReadAhead(address uintptr, size int64, on bool) {
	advice := syscall.MADV_RANDOM
	if on {
		advice = syscall.MADV_NORMAL
	}
	// The error is dropped: read-ahead then stays as it was.
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, address, uintptr(size), uintptr(advice))
}
