package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/mirror"
)

// A local run has no snapshot, so its trials run in the project. Once a file of the code version is edited, they keep the pinned version: the
// submitted one, or the one that a later command of the user has found. This file decides which that is, and keptcode.go makes a trial run it.

// RunCoordinator is the coordinator of a local run. The worker asks it when an attempt starts, which may be hours after the assignment.
type RunCoordinator interface {
	SweepRecord(id sweeps.SweepID) (*sweeps.Sweep, error)
	SourceText(nameOrID string) (sweeps.SourceText, error)
	// CodeRenewalTime returns when the user last gave a command that takes the code as it is; zero if none has followed the submission.
	CodeRenewalTime(id sweeps.SweepID, submitted time.Time) time.Time
}

// codePin is the pinned version of a sweep's code.
type codePin struct {
	mu          sync.Mutex
	sources     *sweeps.SourceText // without text until an edit needs it
	hasText     bool
	lastRenewal time.Time // the latest one that was applied
	// alwaysWritten are the files that were written during each finished attempt, so that trials may write them, as a wrapper with sed does.
	// Their change counts as an edit only after an attempt has left them alone.
	alwaysWritten     map[string]bool   // nil before the first one
	otherSources      map[string][]byte // see keptinputs.go; nil until the next attempt reads them
	hasComputedImport bool
	checkedSources    string // the ID of the sources for which that is known
	// These count the attempts that have ended, which the coordinator may not know yet when the next one starts.
	finished, failed atomic.Int64
}

// codePin returns the pin of the attempt's sweep; nil unless it is a script of a local run.
func (at *attempt) codePin() *codePin {
	a, task := at.agent, at.task
	isScript := task.Trainer == "" && task.SavedFunctionDir() == ""
	isLocal := a.cfg.RunCoordinator != nil && task.Code.Digest == "" && canEnterDir(task.WorkDir)
	if !isScript || !isLocal || task.Sources == nil || task.Sources.Version == "" {
		return nil
	}
	return a.codePins.GetOrCompute(at.start.Ref.Sweep, func() *codePin { return &codePin{sources: task.Sources} })
}

// hasEditedPin reports whether the attempt's project differs from the pinned code.
func (at *attempt) hasEditedPin() bool {
	pin := at.codePin()
	if pin == nil {
		return false
	}
	pin.mu.Lock()
	defer pin.mu.Unlock()
	_, isEdited := pin.findEdits(at)
	return isEdited
}

// findEdits reports whether an attempt's project differs from the pin, and which modules outside the code version do. The caller holds pin.mu.
func (pin *codePin) findEdits(at *attempt) (modules []string, isEdited bool) {
	modules = pin.editedModules(at)
	return modules, modules != nil || !sweeps.SameCode(at.codeVersionIn(at.task.WorkDir), pin.sources.Version)
}

// computedImport matches Python code that chooses a module at run time, so that any module of the project may be part of the program.
var computedImport = lazyregexp.New(`import_module\(|__import__\(|spec_from_file_location\(|\binstantiate\(|run_(?:path|module)\(|\bexec\(`)

// isOtherModule reports whether a file is Python code outside the code version that can be pinned.
func isOtherModule(f sweeps.SourceFile) bool {
	return f.Role == sweeps.FileOfProject && !f.Omitted && filepath.Ext(f.Path) == ".py"
}

// covers reports whether a file is pinned. The caller holds pin.mu.
func (pin *codePin) covers(f sweeps.SourceFile) bool {
	return f.Role == sweeps.FileOfVersion || (pin.hasComputedImport && isOtherModule(f))
}

