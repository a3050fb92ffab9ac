package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A flag means the same in every command that has it, so its name decides where the help lists it.
var (
	// commonFlags are listed first, in this order.
	commonFlags = []string{
		"maximize", "minimize", "set", "name", "run-cap", "best", "seeds", "failed", "join", "on", "launch", "listen", "image", "max", "slots", "gpus",
		"where", "sort", "limit", "columns", "group-by", "agg", "metric", "x", "y", "out", "format", "json",
	}
	// flagTopics are the groups for the flags that few users need.
	flagTopics = []struct {
		title string
		flags []string
	}{
		{"Resource flags", []string{"cpus", "memory", "label", "quota", "shared-priorities", "grace", "time-left", "idle-exit", "on-idle-exit"}},
		{"Storage flags", []string{
			"remote-home", "workdir", "checkpoint-every", "checkpoint-quota", "artifact-quota", "log-quota", "data-quota", "disk-reserve", "disk-wait",
			"shared-checkpoints", "backup-to", "backup-every", "restore",
		}},
		{"Network flags", []string{"advertise", "http", "http-url", "insecure", "hide-tokens", "address", "lease", "channel", "port", "identity", "ssh-option", "forward"}},
	}
)

// maxUngrouped is the number of flags that are readable as one list.
const maxUngrouped = 12

// flagGroup is a section of a command's help.
type flagGroup struct {
	title string
	flags *pflag.FlagSet
}

// flagGroups returns the visible flags of a command, without --help and inherited flags. No group is empty.
func flagGroups(cmd *cobra.Command) (groups []flagGroup) {
	var rest []*pflag.Flag
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			rest = append(rest, f)
		}
	})

	// Each flag is listed once, so taking it removes it from rest.
	take := func(names []string) (taken []*pflag.Flag) {
		for _, name := range names {
			if i := slices.IndexFunc(rest, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
				taken = append(taken, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
		return taken
	}
	newGroup := func(title string, flags []*pflag.Flag) flagGroup {
		set := pflag.NewFlagSet(title, pflag.ContinueOnError)
		set.SortFlags = false
		for _, f := range flags {
			set.AddFlag(f)
		}
		return flagGroup{title, set}
	}

	if len(rest) > maxUngrouped {
		for _, t := range flagTopics {
			groups = append(groups, newGroup(t.title, take(t.flags)))
		}
	}
	var workerFlags []*pflag.Flag
	if takesSweepOrTrial(cmd) { // its own flags matter more than where it runs trials
		workerFlags = take([]string{"slots", "gpus", "listen", "data"})
	}
	common := take(commonFlags)
	groups = slices.Insert(groups, 0, newGroup("Flags", slices.Concat(common, rest, workerFlags)))
	return slices.DeleteFunc(groups, func(g flagGroup) bool { return !g.flags.HasFlags() })
}
