package sweeps

import (
	"slices"
	"strings"
)

// Feature is something that only some versions of swath can do. A sweep lists the features that it needs, and coordinators and workers
// list those that they have. The feature of a sweep-file key or a macro has the name of that key or macro. Names are stored and sent, so
// they never change.
type Feature string

// The features that code outside the table of sweep-file keys refers to.
const (
	// FeatureTasks accepts a [Task]. A worker without it parses the sweep file itself.
	FeatureTasks Feature = "tasks"
	// FeatureData downloads a sweep's data for its trials.
	FeatureData Feature = "data"
	// FeatureDefineByRun reports the parameters that trials suggest.
	FeatureDefineByRun Feature = "define_by_run"
	// FeatureLinks restores checkpoints that contain symbolic links.
	FeatureLinks Feature = "checkpoint-links"
	// FeatureShared reads checkpoints from shared storage, and does not start a trial whose checkpoint it cannot reach.
	FeatureShared Feature = "shared-checkpoints"
	// FeatureFileReports sends a [FileReport] when the coordinator requests one.
	FeatureFileReports Feature = "file-reports"
	// FeatureRetryDelay is the sweep-file key of that name.
	FeatureRetryDelay Feature = "retry_delay"
	// FeatureDerived computes the metrics that have an expr. A worker with it uploads the checkpoints that could be the best by one.
	FeatureDerived Feature = "derived-metrics"
	// FeatureIfResume replaces the macro of that name.
	FeatureIfResume Feature = "${if_resume:WORD}"
	// FeatureNestedIfResume replaces that macro even if its word contains another one.
	FeatureNestedIfResume Feature = "${if_resume:${NAME}}"
	// FeatureExtendFresh extends trials without their checkpoints on request.
	FeatureExtendFresh Feature = "extend --fresh"
	// FeatureOutputs is the sweep-file key of that name.
	FeatureOutputs Feature = "outputs"
	// FeatureSettings is the sweep-file key of that name. A worker with it also edits the config file that a command names.
	FeatureSettings Feature = "settings"
	// FeatureSearch2 selects the current rules of adaptive searches: a small one has fewer initial points, a parallel one uses TPE no
	// sooner than a sequential one, and added trials displace no seeds. A sweep that was started without it keeps its proposals.
	FeatureSearch2 Feature = "search-2"
	// FeatureRounding ignores rounding errors in constraints and conditions. A sweep that was started without it keeps its trials.
	FeatureRounding Feature = "rounded-constraints"
	// FeatureResourceExprs computes each trial's request from the expressions in resources.
	FeatureResourceExprs Feature = "resource-expressions"
	// FeatureFinalValues selects the current reading of printed output: a curve ends with its training, and a report replaces all printed
	// values. A sweep that was started without it keeps its reading until it is reread. Workers need not have it.
	FeatureFinalValues Feature = "final-values"
	// FeatureWideOutput gives trials [EnvDefaultColumns]. A sweep that was started without it keeps the layout of its output. Workers
	// need not have it.
	FeatureWideOutput Feature = "wide-output"
	// FeatureHandover collects the results that jobs have left in the coordinator's home while they could not reach it.
	FeatureHandover Feature = "job-handover"
	// FeatureDestinations is [ConfigExact] in a worker, and [Code.SeedName] in a coordinator.
	FeatureDestinations Feature = "parameter-destinations"
	// FeatureOptionalGPU lets a built-in trainer use a GPU that its file does not request; see [Resources.OptionalGPU]. Unless both the sweep
	// and the worker have it, such a trial trains on the CPU.
	FeatureOptionalGPU Feature = "optional-gpu"
	// FeaturePinnedSeeds keeps a seed with one value constant in added trials, if [Code.SeedName] names another one.
	FeaturePinnedSeeds Feature = "pinned-seeds"
	// FeatureRedirect is [ConfigRedirect].
	FeatureRedirect Feature = "redirected-outputs"
	// FeatureDataFiles compares data by its files; see [FileInData]. Workers need not have it.
	FeatureDataFiles Feature = "data-files"
	// FeatureOpenObjective runs the initial trials of an adaptive search before its objective is chosen.
	FeatureOpenObjective Feature = "open-objective"
	// FeatureChosenObjective lets the coordinator choose the objective of a file with an open metric. For a sweep that was started without
	// it, the client that runs the sweep chooses.
	FeatureChosenObjective Feature = "chosen-objective"
	// FeatureLeaving says that a worker announces every normal exit, even if it is idle.
	FeatureLeaving Feature = "announced-exit"
	// FeatureMeasuredMetrics gives a trial the time and memory that its sweep file names as metrics. Workers need not have it.
	FeatureMeasuredMetrics Feature = "measured-metrics"
	// FeatureSoftTimeLimit is the mapping under time_limit. Workers need not have it.
	FeatureSoftTimeLimit Feature = "time_limit.soft"
	// FeatureLogStep is a step that multiplies, under log_uniform_values. Workers need not have it.
	FeatureLogStep Feature = "log-scale-step"
)

