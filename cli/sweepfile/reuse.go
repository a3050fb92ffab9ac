package sweepfile

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/plural"
	"swath/sweeps"
)

// ReuseOptions are the flags that override the sweep file's reuse setting.
type ReuseOptions struct {
	reuse, noReuse bool
}

// AddFlags binds the options to a command's flags.
func (opt *ReuseOptions) AddFlags(f *pflag.FlagSet) {
	f.BoolVar(&opt.reuse, "reuse", false, "reuse the results of identical trials from other sweeps; overrides the sweep file")
	f.BoolVar(&opt.noReuse, "no-reuse", false, "run every trial, even if the sweep file enables reuse")
}

// Override returns whether to reuse results, or nil if the sweep file decides.
func (opt *ReuseOptions) Override() (reuse *bool, err error) {
	if opt.reuse && opt.noReuse {
		return nil, errors.New("--reuse and --no-reuse cannot be combined\nhint: remove one of them")
	}
	if opt.reuse || opt.noReuse {
		reuse = &opt.reuse
	}
	return reuse, nil
}

// CheckReuse returns an error if the flags ask for reuse and the file does not allow it.
func (f *File) CheckReuse(reuse *bool) error {
	if reuse == nil || !*reuse {
		return nil
	}
	return f.Spec.CheckReuseAllowed()
}

// outdatedSweeps returns the user's sweeps of this directory and program whose results the file must not reuse. The coordinator compares the rest.
func (f *File) outdatedSweeps(ctx context.Context, cl *home.Client) (ids []sweeps.SweepID) {
	all, _ := cl.Sweeps(ctx) // the request that follows reports the error
	for _, st := range all {
		isCandidate := st.Finished > 0 && IsSubmittedByUser(cl, st) && f.OwnsSweep(st.Sweep) && f.hasProgramOf(st.Sweep)
		isComparedAnyway := func(c sweeps.Change) bool { return c.Kind == sweeps.ChangeOfCode || c.Kind == sweeps.ChangeOfData } // for each trial
		if isCandidate && slices.DeleteFunc(f.ChangesSince(ctx, cl, st), isComparedAnyway).ReasonToStartAnew(sweeps.ActionReuse) != "" {
			ids = append(ids, st.ID)
		}
	}
	return ids
}

// maxDigestedFileSize bounds the files of a program that are read for its digest, in bytes. The digest of a larger file covers
// only its size and modification time.
const maxDigestedFileSize = 32 << 20

// ProgramDigest returns a digest of the files that the sweep's command names and that exist here, and of the names, sizes and
// times of its data; empty if there is nothing of this. Trials of different programs, or with different data, are not equal.
func (f *File) ProgramDigest() string {
	sum := sha256.New()
	found := false
	if data, err := f.ScanData(); err == nil { // else the sweep does not begin
		for _, d := range data {
			_, _ = fmt.Fprintf(sum, "%q %s\n", d.Path, d.Data.Stamp) // a hash takes everything
			found = true
		}
	}
	files := f.programFiles()
	if f.Spec.Trainer != "" {
		files = nil
	}
	for _, name := range files {
		path := f.projectPath(name)
		if digestFile(sum, name, path) {
			found = true
		}
	}
	if !found {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// digestFile adds a file to a digest, if it can be read.
func digestFile(sum io.Writer, name, path string) (added bool) {
	st, err := os.Stat(path)
	if err != nil || !st.Mode().IsRegular() {
		return false
	}
	content := fmt.Sprintf("%d bytes of %s", st.Size(), st.ModTime())
	if st.Size() <= maxDigestedFileSize {
		b, err := os.ReadFile(path)
		if err != nil {
			return false
		}
		one := sha256.Sum256(b)
		content = hex.EncodeToString(one[:])
	}
	_, _ = fmt.Fprintf(sum, "%q %s\n", name, content) // a hash takes everything
	return true
}

// PrintReusePreview prints how many trials would reuse a result. If neither a coordinator nor a home directory is available, it
// prints the reason and returns no error.
func (a *Loader) PrintReusePreview(ctx context.Context, f *File) error {
	cl, err := a.Config.Connect(ctx, home.ToReadHome)
	if errors.Is(err, sweeps.ErrUnavailable) && a.Config.IsFirstUse() {
		a.Note("reuse: there are no results yet\nhint: first run or import the sweep to reuse")
		return nil
	}
	if errors.Is(err, sweeps.ErrUnavailable) {
		a.Note("reuse: %s", console.ErrorLine(err))
		return nil
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	code := sweeps.Code{Version: f.codeVersion(), Config: f.configRule(), SeedName: f.SeedName()}
	reusable, checked, err := cl.CountReusable(ctx, sweeps.Submission{Source: f.Source, File: f.Path, Program: f.ProgramDigest(), Code: code, OutdatedSweeps: f.outdatedSweeps(ctx, cl)})
	if err != nil {
		return err
	}
	which := "trials"
	if checked < f.Count.Trials || !f.Count.Bounded {
		which = "first trials"
	}
	a.Note("reuse: %s of the %s %s would reuse an existing result", plural.Thousands(reusable), plural.Thousands(checked), which)
	return nil
}
