package spec

import (
	"slices"

	"swath/sweeps"
)

// editPolicy is how an edit of a submitted sweep may change a key.
type editPolicy int

const (
	// immutable keys define what a trial is, so another value makes another sweep.
	immutable editPolicy = iota
	// editable keys control how trials are run, measured and ranked. They may change at any time.
	editable
	// replans marks the keys that define the configurations. Trials that have not started come from the edited file.
	replans
	// editOnly keys may change in an explicit edit, but running the changed file starts another sweep.
	editOnly
)

// anyVersion stands for no feature: every release handles the key, or the key does not concern the process.
const anyVersion sweeps.Feature = ""

// fileKey is a top-level key of a sweep file.
type fileKey struct {
	name string
	edit editPolicy
	// changesResults is set if the key decides the result of a trial with given parameters. The trial's ID or [Spec.ReuseKey]
	// must then cover it, or reuse would return wrong results.
	changesResults bool
	// coordinator and worker are the features that these processes need for a file with the key.
	coordinator, worker sweeps.Feature
}

// fileKeys has every key, in the order of messages and of the reference. Rows have no field names, so that a new row must state every
// column.
var fileKeys = []fileKey{
	{"name", editable, false, anyVersion, anyVersion},
	{"description", editable, false, anyVersion, anyVersion},
	{"method", immutable, false, anyVersion, anyVersion},
	{"metric", editable, false, anyVersion, anyVersion},
	{"metrics", editable, true, anyVersion, anyVersion},
	{"parameters", replans, false, anyVersion, anyVersion},
	{"zip", replans, false, "zip", anyVersion},
	{"constraints", replans, false, anyVersion, anyVersion},
	{"metric_constraints", editable, false, "metric_constraints", anyVersion},
	{"exclude", replans, false, "exclude", anyVersion},
	{"include", replans, false, "include", anyVersion},
	{"first", replans, false, "first", anyVersion},
	{"run_cap", editable, false, anyVersion, anyVersion},
	{"max_concurrent_trials", editable, false, "max_concurrent_trials", anyVersion},
	{"max_failures", editable, false, "max_failures", anyVersion},
	{"repeat", replans, false, anyVersion, anyVersion},
	{"seed", immutable, false, anyVersion, anyVersion},
	{"trainer", immutable, true, anyVersion, anyVersion},
	{"program", immutable, true, anyVersion, anyVersion},
	{"command", immutable, true, anyVersion, anyVersion},
	{"code", editable, false, "code", "code"},
	{"setup", editable, false, "setup", "setup"},
	{"warm", editable, false, anyVersion, anyVersion}, // a worker without it is only slower
	{"data", immutable, false, sweeps.FeatureData, sweeps.FeatureData},
	{"settings", immutable, true, sweeps.FeatureSettings, sweeps.FeatureSettings},
	{"outputs", immutable, true, sweeps.FeatureOutputs, sweeps.FeatureOutputs},
	{"resume", editable, false, sweeps.FeatureOutputs, anyVersion}, // it applies only with outputs
	{"env", immutable, true, anyVersion, anyVersion},
	{"resources", editable, false, anyVersion, anyVersion},
	{"requires", editable, false, anyVersion, anyVersion},
	{"train_time", immutable, true, "train_time", sweeps.FeatureTasks}, // the time limit is sent with each attempt
	{"timeout", editable, false, anyVersion, anyVersion},
	{"silence_timeout", editable, false, "silence_timeout", "silence_timeout"},
	{"grace", editable, false, "grace", "grace"},
	{"retries", editable, false, anyVersion, anyVersion},
	{"retry_on", editable, false, "retry_on", anyVersion},
	{"retry_delay", editable, false, sweeps.FeatureRetryDelay, anyVersion},
	{"priority", editable, false, anyVersion, anyVersion},
	{"time_limit", editable, false, anyVersion, anyVersion},
	{"checkpoints", editable, false, anyVersion, anyVersion},
	{"continue", immutable, false, anyVersion, anyVersion},
	{"reuse", editable, false, anyVersion, anyVersion},
	{"unique", immutable, false, "unique", anyVersion},
	{"baseline", replans, false, "baseline", anyVersion},
	{"patience", editable, false, "patience", anyVersion},
	{"early_terminate", editable, false, "early_terminate", anyVersion},
	{"warm_start", editOnly, false, "warm_start", anyVersion},
	{"after", editable, false, "after", anyVersion},
	{"notify", editable, false, "notify", anyVersion},
	{"budget", immutable, false, "budget", anyVersion},
	{"claims", editable, false, anyVersion, anyVersion}, // only clients read claims and labels
	{"labels", editable, false, anyVersion, anyVersion},
	{"settle", editable, false, "settle", anyVersion},
	{"define_by_run", immutable, true, sweeps.FeatureDefineByRun, sweeps.FeatureDefineByRun},
}

// ignoredKeys are keys of W&B that have no meaning here but are common in existing files. They are accepted with any value.
var ignoredKeys = []string{"project", "entity", "controller", "apiVersion", "kind"}

// keyNames are the names in fileKeys.
var keyNames = func() (names []string) {
	for _, k := range fileKeys {
		names = append(names, k.name)
	}
	return names
}()

// keyNamed returns the row of a name in keyNames.
func keyNamed(name string) fileKey { return fileKeys[slices.Index(keyNames, name)] }

// IsKey reports whether a name is a top-level key of a sweep file.
func IsKey(name string) bool { return slices.Contains(keyNames, name) }
