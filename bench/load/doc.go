// Package load puts load on a coordinator, over the protocol that workers and clients use, and
// measures how the coordinator performs. The `swath bench` commands use it.
//
// # Vocabulary
//
//   - A simulated worker ([Worker]) holds a session and runs nothing: an attempt ends a
//     given time after it began, immediately if that is zero.
//   - A refill is the time from the end of an attempt to the start of the next attempt in
//     the same slot; [Refills] collects them, from simulated workers and from real ones.
//
// # Rules
//
//   - The package uses nothing but the wire. The coordinator under load is another
//     process, so that its CPU time and its memory can be measured on their own.
//   - A measurement ends when the coordinator has acknowledged everything, and a
//     coordinator acknowledges only durable data.
//   - A coordinator bug (a trial that is missing, an acknowledgement that goes
//     back) is an error, not a bad figure.
package load
