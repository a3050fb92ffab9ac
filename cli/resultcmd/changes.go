package resultcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"swath/cli/home"
	"swath/cli/query"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// changedFiles returns how the code and the sweep file of each later sweep differ from those of the first.
func (a *commands) changedFiles(ctx context.Context, cl *home.Client, of *query.SweepSet) (changes []analysis.Change, err error) {
	first := of.Sweeps[0]
	for i, st := range of.Sweeps[1:] {
		if of.Files[0].Trainer == spec.Imported || of.Files[i+1].Trainer == spec.Imported {
			continue // nobody wrote such a file
		}
		code, err := a.changedCode(ctx, cl, first, st)
		if err != nil {
			return nil, err
		}
		changes = append(changes, code...)
		before, _ := spec.WithoutKeys(first.Source)
		after, _ := spec.WithoutKeys(st.Source)
		name := filepath.Base(st.File)
		if text := unified(first.Name+"/"+filepath.Base(first.File), string(before), st.Name+"/"+name, string(after)); text != "" {
			changes = append(changes, analysis.Change{Kind: "sweep_file", Sweep: st.Name, Path: name, Diff: text})
		}
	}
	return changes, nil
}

// changedCode returns the files that differ between the stored source texts of two sweeps. It says so if those do not tell the whole difference.
func (a *commands) changedCode(ctx context.Context, cl *home.Client, from, to *sweeps.SweepStatus) (changes []analysis.Change, err error) {
	versions := slices.Concat([]string{from.Code.Version, to.Code.Version}, from.Codes, to.Codes)
	if from.Code.Version == "" || to.Code.Version == "" || !slices.ContainsFunc(versions, func(v string) bool { return !sweeps.SameCode(v, versions[0]) }) {
		return nil, nil
	}
	var files [2]map[string]sweeps.SourceFile
	paths := map[string]bool{}
	for i, st := range []*sweeps.SweepStatus{from, to} {
		text, err := cl.SourceText(ctx, st.ID)
		switch {
		case errors.Is(err, sweeps.ErrForbidden):
			a.Note("note: the code differs, but viewers cannot read it")
			return nil, nil
		case err != nil && !errors.Is(err, errors.ErrUnsupported):
			return nil, err
		case text.Version == "":
			a.Note("note: the code differs, but %s has no stored source text", st.Name)
			return nil, nil
		case slices.ContainsFunc(st.Codes, func(v string) bool { return !sweeps.SameCode(v, text.Version) }):
			a.Note("note: only version %s of the code of %s is stored, and some of its trials ran another", text.Version, st.Name)
		}
		files[i] = map[string]sweeps.SourceFile{}
		for _, f := range text.Files {
			files[i][f.Path], paths[f.Path] = f, true
		}
	}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		before, after := files[0][path], files[1][path]
		if before.Digest == after.Digest {
			continue
		}
		text := unified(from.Name+"/"+path, before.Text, to.Name+"/"+path, after.Text)
		if before.Omitted || after.Omitted {
			text = fmt.Sprintf("%s/%s and %s/%[2]s differ, but their text is not stored\n", from.Name, path, to.Name)
		}
		if text != "" {
			changes = append(changes, analysis.Change{Kind: "code", Sweep: to.Name, Path: path, Diff: text})
		}
	}
	return changes, nil
}

// unified returns the difference between two texts in the unified format; empty if they are equal.
func unified(oldName, oldText, newName, newText string) string {
	_, text, _ := strings.Cut(string(diff.Diff(oldName, []byte(oldText), newName, []byte(newText))), "\n") // the first line repeats the names
	return text
}
