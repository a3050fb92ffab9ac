package protocol

import (
	"errors"
	"os"
)

// The variables of a trainer's environment.
const (
	EnvPrefix        = "SWATH_" // the names of all of swath's variables begin with it
	EnvParams        = "SWATH_PARAMS"
	EnvReport        = "SWATH_REPORT"
	EnvCheckpointDir = "SWATH_CHECKPOINT_DIR"
	EnvArtifactDir   = "SWATH_ARTIFACT_DIR"
	EnvData          = "SWATH_DATA"
	EnvSweep         = "SWATH_SWEEP"
	EnvTrial         = "SWATH_TRIAL"
	EnvAttempt       = "SWATH_ATTEMPT"
	EnvSeed          = "SWATH_SEED"
	EnvCPUs          = "SWATH_CPUS"
	EnvIndex         = "SWATH_INDEX"
	EnvSlot          = "SWATH_SLOT"
	EnvAdjusted      = "SWATH_ADJUSTED"
	EnvGPUOptional   = "SWATH_GPU_OPTIONAL"
	EnvBestEpoch     = "SWATH_BEST_EPOCH"
	EnvPort          = "SWATH_PORT"
	// EnvKernel chooses the kernel set of the built-in trainers; package kernel reads it. It is the
	// only variable with the prefix that trainers inherit from the worker. So a worker that is held
	// to a kernel set holds its trainers to it.
	EnvKernel = "SWATH_KERNEL"
)

// The exit codes of a trainer that have a meaning.
const (
	ExitOK     = 0
	ExitFailed = 1
	// ExitSpec says that the parameters cannot work (EX_USAGE of sysexits.h).
	ExitSpec = 64
)

// The classes that an end line may carry. They equal the values of sweeps.Class. They are repeated
// here because this package imports nothing else of swath. A test of worker/exec compares the two.
const (
	ClassOK       = "ok"
	ClassDiverged = "diverged"
	ClassOOM      = "oom"
	ClassSpec     = "spec"
	ClassExit     = "exit"
	ClassStopped  = "stopped"
)

// Errors that a trainer wraps to say how it ends; [Session.Finish] maps them to an end
// line and an exit code.
var (
	// ErrDiverged says that the loss became NaN or infinite.
	ErrDiverged = errors.New("diverged")
	// ErrSpec says that the parameters cannot work.
	ErrSpec = errors.New("invalid parameters")
)

func isKnownClass(c string) bool {
	switch c {
	case ClassOK, ClassDiverged, ClassOOM, ClassSpec, ClassExit, ClassStopped:
		return true
	}
	return false
}

// Attempted reports whether a worker started this process, as a trainer of an attempt.
func Attempted() bool {
	_, set := os.LookupEnv(EnvReport)
	return set
}