// editedModules returns the modules outside the code version that have been edited, if the program may import them. The caller holds pin.mu.
func (pin *codePin) editedModules(at *attempt) (edited []string) {
	dir := at.task.WorkDir
	if pin.checkedSources != pin.sources.ID {
		pin.checkedSources, pin.hasComputedImport = pin.sources.ID, computedImport().MatchString(at.agent.provenances.programIn(at, dir).Text())
	}
	if !pin.hasComputedImport {
		return nil
	}
	for _, f := range pin.sources.Files {
		path := filepath.Join(dir, f.Path)
		if isOtherModule(f) && isWrittenSince(path, at.task.SweepCreated) && code.DigestOf(path) != f.Digest {
			edited = append(edited, f.Path)
		}
	}
	return edited
}

// codeVersionIn returns the version of the attempt's program in a directory.
func (at *attempt) codeVersionIn(dir string) string {
	return strings.TrimSpace(at.agent.provenances.programIn(at, dir).Digest() + at.configVersion(dir))
}

// findKeptCode returns the code that the attempt runs in place of the project's; nil if the project has the pinned version.
func (at *attempt) findKeptCode() *keptCode {
	pin, dir := at.codePin(), at.program.dir
	if pin == nil || dir != at.task.WorkDir {
		return nil
	}
	pin.mu.Lock()
	defer pin.mu.Unlock()
	renewal := at.agent.cfg.RunCoordinator.CodeRenewalTime(at.start.Ref.Sweep, at.task.SweepCreated)
	isNewCommand := renewal.After(pin.lastRenewal)
	if isNewCommand {
		pin.lastRenewal = renewal
	}
	hasOnlyFailures := pin.haveAllTrialsFailed(at)
	if isNewCommand || hasOnlyFailures {
		pin.otherSources = nil
	}
	modules, isEdited := pin.findEdits(at)
	if !isEdited {
		return nil
	}

	kept := &keptCode{edited: modules, alwaysWritten: pin.alwaysWritten}
	for _, f := range pin.sources.Files {
		if f.Role == sweeps.FileOfVersion && code.DigestOf(filepath.Join(dir, f.Path)) != f.Digest {
			kept.edited = append(kept.edited, f.Path)
		}
	}
	precedesCommand := func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err != nil || info.ModTime().Before(renewal)
	}
	isWanted := isNewCommand && (kept.edited == nil || slices.ContainsFunc(kept.edited, precedesCommand))
	if isWanted || hasOnlyFailures {
		pin.sources, pin.hasText = new(recordProject(dir, at.task)), true
		pin.sources.ComputeID()
		if isWanted {
			return nil
		}
		kept.obstacle = "all trials had failed"
		return kept
	}

	if err := at.copyPinnedCode(pin, kept); err != nil {
		kept.obstacle = err.Error()
	}
	return kept
}

// haveAllTrialsFailed reports whether the sweep has only failures so far, so that an edit is the fix.
func (pin *codePin) haveAllTrialsFailed(at *attempt) bool {
	minFailures := int64(min(2, at.agent.cfg.Slots)) // one bad configuration says nothing about the trials that still run
	if pin.finished.Load() > 0 || pin.failed.Load() < minFailures {
		return false
	}
	sw, err := at.agent.cfg.RunCoordinator.SweepRecord(at.start.Ref.Sweep)
	return err == nil && sw.Finished == 0
}

// countOutcome counts an attempt whose script has ended, before the next one takes its slot.
func (at *attempt) countOutcome(out sweeps.Outcome) {
	switch pin := at.codePin(); {
	case pin == nil:
	case out.Class.FinishesTrial():
		pin.finished.Add(1)
	case out.MayPass():
		pin.failed.Add(1)
	}
}

