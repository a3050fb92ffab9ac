package sweeps

// ModelUse is what a worker has observed about the models in an attempt's project. Paths are relative to the working directory, with slashes.
// The system does not say which process has read a file, so a read counts for every attempt that was running there.
type ModelUse struct {
	Shared Outputs `json:"shared,omitempty"` // the entries for the models that trials share
	// Loaded were read as the attempt found them, or as they were saved beside another trial of the worker. ReadBack are the other reads.
	Loaded   []string `json:"loaded,omitempty"`
	ReadBack []string `json:"read_back,omitempty"`
	// Obstacle says why outputs cannot make the shared models private; empty if it can.
	Obstacle        string `json:"obstacle,omitempty"`
	UsesCheckpoints bool   `json:"uses_checkpoints,omitempty"` // the script uses its checkpoint directory
	OnNetworkDisk   bool   `json:"on_network_disk,omitempty"`  // other machines may have the same directory
}

// ObstacleAbsolutePath is the obstacle that a worker finds only in attempts with the added outputs. Its value is stored and sent.
const ObstacleAbsolutePath = "the script builds an absolute path"

// hasReads reports whether a model was read while the attempt ran.
func (u ModelUse) hasReads() bool { return len(u.Loaded)+len(u.ReadBack) > 0 }
