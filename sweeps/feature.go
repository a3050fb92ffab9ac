package sweeps

import "slices"

// Feature is something that only some versions of swath can do.
type Feature string

// The features.
const (
	// FeatureLinks restores checkpoints that contain symbolic links.
	FeatureLinks Feature = "checkpoint-links"
	// FeatureFileReports sends a [FileReport] when the coordinator requests one.
	FeatureFileReports Feature = "file-reports"
)

// Features returns the features of this version.
func Features() []Feature { return []Feature{FeatureLinks, FeatureFileReports} }

// Has reports whether the worker has a feature.
func (w *Worker) Has(f Feature) bool { return slices.Contains(w.Features, f) }

// Restores reports whether the worker can restore a checkpoint.
func (w *Worker) Restores(c Checkpoint) bool { return !c.Links || w.Has(FeatureLinks) }
