package sweepcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/projectbackup"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/results/apijson"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func (a *commands) rmCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "rm SWEEP...",
		Aliases: []string{"remove"},
		Short:   "Delete sweeps and all their data",
		Long: `Delete sweeps permanently, with their trials, curves, logs, checkpoints and artifacts. The command asks for
confirmation. Only a backup can bring a sweep back (swath restore --sweep).

Cancel a running sweep first. If other sweeps have reused a sweep's results, delete those first.

Workers also delete their copies of the files. To keep the results, use swath clean. To shrink the database
files, run swath compact.`,
		Example: `  swath rm quickstart
  swath rm 'vit-*' --by anna`,
	}
	runOnSelection(cmd, a.remove)
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print each deleted sweep as a line of JSON")
	return cmd
}

func (a *commands) remove(ctx context.Context, selected *selection) error {
	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	// All are looked at before any is removed.
	list, _, err := a.selectSweeps(ctx, cl, selected, anySweep)
	if err != nil {
		return err
	}
	interrupted, err := interruptedSweeps(cl, list, selected.names)
	if err != nil {
		return err
	}
	if err := checkNotReused(ctx, cl, list); err != nil {
		return err
	}
	unfinished, err := otherUnfinishedSweeps(ctx, cl, list)
	if err != nil {
		return err
	}
	var losses []string
	for i, listed := range list {
		st, err := cl.Sweep(ctx, string(listed.ID)) // with its warnings and its file
		if err != nil {
			return err
		}
		list[i] = st
		if warning := spec.RemovalWarning(st.Sweep, unfinished); warning != "" {
			a.Warn("%s", warning)
		}
		losses = append(losses, fmt.Sprintf("%s trials and all files, created %s", console.EndedOfTotal(st), st.Created.Local().Format("2006-01-02 15:04")))
	}
	if err := a.ConfirmSweeps(list, "TO DELETE", losses, "remove "+describeSweeps(cl, list)+" permanently?", "nothing was removed"); err != nil {
		return err
	}
	if err := a.cancelInterrupted(ctx, cl, interrupted); err != nil {
		return err
	}
	for _, listed := range list {
		id := listed.ID
		st, err := cl.Remove(ctx, string(id))
		if err != nil {
			return err
		}
		err = a.deleteLocalWorkerFiles(id, sweeps.CleanRequest{Checkpoints: true, Artifacts: true})
		backups := projectbackup.Open(a.Config.Home)
		if err := errors.Join(err, backups.Release(id)); err != nil {
			return fmt.Errorf("%s is removed, but not all copies of its files in %s: %w", st.Name, a.Config.Home, err)
		}
		if kept := backups.DescribeKeptCopies(id); kept != "" {
			a.Note("note: %s: %s", st.Name, kept)
		} else if i := slices.IndexFunc(st.AllWarnings, isAboutKeptCopies); i >= 0 { // in the coordinator's home
			a.Note("note: %s: %s, and stay there", st.Name, st.AllWarnings[i].Problem)
		}
		if a.JSON {
			if err := a.PrintJSON(apijson.FromSweep(st)); err != nil {
				return err
			}
			continue
		}
		fmt.Fprintf(a.Stdout, "%s is removed, with %s\n", st.Name, console.TrialCount(st.DispatchedTrials))
	}
	if err := a.removeSavedFunctions(ctx, cl, list); err != nil {
		return fmt.Errorf("the sweeps are removed, but not the functions that Python saved for them: %w", err)
	}
	return nil
}

// otherUnfinishedSweeps returns the sweeps that have not ended and are not being removed, with their files, which a list leaves out.
func otherUnfinishedSweeps(ctx context.Context, cl *home.Client, removed []*sweeps.SweepStatus) (list []*sweeps.SweepStatus, err error) {
	all, err := cl.Sweeps(ctx)
	for _, listed := range all {
		if listed.State.Terminal() || slices.ContainsFunc(removed, func(st *sweeps.SweepStatus) bool { return st.ID == listed.ID }) {
			continue
		}
		if st, err := cl.Sweep(ctx, string(listed.ID)); err == nil { // it may have been removed meanwhile
			list = append(list, st)
		}
	}
	return list, err
}

