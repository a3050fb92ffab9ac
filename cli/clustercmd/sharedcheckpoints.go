package clustercmd

import (
	"context"
	"errors"
	"slices"

	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/plural"
	"swath/internal/sharedstore"
	"swath/internal/shell"
	"swath/proto/wire"
)

// warnOfSharedCheckpoints says that a backup has only references to some checkpoints.
func (a *commands) warnOfSharedCheckpoints(n int, advice string) {
	if n > 0 {
		a.Warn("the backup does not include %s on shared storage\nhint: %s", plural.Count(n, "checkpoint"), advice)
	}
}

// warnOfUnrestoredCheckpoints says which of a restored sweep's checkpoints on shared storage are gone, or may be.
func (a *commands) warnOfUnrestoredCheckpoints(ctx context.Context, cl *home.Client, sweep string) {
	list, err := cl.Checkpoints(ctx, sweep, "")
	const hint = "hint: backups do not include shared storage; if you have a copy of that directory, put the files back"
	sweep = shell.Quote(sweep)
	switch {
	case err != nil:
		a.Warn("cannot check whether %s had checkpoints on shared storage, which backups do not include: %v", sweep, err)
	case slices.ContainsFunc(list, func(k wire.ListedCheckpoint) bool { return k.Missing }):
		a.Warn("checkpoints of %s are missing from the shared directory\n%s", sweep, hint)
	case slices.ContainsFunc(list, func(k wire.ListedCheckpoint) bool { return k.Unseen }):
		a.Warn("the coordinator cannot read the shared directory, where the checkpoints of %s may have been deleted\n%s", sweep, hint)
	}
}

// checkSharedCheckpoints checks the directory of --shared-checkpoints, if it is set.
func (a *commands) checkSharedCheckpoints(context.Context) checkResult {
	dir := a.Config.SharedCheckpoints
	if dir == "" {
		return checkResult{}
	}
	store, err := sharedstore.Open(dir)
	switch {
	case errors.Is(err, sharedstore.ErrUnmarked) && sharedstore.Writable(dir):
		return warningResult("if workers have used it before, mount it", "%s has no checkpoints yet", dir)
	case errors.Is(err, sharedstore.ErrHung):
		return warningResult("check its file server", "%s cannot be used: %v", dir, err)
	case err != nil:
		return warningResult("mount it, unless this machine runs only the coordinator", "%s cannot be used: %v", dir, err)
	}
	free, err := store.FreeBytes()
	if err != nil {
		return warningResult("make it writable for the users of all workers", "%s cannot be used: %v", dir, err)
	}
	return passedResult("%s has %s free; its ID is %.8s, which must be the same on all workers", dir, bytesize.Format(free), store.ID)
}
