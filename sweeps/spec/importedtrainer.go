package spec

// Imported is the trainer of sweeps that another tool ran. No trainer has this name, so the trials of such a sweep
// cannot run again.
const Imported = "imported"
