// Package app has what all commands share during one invocation: the configuration, the standard streams, messages and prompts,
// tables, argument checks and exit codes. Results go to standard output; progress, warnings and errors go to standard error.
package app
