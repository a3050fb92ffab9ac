package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// sweepArgs returns the start of a command's arguments that names sweeps or trials. The placeholders in the command's help say which those are.
func sweepArgs(cmd *cobra.Command, args []string) []string {
	if len(args) == 0 || !takesSweepOrTrial(cmd) {
		return nil
	}
	takesList := strings.Contains(cmd.Use, "...") || cmd.Flags().Changed("by") // edit then takes several sweeps, and no file
	for i, arg := range args[1:] {
		isTag := cmd.Name() == "tag" && !strings.Contains(arg, "/")
		if isTag || !takesList {
			return args[:i+1]
		}
	}
	return args
}

// sweepFlags returns the given flags that name sweeps or trials.
func sweepFlags(cmd *cobra.Command) (flags []*pflag.Flag) {
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(flag)
		if strings.EqualFold(placeholder, "trial") || placeholder == "sweeps" {
			flags = append(flags, flag)
		}
	})
	return flags
}

// changesSweeps reports whether a command changes the sweeps in its arguments. Each such command has --yes, for another user's sweep.
func changesSweeps(cmd *cobra.Command) bool {
	isDryRun, _ := cmd.Flags().GetBool("dry-run") // false if the command has no such flag
	return cmd.Flags().Lookup("yes") != nil && !isDryRun
}

// nameChecker returns the function that checks whether the names in a command line may mean other sweeps than the user expects. It runs when the
// command connects, because only then is it known which coordinator has them. It is nil if the command names no sweep.
func (a *invocation) nameChecker(cmd *cobra.Command, args []string) func(context.Context, *home.Client) error {
	subjects := sweepArgs(cmd, args)
	named := slices.Clone(subjects)
	for _, flag := range sweepFlags(cmd) {
		named = append(named, app.SplitList(flag.Value.String())...)
	}
	if len(named) == 0 {
		return nil
	}
	for i := range named {
		named[i], _, _ = strings.Cut(named[i], "/")
	}
	var hasPassed atomic.Bool
	return func(ctx context.Context, cl *home.Client) error {
		if hasPassed.Load() {
			return nil
		}
		all, err := cl.Sweeps(ctx)
		if errors.Is(err, sweeps.ErrUnavailable) { // the command's own request reports other errors
			return err
		}
		for i, name := range named {
			if slices.Contains(named[:i], name) {
				continue
			}
			isSubject := i < len(subjects)
			theirs, own := sweepfile.FindRenamed(ctx, cl, all, name)
			switch {
			case own != nil && isSubject && changesSweeps(cmd):
				return fmt.Errorf("%w: %s belongs to %s, and your sweep of that name is %s, so nothing was changed\nhint: replace the name with an ID: %s for yours, or %s for that of %[3]s",
					sweeps.ErrConflict, name, theirs.By, own.Name, own.ID, theirs.ID)
			case own != nil: // a.Note would also add it to rows of JSON
				console.PrintWrapped(a.Stderr, "note: %s belongs to %s; for your own sweep, use the name %s", name, theirs.By, own.Name)
			default:
				a.noteLikelierSweep(ctx, cl, all, name, named, isSubject && i == 0)
			}
		}
		hasPassed.Store(true)
		return nil
	}
}

// noteLikelierSweep says if a name belongs to another project, or if the command's main sweep has a successor. It is silent about a sweep that
// is among the command's names too.
func (a *invocation) noteLikelierSweep(ctx context.Context, cl *home.Client, all []*sweeps.SweepStatus, name string, names []string, isMain bool) {
	at := slices.IndexFunc(all, func(sw *sweeps.SweepStatus) bool { return sw.Name == name })
	if at < 0 {
		return
	}
	isOmitted := func(sw *sweeps.SweepStatus) bool { return sw != nil && !query.MatchesName(names, sw) }
	if own := namesakeInThisProject(cl, all[at], all); isOmitted(own) && !slices.Contains(a.selectedByFile, name) {
		a.Note("note: %s was run in %s; for the sweep of this project, use the name %s", name, all[at].WorkDir, own.Name)
	} else if isMain {
		if next := successorOf(ctx, cl, all[at], all); isOmitted(next) {
			a.Note("note: %s has been followed by a newer sweep, %s", name, next.Name)
		}
	}
}
