package spec

// ImportedTrainer is the trainer of sweeps that another tool ran. No trainer has this name, so the trials of such a sweep
// cannot run again.
const ImportedTrainer = "imported"
