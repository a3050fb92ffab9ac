package sweeps

import "time"

// ModelUse is what a worker has observed about the models in an attempt's project. Paths are relative to the working directory, with slashes.
// Unless Python's own record shows who has read a file, a read counts for every attempt that was running there.
type ModelUse struct {
	Shared Outputs `json:"shared,omitempty"` // the entries for the models that trials cannot share without harm
	// Loaded were read as the attempt found them, or as they were saved beside another trial of the worker. ReadBack are the other reads.
	Loaded   []string `json:"loaded,omitempty"`
	ReadBack []string `json:"read_back,omitempty"`
	// Takeovers and Inputs divide the models that the attempt loaded, and that are older than it. Inputs matter only when the attempt ends.
	Takeovers []Takeover `json:"takeovers,omitempty"`
	Inputs    []string   `json:"inputs,omitempty"`
	// FirstStep is that of the attempt's own first value of the objective, if it has a takeover; 0 for none.
	FirstStep int64 `json:"first_step,omitempty"`
	// IsIncomplete says that the attempt may have read any model, because it was not watched from its start.
	IsIncomplete bool `json:"incomplete,omitempty"`
	// Obstacle says why outputs cannot make these models private; empty if it can.
	Obstacle        string `json:"obstacle,omitempty"`
	UsesCheckpoints bool   `json:"uses_checkpoints,omitempty"` // the script uses its checkpoint directory
	OnNetworkDisk   bool   `json:"on_network_disk,omitempty"`  // other machines may have the same directory
}

// Takeover is an older model that an attempt has used as its own: it saved that file or another of its series, or several trials write the file.
type Takeover struct {
	Path  string        `json:"path"`
	Entry string        `json:"entry"` // of outputs, which makes it private
	Age   time.Duration `json:"age"`   // when the attempt started
	// PredatesSweep says that the loaded version is older than the sweep.
	PredatesSweep bool `json:"predates_sweep,omitempty"`
	// IsSkip says that the only evidence is a missing score, as if the script had found a finished model and skipped its training.
	IsSkip bool `json:"skip,omitempty"`
	// WasSearched says that the file is a numbered checkpoint, and that neither the script nor its parameters have its name.
	WasSearched bool `json:"searched,omitempty"`
	// IsPickle says that the file is not named like a model, so that it counts only if several trials use it.
	IsPickle bool `json:"pickle,omitempty"`
}

// The obstacles that the review or its messages must tell from the others. Their values are stored and sent.
const (
	ObstacleAbsolutePath = "the script builds an absolute path" // a worker finds it only in attempts with the added outputs
	ObstacleFunction     = "a Python function runs in its caller's directory"
	ObstacleUsersModel   = "it was there before the sweep" // the review finds it
)

// isEvidence reports whether the use alone shows harm. Other reads matter only once their model is known to be shared.
func (u ModelUse) isEvidence() bool { return len(u.Shared)+len(u.Takeovers) > 0 || u.Obstacle != "" }

// hasReads reports whether the attempt may have read a model.
func (u ModelUse) hasReads() bool { return len(u.Loaded)+len(u.ReadBack) > 0 || u.IsIncomplete }
