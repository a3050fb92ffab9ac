package sweepfile

import (
	"os"
	"slices"
	"strings"

	"swath/sweeps"
)

// SameDirectory reports whether two paths lead to one folder.
func SameDirectory(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return a == b || errX == nil && errY == nil && os.SameFile(x, y)
}

// IsNumberedName reports whether a name is another one, or that with a number.
func IsNumberedName(name, of string) bool {
	number, is := strings.CutPrefix(name, of+"-")
	return name == of || is && strings.Trim(number, "0123456789") == ""
}

// IsHere reports whether a sweep belongs to the folder of the file. If the sweep's folder is gone and the program is the same, the folder was moved.
func (f *SweepFile) IsHere(sw *sweeps.Sweep) bool {
	return sw.WorkDir == "" || SameDirectory(sw.WorkDir, f.WorkDir) || !exists(sw.WorkDir) && f.ChangedSince(sw) == ""
}

// ChangedSince says what the trials of a sweep had that has changed: the program, or the data; empty for nothing. Sweeps of released versions
// do not tell.
func (f *SweepFile) ChangedSince(sw *sweeps.Sweep) string {
	if now := f.codeVersion(); !sweeps.SameCode(now, sw.Code.Version) && !slices.Contains(sw.Codes, now) {
		return "ran another version of the program"
	}
	data, err := f.ScanData()
	if err != nil {
		return "" // the sweep does not begin
	}
	for _, d := range data {
		if slices.ContainsFunc(sw.Data, func(was sweeps.Data) bool { return was.Path == d.Path && was.Stamp != "" && was.Stamp != d.Data.Stamp }) {
			return "had other data in " + d.Path
		}
	}
	return ""
}
