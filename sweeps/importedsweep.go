package sweeps

import "time"

// ImportedSweep is a sweep that another tool ran, with the results that the tool recorded.
type ImportedSweep struct {
	ID     SweepID // drawn by the importing client, so that a repeated import is recognised
	Name   string  // overrides the file's if not empty
	Source []byte  // a sweep file that describes it; see spec.ImportedTrainer
	File   string  // where the trials come from
	Trials []ImportedTrial
	// Warnings are those that the results had where they come from, with the indices of Trials.
	Warnings Warnings
}

// MaxImportedTrials is how many trials a sweep has at most that is imported: they are committed together, and the coordinator waits for that.
const MaxImportedTrials = 100_000

// ImportedTrial is a trial of an imported sweep.
type ImportedTrial struct {
	Params         Params
	State          TrialState // finished, failed or cancelled
	Stopped        bool       // it finished because it was stopped early
	Pruned         bool       // that stop has left it without a best value
	Error          string     // why it failed
	Origin         OriginKind // empty if it was planned, or if that is not known
	Attempts       int        // 0 if not known
	Started, Ended time.Time  // of the latest attempt; zero if not known
	Points         []Point    // of each metric, by step
}
