package sweepfile

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"swath/cli/home"
	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/internal/memo"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// This file compares a project with the results of a sweep. [sweeps.ChangeTable] says what follows from each difference.

// ChangesSince returns what has changed since the trials of a sweep ran. cl may be nil.
func (f *File) ChangesSince(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) sweeps.Changes {
	if cl == nil || st.Finished == st.ReusedTrials {
		return f.changesSinceSubmission(st.Sweep)
	}
	record, _ := cl.SourceText(ctx, st.ID) // a sweep need not have one
	project := sweeps.ProjectState{Sources: f.sourceText(record)}
	found, err := cl.CompareCode(ctx, st.ID, project)
	if err == nil && (found.Inputs != nil || found.HasPackages) && IsSubmittedByUser(cl, st) {
		f.addReadsAndPackages(&project, found)
		found, err = cl.CompareCode(ctx, st.ID, project)
	}
	changes := found.Differences.Changes()
	isOfOtherLanguage := func(name string) bool { return code.IsScript(name) && filepath.Ext(name) != ".py" }
	for i, c := range changes {
		if c.Kind == sweeps.ChangeOfOtherFile && (found.Inputs == nil || c.Paths == nil || slices.ContainsFunc(c.Paths, isOfOtherLanguage)) {
			changes[i].Kind = sweeps.ChangeOfUnseenFile
		}
	}
	if err != nil || record.ID == "" {
		changes = f.changesSinceSubmission(st.Sweep)
	}
	if f.savedFunctionDir() != "" { // the call has compared the files that the function names
		return changes
	}
	for _, name := range withoutNestedPaths(f.namedInputs()) {
		isRecorded := slices.ContainsFunc(record.Files, func(file sweeps.SourceFile) bool { return file.Path == name && file.Role != sweeps.FileOfSnapshot })
		info, err := os.Stat(f.projectPath(name))
		isComparedWhole := err == nil && info.Size() <= code.MaxWholeInput && slices.Contains(found.Inputs, name)
		if !isRecorded && !isComparedWhole && hasUsersChange(ctx, cl, st.Sweep, f.projectPath(name)) {
			changes = append(changes, sweeps.Change{Kind: sweeps.ChangeOfUnlistedData, Paths: []string{name}, Description: name + " has changed"})
		}
	}
	return changes
}

// ChangesToContinue is [File.ChangesSince] for a run of the file that would add trials to the sweep. addsOutputs says that the file has more
// outputs than the sweep's.
func (f *File) ChangesToContinue(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, addsOutputs bool) sweeps.Changes {
	changes := f.ChangesSince(ctx, cl, st)
	runsThisCode := slices.Contains(st.CodeVersions, f.codeVersion())
	for i, c := range changes {
		changes[i].IsPartial = (c.Kind == sweeps.ChangeOfCode && runsThisCode) || (c.Kind == sweeps.ChangeOfData && f.dataThatDiffersFrom(st.Sweep) == nil)
	}
	if hasShared := st.AllWarnings.Has(sweeps.WarnShared) || st.HasMixedResults(); addsOutputs && hasShared {
		changes = append(changes, sweeps.Change{Kind: sweeps.ChangeOfSharedOutput})
	} else if addsOutputs {
		changes = append(changes, sweeps.Change{Kind: sweeps.ChangeOfOutputs})
	}
	return changes
}

// changesSinceSubmission is [File.ChangesSince] for a sweep without records of its attempts.
func (f *File) changesSinceSubmission(sw *sweeps.Sweep) (changes sweeps.Changes) {
	if !f.hasProgramOf(sw) {
		changes = append(changes, sweeps.Change{Kind: sweeps.ChangeOfCode, Description: "the code changed"})
	}
	if paths := f.dataThatDiffersFrom(sw); paths != nil {
		changes = append(changes, sweeps.Change{Kind: sweeps.ChangeOfData, Paths: paths, Description: plural.List(paths) + " changed"})
	}
	return changes
}

