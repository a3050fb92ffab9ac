package loggers

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"swath/worker/code"
	"swath/worker/wandb"
)

// eventFileMarker is in the names of all event files: events.out.tfevents.TIME.HOST, and often the number of the process.
const eventFileMarker = ".tfevents."

// isLoggerFile reports whether a path is that of an event file, or of a run file of the W&B client.
func isLoggerFile(path string) bool {
	return strings.Contains(filepath.Base(path), eventFileMarker) || wandb.IsRunFile(path)
}

// eventFileOrigin is what an event file's name says of its writer.
type eventFileOrigin struct {
	createdAt time.Time // in whole seconds
	isLocal   bool      // on this machine
	pid       int       // 0 if the name has none
}

// parseEventFileName parses the path of an event file. ok is false for another name, such as that of an exported file.
func parseEventFileName(path string) (o eventFileOrigin, ok bool) {
	_, rest, found := strings.Cut(filepath.Base(path), eventFileMarker)
	seconds, rest, _ := strings.Cut(rest, ".")
	at, err := strconv.ParseInt(seconds, 10, 64)
	if !found || err != nil {
		return o, false
	}
	o.createdAt = time.Unix(at, 0)
	rest, o.isLocal = thisHost.cutHostPrefix(rest)
	if o.isLocal {
		pid, _, _ := strings.Cut(strings.TrimPrefix(rest, "."), ".")
		o.pid, _ = strconv.Atoi(pid) // a suffix that the program chose may stand there, too
	}
	return o, true
}

// fileTimeResolution is how coarse the times of files are.
const fileTimeResolution = 10 * time.Millisecond

// findLoggerFiles returns the event files and run files below a directory, except in the directory skipped. since is when the trial began.
func findLoggerFiles(root, skipped string, since time.Time) (found []string) {
	// If the search is incomplete, so is that for shared files, which reports it.
	code.Search{Roots: []string{root}, Since: since.Add(-fileTimeResolution), Links: true, OnlyNew: true, Skip: skipped}.Run(func(l code.Listing) {
		for _, e := range l.Files {
			if path := filepath.Join(l.Dir, e.Name()); isLoggerFile(path) {
				found = append(found, path)
			}
		}
	})
	return found
}

// isModifiedSince reports whether something may have been made in a directory since a time.
func isModifiedSince(dir string, since time.Time) bool {
	st, err := os.Lstat(dir)
	return err == nil && st.ModTime().After(since.Add(-fileTimeResolution))
}

// loggerFilesOpenedBy returns the event files and run files that a process has open. It returns none where the system does not tell.
func loggerFilesOpenedBy(pid int) (found []string) {
	dir := filepath.Join("/proc", strconv.Itoa(pid), "fd")
	f, err := os.Open(dir)
	if err != nil {
		return nil
	}
	names, _ := f.Readdirnames(-1) // the process may have ended
	_ = f.Close()                  // opened for reading
	for _, name := range names {
		if path, err := os.Readlink(filepath.Join(dir, name)); err == nil && isLoggerFile(path) && !strings.HasSuffix(path, " (deleted)") {
			found = append(found, path)
		}
	}
	return found
}
