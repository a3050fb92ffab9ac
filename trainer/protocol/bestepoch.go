package protocol

// BestEpochRequest asks a built-in trainer for the model of its best epoch, even if it skips that epoch's checkpoint. It is the value of
// [EnvBestEpoch], as JSON.
type BestEpochRequest struct {
	Metric string `json:"metric"`
	// Goal is minimize or maximize. It is empty if the objective is derived from the metric, so that any epoch may be the best.
	Goal string `json:"goal"`
	// Dir is where the trainer leaves the model and [BestEpochFile]. It may not exist yet.
	Dir string `json:"dir"`
}

// BestEpochFile has a [BestEpoch], as JSON. The trainer replaces it when a better model is complete.
const BestEpochFile = "best.json"

// BestEpoch describes a file that has the weights of an epoch. A training cannot resume from it.
type BestEpoch struct {
	Name  string  `json:"name"` // of the file
	Step  int64   `json:"step"` // of the optimiser
	Value float64 `json:"value"`
}
