// Package checkpoint keeps the state of a training in files, so that an interrupted
// training resumes as if it had never stopped.
//
// # Vocabulary
//
//   - A [Checkpoint] is the state of a training after some step: tensors (the weights and
//     the optimiser's state), the trainer's own counters, and the metrics reported so far.
//   - A [Dir] holds the checkpoints of one training, one file each.
//   - An [Identity] says which training a checkpoint belongs to, by the trainer's name and
//     the parameters that decide the results.
//
// # Rules
//
//   - A file appears under its name only when it is complete and on disk: it is written
//     under a temporary name, synced, and renamed. A crash at any moment leaves the
//     earlier files intact.
//   - A file has the version of its format, and ends with a checksum of its contents. A
//     truncated or changed file is never restored; the one before it is used instead.
//   - A checkpoint of another training is refused with an error that says what differs. It
//     is neither used nor overwritten.
//   - Numbers are restored bit for bit, including NaN and the infinities.
//
// # The file
//
// All integers are little-endian. A varint or uvarint is encoded as in encoding/binary.
//
//	8 bytes    "SWATHCKP"
//	uint32     version of the format, 1
//	uint32     length of the header
//	header     JSON: identity, step, the trainer's state; the name and shape of each
//	           tensor; the names of the metrics, and the length of the reports in bytes;
//	           a classifier's class names and normalization
//	reports    for each: step (varint), number of metrics (uvarint), and for each
//	           metric the index of its name (uvarint) and its value (float64)
//	tensors    the elements of each, float32, in the header's order
//	32 bytes   SHA-256 of all before
//
// examples/builtin/checkpoint.py also reads this format.
//
// # Skipped checkpoints
//
// A trainer skips the checkpoint after an epoch if saving would take over a tenth of its time. It skips none of up to 8 MiB, none if checkpoint_every
// is set, and none if the sweep keeps the best epochs of a derived objective. If the sweep keeps best epochs, the trainer holds the best epoch's
// weights in memory, and writes them if it has skipped a checkpoint, is stopped, or diverges. Such a model has no optimizer state.
package checkpoint