// Release is the commit of a released version that does not list its features, so that they must be inferred.
// Compatibility: needed for releases up to 1d76eb96.
type Release string

// The releases that added features or that the API can tell apart.
const (
	Release026a5fd Release = "026a5fd"
	Releasefd32974 Release = "fd32974"
	Releasee46d3f4 Release = "e46d3f4"
	Release72a3007 Release = "72a3007"
	Release6eb4e9f Release = "6eb4e9f"
	Release1d76eb9 Release = "1d76eb9"
)

// releaseHistory has the features that each release added, oldest first. It is complete: later releases list their features.
var releaseHistory = []struct {
	release     Release
	newFeatures []Feature
}{
	{Release026a5fd, nil},
	{Releasefd32974, []Feature{"zip", "unique", "early_terminate", "warm_start", "${trial}"}},
	{Releasee46d3f4, []Feature{"exclude", "include", "code", "setup", "budget"}},
	{Release72a3007, []Feature{
		FeatureTasks, FeatureData, "metric_constraints", "max_concurrent_trials", "silence_timeout", "retry_on", "after", "notify",
		"${artifacts}", "${checkpoints}", "${settings:FILE}", "${NAME:+WORD}",
	}},
	{Release6eb4e9f, []Feature{"first", "max_failures", "train_time", "${args_rest}", "${NAME?YES:NO}"}},
	{Release1d76eb9, []Feature{FeatureDefineByRun, "grace", "baseline", "patience", "settle", "guard", "${resume}"}},
}

// Features returns the features of this version. Add new ones here.
func Features() []Feature {
	return append(Release1d76eb9.Features(), FeatureLinks, FeatureShared, FeatureFileReports, FeatureDerived, FeatureRetryDelay, FeatureIfResume, FeatureSearch2,
		FeatureOpenObjective, FeatureNestedIfResume, FeatureExtendFresh, FeatureOutputs, FeatureRounding, FeatureResourceExprs, FeatureFinalValues, FeatureSettings, FeatureHandover,
		FeatureDestinations, FeatureOptionalGPU, FeaturePinnedSeeds, FeatureRedirect, FeatureWideOutput, FeatureDataFiles, FeatureChosenObjective, FeatureLeaving,
		FeatureMeasuredMetrics, FeatureSoftTimeLimit, FeatureLogStep)
}

// Releases returns the releases that do not list their features, newest first.
func Releases() (list []Release) {
	for _, h := range slices.Backward(releaseHistory) {
		list = append(list, h.release)
	}
	return list
}

// Features returns the features of a release.
func (r Release) Features() (list []Feature) {
	for _, h := range releaseHistory {
		list = append(list, h.newFeatures...)
		if h.release == r {
			break
		}
	}
	return list
}

// ReleaseOf returns the release whose commit a version such as devel-72a3007ffe16 names.
func ReleaseOf(version string) (Release, bool) {
	for _, r := range Releases() {
		if strings.HasPrefix(version, "devel-"+string(r)) {
			return r, true
		}
	}
	return "", false
}

// MissingFeatures returns the features in need that are not in have.
func MissingFeatures(need, have []Feature) []Feature {
	return slices.DeleteFunc(slices.Clone(need), func(f Feature) bool { return slices.Contains(have, f) })
}

// JoinFeatures lists features for a message.
func JoinFeatures(list []Feature) string {
	names := make([]string, len(list))
	for i, f := range list {
		names[i] = string(f)
	}
	return strings.Join(names, ", ")
}

// HasFeature reports whether the worker has a feature.
func (w *Worker) HasFeature(f Feature) bool { return slices.Contains(w.Features, f) }

// CanRestore reports whether the worker can restore a checkpoint. readsShared says that the coordinator can read the shared storage.
func (w *Worker) CanRestore(c Checkpoint, readsShared bool) bool {
	return (!c.Links || w.HasFeature(FeatureLinks)) && (!c.Shared || readsShared || w.HasFeature(FeatureShared))
}
