// Package dispatch decides which trial runs where. It is a pure state machine:
//
//	(state, now, event) → (changes to persist, effects to send)
//
// It does no I/O, starts no goroutine and reads no clock; time arrives as an
// argument and randomness not at all. The coordinator feeds it events one at a time,
// persists the changes of a batch in one transaction, and only then sends the effects.
//
// # Events, changes, effects
//
// An [Event] is something that happened: a sweep was submitted, a worker connected
// or fell silent, an attempt started or ended, time passed. [State.Step] applies one
// event. The changed records are collected until [State.TakeChanges], and the
// messages to send until [State.TakeEffects]. If persisting fails, the state and its
// effects are discarded, and the state is loaded again from the store. So memory is
// never ahead of the disk for longer than one batch.
//
// # Vocabulary
//
//   - The cursor is the index of a sweep's next new trial. The head is that trial, once it has been computed.
//   - A request is what a trial asks of a worker: its resources and its requirements.
//   - A queued trial is on a worker, and waits there for a slot. To recall it is to ask the worker to give it back.
//   - A failure is charged if it uses one of the trial's retries.
//   - A checkpoint of attempt 0 is inherited from the trial that this one continues.
//
// # Blame
//
// A broken machine fails trial after trial, but so does a healthy one that gets invalid configurations, and error messages cannot tell the two
// apart. So the dispatcher blames a machine for crashes only with a proof (experiment.go).
//
// A place is a worker or a GPU. After a streak of failures, a sweep suspends the place and runs the failed trials elsewhere; that is an
// experiment. A trial that then finishes is a proof. After two proofs, or one for a missing library, the sweep excludes the worker, or takes the
// GPU out of service. A worker on which trials cannot even start is excluded without an experiment (startfailures.go). A suspended or excluded
// worker is on probation: now and then it gets one trial. A cordoned worker gets no trials of any sweep; the manual calls it drained.
//
// # What is in memory
//
// Memory holds the sweeps that have not ended, their running trials, and their
// pending trials that have a record. Ended trials are only in the store. Trials that
// never started are computed from (spec, index) when their turn comes.
//
// # Scheduling
//
// Workers are never scanned one by one, because there may be thousands. Most sweeps share one request (resources and requires).
// For each request, an index holds the set of workers that can satisfy it, so handling the end of a trial takes microseconds
// (workerindex.go).
//
// Priorities apply in three places. The dispatcher serves the highest priority first. A worker starts its queued trial with the
// highest priority first. And the dispatcher reserves workers for trials that cannot be queued, because they need a GPU or more
// CPUs than the end of a running trial frees (reservations.go).
//
// Fair-share scheduling gives each free slot to the user who occupies the fewest (fairshare.go). A worker starts queued trials without
// asking, so while users compete, workers queue no trials unless all trials are very short. A trial that waits for its data lends
// its slot to other trials (lentslots.go).
//
// GPUs are assigned here, device by device, and [Start] lists them. A trial that needs a GPU is therefore not prefetched, and a
// fractional share never spans devices. Assignments are kept only in memory: a worker reports them when it connects. It also
// reports which devices other users have left free ([GPUOffer]), and returns a trial whose device was taken after the assignment.
//
// If the requests of a sweep's trials differ, they start in order (requests.go), and those that fit no worker are set aside (deferredtrials.go).
// Before a sweep is paused for repeated failures (repeatedfailures.go) or ends, it retries crashed trials, because their cause may have passed
// (outage.go, secondchance.go). Package spec describes what happens to a search without an objective (missingobjective.go, openobjective.go).
//
// A multi-node trial has one attempt, which is assigned to all of its workers in one commit (multinode.go). Start gives each
// worker its rank and the rendezvous address. The worker of rank 0 reports the trial; the others report only their output and
// their end. The end on each machine is recorded. If it is the end of rank 0 or a failure, the other machines are told to stop.
// The attempt has ended when it has ended on all machines, and only then can the trial be retried.
//
// A worker that is silent for longer than its lease loses its attempts. The lease pauses while the coordinator is stalled, or has stopped
// reading because its disk is slow. If all workers fell silent together, they get their attempts back, with a fresh lease, when the first of
// them returns (offline.go).
//
// # Invariants
//
// [State.Check] verifies them; the simulation calls it after every step.
//
//	I1  A trial has at most one live attempt, and it is on exactly one worker, or on as many
//	    as the trial asks for.
//	I2  A worker runs no more trials than it has slots. It queues no more than it said
//	    it takes, not counting recalled ones, in the order of their priorities. The
//	    requests of the running trials fit into the worker's resources, unless it
//	    came back with fewer.
//	I3  The attempt number of a trial only grows; a report with another number, or
//	    from another worker, changes nothing.
//	I4  A trial in memory is pending or running. A running trial has an attempt ≥ 1 and
//	    a worker. No worker holds a pending trial.
//	I5  A sweep's counts equal what its trials say, and the cursor hands out no trial
//	    over the run cap.
//	I6  No trial has more charged failures than retries + 1.
//	I7  A sweep that has ended has no running trial, no pending trial, and no trial
//	    left to hand out.
//	I8  States move only along the tables of package sweeps.
//	I9  A trial that needs a worker to itself shares it with no other trial.
//	I10 Derived data, such as the index of the workers, agrees with the workers.
//	I11 A trial has as many GPUs as it asked for, unless it started before GPUs were
//	    counted. The shares of a GPU add up to no more than 1 and its memory.
//	I12 A trial's checkpoints are of no later attempt than its own, and no more than the
//	    sweep keeps, apart from those to fall back to. The sweep's best checkpoints are in order,
//	    at most one of each trial.
//	I13 A trial that continues from another one has a record only if the other one has
//	    ended, or is being rerun.
//	I14 A queued trial is recalled if its worker is cordoned or refuses trials, or if its
//	    sweep is paused, or suspends or excludes the worker.
//	I15 No trial is handed out while its sweep has as many on workers as it may have.
//	I16 No trial waits, or begins, after its sweep has found enough.
//	I17 An attempt on several machines is on all of them, each on another worker, until it has
//	    ended on the last. The programs of two attempts never meet on one port.
//	I18 A trial counts as the retry of a crash only until it has ended.
//	I19 A sweep past its soft time limit has no new trial to start.
//
// # Special cases of failures
//
// The manual's page on fault tolerance has the main rules. These are their exceptions:
//
//   - SIGINT, SIGTERM and KeyboardInterrupt get no second chance, because someone has probably ended the trial on purpose. SIGKILL is a crash,
//     because it may come from a daemon that frees memory. The sweeps of swath.optimize neither wait nor give second chances.
//   - Errors that differ only in numbers count as the same, except in a grid, for divergence, and in sweeps that never wait. All transient errors
//     count as one. A missing file or a denied permission is a system error, but not a transient one.
//   - A sweep that is about to end also waits, after 10 crashes in a row before any metric, or 3 transient ones. The delay between its tries doubles
//     from a second to five minutes. A wait lasts at least a minute after transient errors, and another minute after a restart of the coordinator.
//     Before a pause, at least three tries are new trials, in case the failed configurations are the cause.
//   - A pause for the first failures or for a missing objective ends if a trial that is still running finishes. If those trials all failed on one
//     worker before any metric, it also ends, once, when another worker is free. Hyperband and PBT never pause for a missing objective.
//   - A grid postpones the pause while fewer than 100 trials have failed, all before any metric, and with only one or two values of a parameter.
//   - A trial keeps its first error if an automatic retry fails with another one before its first metric, although the crashed attempt had a metric.
//     The same holds if a probe is cancelled, or if a second chance after an error that is not transient resumes and reports nothing new, or fails
//     later.
//   - The files of a crashed attempt stay under replaced/ among the artifacts until the retry has a result. The model stays if the retry saved none.
//   - A trial that fails on a shared GPU before its first metric gets one free retry on a whole GPU.
//   - A failure on one machine of a multi-node trial is charged once, and only if the script failed.
//
// Experiments have these exceptions:
//
//   - A worker is suspended only if another one is free or runs the same sweep, or after ten unexplained failures in a sweep with finished trials.
//   - After timeouts and out-of-memory errors, only one trial is retried, and the worker is never drained, because it may just be smaller. A trial
//     that timed out starts over, so that it gets no more time than the others.
//   - Divergence, exit code 64 and multi-node trials start no experiment, and a lack of memory does not count against a GPU. If the failed trial had
//     several GPUs, its sweep avoids all of them. For a failed self-check, one failure and one proof are enough.
//   - The delay between the tries of a worker on probation doubles from one minute to ten if it is suspended, and to an hour if it is excluded. A
//     reconnection or an edit of the sweep ends the delay.
//
// # Special cases of sharing
//
//   - With `gpus: auto`, a step quadruples the number of trials if they have barely slowed down. The rate is how often a running trial reports the
//     objective, or else the trials' durations. A lower number stops no trial. A GPU is not refilled while another sweep waits, so sweeps take turns.
//     NVIDIA's MPS is not used, because stopping one trial could then harm the others.
//   - A machine runs one trial of a sweep at a time once several trials, and over a quarter of the finished ones, have run again for a port. A line
//     about a port or memory that a trial also logs alone is ignored.
//   - Trials with `gpus: 0` do not count toward a fair share when the next trial may use a GPU. Among sweeps of equal priority, only one worker is
//     reserved at a time.
package dispatch
