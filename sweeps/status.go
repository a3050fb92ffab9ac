package sweeps

import (
	"cmp"
	"time"
)

// Submission is a sweep file with the settings that its submitter gives beside it.
type Submission struct {
	ID      SweepID // drawn by the submitter, so that a repeated submission is recognised
	Source  []byte
	File    string     // the file's name, for messages
	Written KeyDigests // see the field of Sweep
	Name    string     // overrides the name in the file if not empty
	WorkDir string     // the directory that the program's path is relative to
	Code    Code       // the copy of that directory
	Data    []Data     // that the sweep's trials need
	Reuse   *bool      // overrides the file's setting if not nil
	By      string     // who submits the sweep
	Program string     // a digest of the program's content, for Spec.ReuseKey; empty if it was not read
	Text    SourceText // of Code.Version
	// OutdatedSweeps is that of Sweep.
	OutdatedSweeps []SweepID
}

// Rerun says which trials of a sweep run again.
type Rerun struct {
	Failed  bool    // all trials that failed
	Indices []int64 // the trials at these indices that failed or were cancelled
	// Finished includes the trials at Indices that finished.
	Finished bool
	// Unstarted includes the points that had not begun when the sweep was cancelled.
	Unstarted bool
	// Fresh discards the trials' checkpoints, including inherited ones, so that they start over.
	Fresh bool
	// AcceptsMix reruns nothing, and gives a sweep that has ended with mixed results its winner. A request to resume cannot say that, because
	// a run also sends one automatically, and the sweep may have ended meanwhile.
	AcceptsMix bool
}

// SweepStatus is a sweep as the coordinator has committed it.
type SweepStatus struct {
	*Sweep
	Total   int64    // how many trials the sweep will have; -1 if not known
	Planned int64    // how many it has if it runs to its end; 0 if that equals Total, and -1 if it is not known
	Begun   int64    // how many running trials have a trainer that runs: the others are queued on their workers
	Running []*Trial // some of the running trials, with summaries of their metrics so far
	// AllWarnings has every warning about the sweep. Each output shows those of a level or higher; see [Level].
	AllWarnings Warnings
	// ReadFrom is from where the objective's values come; nil if there is none yet.
	ReadFrom *MetricSource
	// EpochMetrics gives the unit of each metric's steps.
	EpochMetrics EpochMetrics
	// BestLine is nil if the winner's result is neither a printed value nor the mean of all of them, or if the sweep is large.
	BestLine *BestLine
	// MayBe are the numbers that may be the objective, the likeliest first, if the best trial depends on which of them it is.
	MayBe ObjectiveCandidates
	Disk  int64 // bytes that its artifacts and checkpoints take; 0 if nobody asked
}

// PlannedTotal returns how many trials the sweep has if it runs to its end, or -1. The Total of a cancelled sweep has only those that started.
func (s *SweepStatus) PlannedTotal() int64 { return cmp.Or(s.Planned, s.Total) }

// Progress is one message to a watcher of a sweep: the sweep as of now, and what happened
// since the message before.
type Progress struct {
	SweepStatus
	EndedTrials []*Trial // trials that ended since the message before, once each
	Workers     int      // connected
	Slots       int      // of the connected workers
}

// TrialNames are the names that questions about a sweep's trials can use.
type TrialNames struct {
	Params        []string // a nested parameter's name has dots
	VaryingParams []string // the parameters whose value is not the same in all trials
	Metrics       []string
	Best          []string // the metrics that have a best value
	PeakedMetrics []string // the metrics of Best whose best value is not the last one in some trial
	// Constant are the metrics that have the same value in all trials, and that no sweep file names.
	Constant []string
	Reused   bool // some trials took over the result of another sweep
	// Versions says that not all trials ran the same version of the program.
	Versions       bool
	Sweeps         bool    // the trials are of several sweeps
	Edits          []int64 // see Sweep.EditIndices
	HasAnnotations bool    // some trials have tags or notes
}

// TrialGroups are groups of a sweep's trials, as a table.
type TrialGroups struct {
	By         []string // the columns whose values the trials of a group share
	Aggregates []string // the computed columns, as in mean(loss)
	Groups     []TrialGroup
	// PeakedMetrics is as in TrialNames. A client sets it from the names that come with the groups.
	PeakedMetrics []string
}

// TrialGroup is a row of TrialGroups.
type TrialGroup struct {
	By         Params    // by the names of the columns; nil if the group's trials lack the value
	Aggregates []float64 // NaN if no trial of the group has a number
}

// WorkerStatus is a worker as the coordinator sees it.
type WorkerStatus struct {
	Worker
	Connected, Leaving bool
	NoTrials           string    // why the worker is given no trials; empty if it may get some
	Exclusions         []string  // one message for each active sweep that excludes the worker
	Running            int       // how many trials run on it, without those that are queued there
	Trouble            string    // the worker's main problem, in one short line; empty if it has none
	Lost               time.Time // when it was lost; zero if it is not
	// RunningByUser splits Running by the owners of the sweeps. It is not sent to clients.
	RunningByUser map[string]int
	// RunningTrials has their indices, by the sweep's name. IsCordoned says that it gets no trials until it is admitted. Neither is sent to clients.
	RunningTrials map[string][]int64
	IsCordoned    bool
}

// RereadResult is the result of reading the kept output of a sweep's trials again.
type RereadResult struct {
	Sweep         *SweepStatus
	Trials        int64            // how many trials had ended and were read
	ChangedTrials map[string]int64 // by metric, how many trials have other values than before
	// WithoutObjective counts the finished trials that have no value of the objective.
	WithoutObjective int64
	// ReusedTrials counts the trials that took over the result of another sweep's trial. They were left alone.
	ReusedTrials int64
}

// WaitReason explains why a sweep's next trial has not started.
type WaitReason struct {
	Sentences []string
	// Starting is true if nothing blocks the sweep: a worker is starting a trial, or the coordinator is choosing the next one.
	Starting bool
	// Queued is true if the sweep only waits its turn, because other trials occupy a worker that could run it.
	Queued bool
	// PreparationSentences are those of the sentences that say how workers prepare trials, such as by copying data.
	PreparationSentences []string
}
