package exec

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
)

// processFile tells a restarted worker which process an attempt directory belongs to. It
// exists while the attempt runs, except in the attempt's first moments (processFileDelay).
type processFile struct {
	PID     int       `json:"pid"`
	Started time.Time `json:"started"`
	Argv    []string  `json:"argv"`
	// Birth distinguishes this process from a later one with the same number; empty where
	// the system does not tell.
	Birth string `json:"birth"`
	// Place identifies the attempt directory. In a copy of the directory it does not match,
	// and the process is not the copy's to end.
	Place string `json:"place,omitempty"`
}

func processPath(attemptDir string) string { return filepath.Join(attemptDir, "process.json") }

func writeProcessFile(attemptDir string, pid int, started time.Time, argv []string) error {
	b, err := json.Marshal(processFile{PID: pid, Started: started, Argv: argv, Birth: processIdentity(pid), Place: FileIdentity(attemptDir)})
	if err == nil { // atomically: a reader sees all of the file, or none
		err = fileio.Replace(processPath(attemptDir), append(b, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write the attempt's process file: %w", err)
	}
	return nil
}

// WriteOwnProcessFile writes a process file for this process itself into a directory, so that another
// process can end it with [KillOrphan].
func WriteOwnProcessFile(dir string) error {
	return writeProcessFile(dir, os.Getpid(), time.Now(), os.Args)
}

// RemoveProcessFile removes the file of a process that has ended. If the file stays, its Birth matches no process any more.
func RemoveProcessFile(dir string) { _ = os.Remove(processPath(dir)) }

// KillOrphan ends the processes that a dead worker left running for the attempt in a
// directory, and reports whether there were any. It sends SIGKILL at once, as the caller
// has given up the attempt. The process file names the group. Attempts without such a file,
// and processes that left their group, are found by their environment, which names the
// attempt's report file. In a copy of an attempt's directory KillOrphan ends nothing. It
// does nothing either where the system cannot distinguish a process from a later one with
// the same number.
func KillOrphan(attemptDir string) (found bool, err error) {
	killed, err := killRecordedProcess(attemptDir)
	return killAttemptProcesses(attemptDir) || killed, err
}

// killRecordedProcess ends the group of the process in the process file.
func killRecordedProcess(attemptDir string) (killed bool, _ error) {
	var recorded processFile
	if err := fileio.ReadJSON(processPath(attemptDir), &recorded); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("look for an orphan: %w", err)
	}
	if !recorded.isRunningIn(attemptDir) {
		RemoveProcessFile(attemptDir)
		return false, nil
	}
	leader, err := os.FindProcess(recorded.PID)
	if err != nil {
		return false, fmt.Errorf("kill the orphaned process %d: %w", recorded.PID, err)
	}
	killGroup(leader)
	_ = leader.Release() // it is no child of ours to wait for
	RemoveProcessFile(attemptDir)
	return true, nil
}

// isRunningIn reports whether the recorded process still exists, and belongs to this directory instead of the original of a copy.
func (f processFile) isRunningIn(attemptDir string) bool {
	isRunning := f.PID > 1 && f.Birth != "" && f.Birth == processIdentity(f.PID)
	return isRunning && (f.Place == "" || f.Place == FileIdentity(attemptDir))
}
