package worker

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/exec"
	"swath/worker/sharedfiles"
	"swath/worker/view"
)

// watchWrites watches what the attempt writes and loads in its project, from now on. The first trials of a sweep, and the first attempts on this
// worker, are watched more closely.
func (at *attempt) watchWrites(cmd exec.Command) {
	const firstAttempts = 4
	dir := cmd.Dir
	if at.task.Trainer != "" || at.isSecondaryNode() {
		return
	}
	if at.task.SavedFunctionDir() != "" && at.opens == nil {
		at.followOpens(dir, time.Now())
	}
	if isFirstTrial := at.start.Ref.Index < firstTrials; isFirstTrial || at.task.ReportsModelUse {
		w, words := at.writeWatcherFor(dir), []string(nil)
		if at.start.Ref.Attempt > 1 { // a retry may find its model at any path of the command
			words = slices.DeleteFunc(at.pathsOutsideProject(cmd, dir), func(path string) bool { return fileio.Contains(at.agent.home.root, path) })
		}
		at.fileWatch, at.watchedDir = w.Begin(at.start.Ref.TrialKey, at.start.Params, isFirstTrial || w.EndedAttempts() < firstAttempts, words...), dir
	}
}

// adoptWatch is watchWrites for an attempt that an earlier agent started at a time. Without a directory or a time, nothing is watched.
func (at *attempt) adoptWatch(saved attemptRecord, began, ended time.Time) {
	dir := saved.Dir
	if dir == "" || began.IsZero() || at.task.Trainer != "" || at.isSecondaryNode() {
		return
	}
	at.watchedDir = dir
	at.followOpens(dir, began)
	if at.task.ReportsModelUse {
		at.fileWatch = at.writeWatcherFor(dir).Adopt(at.start.Ref.TrialKey, at.start.Params, began, ended, saved.IsAlone)
	}
}

// endWatching says that the script has ended. Only the first call counts.
func (at *attempt) endWatching() {
	at.endOpens()
	if at.fileWatch != nil && !at.hasEndedWatch {
		at.hasEndedWatch = true
		at.fileWatch.End(at.pythonReads())
	}
}

// writeWatcherFor returns the watcher of the sweep's trials in a directory.
func (at *attempt) writeWatcherFor(dir string) *sharedfiles.Watcher {
	a := at.agent
	running := func() (keys []sweeps.TrialKey) {
		for _, other := range a.heldAttempts() {
			where, _, _ := other.runInterval()
			if phase, _ := other.phaseAndOutcome(); where == dir && phase <= phaseRunning {
				keys = append(keys, other.start.Ref.TrialKey)
			}
		}
		return keys
	}
	return a.writeWatchers.GetOrCompute(runKey{sweep: at.start.Ref.Sweep, dir: dir}, func() *sharedfiles.Watcher {
		return sharedfiles.New(sharedfiles.Config{
			Dir: dir, Root: at.projectRoot(dir), Outputs: at.task.Outputs,
			SweepLabel: safeName(at.task.Sweep), SweepCreated: at.task.SweepCreated, RunningTrials: running, Goal: at.task.Goal,
			MayLoadModel: sync.OnceValue(func() bool {
				return at.task.SavedFunctionDir() != "" || command.MayLoadModel(openProgram(dir, at.task).Sources())
			}),
		})
	})
}

// sharedFilesHint says which files the attempt shares with other trials, and how to keep the trials apart.
func (at *attempt) sharedFilesHint(out sweeps.Outcome, function *functionSummary) (hint sweeps.Hint) {
	run := at.currentProvenance()
	if run == nil {
		return hint
	}
	if function != nil {
		at.fileWatch.RecordWrites(slices.Concat(function.Reread, function.Resumed))
		at.fileWatch.RecordOverwrites(function.Overwritten)
	}
	c := at.fileWatch.Collision(out.OK())
	if c == nil {
		return hint
	}
	if function != nil {
		return at.functionSharedFilesHint(function, c, run.Dir)
	}
	return describeCollision(c, run.Dir, at.privateCopyRemedy(run.Dir, c.Files))
}

// functionSharedFilesHint is sharedFilesHint for a Python function. As in Optuna, trials that run one after another may use the same scratch file.
func (at *attempt) functionSharedFilesHint(f *functionSummary, c *sharedfiles.Collision, dir string) (hint sweeps.Hint) {
	overlapped := len(at.concurrentTrialParams(dir)) > 0 || c.Concurrent
	resumed := slices.ContainsFunc(c.Files, func(file string) bool { return slices.Contains(f.Resumed, file) })
	if !overlapped && !resumed && !c.Read {
		return hint
	}
	c = &sharedfiles.Collision{Files: c.Files, Concurrent: overlapped, Read: c.Read || !overlapped}
	return describeCollision(c, dir, fmt.Sprintf("save it as swath.path(%q), which is separate for each trial", filepath.Base(c.Files[0])))
}

