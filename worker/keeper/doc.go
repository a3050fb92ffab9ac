// Package keeper lets trainers outlive the worker's agent. Each worker has one keeper, a
// small process that starts trainers for the agent. As their parent, the keeper learns how
// they end. An agent that is killed or upgraded loses nothing: the next agent on the same
// home connects to the keeper, and learns which attempts run and which have ended
// meanwhile.
//
// # Vocabulary
//
//   - The place is the agent's own directory in its home; the keeper's socket is there.
//   - The keeper keeps an attempt from the request to start it until the request to forget
//     it, or until the keeper ends.
//   - A record is what an agent saves about an attempt for its successor. The keeper does
//     not interpret it.
//
// # Rules
//
//   - The keeper is the same program as the agent, run again with [EnvPlace] set. This
//     package checks the variable when it is initialised. So every program that links the
//     package can be its own keeper, tests included, and needs no subcommand for it. With a subcommand,
//     a program that did not know it would run in full instead, once for each trial.
//   - Package exec does the work, in the keeper instead of the agent. So time limits, the
//     grace, the end of leftover processes and the class of the outcome do not depend on an
//     agent.
//   - The keeper has a session of its own (setsid), so signals of a terminal do not reach
//     it. SIGTERM and similar signals are left to a connected agent, which ends the
//     trainers and then tells the keeper to end. Without an agent the keeper ends the
//     trainers, as preempted, and then itself, unless an agent connects meanwhile.
//   - The keeper serves one agent at a time: it reads a connection to its end before it
//     answers the next agent. So when an agent gets the list of attempts, each request of
//     the agent before it has been carried out, or never will be.
//   - When an agent dies, the keeper writes the records of its attempts, unless they exist
//     already, and from then on also how attempts end ([exec.SaveEnd]). A living agent
//     writes both itself, but with a delay, as most short attempts never need it. An end is
//     lost only if both processes die within that delay, and then the attempt counts as
//     lost.
//   - A keeper ends when it is told to and nothing runs. It also ends when nothing runs and
//     no agent came for [IdleTimeout]. When no agent came for [AbandonTimeout], it ends its trainers,
//     too: their trials were given to other workers long ago.
//   - The keeper of a scheduler's job is bound to its agent: when the agent dies, the keeper kills the
//     trainers, saves their ends, and exits.
//   - A keeper that dies leaves orphans. The agent ends them and reports them as lost.
package keeper