// isAboutKeptCopies is false for the note about credentials, which have no copies.
func isAboutKeptCopies(w sweeps.Warning) bool {
	return w.Kind == sweeps.WarnReplacedFiles && w.Fix != ""
}

// checkNotReused returns an error if the coordinator would refuse a sweep after it has removed earlier ones of the list.
func checkNotReused(ctx context.Context, cl *home.Client, list []*sweeps.SweepStatus) error {
	removed := map[string]bool{}
	for _, st := range list {
		preview, err := cl.Clean(app.WithoutConfirmation(ctx), string(st.ID), sweeps.CleanRequest{DryRun: true})
		if err != nil {
			return err
		}
		remaining := slices.DeleteFunc(preview.ReusedBy, func(name string) bool { return removed[name] })
		if len(remaining) > 0 {
			return fmt.Errorf("%w: sweep %q has the metrics and logs of results that %s reused\nhint: remove the sweeps that reused them first; if they are not yours, cleaning this one frees its disk space",
				sweeps.ErrConflict, st.Name, plural.List(remaining))
		}
		removed[st.Name] = true
	}
	return nil
}

// removeSavedFunctions removes what the Python module saved in the home to call the functions of removed sweeps. A function stays while
// another sweep calls it, and an array while another function has it.
func (a *commands) removeSavedFunctions(ctx context.Context, cl *home.Client, removed []*sweeps.SweepStatus) error {
	functionsDir := filepath.Join(a.Config.Home, "functions")
	programs, err := fileio.Glob(functionsDir, "*", "trial.py")
	if err != nil || a.Config.Coordinator != "" || cl.OverSSH() { // another coordinator does not know all sweeps that use these functions
		return err
	}
	unused := slices.DeleteFunc(programs, func(program string) bool {
		return !slices.ContainsFunc(removed, func(st *sweeps.SweepStatus) bool { return callsSavedFunction(st, program) })
	})
	if len(unused) == 0 {
		return nil
	}
	others, err := cl.Sweeps(ctx)
	for _, st := range others {
		if st, err = cl.Sweep(ctx, string(st.ID)); err != nil { // the list has no files
			return err
		}
		unused = slices.DeleteFunc(unused, func(program string) bool { return callsSavedFunction(st, program) })
	}
	if err != nil {
		return err
	}

	// A function's array-* files are links to the files in arrays/.
	var removedArrays []os.FileInfo
	for _, program := range unused {
		removedArrays = append(removedArrays, statGlob(filepath.Dir(program), "array-*")...)
		err = errors.Join(err, fileio.RemoveTree(filepath.Dir(program)))
	}
	arraysInUse := statGlob(functionsDir, "*", "array-*")
	for _, kept := range statGlob(functionsDir, "arrays", "*") {
		same := func(other os.FileInfo) bool { return os.SameFile(kept, other) }
		if slices.ContainsFunc(removedArrays, same) && !slices.ContainsFunc(arraysInUse, same) {
			err = errors.Join(err, os.Remove(filepath.Join(functionsDir, "arrays", kept.Name())))
		}
	}
	return err
}

// callsSavedFunction reports whether a sweep, or an earlier version of it, calls a saved function, whose directory has a unique name.
func callsSavedFunction(st *sweeps.SweepStatus, program string) bool {
	name := filepath.Base(filepath.Dir(program))
	return strings.Contains(st.WorkDir, name) || bytes.Contains(st.Source, []byte(name)) ||
		slices.ContainsFunc(st.Versions, func(v sweeps.Version) bool { return bytes.Contains(v.Source, []byte(name)) })
}

// statGlob describes the files that match a pattern.
func statGlob(dir string, pattern ...string) (list []os.FileInfo) {
	paths, _ := fileio.Glob(dir, pattern...) // the pattern is valid
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil { // else it has gone meanwhile
			list = append(list, info)
		}
	}
	return list
}
