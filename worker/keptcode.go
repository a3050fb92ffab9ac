package worker

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/exec"
)

// keptCode is the pinned code of an attempt whose project has been edited; see pinnedcode.go. A view gets copies of its files. In the project,
// Python reads them through a [code.Overlay], and a shell gets the copy of the script that the command names. Nothing else can be redirected.
type keptCode struct {
	edited  []string // the files that differ, relative to the working directory
	sources *sweeps.SourceText
	dir     string // the working directory in the copy
	version string
	files   []sweeps.SourceFile // the pinned files that have a copy
	// obstacle says why the attempt runs the edited code after all; empty if it does not.
	obstacle      string
	alwaysWritten map[string]bool // see codePin
	unreplaced    []string        // the changed configs that the trial reads in the project, because trials may write them
	redirected    []string        // the files that the trial certainly gets from the copy
}

// isInUse reports whether the attempt runs the pinned code. k may be nil.
func (k *keptCode) isInUse() bool { return k != nil && k.obstacle == "" }

// codeDir returns the directory in which swath reads the attempt's script and config files.
func (p *program) codeDir() string {
	if p.kept.isInUse() {
		return p.kept.dir
	}
	return p.dir
}

// ownPath matches a shell script's use of its own location, which a copy would change.
var ownPath = lazyregexp.New(`\$\{?0\b|BASH_SOURCE|\$\{\(%\)`)

// keepPinnedCode decides whether the attempt can run the pinned code.
func (at *attempt) keepPinnedCode() {
	k, dir := at.findKeptCode(), at.program.dir
	at.program.kept = k
	if !k.isInUse() {
		return
	}
	words := code.CommandWords(k.dir, at.task)
	for _, f := range k.files {
		isNamedShellScript := command.IsShellFile(command.Source{Name: f.Path, Text: []byte(f.Text)}) &&
			slices.ContainsFunc(words, func(word string) bool { return namesFile(word, dir, f.Path) })
		isRedirected := at.task.NeedsView() || (isNamedShellScript && !ownPath().MatchString(f.Text))
		switch {
		case isRedirected:
			k.redirected = append(k.redirected, f.Path)
		case !slices.Contains(k.edited, f.Path):
		case !fileio.Exists(filepath.Join(dir, f.Path)):
			k.obstacle = "it was removed"
		case code.IsScript(f.Path) && filepath.Ext(f.Path) != ".py":
			k.obstacle = "swath can give only Python another version of a file"
		}
	}
}

// namesFile reports whether a word of a command that runs in a directory is the path of a file there.
func namesFile(word, dir, name string) bool {
	return filepath.Join(dir, word) == filepath.Join(dir, name) || filepath.Clean(word) == filepath.Join(dir, name)
}

// withKeptCode returns the command as it runs the pinned code, and records what it opens.
func (at *attempt) withKeptCode(cmd exec.Command) (exec.Command, error) {
	k, dir := at.program.kept, at.program.dir
	if !k.isInUse() && !at.canRecordOpens() {
		return cmd, nil
	}
	files, err := at.keepOtherSources(cmd.Path)
	if err != nil {
		return cmd, err
	}
	if !k.isInUse() {
		return at.withOverlay(cmd, dir, files)
	}
	cmd.Argv = slices.Clone(cmd.Argv)
	for _, f := range k.files {
		file := code.OverlaidFile{Path: filepath.Join(dir, f.Path), Copy: filepath.Join(k.dir, f.Path)}
		if at.mayBeStateOfTrials(f.Path) {
			k.unreplaced = append(k.unreplaced, f.Path)
			continue
		}
		files = append(files, file)
		if at.view != nil || !slices.Contains(k.redirected, f.Path) {
			continue
		}
		for i, word := range cmd.Argv {
			if namesFile(word, dir, f.Path) {
				cmd.Argv[i] = file.Copy
			}
		}
		if cmd.Path == file.Path {
			cmd.Path = file.Copy
		}
	}
	cmd.Warm = false // a fork would not load the overlay
	if !slices.ContainsFunc(k.edited, at.mayBeOwnWrite) {
		at.editNote.Store(new(at.describeIgnoredEdit(k.edited)))
	}
	return at.withOverlay(cmd, dir, files)
}

