package cli

import (
	"path/filepath"
	"slices"

	"swath/cli/sweepfile"
	"swath/sweeps"
)

// noteNewerSweep says if the file of the sweep that a command names has started a newer one. The name in the file still means the old sweep.
func (a *invocation) noteNewerSweep(name string, all []*sweeps.SweepStatus, args []string) {
	if next := newerSweepOf(name, all); next != "" && !slices.Contains(args, next) {
		a.Note("note: the file of %s has since started a newer sweep, %s", name, next)
	}
}

// newerSweepOf returns the latest later sweep of the same file whose name differs only in its number, or "". all has the latest first.
func newerSweepOf(name string, all []*sweeps.SweepStatus) string {
	at := slices.IndexFunc(all, func(sw *sweeps.SweepStatus) bool { return sw.Name == name })
	if at < 0 {
		return ""
	}
	hasSameFile := func(sw *sweeps.SweepStatus) bool {
		return sw.WorkDir == all[at].WorkDir && sw.By == all[at].By && filepath.Base(sw.File) == filepath.Base(all[at].File)
	}
	baseName := name // without its number: vit for vit-2
	for _, sw := range all[at:] {
		if sweepfile.IsNumberedName(name, sw.Name) {
			baseName = sw.Name
		}
	}
	for _, sw := range all[:at] {
		if hasSameFile(sw) && sweepfile.IsNumberedName(sw.Name, baseName) {
			return sw.Name
		}
	}
	return ""
}
