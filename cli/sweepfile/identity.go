package sweepfile

import (
	"crypto/rand"
	"encoding/hex"
	"os"
	"slices"
	"strings"

	"swath/sweeps"
)

// SameDirectory reports whether two paths refer to the same directory.
func SameDirectory(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return a == b || errX == nil && errY == nil && os.SameFile(x, y)
}

// IsNumberedName reports whether name equals of, with or without a numeric suffix.
func IsNumberedName(name, of string) bool {
	number, is := strings.CutPrefix(name, of+"-")
	return name == of || is && strings.Trim(number, "0123456789") == ""
}

// OwnsSweep reports whether a sweep belongs to the file's directory. If the sweep's directory no longer exists and the
// program is the same, the directory is assumed to have moved.
func (f *File) OwnsSweep(sw *sweeps.Sweep) bool {
	return sw.WorkDir == "" || SameDirectory(sw.WorkDir, f.WorkDir) || !exists(sw.WorkDir) && f.ChangedSince(sw) == ""
}

// ChangedSince describes what has changed since the sweep's trials ran: the program or the data. It returns "" if
// nothing has changed, or if an earlier release did not record it.
func (f *File) ChangedSince(sw *sweeps.Sweep) string {
	if now := f.codeVersion(); !sweeps.SameCode(now, sw.Code.Version) && !slices.Contains(sw.Codes, now) {
		return "ran another version of the program"
	}
	if sw.Code.Config == sweeps.ConfigDefault && f.wrongDefault() != "" {
		return "trained with " + f.wrongDefault() + " instead of the config file in the command, by a fault of an older swath"
	}
	data, err := f.ScanData()
	if err != nil {
		return "" // the sweep does not begin
	}
	for _, d := range data {
		if isChanged(sw, d.Data) {
			return "had other data in " + d.Path
		}
	}
	return ""
}

// isChanged reports whether data differs from what the sweep had at the same path.
func isChanged(sw *sweeps.Sweep, d sweeps.Data) bool {
	return slices.ContainsFunc(sw.Data, func(was sweeps.Data) bool { return was.Path == d.Path && was.Stamp != "" && was.Stamp != d.Stamp })
}

// NewSweepID returns a random id for a sweep.
func NewSweepID() sweeps.SweepID {
	var b [6]byte
	_, _ = rand.Read(b[:]) // never fails
	return sweeps.SweepID("s" + hex.EncodeToString(b[:]))
}
