// Package launch starts swath where it does not run yet: in the background of this machine, on other
// machines through the user's own ssh, and on clusters through a [Queue]. It knows
// processes and files, and nothing of trials.
//
// # Jobs and broken nodes
//
// A job avoids a node if all the sweeps that wait for it have excluded the node's worker, unless Slurm would then refuse the job, as with --nodelist.
// If trials could not start there, one job tests the node, at intervals that double from a minute to an hour. The only pending job is never replaced
// for this test, because it would lose its place in the queue. The pause after five failed or excluded jobs ends early with the next sweep or `swath
// up`.
//
// Checkpoints that a killed job has not uploaded stay in the node's temporary directory, and the next job there uploads them.
package launch
