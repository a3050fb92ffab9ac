// Package wandb emulates a server for the W&B client: a script that calls wandb.init, reads wandb.config and
// calls wandb.log runs as a trial, without an account and without a network.
//
// # Vocabulary
//
//   - The client is the Python package wandb, unmodified, with the processes that it starts.
//   - The server is ours, and speaks as much of W&B's protocol as the client needs. It listens on
//     the loopback device alone and calls nobody. Each trial has a path of its own there,
//     which other accounts of the machine do not know.
//   - A run is what one wandb.init makes. A trial may have several, one after the other or at once.
//   - The history is what wandb.log was given, a line a step. The summary has the last values, and
//     those that a script sets itself.
//   - An artifact is a named set of files that a script logs, in versions.
//
// # Rules
//
//   - The client finds its parameters in a file ([Server.ClientConfigYAML]), and the server by its environment
//     ([Server.Environ]). If the user has set where the client reports, the server is not
//     used.
//   - Metrics become lines of the trial's report file, so the rest of the worker reads them like any
//     others. Nested metrics get the names that W&B shows: a.b.
//   - How a run ended ([RunEnd]) stays out of the report file, where it would override the script's own end and the worker's stops.
//   - Files that the script logs or saves stay with the trial's artifacts. The server gives them back to the
//     scripts of the same trial alone.
//   - The runs of a trial count as one if the script resumes them, as in W&B's own sweeps.
//   - A run that is offline or goes to the user's account is read from the client's run file ([RunReader]), which package loggers
//     finds and follows. Concurrent trials share directories, so each run has its attempt's mark in its configuration.
//   - The client repeats lines that were not acknowledged. The server recognises repeated lines by
//     their numbers.
//   - The server keeps its port in a file, and the next agent's server listens on it again. So
//     trials that outlive their agent can still report.
package wandb
