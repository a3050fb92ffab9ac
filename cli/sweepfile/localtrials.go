package sweepfile

import (
	"context"
	"fmt"
	"slices"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/sweeps"
)

// WasSubmittedAs reports whether this user started a sweep from this file, which may have changed since.
func (f *File) WasSubmittedAs(cl *home.Client, st *sweeps.SweepStatus) bool {
	return IsSubmittedByUser(cl, st) && fileio.SameFile(PathOf(st.Sweep), f.Path)
}

// NoteLocalTrials says how to copy the trials that the file has in this machine's home to the coordinator. name is the file's sweep there.
func (a *Loader) NoteLocalTrials(ctx context.Context, cl *home.Client, f *File, name string) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second) // a suspended run of the home never answers
	defer cancel()
	local, err := a.Config.ConnectToHome(ctx, home.ToRead)
	if local == nil || err != nil {
		return // the submission does not depend on the home
	}
	defer local.Close()
	own, _ := local.Sweeps(ctx) // likewise; the latest is first
	i := slices.IndexFunc(own, func(st *sweeps.SweepStatus) bool { return st.Counts.Finished > 0 && f.WasSubmittedAs(local, st) })
	if i < 0 {
		return
	}
	earlier := own[i]
	imported := earlier.Name + "-local"
	if slices.Contains(f.Spec.WarmStart, earlier.Name) || slices.Contains(f.Spec.WarmStart, imported) {
		return
	}
	remote, err := cl.Sweeps(ctx)
	if err != nil || slices.ContainsFunc(remote, func(st *sweeps.SweepStatus) bool { return st.ID == earlier.ID || st.Name == imported }) {
		return
	}
	hints := fmt.Sprintf("hint: to bring them along, run `swath export %s --home %s -o %s` and `swath import %[3]s`", earlier.Name, shell.Quote(a.Config.Home), imported)
	if f.Spec.Method.IsAdaptive() {
		hints += fmt.Sprintf("\nhint: then set `warm_start: %s` in the sweep file, and run `swath edit %s %s --yes`",
			yamlList(append(slices.Clone(f.Spec.WarmStart), imported)), name, shell.Quote(f.Path))
	}
	a.Note("note: the coordinator does not have the %s that %s finished on this machine\n%s", console.TrialCount(earlier.Counts.Finished), earlier.Name, hints)
}