// dataThatDiffersFrom returns the paths of data that are not as a sweep was last sent them.
func (f *File) dataThatDiffersFrom(sw *sweeps.Sweep) (paths []string) {
	data, _ := f.ScanData() // sending it reports the error
	for _, d := range data {
		differs := func(recorded sweeps.Data) bool {
			return recorded.Path == d.Path && recorded.Stamp != "" && recorded.Stamp != d.Data.Stamp
		}
		if slices.ContainsFunc(sw.Data, differs) {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

// One command may compare the project with many sweeps.
var (
	inputDigests = memo.Cache[string, string]{MaxEntries: 10_000}
	interpreters memo.Cache[string, *code.Interpreter]
)

// addReadsAndPackages adds what a first comparison has shown to matter. Packages are compared only with those of the same interpreter.
func (f *File) addReadsAndPackages(project *sweeps.ProjectState, first sweeps.ProjectComparison) {
	for _, name := range first.Inputs {
		path := f.projectPath(name)
		if info, err := os.Stat(path); err == nil { // only the workers may have it
			digest := inputDigests.GetOrCompute(fmt.Sprint(path, info.Size(), info.ModTime()), func() string { return code.InputDigest(path) })
			project.Reads.Files = append(project.Reads.Files, sweeps.SourceFile{Path: name, Digest: digest, Role: sweeps.FileRead})
		}
	}
	project.Reads.ComputeID()
	if !first.HasPackages {
		return
	}
	task := f.Spec.Task()
	env := append(os.Environ(), command.Environ(task, nil, os.LookupEnv)...)
	python := code.FindPython(env)
	if words := code.CommandWords(f.WorkDir, task); len(words) > 0 && code.IsPython(words[0]) {
		python = code.FindPython(env, words[0])
		if filepath.Base(words[0]) != words[0] {
			python = f.projectPath(words[0])
		}
	}
	host, _ := os.Hostname() // without it, nothing is compared
	interpreter := interpreters.GetOrCompute(fmt.Sprint(python, f.WorkDir, task.Env), func() *code.Interpreter { return code.NewInterpreter(python, f.WorkDir, env) })
	project.Installation = sweeps.Installation{Host: host, Python: python}
	project.Packages = interpreter.ImportedPackages(f.Program(), f.Program().Digest())
}

// ReportFileChanges says which results of a sweep came from other files than its directory has now, before more trials run. hint may be empty.
func (a *Loader) ReportFileChanges(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, hint string) {
	f, err := ParseRecorded(st)
	if err != nil || st.Finished == st.ReusedTrials || !fileio.Exists(f.WorkDir) || !IsSubmittedByUser(cl, st) {
		return
	}
	for _, c := range f.ChangesSince(ctx, cl, st) {
		switch isData := c.Kind == sweeps.ChangeOfData; {
		case isData && (hasUnsentData(st.Sweep) || st.ReadsDataInPlace()):
			a.Warn("%s, so those results are not comparable with new ones", c.Description)
		case isData:
			a.Note("note: %s, but trials still get the data that was sent\nhint: to use the new data, run the sweep file again", c.Description)
		case f.Spec.CodeSnapshot: // the code is pinned, so edits do not affect the trials
		case st.Code.Digest != "" && hint == "" && c.Kind != sweeps.ChangeOfPackage:
			a.Note("note: %s; other machines get edits only through run and rerun", c.Description)
		default:
			a.Note("note: %s%s", c.Description, hint)
		}
	}
}

// hasUsersChange reports whether unlisted data has changed since a sweep was submitted. What changed while a trial ran is probably its cache, or
// its download.
func hasUsersChange(ctx context.Context, cl *home.Client, sw *sweeps.Sweep, path string) bool {
	trials := sync.OnceValue(func() (all []*sweeps.Trial) {
		_ = cl.Trials(ctx, string(sw.ID), func(t *sweeps.Trial) bool { all = append(all, t); return true }) // after an error, more changes count
		return all
	})
	return hasChange(path, func(at time.Time) bool {
		const reportDelay = 100 * time.Millisecond // by which the recorded start of an attempt may follow its first write
		wasRunning := func(a sweeps.PastAttempt) bool {
			return !a.Started.IsZero() && at.After(a.Started.Add(-reportDelay)) && !at.After(a.Ended)
		}
		wasOnWorker := func(t *sweeps.Trial) bool { // that includes its setup
			hasEnded := t.Ended.After(t.Assigned) && at.After(t.Ended)
			return (!t.Assigned.IsZero() && at.After(t.Assigned) && !hasEnded) || slices.ContainsFunc(t.AllAttempts(), wasRunning)
		}
		return at.After(sw.Created) && !slices.ContainsFunc(trials(), wasOnWorker)
	})
}

// maxInspectedFiles bounds the wait for a large dataset. Adding or removing a deeper file still changes its directory.
const maxInspectedFiles = 20_000

// hasChange reports whether a path was replaced at a time that counts, or one of its least deeply nested files was written at one.
func hasChange(root string, counts func(time.Time) bool) bool {
	if info, err := os.Lstat(root); err != nil || counts(time.Unix(0, chunk.ChangeTime(info))) {
		return true
	}
	queue := []string{root}
	for i := 0; i < min(len(queue), maxInspectedFiles); i++ {
		info, err := os.Stat(queue[i])
		if err != nil {
			continue // such as a dangling link
		}
		if (info.IsDir() || info.Mode().IsRegular()) && counts(time.Unix(0, chunk.ChangeTime(info))) { // a copy may keep an old modification time
			return true
		}
		if info.IsDir() && len(queue) < maxInspectedFiles {
			entries, _ := os.ReadDir(queue[i]) // trials cannot read it either
			for _, e := range entries {
				queue = append(queue, filepath.Join(queue[i], e.Name()))
			}
		}
	}
	return false
}