// copyPinnedCode gives kept a directory that shows the project with the pinned files. The caller holds pin.mu.
func (at *attempt) copyPinnedCode(pin *codePin, kept *keptCode) error {
	if !pin.hasText {
		sources, err := at.agent.cfg.RunCoordinator.SourceText(string(at.start.Ref.Sweep))
		if err != nil || sources.ID != pin.sources.ID {
			return errors.Join(errors.New("the text of the submitted code is not stored"), err)
		}
		pin.sources, pin.hasText = &sources, true
	}
	kept.sources = pin.sources
	kept.files = slices.DeleteFunc(slices.Clone(pin.sources.Files), func(f sweeps.SourceFile) bool { return !pin.covers(f) || f.Omitted })
	project, err := filepath.EvalSymlinks(at.program.dir)
	if err != nil {
		return err
	}
	m := mirrorOf(snapshotRootOf(project, pin.sources.Dir), pin.sources.Dir)
	name := "pinned-" + chunk.Digest(fmt.Appendf(nil, "%s %s %v", at.start.Ref.Sweep, pin.sources.ID, m.From))[:16]
	isReady := func(dir string) bool { return canEnterDir(filepath.Join(dir, "tree")) }
	dir, _, err := at.agent.cache.ensure(at, name, isReady, func() {}, func(_ context.Context, dir string) error {
		return writePinnedTree(dir, m, kept.files)
	})
	if err != nil {
		return err
	}
	kept.dir = filepath.Join(dir, "tree", m.Work)
	kept.version = at.codeVersionIn(kept.dir)
	hasOutsideFiles := slices.ContainsFunc(pin.sources.Files, func(f sweeps.SourceFile) bool { return f.Role == sweeps.FileOutside })
	if at.agent.provenances.programIn(at, at.program.dir).AbsolutelyNamedFile() != "" && !hasOutsideFiles { // that path leads out of the copy
		kept.version = pin.sources.Version
	}
	lacksText := slices.ContainsFunc(kept.edited, func(name string) bool {
		return !slices.ContainsFunc(kept.files, func(f sweeps.SourceFile) bool { return f.Path == name })
	})
	if lacksText || !sweeps.SameCode(kept.version, pin.sources.Version) {
		return errors.New("swath stores no text of files that are binary, ignored by git, or outside the project")
	}
	return nil
}

// snapshotRootOf returns the project that has a working directory at a path with slashes.
func snapshotRootOf(workDir, inProject string) string {
	return strings.TrimSuffix(workDir, string(filepath.Separator)+filepath.FromSlash(inProject))
}

// writePinnedTree creates the subdirectory "tree" with some files, and with links to the project's others.
func writePinnedTree(dir string, m mirror.Mirror, files []sweeps.SourceFile) error {
	m.To = filepath.Join(dir, "tree.part")
	err := errors.Join(recreateDir(dir), os.MkdirAll(filepath.Join(m.To, m.Work), 0o755))
	for _, f := range files {
		path, mode := filepath.Join(m.To, m.Work, f.Path), os.FileMode(0o644)
		if f.Executable {
			mode = 0o755
		}
		if !fileio.Contains(m.To, path) {
			return fmt.Errorf("%w: %s is not in the project", sweeps.ErrInvalid, f.Path)
		}
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(f.Text), mode))
	}
	if err == nil {
		_, err = m.Build()
	}
	if err != nil {
		return err
	}
	return os.Rename(m.To, filepath.Join(dir, "tree"))
}

// recordCodeWrites learns from an attempt which of the pinned files trials may write, before the next one takes its slot.
func (at *attempt) recordCodeWrites(began time.Time, out sweeps.Outcome) {
	pin := at.codePin()
	if pin == nil {
		return
	}
	pin.mu.Lock()
	defer pin.mu.Unlock()
	written := map[string]bool{} // a new map, because attempts keep the earlier one
	for _, f := range pin.sources.Files {
		_, isOther := pin.otherSources[f.Path]
		if (pin.covers(f) || isOther) && (pin.alwaysWritten == nil || pin.alwaysWritten[f.Path]) && isWrittenSince(filepath.Join(at.program.dir, f.Path), began) {
			written[f.Path] = true
		}
	}
	if out.OK() { // a crash may precede the write
		pin.alwaysWritten = written
	}
}

// clockLag is by how much the times of files may lag.
const clockLag = 10 * time.Millisecond

func isWrittenSince(path string, since time.Time) bool {
	info, err := os.Stat(path)
	return err == nil && info.ModTime().After(since.Add(-clockLag))
}
