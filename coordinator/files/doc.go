// Package files owns the stored files: checkpoints, code and data, and artifacts.
//
// # Vocabulary
//
//   - A blob is a checkpoint, or a chunk of code or data, named by its SHA-256 (blobs.go).
//   - A resume point is the checkpoint from which an unfinished trial would continue. A model is the last checkpoint of a finished trial.
//   - An unsent checkpoint is only on a worker (unsentcheckpoints.go).
//   - A reference is what the home has of a checkpoint on [SharedStorage] (references.go).
//   - [Artifacts] are the other files of a trial. They have a quota of their own.
//
// # Rules
//
// The package reaches the event loop only through [Services] and [Hooks], and the loop never waits for it to delete a file.
//
// A blob stays while a record refers to it. The exceptions are beaten models (retention.go), best epochs (bestepochs.go), evictions (quota.go), and
// what a user deletes (clean.go). By default, the first two go only when their space is needed (optional.go). A quota never evicts a resume point,
// and only one that a user has set evicts a winner. The same retention rule applies to unsent checkpoints (disposition.go).
//
// The coordinator names each copy on shared storage with a serial number before the worker publishes it, and never reuses the name of garbage.
// Any machine that has the directory may therefore delete garbage, however late (sharedstorage.go), or supply chunks (relay.go). A checkpoint counts
// as missing only if the directory's marker file is there. A home deletes only names that it has drawn itself, and each only once (namespace.go).
//
// The coordinator tells each worker where to get its next chunk of code or data: from another worker that has it, or from the coordinator
// (chunklocator.go). The receiver verifies each chunk's SHA-256, so the sender does not matter (worker/peers.go).
package files
