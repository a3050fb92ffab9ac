// Package protocol is the trainer protocol, for both sides: what a trainer may rely on,
// what it may write, and how a worker reads it. This comment is the specification.
//
// The package is a leaf: it imports the standard library only, so a trainer written
// in Go can use it without the rest of swath. A trainer in another language does not
// need the package: the protocol is environment variables and a file.
//
// # Vocabulary
//
//   - A trainer is any program that trains one trial and exits.
//   - An attempt is one execution of it, in a directory of its own.
//   - A report file is where the trainer appends its measurements, one JSON object a
//     line. It is both the transport and the spool: the worker follows the file and
//     remembers the offset that the coordinator has acknowledged. So nothing is lost
//     when worker, coordinator or network die while the trainer goes on.
//   - A point is one (metric, step, value, time).
//
// # What a trainer is given
//
// The trainer gets the command line that the sweep file asks for, an empty standard
// input, and these variables:
//
//	SWATH_PARAMS          path of a JSON file: one object, the trial's parameters
//	SWATH_REPORT          path of the report file, to append to; may not exist yet
//	SWATH_CHECKPOINT_DIR  existing folder for checkpoints; empty, or with only the
//	                      checkpoint from which the attempt resumes
//	SWATH_ARTIFACT_DIR    existing folder for files worth keeping
//	SWATH_DATA            the folder of data sets; unset or empty where there is none
//	SWATH_SWEEP           the sweep's name or id
//	SWATH_TRIAL           the trial's id
//	SWATH_INDEX           the trial's index in its sweep, from 0
//	SWATH_ATTEMPT         the attempt's number, from 1
//	SWATH_SEED            the parameter "seed", where the trial has one
//	SWATH_CPUS            how many cores the trial may use (for thread counts); unset
//	                      where there is no limit
//	SWATH_ADJUSTED        1 in a sweep that changes parameters in the middle of a training
//	                      (method pbt): the checkpoint may come from other parameter values
//	SWATH_SLOT            the worker's slot that the attempt occupies while it runs, from 0
//	SWATH_PORT            a free TCP port; no other trial of the worker gets it at the same
//	                      time. MASTER_PORT has the same value unless it is set already
//
// The worker passes SWATH_KERNEL on to the trainer if it is set: it holds the built-in trainers
// to a set of numeric kernels. Other variables whose names begin with SWATH_ are not passed on.
// If SWATH_REPORT is unset, no worker started the program. It should print its metrics
// then.
//
// # What a trainer may write: the report file
//
// The file has lines of UTF-8 (or UTF-16). Each line is one JSON object and ends with a
// line feed. A line must be appended (O_APPEND, mode "a", >>), and should be written in
// one call. The file must not be rewritten. A line holds one or more of:
//
//	{"step": 3, "time": "2026-03-01T12:00:00.5Z", "metrics": {"loss": 0.31, "acc": 0.9}}
//	{"loss": 0.31, "acc": 0.9, "step": 3}
//	{"progress": 0.4}
//	{"end": {"class": "diverged", "message": "loss is NaN at step 7"}}
//	{"error": "the third shard is unreadable"}
//	{"checkpoint": "step-400.pt", "step": 400}
//
// The keys:
//
//   - metrics maps a metric's name to its value: a number, or a string that spells one.
//     Not-a-number and the infinities are written as Python's json.dumps writes them
//     (NaN, Infinity, -Infinity) or as strings ("NaN", "inf"). The value null is no
//     measurement. Any other value is skipped with a warning.
//   - result, if it is true beside metrics, says that these values are the result: the trial is
//     ranked by them, whatever it reported before. The curves keep the earlier values.
//   - A line without the keys metrics, end and error has the flat form: every top-level
//     number is a metric. The exceptions are the reserved keys step, epoch, time,
//     timestamp and progress, and keys that begin with an underscore. Values that are
//     not numbers are ignored. In a line with one of the three keys, unknown keys are
//     ignored.
//   - step is an integer. Without a step, an integral epoch takes its place, unless
//     epochs have fractions. Without either, the step is the metric's previous step plus
//     one, from 1.
//   - time (or timestamp) is RFC 3339 or seconds since 1970. Without a time, a point's
//     time is when the worker read it.
//   - progress is the fraction done, 0 to 1.
//   - end says how the trainer ends; the trainer writes it before it exits. Classes: "ok",
//     "diverged" (the loss became NaN or infinite; not tried again), "oom" (out of
//     host or device memory), "spec" (the parameters cannot work; not tried again),
//     "exit" (any other failure). The last end in the file counts.
//   - error is a message for people that explains a non-zero exit. The last error in the
//     file counts. A number is no message, but a metric. An end or error of null or false
//     is as if the line had none.
//   - checkpoint names a complete entry of SWATH_CHECKPOINT_DIR, from which another attempt
//     could resume. The entry is a file, a folder, or a link to a file or folder that is
//     in there, too. It must not change any more: write the next checkpoint under another name,
//     or beside it and rename it. See Checkpoints. (If the value is a number, it is a
//     metric with the name checkpoint.)
//   - printed, an object like metrics, is written by the worker only: see Checkpoints.
//   - logged, an object like metrics, is written by the worker only. It has values that the
//     program gave to a logger, such as TensorBoard's. They count for metrics that the program
//     neither reports nor prints.
//
// Any other line is skipped, counted and reported as a warning; so is a line longer than
// [MaxLine]. Only an end in the file can make an attempt fail. A last line without its
// line feed waits until it is complete or the process has exited.
//
// # Checkpoints
//
// The worker uploads the checkpoint that was named last to the coordinator: now and then
// while the trainer runs, and when the attempt ends, unless it ended well. The next attempt
// of the trial, on any worker, resumes from there:
//
//   - Its checkpoint folder holds that entry and nothing else.
//   - Its report file holds the earlier report, up to the line that names the checkpoint. So
//     the curves are whole, and the trainer should report only what comes after.
//   - Before that last line, the report file has the metrics that were printed until then, each
//     in a line of its own: {"printed": {"loss": 0.31}, "step": 3}.
//
// The worker tells by time which metrics were printed before the checkpoint. For output around
// the moment of the checkpoint it compares steps. So it helps if the printed steps and the
// checkpoint's step count the same thing.
//
// If a program writes into the folder and names nothing, the worker names the whole folder for it, as ".". Then the next
// attempt finds all entries.
//
// A trainer that finds nothing in the folder starts from the beginning. It may remove an entry
// after it has named a later one.
//
// # What a trainer may print
//
// A program that does not know swath prints its metrics. While it runs, the worker scans its
// standard output and standard error for the metrics that the sweep file names. It finds them
// in the forms in which trainers print them, above all name=value, or by the user's regular
// expression. Package scrape has the rules. A metric that occurs in the report file
// is not read from the output.
//
// # How a trainer ends
//
// A trainer ends by exiting. Its exit code means:
//
//	0      done ([ExitOK])
//	64     the parameters cannot work; no retry ([ExitSpec])
//	other  failed; retried where the sweep file allows it
//
// An end line overrides the code, with one exception: nothing turns a non-zero exit into
// success.
//
// To stop a trainer, the worker sends SIGTERM to its process group and, after a grace period
// (10 seconds by default), SIGKILL. Processes that the trainer leaves behind are ended too. On
// Linux this includes processes that left the group, in two cases: the trainer was stopped, or
// it ran for more than a moment and they still hold its output open.
//
// The trial of a stopped trainer goes on elsewhere, however the trainer exits. The exception is
// a trainer that was done: it exits with code 0 and an end line that says "ok".
//
// # Rules for readers
//
//   - A reader's position is the offset after the last line that it returned, with the
//     counters that later lines depend on. A reader that continues from a saved position
//     neither loses nor repeats a point.
//   - Reading the same bytes from the same position returns the same points in the same
//     order, however often the file was read in between.
package protocol
