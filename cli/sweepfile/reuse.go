package sweepfile

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

func AddReuseFlags(f *pflag.FlagSet) {
	f.Bool("reuse", false, "reuse the results of equal trials that finished in other sweeps, whatever the file says")
	f.Bool("no-reuse", false, "run every trial, whatever the file says")
}

// ReuseOf returns what the flags say about reuse; nil if neither is given.
func ReuseOf(f *pflag.FlagSet) (*bool, error) {
	var reuse *bool
	for name, value := range map[string]bool{"reuse": true, "no-reuse": false} {
		set, err := f.GetBool(name)
		if err != nil {
			return nil, err
		}
		if !set {
			continue
		}
		if reuse != nil {
			return nil, errors.New("--reuse and --no-reuse exclude each other: use one of them")
		}
		reuse = &value
	}
	return reuse, nil
}

// CheckReuse returns an error if the flags ask for reuse and the file does not allow it.
func (f *SweepFile) CheckReuse(reuse *bool) error {
	if reuse == nil || !*reuse {
		return nil
	}
	return f.Spec.CheckReuse()
}

// maxDigest bounds the files of a program that are read for its digest, in bytes. The digest of a larger file covers
// only its size and modification time.
const maxDigest = 32 << 20

// ProgramDigest returns a digest of the files that the sweep's command names and that exist here, and of the names, sizes and
// times of its data; empty if there is nothing of this. Trials of different programs, or with different data, are not equal.
func (f *SweepFile) ProgramDigest() string {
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
		path := name
		if !filepath.IsAbs(path) {
			path = filepath.Join(f.WorkDir, path)
		}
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
func digestFile(sum io.Writer, name, path string) bool {
	st, err := os.Stat(path)
	if err != nil || !st.Mode().IsRegular() {
		return false
	}
	content := fmt.Sprintf("%d bytes of %s", st.Size(), st.ModTime())
	if st.Size() <= maxDigest {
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

// PlanReuse says how many trials of the file would reuse a result. If no coordinator and no home can be asked, it
// prints why, without an error.
func (a *Loader) PlanReuse(ctx context.Context, f *SweepFile) error {
	cl, err := a.Config.Connect(ctx, home.ToReadHome)
	if errors.Is(err, sweeps.ErrUnavailable) {
		a.Note("reuse: %s", console.OneLine(err))
		return nil
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	n, of, err := cl.FindReusable(ctx, sweeps.Submission{Source: f.Source, File: f.Path, Program: f.ProgramDigest(), Code: sweeps.Code{Version: f.codeVersion()}})
	if err != nil {
		return err
	}
	which := "trials"
	if of < f.Count.Trials || !f.Count.Bounded {
		which = "first trials"
	}
	a.Note("reuse: %s of the %s %s would reuse an existing result", console.Thousands(n), console.Thousands(of), which)
	return nil
}
