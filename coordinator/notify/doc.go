// Package notify tells people what happened to their sweeps: a sweep has ended or was paused, its first trial has failed, or
// another trial is the best.
//
// The coordinator's settings define channels. A channel is a URL that takes the message, or a shell command. A sweep file
// names channels (notify), and defines none. So nobody who submits a sweep runs a command in the coordinator's account.
//
// Nothing waits for a message: the coordinator goes on whatever a channel does. A message is tried a few times, and then
// dropped with a line in the log. News of sweeps that end while the coordinator is down are lost.
package notify
