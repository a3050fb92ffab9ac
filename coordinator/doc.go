// Package coordinator owns the state of the system: which sweeps exist, which trial runs where, and what the results
// are.
//
// Its core is a loop of one goroutine. The loop takes the waiting events and passes them to the pure state machine of
// package dispatch. Then, in this order, it
//
//  1. commits all records that changed, in one transaction (one fsync for the batch),
//  2. updates the fence, which refuses reports of superseded attempts,
//  3. sends the effects to the workers and the answers to the callers,
//  4. wakes the watchers.
//
// Persist, then speak: everything that was acknowledged survives a crash. A crash may lose events that were not
// acknowledged; workers and clients repeat them. When a commit fails, the state in memory is discarded and loaded
// again. Every worker is disconnected, so that it reports its whole state again.
//
// Metric points and output do not pass through the loop. They are checked against the fence, written to their stores in
// group commits of their own, and acknowledged once durable.
//
// Queries read the stores, never the loop's memory, so they show only what has been committed.
//
// Package coordinator knows neither gRPC nor bbolt. It defines the interfaces that it needs in stores.go;
// coordinator/api and coordinator/boltstore connect it to them.
package coordinator
