package query

import (
	"context"
	"os"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// WarnIfFromOtherDirectory warns if the named sweep belongs to another directory while this directory has a sweep whose name
// differs only in its number.
func (a *Runner) WarnIfFromOtherDirectory(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) {
	dir, err := os.Getwd()
	if err != nil || st.WorkDir == "" || sweepfile.SameDirectory(st.WorkDir, dir) {
		return
	}
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return // it is only a hint
	}
	for _, sw := range all {
		if sw.Name != st.Name && sweepfile.IsNumberedName(sw.Name, st.Name) && sweepfile.SameDirectory(sw.WorkDir, dir) {
			a.Note("note: %s was run in %s; the latest sweep of this directory is %s", st.Name, st.WorkDir, sw.Name)
			return
		}
	}
}
