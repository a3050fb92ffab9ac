// Package exec runs one attempt of a trial as one process group, and reads what it
// leaves: points, logs and the way it ended. It is the worker's half of the trainer
// protocol, which package trainer/protocol specifies.
//
// # Vocabulary
//
//   - The attempt directory holds everything of one attempt: the parameters (params.json),
//     the report file (report.jsonl), standard output and error (stdout, stderr), the
//     checkpoint and artifacts directories unless they are elsewhere, process.json while the
//     trainer runs, suspensions.json after a suspension, and ended.json if the end had to be saved.
//   - The leader is the process that was started; its group is all its descendants that
//     did not leave the group on purpose.
//
// # Rules
//
//   - Output goes from the trainer straight into files, never through a pipe of the
//     worker: a trainer survives its worker, and a slow worker slows no trainer.
//   - Everything that ends an attempt early (cancel, time limit, shutdown) is a stop:
//     SIGTERM to the group, SIGKILL after the grace. The first stop decides the class.
//   - A suspension counts toward no time limit and no duration; see [AwakeClock] and suspension.go.
//   - An attempt ends with its leader. Processes that are left in the group are ended
//     before the attempt counts as done. After a stop they have the rest of the grace: a
//     shell dies at once, but the trainer in it may still be writing its checkpoint.
//     For processes that left the group, see stray_linux.go.
//   - How an attempt ended is decided in one pure function; see classify.go. A failed W&B run
//     may turn a success into a failure afterwards; see failedrun.go.
//   - An attempt is prepared and started in two steps, so that another process can start
//     it; see [Command].
//   - An interruption does not change what is recorded. In particular, a metric that the script reports once stays one value
//     after the trial resumes; see singlevalues.go.
package exec