// mayBeOwnWrite reports whether trials may have made the change of a pinned file. In a view, they write only their copy.
func (at *attempt) mayBeOwnWrite(name string) bool {
	k := at.program.kept
	return at.view == nil && (k.alwaysWritten == nil || k.alwaysWritten[name] || at.isOwnFile(name))
}

// mayBeStateOfTrials reports whether a changed config may have what earlier trials wrote. A trial that read the pinned text would write it back.
func (at *attempt) mayBeStateOfTrials(name string) bool {
	k := at.program.kept
	if code.IsScript(name) || slices.Contains(k.redirected, name) {
		return false
	}
	return at.isOwnFile(name) || (slices.Contains(k.edited, name) && at.mayBeOwnWrite(name) && !at.canRecordOpens())
}

func (at *attempt) describeIgnoredEdit(files []string) string {
	return fmt.Sprintf("%s changed, but trials keep the earlier version until a command such as `rerun` takes the edit; hint: to compare the edit, run the sweep file again with --name; "+
		"hint: to use it for the remaining trials of a running sweep, run `swath resume %s`", plural.List(files), shell.Quote(at.task.Sweep))
}

// concludeKeptCode checks, after the script has ended, that it got the pinned code. wasEdited says that the project's code has changed meanwhile,
// and the result says whether that may have reached the script.
func (at *attempt) concludeKeptCode(began time.Time, out sweeps.Outcome, wasEdited bool) bool {
	k := at.program.kept
	if k == nil {
		return wasEdited && at.mayHaveReadAnyEdit(began)
	}
	isWritten := func(name string) bool { return isWrittenSince(filepath.Join(at.program.dir, name), began) }
	isUsersEdit := func(name string) bool {
		if at.isOwnFile(name) {
			return false
		}
		return !isWritten(name) || at.view != nil || (k.isInUse() && at.hasReadCopy(name) && !at.hasReadOriginal(name))
	}
	edits := slices.DeleteFunc(slices.Clone(k.edited), func(name string) bool { return !isUsersEdit(name) })
	if len(k.edited) > 0 && len(edits) == 0 {
		at.program.kept = nil // nothing shows that the user has edited anything
		return wasEdited
	}
	if k.isInUse() && out.Class.FinishesTrial() && slices.ContainsFunc(edits, at.mayHaveReadOriginal) {
		k.obstacle = "the script did not read it with Python's own functions, or its command replaces PYTHONPATH"
		if slices.ContainsFunc(edits, func(name string) bool { return slices.Contains(k.unreplaced, name) }) {
			k.obstacle = "it changed during each earlier trial, as if trials wrote it"
		}
		if sweeps.SameCode(at.codeVersionIn(at.program.dir), k.version) {
			at.program.kept = nil // the script may not use these modules at all
		}
	}
	if !k.isInUse() || !wasEdited {
		return wasEdited
	}
	return slices.ContainsFunc(k.sources.Files, func(f sweeps.SourceFile) bool {
		return f.InVersion() && isWritten(f.Path) && (f.Omitted || at.mayHaveReadOriginal(f.Path) || at.hasReadOriginal(f.Path))
	})
}

// mayHaveReadOriginal reports whether a script that has ended may have read a pinned file in the project.
func (at *attempt) mayHaveReadOriginal(name string) bool {
	k := at.program.kept
	gotEditedCopy := slices.ContainsFunc(at.delivery.Files, func(f code.EditedFile) bool { return namesFile(f.Path, k.dir, name) })
	isOfOtherTrials := strings.Contains(k.sources.Version, " "+name+":") && !strings.Contains(k.version, " "+name+":")
	switch {
	case gotEditedCopy, isOfOtherTrials, slices.Contains(k.redirected, name):
		return false
	case slices.Contains(k.unreplaced, name):
		return true
	case filepath.Ext(name) == ".py" || command.LoadsConfig(at.agent.provenances.programIn(at, k.dir).Text(), name): // Python need not open it
		return !slices.ContainsFunc(at.readOpens(), func(f code.FileOpen) bool { return f.Copy != "" })
	}
	return !at.hasReadCopy(name)
}

