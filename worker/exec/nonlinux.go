//go:build !linux

package exec

import (
	"errors"
	"fmt"
	"os"
	"time"

	"swath/sweeps"
)

// This file has the fallbacks for systems other than Linux, which report less about processes and files.

// oomCounter knows nothing where the kernel keeps no count.
type oomCounter struct{}

func newOOMCounter() oomCounter { return oomCounter{} }

func (oomCounter) hasGrown() bool { return false }

// isStopped is not known.
func isStopped(int) bool { return false }

// processIdentity is not known: orphans are left alone.
func processIdentity(int) string { return "" }

// FileIdentity is not known: a directory and its copy are not told apart.
func FileIdentity(string) string { return "" }

// hasOnlyZombies is not known: a group counts as alive as long as it exists.
func hasOnlyZombies(int) bool { return false }

// measurePeakMemory is not known.
func measurePeakMemory(*os.ProcessState) *sweeps.Measurement { return nil }

// ProcessTrees is not known.
func ProcessTrees([]int) (families map[int][]int, ok bool) { return nil, false }

// killAttemptProcesses and terminateEscapedProcesses find nobody where environments cannot be read.
func killAttemptProcesses(string) bool { return false }

func (p *Process) terminateEscapedProcesses(bool, time.Time) {}

// IsReusable and isEmptyAndClosed: the system does not tell whether somebody can still write to a file.
func IsReusable(string, string) bool { return false }

func isEmptyAndClosed(string) bool { return false }

// SetTimerSlack does nothing, because only Linux has a per-thread timer slack.
func SetTimerSlack() {}

func withDefaultSlack(start func()) { start() }

// awaitEnd does nothing: the caller's p.Wait blocks until the end.
func awaitEnd(*os.Process) {}

// FreeLogRange cannot free a part of a file: the output of a chatty trainer keeps all its disk space.
func FreeLogRange(_ string, s Stream, from, _ int64) (end int64, err error) {
	return from, fmt.Errorf("trim the attempt's %s: %w", s, errors.ErrUnsupported)
}
