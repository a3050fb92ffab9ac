package cli

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// A name keeps its meaning if a later sweep wants it: that one gets a number. These functions find the sweep that the user may mean instead. In
// both, all has the latest sweep first.

// namesakeInThisProject returns the user's latest sweep in the current project whose name differs from that of named only in its number. It is nil
// if named belongs to this project. The project is the nearest directory that has such a sweep, from the current one upward.
func namesakeInThisProject(cl *home.Client, named *sweeps.SweepStatus, all []*sweeps.SweepStatus) *sweeps.SweepStatus {
	dir, err := os.Getwd()
	if err != nil || named.WorkDir == "" {
		return nil
	}
	baseName := strings.TrimSuffix(strings.TrimRight(named.Name, "0123456789"), "-")
	for !belongsToDirectory(named.Sweep, dir) {
		for _, sw := range all {
			isNamesake := sweepfile.IsNumberedName(sw.Name, named.Name) || sweepfile.IsNumberedName(sw.Name, baseName)
			if isNamesake && app.OtherOwnerSuffix(cl, sw) == "" && belongsToDirectory(sw.Sweep, dir) {
				return sw
			}
		}
		if filepath.Dir(dir) == dir {
			break
		}
		dir = filepath.Dir(dir)
	}
	return nil
}

// successorOf returns the latest later sweep of the same directory and user whose name differs only in its number, or nil. It must come from the
// same file or from a line with --vary, because the user may have chosen the number in another file, as in resnet-50.
func successorOf(ctx context.Context, cl *home.Client, named *sweeps.SweepStatus, all []*sweeps.SweepStatus) *sweeps.SweepStatus {
	at := slices.Index(all, named)
	baseName := named.Name // without its number: vit for vit-2
	for _, sw := range all[at:] {
		if sweepfile.IsNumberedName(named.Name, sw.Name) {
			baseName = sw.Name
		}
	}
	for _, sw := range all[:at] {
		if sw.WorkDir != named.WorkDir || sw.By != named.By || !sweepfile.IsNumberedName(sw.Name, baseName) {
			continue
		}
		if filepath.Base(sw.File) == filepath.Base(named.File) || isFromTypedLine(ctx, cl, sw.ID) {
			return sw
		}
	}
	return nil
}

// isFromTypedLine reports whether swath has saved a sweep's file for a command line.
func isFromTypedLine(ctx context.Context, cl *home.Client, id sweeps.SweepID) bool {
	st, err := cl.Sweep(ctx, string(id)) // the list has no files
	return err == nil && sweepfile.IsSavedByLine(st.Source)
}