// hasReadCopy and hasReadOriginal report whether Python has read a file of the project from the overlay, or past it.
func (at *attempt) hasReadCopy(name string) bool {
	return slices.ContainsFunc(at.readsOf(name), func(f code.FileOpen) bool { return f.Copy != "" })
}

func (at *attempt) hasReadOriginal(name string) bool {
	return at.view == nil && slices.ContainsFunc(at.readsOf(name), func(f code.FileOpen) bool { return f.Copy == "" })
}

// mayHaveReadEdit reports whether a script that has ended may have read a file after it was written during the attempt. Nearly every edit happens
// while some trial runs, which has long loaded the file. A warning about that trial would be false, and its rerun would take the edit.
func (at *attempt) mayHaveReadEdit(name string) bool {
	reads, isModule := at.readsOf(name), filepath.Ext(name) == ".py"
	if !at.readOpens().IsComplete() || (reads == nil && (!isModule || !code.IsPython(at.currentProvenance().Program))) {
		return !isModule || at.view == nil // a view has a copy
	}
	return slices.ContainsFunc(reads, at.opens.hasArisenMeanwhile)
}

// mayHaveReadAnyEdit reports whether that holds for a file of the code version, which has changed during the attempt.
func (at *attempt) mayHaveReadAnyEdit(began time.Time) bool {
	pin := at.codePin()
	if pin == nil {
		return true
	}
	pin.mu.Lock()
	files := pin.sources.Files
	pin.mu.Unlock()
	isKnown := false
	for _, f := range files {
		path := filepath.Join(at.program.dir, f.Path)
		isEdited := f.InVersion() && (isWrittenSince(path, began) || !fileio.Exists(path))
		if f.Role == sweeps.FileOutside || (isEdited && at.mayHaveReadEdit(f.Path)) { // the path of the former is not known
			return true
		}
		isKnown = isKnown || isEdited
	}
	return !isKnown
}

// provenanceWithKeptCode returns what an attempt has run, given what its project has.
func (at *attempt) provenanceWithKeptCode(inProject *sweeps.Provenance) *sweeps.Provenance {
	k := at.program.kept
	if !k.isInUse() || inProject.Files == nil {
		return inProject
	}
	// The changes are relative to the submitted files, which a later command may have replaced.
	changes := slices.DeleteFunc(slices.Clone(inProject.Files.Changes), func(c sweeps.FileChange) bool {
		return slices.ContainsFunc(k.files, func(f sweeps.SourceFile) bool { return f.Path == c.Path })
	})
	for _, f := range k.files {
		if !slices.ContainsFunc(at.task.Sources.Files, func(submitted sweeps.SourceFile) bool {
			return submitted.Path == f.Path && submitted.Digest == f.Digest
		}) {
			changes = append(changes, sweeps.FileChange{Path: f.Path, Digest: f.Digest})
		}
	}
	run := *inProject
	run.Code, run.Commit, run.Dirty = k.version, "", false // the repository may have a later commit
	return run.WithChanges(changes, inProject.Files.WritesUnknown)
}

// editNotes says whether an edit of the code has reached the attempt.
func (at *attempt) editNotes() sweeps.Warnings {
	k := at.program.kept
	if k == nil || k.isInUse() {
		var kept []string
		if k != nil {
			kept = slices.Clone(k.edited)
		}
		for _, c := range at.keptOthersInUse() {
			kept = append(kept, c.Path)
		}
		if k == nil && kept == nil {
			return nil
		}
		return sweeps.Warnings{sweeps.NewWarning(sweeps.WarnEditIgnored, at.describeIgnoredEdit(kept))}
	}
	files := cmp.Or(plural.List(k.edited), "the code")
	return sweeps.Warnings{sweeps.NewWarning(sweeps.WarnEditApplied, fmt.Sprintf("the edit of %s has reached the trials, because %s", files, k.obstacle))}
}
