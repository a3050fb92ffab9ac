// Package worker is the agent on a machine: it holds a session with the coordinator, and
// runs the attempts that the coordinator sends, each as a process of its own (package
// exec). It reports their metrics, their output and how they end.
//
// # Vocabulary
//
//   - The agent holds an attempt from the moment that Start arrives until Forget does:
//     waiting for a slot first, then running, then ended and waiting for its end to be
//     acknowledged.
//   - A task ([sweeps.Task]) is what the agent knows of a sweep. The coordinator makes it from the
//     sweep file, which the agent never reads.
//   - The keeper (package keeper) is the process that starts trainers in the agent's place,
//     so that trainers outlive the agent. An agent adopts the trainers that run in an
//     earlier agent's keeper.
//   - A session is one connection to the coordinator; the agent has at most one at a
//     time, and opens a new one whenever the last one broke.
//   - A reporter reports one attempt to the coordinator during one session.
//   - The home is the directory that an agent owns while it runs; its identity and its
//     attempts are kept there.
//
// # The home
//
//	<home>/worker/<n>/lock                     held while an agent runs
//	                  id                       the worker's identity, drawn once
//	                  machine                  whose agents use the directory; see home.go
//	                  wandb                    the address at which W&B's clients report
//	                  keeper.sock, keeper.log  and process.json: the keeper's
//	                  attempts/<sweep>-<index>-<attempt>/
//	                      attempt.json         the attempt and its task; written if the attempt lasts
//	                      ended.json           how it ended; written if the coordinator is away
//	                      batches.jsonl        in which order points were read; see pointreader.go
//	                      checkpoint.json      the checkpoint announced last; see package upload
//	                      restored.json        the checkpoint that it resumed from; see package upload
//	                      logs.json            the files in the checkpoint directory that are logs; see package upload
//	                      loggers.json         how far the files of loggers were read; see package loggers
//	                      data                 which copies of data it uses; see data.go
//	                      STREAM.values        the parsed values of a long stream, and
//	                      STREAM.sample        a sample of its omitted lines; see logs.go
//	                      …                    what package exec keeps: report, output, process
//	                  checkpoints/                         packed copies of running attempts' checkpoints
//	                  unsent/<sweep>-<index>-<attempt>/    checkpoints that the coordinator does not have; see package upload
//	                  cached/<sweep>-<index>-<attempt>/    checkpoints that were uploaded lately
//	<home>/worker/trials/<sweep>-<index>/      the checkpoint directory of the trial's current attempt; see trialdir.go
//	<home>/worker/views/<sweep>-<index>/       its view of the project, if the sweep has outputs; see view.go
//	<home>/code/                               copies of programs' directories and of data; see cache.go and data.go
//	<home>/artifacts/<sweep name>/<index>/     what trials left in their artifact directory
//
// A copy of a home does not work as a second worker with the same identity. Agents report the
// directory that holds their identity, and the coordinator refuses a second directory while the lease
// of the first lasts.
//
// An agent takes the first n whose lock is free. So several agents share a machine and a home,
// and an agent that is started again gets its identity and its attempts back.
//
// # Rules
//
//   - Points and output are read from the files that the trainer writes. Memory holds a
//     bounded window of them, however long the coordinator is away.
//   - The files in the home are for the next agent, not for the next boot: when the machine
//     dies, its trainers die, and their attempts are lost in any case. So records are not
//     fsynced. An end that waits for the coordinator is fsynced, as it may be the end of
//     days of training.
//   - Short trials leave no record on disk, and cost little more than their process. The record
//     of an attempt is written when the attempt has run for a moment. Its end is written if the
//     coordinator has not acknowledged it within a moment. If the agent dies before that, the
//     keeper writes both.
//   - A session starts from the last acknowledged position, not from the last one that was
//     sent. So a broken session leaves no state behind: its reporters end with it, and the
//     next session's reporters read again from the acknowledged position. The same bytes
//     yield the same points under the same sequence numbers, so the coordinator recognises
//     repetitions.
//   - Silence is not death: without a coordinator the trainers keep running, and the agent tries to
//     connect for as long as it lives.
//   - An attempt's directory is removed when Forget arrives, and not before. The files in its
//     artifact directory are moved to the home's artifacts first. There a later attempt of the
//     trial replaces the files of an earlier one. The coordinator gets copies while the trial
//     runs, and has all of them before the end is reported; see package upload.
//   - A checkpoint directory that the coordinator has not acknowledged stays on the worker; see package upload. Every directory that
//     a script could write to is removed with fileio.RemoveTree, which never enters a mount.
//   - Before the machine is taken away, the agent asks for no attempt that would take too long; see
//     allocation.go.
//   - The agent refuses an attempt only if others began to use its GPU while Start was on its
//     way. Every other attempt is accepted, and waits for a slot; see package slots. The
//     coordinator says which GPUs an attempt gets. An attempt that cannot be started is
//     reported as ended, with the reason.
//   - A slot is free as soon as its process has ended, before the end is reported. While short
//     trials follow each other, their ends are reported together. An attempt with a view first moves its new files to the project.
//   - Waiting attempts are given back when the coordinator recalls them, and die with the agent.
//     The next agent does not list them; the coordinator never heard that they started, and
//     sends them again if they are still wanted.
//   - An agent that was killed left its trainers with the keeper. The next agent adopts them, or
//     learns how they ended. Where there is no keeper, or it was killed too, the next agent ends
//     the trainers, and reports their attempts as lost, with all that they measured. It ends only
//     processes that /proc proves to be the recorded ones; see recovery.go. The trainers of a scheduler's job end with their agent; see job.go.
//   - The checkpoint that a trainer announced last is uploaded to the coordinator now and then,
//     and before an end is reported that another attempt may resume from; see package upload.
//   - What a trainer prints is bounded, on disk and at the coordinator; see logs.go.
//   - A session begins with the worker's whole state, and then has only changes; see proto/swath/v1/worker.proto.
//   - If a cluster job ends while the coordinator is away, its agent leaves the results in the shared home (handover.go). An ordinary agent with
//     the job's identity reports them later (handovercollect.go), so results reach the coordinator in only one way.
//   - One function builds a trial's environment: attempt.environment in environ.go. The sweep's default for COLUMNS is sent under another
//     name, so that the worker's own value wins. The variables of a login shell or a setup stay on the worker, and a trial's record has only
//     search paths and devices (recordedenv.go).
//   - If a sweep has no snapshot of its code, a worker without the same files returns the trial, and gets no more of that sweep. Each worker
//     adapts the paths in a saved Python function to its own machine (functioncopy.go).
//
// # Limits of measurements
//
//   - A trial's duration leaves out waiting, setup, work after the checkpoint that it resumed from, and attempts that started over. If the script
//     resumes from a directory of its own, only a listed curve shows that; without one, the duration is an estimate from all attempts.
//   - A paused container or virtual machine counts as suspended only after ten seconds, because a busy machine looks the same. The keeper does the
//     measuring, so the time counts if only the script is stopped. An attempt that is lost with its worker cannot report its suspensions.
//   - The total memory is sampled up to ten times a second, and the kernel adds the peak of the largest process. A peak below about 50 MB is missed
//     if it follows the last sample. The loaded parts of a mapped file count like other memory.
//   - If the driver never lists a trial's processes, as in many containers, its GPU memory is what the device has gained since its start. That is
//     unknown on a shared GPU, and inexact if another program allocates memory meanwhile.
//
// # Limits of change tracking
//
//   - An edit that is undone before the trial ends goes unnoticed.
//   - Python's record of opened files needs Python 3.8, and does not work with `python -I`. A Python function records up to 200 files. Inputs are
//     compared except for files that trials write or only copy, hidden files, credentials, documents, and paths with "cache".
//   - A local trial gets the submitted text of an edited file only through Python's open, or if the command names it as a shell script that does not
//     use $0. Files that the trials rewrite are left alone. After such an edit, trials do not preload imports, have no git commit, and stay on this
//     machine. They take the edit if all of them have failed so far.
//   - A trial that runs during an edit may load the file late. Unless its record rules that out, it is marked as edited, and is not reused.
//   - In data, a file that appears while trials run counts as a cache. A change of a hidden file, a README, a license, a cache or a growing log
//     causes a warning, but keeps the winner. The sample of the files that are not small has up to 128 MiB.
//   - Packages are not compared if they are editable installations or tools such as pip, or if the command selects its own interpreter, as `uv run`
//     does. Build labels such as +cu121 are ignored.
//   - `gpus: auto` sees only those files outside the project that Python reads, which excludes safetensors. Without Python's record, it sees only the
//     project.
//
// # Shared or copied data
//
// Rented machines often have cloned disks, so a worker's directory can look like the user's without being shared. The data therefore counts as shared
// only if it matched the submitted files at the first check, or if the coordinator confirms that its own files have changed too. Otherwise, the
// worker verifies its files or downloads them. Sweeps and code versions get separate copies through hard links; without those, they share one
// read-only directory. A link that points outside the data is replaced by its target.
//
// # Views
//
// An output outside the working directory, such as ../results, is stored as _up/results. PWD and PYTHONPATH follow the view, while UV_PROJECT keeps
// `uv run` in the project. A directory with over 20,000 files that also holds outputs or the script has links to its subdirectories, so a recursive
// search misses files there. A resumed trial needs the path at which it saved, so `extend --resume` on a sweep without `resume` continues the trials
// of a slot one after the other.
package worker
