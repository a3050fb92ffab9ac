package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"swath/cli/home"
	"swath/cli/query"
	"swath/cli/sweepfile"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// changedFiles returns how the code and the sweep file of each later sweep differ from those of the first.
func (a *commands) changedFiles(ctx context.Context, cl *home.Client, set *query.SweepSet) (changes []analysis.Change, err error) {
	first := set.Sweeps[0]
	for i, st := range set.Sweeps[1:] {
		if set.Files[0].Trainer == spec.ImportedTrainer || set.Files[i+1].Trainer == spec.ImportedTrainer {
			continue // nobody wrote such a file
		}
		code, err := a.changedCode(ctx, cl, first, st)
		if err != nil {
			return nil, err
		}
		changes = append(changes, code...)
		secrets := spec.SecretsIn(first.Source, st.Source)
		before, after := spec.HideInFile(first.Source, secrets), spec.HideInFile(st.Source, secrets)
		if isOthers := command.HasPlaceholder(string(first.Source) + string(st.Source)); isOthers { // a placeholder would differ from each value
			before, after = spec.RedactSecrets(first.Source), spec.RedactSecrets(st.Source)
		}
		name := filepath.Base(st.File)
		if text := unifiedDiff(first.Name+"/"+filepath.Base(first.File), string(before), st.Name+"/"+name, string(after)); text != "" {
			changes = append(changes, analysis.Change{Kind: "sweep_file", Sweep: st.Name, Path: name, Diff: text})
		}
	}
	return changes, nil
}

// changedCode returns the files that differ between the stored source texts of two sweeps. It says so if those do not tell the whole difference.
func (a *commands) changedCode(ctx context.Context, cl *home.Client, from, to *sweeps.SweepStatus) (changes []analysis.Change, err error) {
	versions := slices.Concat([]string{from.Code.Version, to.Code.Version}, from.CodeVersions, to.CodeVersions)
	versionsDiffer := from.Code.Version != "" && to.Code.Version != "" && slices.ContainsFunc(versions, func(v string) bool { return !sweeps.SameCode(v, versions[0]) })
	var texts [2]sweeps.SourceText
	for i, st := range []*sweeps.SweepStatus{from, to} {
		text, err := bestTrialSourceText(ctx, cl, st)
		switch {
		case err != nil && !errors.Is(err, sweeps.ErrForbidden):
			return nil, err
		case text.IsZero() && !versionsDiffer:
			return nil, nil
		case errors.Is(err, sweeps.ErrForbidden):
			a.Note("note: the code differs, but viewers cannot read it")
			return nil, nil
		case text.IsZero():
			a.Note("note: the code differs, but %s has no stored source text", st.Name)
			return nil, nil
		case text.ID == "" && slices.ContainsFunc(st.CodeVersions, func(v string) bool { return !sweeps.SameCode(v, text.Version) }):
			a.Note("note: only version %s of the code of %s is stored, and some of its trials ran another", text.Version, st.Name)
		}
		texts[i] = sweepfile.WithoutSecrets(text, st.WorkDir)
	}
	for _, pair := range sweeps.DifferentFiles(texts[0], texts[1]) {
		before, after := pair[0], pair[1]
		path := cmp.Or(before.Path, after.Path)
		text := strings.ToValidUTF8(unifiedDiff(from.Name+"/"+path, before.Text, to.Name+"/"+path, after.Text), "\uFFFD")
		isShown := func(f sweeps.SourceFile) bool { return f.Path != "" && (f.InVersion() || f.Tracked) }
		switch {
		case before.Omitted || after.Omitted:
			text = fmt.Sprintf("%s/%s and %s/%[2]s differ, but their text is not stored\n", from.Name, path, to.Name)
		case !isShown(before) && !isShown(after):
			text = fmt.Sprintf("%s/%s and %s/%[2]s differ, but git does not track them\n", from.Name, path, to.Name)
		}
		if text != "" {
			changes = append(changes, analysis.Change{Kind: "code", Sweep: to.Name, Path: path, Diff: text})
		}
	}
	return changes, nil
}

// bestTrialSourceText returns the files that a sweep's best trial ran, which may have been edited after the submission, or else the submitted ones.
func bestTrialSourceText(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) (sweeps.SourceText, error) {
	if best, err := cl.FindTrials(ctx, string(st.ID)+"/best"); err == nil && len(best) == 1 {
		if text, _, err := cl.AttemptSourceText(ctx, best[0].LatestAttempt()); err == nil && !text.IsZero() {
			return text, nil
		}
	}
	return cl.SourceText(ctx, st.ID)
}

// unifiedDiff returns the difference between two texts in the unified format; empty if they are equal.
func unifiedDiff(oldName, oldText, newName, newText string) string {
	_, text, _ := strings.Cut(string(diff.Diff(oldName, []byte(oldText), newName, []byte(newText))), "\n") // the first line repeats the names
	return text
}
