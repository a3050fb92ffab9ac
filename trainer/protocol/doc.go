// Package protocol implements both sides of the trainer protocol. This comment is the specification. Except for the
// implementation notes, it is also docs/reference/trainer-protocol.md (make docs).
//
// The package imports only the standard library, so a trainer written in Go can use it without the rest of swath.
//
// # Overview
//
// A trainer is any program that trains one trial and exits, usually your training script. An attempt is one execution of the
// trainer. The protocol consists of environment variables and one file, so it works in any language, without a library.
//
// The trainer appends its metrics to the report file, which the worker follows. No data point is lost if the worker, the
// coordinator or the network fails while the trainer keeps running.
//
// # Trial environment
//
// The trainer gets the command line from the sweep file, an empty standard input, and these variables:
//
//	SWATH_PARAMS          The path of a JSON file with one object: the trial's hyperparameters.
//	SWATH_REPORT          The path of the report file, which may not exist yet. If it is unset, the script is not
//	                      running under swath, and should print its metrics.
//	SWATH_CHECKPOINT_DIR  An existing directory for checkpoints. It is empty, or contains only the checkpoint to
//	                      resume from.
//	SWATH_ARTIFACT_DIR    An existing directory for artifacts: files to keep, such as images and models.
//	SWATH_DATA            The dataset directory. It is unset or empty if there is none.
//	SWATH_SWEEP           The sweep's name or ID.
//	SWATH_TRIAL           The trial's ID.
//	SWATH_INDEX           The trial's index in its sweep, from 0.
//	SWATH_ATTEMPT         The attempt's number, from 1. A trial that moved between workers before it started skips numbers.
//	SWATH_SEED            The parameter `seed`, if the trial has one.
//	SWATH_CPUS            The number of CPU cores that the trial may use. It is unset if there is no limit.
//	SWATH_ADJUSTED        `1` if the checkpoint may have been saved with other parameter values (`method: pbt`).
//	SWATH_GPU_OPTIONAL    `1` if a built-in trainer has a GPU that the sweep file does not request.
//	SWATH_BEST_EPOCH      Only for the built-in trainers: the objective, and where to leave the weights of the best epoch.
//	SWATH_SLOT            The trial's slot on its worker, from 0. Concurrent trials have different slots.
//	SWATH_PORT            A free TCP port, which no concurrent trial on the worker gets.
//	MASTER_PORT           The same as `SWATH_PORT`, for PyTorch, unless it is already set.
//	CUDA_VISIBLE_DEVICES  The GPUs assigned to the trial, unless the sweep file's `env` sets it. AMD GPUs are in
//	                      `ROCR_VISIBLE_DEVICES`.
//	CUDA_DEVICE_ORDER     `PCI_BUS_ID`, so that GPU indices match those of `nvidia-smi`.
//	OMP_NUM_THREADS       The trial's number of cores, if that is less than the whole machine and the variable is not
//	                      already set. So are the equivalents for MKL, OpenBLAS, BLIS, Accelerate and NumExpr.
//
// The trainer also inherits the worker's environment, except for variables that begin with `SWATH_`. Of these, only
// `SWATH_KERNEL` is passed on.
//
// # Report file
//
// The file is UTF-8 or UTF-16 text. Each line is one JSON object, and ends with a line feed. Append each line (`O_APPEND`, mode
// `"a"` or `>>`), preferably in one write, and never rewrite the file. For example:
//
//	{"step": 3, "time": "2026-03-01T12:00:00.5Z", "metrics": {"loss": 0.31, "acc": 0.9}}
//	{"loss": 0.31, "acc": 0.9, "step": 3}
//	{"progress": 0.4}
//	{"end": {"class": "diverged", "message": "loss is NaN at step 7"}}
//	{"error": "the third shard is unreadable"}
//	{"checkpoint": "step-400.pt", "step": 400}
//
// A line has one or more of these keys:
//
//	metrics     Maps each metric's name to a number, or to a string that contains one. Write NaN and infinities as
//	            Python's `json.dumps` does (`NaN`, `Infinity`, `-Infinity`) or as strings (`"NaN"`, `"inf"`). `null` is
//	            ignored. The names of a nested object are joined with dots: `{"val": {"loss": 0.2}}` is `val.loss`.
//	            Any other value is skipped with a warning.
//	result      If `true`, the line's `metrics` are the final result. They rank the trial, whatever it reported
//	            before. The curves keep the earlier values.
//	step        An integer. Early stopping also uses an `epoch` beside it.
//	            Without a step, an integer `epoch` is used, unless epochs are fractional. Without
//	            either, the step is the metric's previous step plus one, starting at 1.
//	time        RFC 3339, or seconds since 1970. `timestamp` is an alias. Default: the time when the worker reads
//	            the line.
//	progress    The completed fraction, from 0 to 1.
//	end         The outcome, written before the trainer exits: an object with a `class` and a `message`. The last
//	            `end` in the file counts.
//	error       A message that explains a nonzero exit code. The last `error` in the file counts. A number is a
//	            metric named `error`.
//	checkpoint  The name of a complete checkpoint in `SWATH_CHECKPOINT_DIR`. A number is a metric named `checkpoint`.
//	suggest     Defines a parameter in a sweep with `define_by_run`: an object with its `name`, the `value` that the
//	            trial uses, and either `choices`, or `min` and `max` with the optional `step`, `log` and `integer`.
//	            Use the value in `SWATH_PARAMS` if there is one, and otherwise draw one. If you must change that
//	            value to fit the range, report the original as `proposed`.
//
// A line without `metrics`, `suggest`, `end` and `error` is flat: every top-level number is a metric, except for `step`, `epoch`, `time`,
// `timestamp`, `progress` and keys that begin with an underscore. Nested objects are read as in `metrics`. Other values are ignored.
// In a line that is not flat, unknown keys are ignored. An `end` or `error` of `null` or `false` counts as absent.
//
// The `class` of an `end` is one of:
//
//	ok        Success.
//	stopped   The trial pruned itself. It counts as stopped early if the exit code is 0.
//	diverged  The loss became NaN or infinite. The trial is not retried.
//	oom       Out of host or device memory.
//	spec      The parameters are invalid. The trial is not retried.
//	exit      Any other failure.
//
// Any other line, and any line longer than [MaxLine] bytes, is skipped, counted and reported in a warning. An overlong
// `end` or `error` is kept, with its message truncated. Of the file's contents, only an `end` can make an attempt fail. A last line
// without a line feed is read when it is complete, or when the process has exited.
//
// # Checkpoints
//
// A checkpoint is an entry of `SWATH_CHECKPOINT_DIR`: a file, a directory, or a link to either within that directory. It must not
// change once the report file names it. Write the next checkpoint under another name, or write a temporary file and rename it.
// The trainer may remove a checkpoint after it has named a later one.
//
// The worker uploads the latest named checkpoint to the coordinator periodically, and when the attempt ends unsuccessfully. The
// trial's next attempt, on any worker, resumes from it:
//
//   - The checkpoint directory contains only that entry. If it is empty, the trainer starts from the beginning.
//   - The report file contains the earlier lines, up to the one that names the checkpoint. The curves are therefore complete,
//     and the trainer should report only later steps.
//
// Printed metrics up to the checkpoint are restored too. Use the same unit for their steps and for the checkpoint's step.
//
// If a script writes to the directory without naming a checkpoint, the worker names the whole directory, as `"."`. The next
// attempt then finds all of its entries. The final checkpoint of a finished trial is the whole directory too, if the script has
// saved anything there besides its numbered checkpoints. A checkpoint without a `step` gets the step of its score, or else of the objective's last value.
//
// A checkpoint's score is the objective's value with the same `step`. Without one, it is the value that the script produced right before or
// after the save. If that is unclear, the checkpoint has no score.
//
// If the steps or epochs of a resumed attempt go back, its values replace the earlier ones from that point on.
//
// # Printed metrics
//
// A script may print its metrics instead, in a common format such as `name=value`, or to match a pattern in the sweep file's
// `metrics`. A metric that occurs in the report file is not read from the output.
//
// # Trainer exit codes
//
// The exit code of a trainer determines the outcome of the attempt:
//
//	0               Success.
//	10, 11, 20, 30  Success if the output has a SAT solver's verdict, such as `s SATISFIABLE`. Otherwise a failure.
//	64              The parameters are invalid. The trial fails, and is not retried.
//	other           Failure. The trial may be retried; see the key retries.
//
// An `end` line overrides the exit code, but cannot turn a nonzero exit code into success.
//
// # Stopping a trainer
//
// The worker sends SIGTERM to the trainer's process group, and SIGKILL after a grace period (`--grace`, 10 seconds by default).
// Processes that the trainer leaves in its group are terminated as well. On Linux, the worker also finds those that left the group, such as a
// server in its own session, by `SWATH_REPORT` in their environment. Before the next trial gets the slot, it terminates:
//
//   - all of them, if the trainer was stopped or has failed;
//   - all of them, if it ran for more than a moment, and one still holds its output open;
//   - otherwise, those that the driver lists on the trial's GPUs. In a container, the driver may list none.
//
// A daemon that serves several trials, such as `ray start` or tmux, therefore ends if the trial that started it fails. Start it before the sweep, or
// without the variable, as in `env -u SWATH_REPORT ray start --head`.
//
// When a worker stops a trainer in order to move its trial, the trial resumes elsewhere whatever the exit code, unless the trainer
// exits with code 0 and has written an `end` of class `ok`.
//
// # Implementation notes
//
// Only the worker and the built-in trainers write these keys of the report file:
//
//	printed     Like `metrics`, but written only by the worker: values that were printed before a checkpoint.
//	logged      Like `metrics`, but written only by the worker: values from a logger such as TensorBoard. They are
//	            used for metrics that the script does not report, unless it prints better values.
//	_device     Only for the built-in trainers: why the trial fell back to the CPU, or that it changed devices.
//	_unscored   Only for the built-in trainers: the line's checkpoint was saved within an epoch, so it has no score.
//
// In the report file of a resumed attempt, the metrics that were printed before the checkpoint precede the line that names it, one per
// line: `{"printed": {"loss": 0.31}, "step": 3}`. The worker selects them by timestamps, and by steps for output close to the save.
//
// Within a checkpoint, a symbolic link to a file in the checkpoint directory is stored as that file. Other links are stored as links.
//
// The checkpoint directory has the same path in all attempts of a trial on a machine, and in a trial that continues it if that
// path is free. If a resumed attempt fails before it reports a value, the next attempt gets the previous checkpoint.
//
// A metric that the script reports only once, when it starts or after its training, stays one value although each attempt reports it.
//
// A reader of the report file guarantees the following:
//
//   - A reader's position is the offset after the last line that it returned, together with the counters that later lines depend
//     on. A reader that resumes from a saved position neither loses nor repeats a data point.
//   - Reading the same bytes from the same position returns the same data points in the same order, however often the file was
//     read in between.
package protocol
