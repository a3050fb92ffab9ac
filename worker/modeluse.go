package worker

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/sharedfiles"
	"swath/worker/view"
)

// The worker reports which models trials share, and which of them an attempt has read. The coordinator then adds them to outputs, and trains
// the readers again; see [sweeps.ModelWatch].

// verdictTimeout bounds the wait for the coordinator's answer to such a report.
const verdictTimeout = 2 * time.Second

// awaitsModelVerdict reports whether an attempt that has ended keeps its slot until the coordinator has its report. Otherwise, the next trial
// would start in the project, load the shared model, and have to train again.
func (at *attempt) awaitsModelVerdict() bool {
	return at.task.ReportsModelUse && at.fileWatch.HasMetModel()
}

// modelUse returns the report about an attempt that has ended; nil if it was not watched.
func (at *attempt) modelUse(out sweeps.Outcome) *sweeps.ModelUse {
	if at.fileWatch == nil || !at.task.ReportsModelUse {
		return nil
	}
	dir, isFunction := at.watchedDir, at.task.SavedFunctionDir() != ""
	text := sync.OnceValue(func() string {
		return view.SearchableText(at.agent.provenances.programIn(at, dir), at.task, at.start.Params)
	})
	use, size := at.fileWatch.ModelUse(sharedfiles.Ending{
		Completed: out.OK(), HasCrashed: out.IsCrash(), IsRetry: at.start.Ref.Attempt > 1, Outputs: at.task.Outputs, Text: text,
		// As in Optuna, a Python function may use a scratch file.
		MayOverwrite: at.mayOverwrite || isFunction, KeepsBestEpoch: at.task.CheckpointRetention.Best > 0 && !isFunction, MustBeRead: isFunction,
	})
	use.OnNetworkDisk = len(use.ReadBack)+len(use.Loaded)+len(at.task.AddedOutputs) > 0 && fileio.IsNetworkDisk(dir)
	added := at.task.AddedOutputs
	if len(added) > 0 && at.view != nil {
		hasReadAdded := slices.ContainsFunc(slices.Concat(use.Loaded, use.ReadBack), added.Covers)
		// Another process may have read the project's file, unless the script has run from start to end without its own.
		if at.view.HasOutput(added) || !out.Class.FinishesTrial() || at.start.From != nil {
			use.Loaded, use.ReadBack = slices.DeleteFunc(use.Loaded, added.Covers), slices.DeleteFunc(use.ReadBack, added.Covers)
		} else if hasReadAdded || (out.OK() && at.fileWatch.HasSaved(added) && at.view.HasLeakedOutputs()) {
			use.Obstacle = sweeps.ObstacleAbsolutePath
		}
	}
	use.Shared = slices.DeleteFunc(use.Shared, func(entry string) bool { return slices.Contains(added, entry) })
	entries := slices.Clone(use.Shared)
	for _, t := range use.Takeovers {
		entries = append(entries, t.Entry)
	}
	if first := at.firstStep.Load(); first != nil && use.Takeovers != nil {
		use.FirstStep = *first
	}
	if len(entries) > 0 {
		use.Obstacle = cmp.Or(use.Obstacle, at.obstacleToOutputs(entries, size, text()))
		use.UsesCheckpoints = command.UsesCheckpoints(at.task, at.start.Params, text())
	}
	return &use
}

// obstacleToOutputs says why trials would not work as before with more entries of outputs; empty if they would. size is that of one trial's.
func (at *attempt) obstacleToOutputs(entries sweeps.Outputs, size int64, text string) string {
	dir := at.watchedDir
	root := at.projectRoot(dir)
	switch {
	case at.task.SavedFunctionDir() != "":
		return sweeps.ObstacleFunction
	case slices.ContainsFunc(entries, func(entry string) bool { return !fileio.Contains(root, filepath.Join(dir, entry)) }):
		return "it is outside the project"
	case at.task.Warm:
		return "the sweep file has `warm: true`"
	case command.RunsContainerEngine(at.task.Command):
		return "the script runs in a container"
	}
	if lack := at.describeLackOfRoom(size); lack != "" {
		return lack
	}
	if err := at.checkView(dir, entries, text); err != nil {
		problem, _, _ := strings.Cut(err.Error(), "; hint: ")
		return problem
	}
	return ""
}

// describeLackOfRoom says why the home cannot take the models of trials that each save some bytes; empty if it can.
func (at *attempt) describeLackOfRoom(size int64) string {
	// Each running trial has its model and an upload, and the winner and its rivals keep theirs.
	const keptModels = 6
	needed := size * int64(2*at.agent.cfg.Slots+keptModels)
	if free, _, isKnown := fileio.DiskSpace(at.agent.home.root); isKnown && free < needed {
		return fmt.Sprintf("the swath home of worker %s has %s free, and the models need %s", at.agent.cfg.Name, bytesize.Format(free), bytesize.Format(needed))
	}
	return ""
}

// storeOverwrittenModels makes the models that a finished trial has saved in the project its checkpoint, before the next trial overwrites them. Only
// the worker of a local run knows that no other worker's trial writes there.
func (at *attempt) storeOverwrittenModels(out sweeps.Outcome) {
	store := at.uploads.CheckpointDir
	isLocal := at.agent.cfg.RunCoordinator != nil && at.task.Code.Digest == "" && at.task.SavedFunctionDir() == ""
	at.mayOverwrite = isLocal && !at.task.ContinuesTrials && at.task.ReportsModelUse && (!at.fileWatch.HasMetModel() || hasNoEntries(store))
	if !at.mayOverwrite || !out.Class.FinishesTrial() || !at.fileWatch.HasMetModel() {
		return
	}
	at.fileWatch.StoreModels(func(names []string, size int64) bool {
		if at.describeLackOfRoom(size) != "" {
			return false
		}
		var err error
		for _, name := range names {
			to := view.PathInStore(store, name)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), fileio.CopyFile(filepath.Join(at.watchedDir, name), to, false))
		}
		if err != nil { // a part of a model is of no use
			at.log.Warn("cannot store the trial's model", "err", errors.Join(err, fileio.RemoveTree(store), os.Mkdir(store, 0o755)))
		}
		return err == nil
	})
}

// checkView returns an error if more entries of outputs would put the script into a view in which it does not work.
func (at *attempt) checkView(dir string, entries sweeps.Outputs, text string) error {
	if at.task.NeedsView() {
		return nil
	}
	project := at.viewProject(dir)
	project.Outputs = entries
	return view.Check(at.dir, project, text)
}
