//go:build !linux

package gpu

// owningTrial would say which trial a process belongs to. It cannot be told here, so processes
// count as not seen.
func owningTrial(int, []Trial) (owner *Trial, seen bool) { return nil, false }

// isAncestorOfWorker cannot tell either.
func isAncestorOfWorker(int) bool { return false }
