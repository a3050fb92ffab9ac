//go:build !linux

package sharedfiles

import "os"

// readLog is always empty, because this system does not report reads.
type readLog struct{ overflowed bool }

func (*readLog) follow(string, bool) bool { return false }
func (*readLog) take() []read             { return nil }
func (*readLog) tick() int                { return 0 }
func (*readLog) close()                   {}

func openModel(path string) (*os.File, error) { return os.Open(path) }
