package sshhosts

import (
	"slices"

	"github.com/spf13/pflag"
)

// This file reports the flags that swath up accepts, but does not apply. They are not errors, because scripts may pass them.

// statusFlags are the flags that apply with --status. The port and the user are part of a host's name.
var statusFlags = []string{"status", "json", "port", "login", "home", "coordinator", "config", "proxy", "verbose"}

// reportUnusedFlags names the flags that --status ignores, or else the global flags that are not passed on.
func (a *commands) reportUnusedFlags(line *pflag.FlagSet, status bool) {
	line.Visit(func(flag *pflag.Flag) {
		switch {
		case status && !slices.Contains(statusFlags, flag.Name):
			a.Warn("--%s has no effect with --status", flag.Name)
		case !status && (flag.Name == "config" || flag.Name == "proxy"):
			a.Note("note: --%s applies only to this command, and is not passed to the coordinator or the workers", flag.Name)
		}
	})
}

// warnOfUnusedWorkerFlags names the worker flags of a command without hosts, except those that the coordinator gets.
func (a *commands) warnOfUnusedWorkerFlags(opt upOptions) {
	var unused []string
	for pair := range slices.Chunk(opt.workerFlags, 2) {
		if name := pair[0][len("--"):]; opt.coordinatorFlags[name] == nil {
			unused = append(unused, pair...)
		}
	}
	if len(unused) > 0 {
		a.Warn("%s has no effect without a HOST\nhint: name the hosts whose workers should change; for Slurm jobs, add --launch slurm", quoteArgs(unused))
	}
}