// privateCopyRemedy returns the hint that gives each trial its own copy of some files.
func (at *attempt) privateCopyRemedy(dir string, files []string) string {
	project := at.outputPaths(dir)
	if view.MaySearch(at.searchableText()) {
		project.HidesFromSearch = func(entries sweeps.Outputs) bool { return at.checkView(dir, entries, at.searchableText()) != nil }
	}
	return at.writeWatcherFor(dir).Remedy(project, files...)
}

func describeCollision(c *sharedfiles.Collision, dir, remedy string) sweeps.Hint {
	files := c.Files[0]
	if name, err := filepath.Rel(dir, files); err == nil && !strings.HasPrefix(filepath.ToSlash(name), "../../") {
		files = name
	}
	if others := len(c.Files) - 1; others > 0 {
		files += " and " + plural.Count(others, "other file")
	}
	text := "each trial overwrites %s, so only the last trial's version remains, and a script that loads it starts from the previous trial's"
	switch {
	case c.Read:
		text = "a trial read %s, which another trial had written, so it may have used that trial's model or result"
	case c.Concurrent:
		text = "concurrent trials overwrite %s, so only one trial's version remains, and a script that reads it back may get another trial's"
	}
	return sweeps.Hintf(sweeps.WarnShared, "%s; hint: %s", fmt.Sprintf(text, files), remedy)
}

// resourceBusyError matches the message of a program that needs something that another process has.
var resourceBusyError = lazyregexp.New(`(?i)\block(?:ed|ing|s|file)?\b|temporarily unavailable|already (?:in use|running|open)|resource busy`)

// pathExistsError matches the error of a script that insists on creating its directory.
var pathExistsError = lazyregexp.New(`(?:FileExistsError.*|cannot create directory) ['"‘]([^'"’]+)['"’](?:$|: File exists)`)

// pathThatMustBeNew returns the path that an error says must not exist; empty for none. A script's own message may be about something else,
// such as a table, so it counts only if it names one of the outputs.
func (at *attempt) pathThatMustBeNew(message string) string {
	if m := pathExistsError().FindStringSubmatch(message); m != nil {
		return m[1]
	}
	if !strings.Contains(strings.ToLower(message), "already exists") {
		return ""
	}
	if names := at.outputsInMessage(message); names != nil {
		return names[0]
	}
	return ""
}

// collisionHint says that an attempt failed because another trial has what it needs. It is empty if that is not the cause.
func (at *attempt) collisionHint(out sweeps.Outcome) (hint sweeps.Hint) {
	run := at.currentProvenance()
	if path := at.pathThatMustBeNew(out.Message); path != "" && run != nil && at.task.SavedFunctionDir() == "" {
		if name, remedy := at.writeWatcherFor(run.Dir).ExistingPathRemedy(path); remedy != "" {
			return sweeps.Hintf(sweeps.WarnCollision, "the script cannot create %s, because another trial or an earlier run has; hint: %s", name, remedy)
		}
	}
	if run == nil || !resourceBusyError().MatchString(out.Message) || at.concurrentTrialParams(run.Dir) == nil {
		return hint
	}
	return sweeps.Hintf(sweeps.WarnCollision, "concurrent trials seem to interfere with each other: %s; "+
		"hint: %s; hint: or let each trial use its own directory or port, such as ${artifacts} or $SWATH_PORT",
		out.Message, sweeps.EntryHint("to run one trial at a time, add to the sweep file", "max_concurrent_trials: 1"))
}

// savedFilesNote says what the sweep's trials have saved in the project so far.
func (at *attempt) savedFilesNote(out sweeps.Outcome) sweeps.Warnings {
	run := at.currentProvenance()
	if run == nil || at.fileWatch == nil || at.start.Ref.Index >= firstTrials || !out.OK() || at.task.SavedFunctionDir() != "" {
		return nil
	}
	_, names := at.writeWatcherFor(run.Dir).SavedFiles()
	if names == nil {
		return nil
	}
	const maxListed = 3
	return sweeps.Hintf(sweeps.WarnSavedModel, "the script saves %s in the project, from where swath cannot fetch a model; hint: %s",
		plural.JoinAtMost(names, maxListed), at.privateCopyRemedy(run.Dir, nil)).Warnings(at.start.Ref.Index)
}

// incompleteSearchHint warns if swath may have missed files that the trial wrote. With outputs, the user has said where they are.
func (at *attempt) incompleteSearchHint() (hint sweeps.Hint) {
	if dir := at.fileWatch.UnsearchedDir(); dir != "" && len(at.task.Outputs) == 0 && at.task.SavedFunctionDir() == "" {
		hint = sweeps.Hintf(sweeps.WarnUnsearched, "the project is too large to search completely, so swath may miss shared models, result files and logs, as in %s; "+
			"hint: if the script writes files, list them under `outputs`", dir)
	}
	return hint
}
