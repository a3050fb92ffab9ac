package cli

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/sweepfile"
	"swath/internal/fileio"
	"swath/sweeps"
)

// acceptsSweepFile reports whether a command takes the path of a sweep file in place of a name. rm needs the name, because repeating
// it with a path would delete another sweep.
func acceptsSweepFile(cmd *cobra.Command) bool {
	return takesSweepOrTrial(cmd) && cmd.Name() != "rm"
}

// resolveSweepFiles replaces the paths of sweep files with the names of their sweeps, in the arguments and flags that name sweeps or
// trials.
func (a *invocation) resolveSweepFiles(cmd *cobra.Command, args []string) (err error) {
	if acceptsSweepFile(cmd) {
		err = a.replaceFilesWithSweepNames(cmd.Context(), sweepArgs(cmd, args))
	}
	for _, flag := range sweepFlags(cmd) {
		names := app.SplitList(flag.Value.String())
		err = cmp.Or(err, a.replaceFilesWithSweepNames(cmd.Context(), names), flag.Value.Set(strings.Join(names, ",")))
	}
	return err
}

// replaceFilesWithSweepNames rewrites FILE and FILE/TRIAL with the name of the latest sweep that was started from the file.
func (a *invocation) replaceFilesWithSweepNames(ctx context.Context, names []string) error {
	for i, name := range names {
		file := leadingSweepFile(name)
		if file == "" {
			continue
		}
		last, err := a.findLatestSweep(ctx, file, func(sw *sweeps.Sweep) bool { return sw.Name == file || wasStartedFromFile(sw, file) })
		if err != nil {
			return err
		}
		names[i] = last + name[len(file):]
		a.selectedByFile = append(a.selectedByFile, last)
	}
	return nil
}

// leadingSweepFile returns the path of the sweep file with which the name of a sweep or trial begins; empty if there is none.
func leadingSweepFile(name string) string {
	for end := len(name); end > 0; end = strings.LastIndex(name[:end], "/") {
		file := name[:end]
		if slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(file))) && fileio.IsFile(file) {
			return file
		}
	}
	return ""
}

// wasStartedFromFile reports whether a sweep's file is the one at path, or was that one before an edit.
func wasStartedFromFile(sw *sweeps.Sweep, path string) bool {
	return slices.ContainsFunc(append(slices.Clip(sw.Versions), sweeps.Version{File: sw.File}), func(v sweeps.Version) bool {
		return fileio.SameFile(path, sweepfile.PathOf(&sweeps.Sweep{WorkDir: sw.WorkDir, File: v.File}))
	})
}
