// Package notify sends notifications about sweeps: when a sweep ends or is paused, when its first trial fails, and when it has a
// new best trial.
//
// The coordinator's config file defines the channels. A channel is a webhook URL or a shell command. A sweep file can only select
// channels by name (the key notify), so submitting a sweep cannot run a command in the coordinator's account.
//
// Delivery never blocks the coordinator. A failed notification is retried a few times, then logged and dropped. Notifications for
// sweeps that end while the coordinator is down are lost.
package notify
