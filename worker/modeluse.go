package worker

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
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

// modelUse returns the report about an attempt that has ended; nil if it was not watched, or has met no model.
func (at *attempt) modelUse(out sweeps.Outcome) *sweeps.ModelUse {
	run := at.currentProvenance()
	if run == nil || !at.awaitsModelVerdict() {
		return nil
	}
	use, size := at.fileWatch.ModelUse(out.OK(), at.start.Ref.Attempt > 1)
	use.OnNetworkDisk = fileio.IsNetworkDisk(run.Dir)
	added := at.task.AddedOutputs
	if len(added) > 0 {
		hasReadAdded := slices.ContainsFunc(slices.Concat(use.Loaded, use.ReadBack), added.Covers)
		// Another process may have read the project's file, unless the script has run from start to end without its own.
		if at.view.HasOutput(added) || !out.Class.FinishesTrial() || at.start.From != nil {
			use.Loaded, use.ReadBack = slices.DeleteFunc(use.Loaded, added.Covers), slices.DeleteFunc(use.ReadBack, added.Covers)
		} else if hasReadAdded || (out.OK() && at.view.HasLeakedOutputs()) {
			use.Obstacle = sweeps.ObstacleAbsolutePath
		}
	}
	use.Shared = slices.DeleteFunc(use.Shared, func(entry string) bool { return slices.Contains(added, entry) })
	if len(use.Shared) > 0 {
		use.Obstacle = cmp.Or(use.Obstacle, at.obstacleToOutputs(run.Dir, use.Shared, size))
		use.UsesCheckpoints = command.UsesCheckpoints(at.task, at.start.Params, at.searchableText())
	}
	return &use
}

// obstacleToOutputs says why trials would not work as before with more entries of outputs; empty if they would. size is that of one trial's.
func (at *attempt) obstacleToOutputs(dir string, entries sweeps.Outputs, size int64) string {
	// Each running trial has its model and an upload, and the winner and its rivals keep theirs.
	const keptModels = 6
	needed := size * int64(2*at.agent.cfg.Slots+keptModels)
	free, _, isKnown := fileio.DiskSpace(at.agent.home.root)
	root := at.projectRoot(dir)
	switch {
	case slices.ContainsFunc(entries, func(entry string) bool { return !fileio.Contains(root, filepath.Join(dir, entry)) }):
		return "it is outside the project"
	case at.task.Warm:
		return "the sweep file has `warm: true`"
	case command.RunsContainerEngine(at.task.Command):
		return "the script runs in a container"
	case isKnown && free < needed:
		return fmt.Sprintf("the swath home of worker %s has %s free, and the models need %s", at.agent.cfg.Name, bytesize.Format(free), bytesize.Format(needed))
	}
	if err := at.checkView(dir, entries); err != nil {
		problem, _, _ := strings.Cut(err.Error(), "; hint: ")
		return problem
	}
	return ""
}

// checkView returns an error if more entries of outputs would put the script into a view in which it does not work.
func (at *attempt) checkView(dir string, entries sweeps.Outputs) error {
	if at.task.NeedsView() {
		return nil
	}
	project := at.viewProject(dir)
	project.Outputs = entries
	return view.Check(at.dir, project, at.searchableText())
}
