package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/query"
	"swath/internal/plural"
	"swath/proto/wire"
	"swath/sweeps"
)

// selection is the sweeps that a command is asked to change.
type selection struct {
	names []string // or IDs, or patterns
	owner string   // empty for any
}

// runOnSelection adds --by to a command, and makes it call run with what that flag and the arguments select.
func runOnSelection(cmd *cobra.Command, run func(context.Context, *selection) error) {
	owner := cmd.Flags().String("by", "", "select only the sweeps of this `user`; all of them if no sweep is named")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if *owner != "" {
			return nil
		}
		if cmd.Flags().Changed("by") { // an unset shell variable must not select everybody's sweeps
			return fmt.Errorf("%w: --by needs the name of a user", sweeps.ErrInvalid)
		}
		return app.SweepArgs(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			args = []string{"*"}
		}
		return run(cmd.Context(), &selection{args, *owner})
	}
}

// selectSweeps returns the sweeps to change, each once. Those that only match a pattern are skipped unless appliesTo accepts them.
// All are resolved before any is changed, so that a mistake in one argument changes nothing.
func (a *commands) selectSweeps(ctx context.Context, cl *home.Client, s *selection, appliesTo func(*sweeps.Sweep) bool) (list, skipped []*sweeps.SweepStatus, err error) {
	for _, name := range s.names {
		found, err := a.sweepsOfOwner(ctx, cl, name, s.owner)
		if err != nil {
			return nil, nil, err
		}
		for _, st := range found {
			isSame := func(other *sweeps.SweepStatus) bool { return other.ID == st.ID }
			skipped = slices.DeleteFunc(skipped, isSame)
			switch {
			case slices.ContainsFunc(list, isSame): // an earlier argument has selected it
			case query.IsPattern(name) && !appliesTo(st.Sweep):
				skipped = append(skipped, st)
			default:
				list = append(list, st)
			}
		}
	}
	return list, skipped, nil
}

// sweepsOfOwner returns the sweeps of a name or pattern that belong to owner, if that is set, and that the caller's role may change.
// There is at least one.
func (a *commands) sweepsOfOwner(ctx context.Context, cl *home.Client, name, owner string) (found []*sweeps.SweepStatus, err error) {
	if query.IsPattern(name) {
		found, err = query.SweepsMatching(ctx, cl, name) // the whole status of each would take long
	} else {
		found, err = query.SweepsNamed(ctx, cl, []string{name})
	}
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(st *sweeps.SweepStatus) bool { return owner != "" && st.By != owner })
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: no sweep of %s matches %s\nhint: `swath ls` lists the sweeps and their users", sweeps.ErrNotFound, owner, name)
	}
	matches := len(found)
	found = slices.DeleteFunc(found, func(st *sweeps.SweepStatus) bool { return cl.Role() == sweeps.RoleResearcher && st.By != cl.User() })
	others := plural.Count(matches-len(found), "sweep")
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: %s matches %s of other users and none of yours; you joined as researcher, a role that changes only its own sweeps", sweeps.ErrForbidden, name, others)
	}
	if len(found) < matches {
		a.Note("note: skipping %s of other users, because a researcher changes only its own sweeps", others)
	}
	return found, nil
}

// forEachSweep calls change for each selected sweep. If any belongs to another user, it first asks once about all of them.
func (a *commands) forEachSweep(ctx context.Context, s *selection, appliesTo func(*sweeps.Sweep) bool, change func(sweep string) error) error {
	hasOnlyNames := s.owner == "" && !slices.ContainsFunc(s.names, query.IsPattern)
	if hasOnlyNames && len(s.names) == 1 {
		return change(s.names[0]) // the coordinator reports another owner
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	list, skipped, err := a.selectSweeps(ctx, cl, s, appliesTo)
	cl.Close()                                              // the changes may need the home's files
	if hasOnlyNames && errors.Is(err, sweeps.ErrNotFound) { // some may be in the home, and others at the coordinator of a login
		return changeEach(s.names, change)
	}
	if err != nil {
		return err
	}
	if !a.noteResumableByName(cl, skipped) && len(list) == 0 {
		a.Note("no matching sweep is left to %s", a.Command)
	}
	if err := a.confirmOtherOwners(cl, list); err != nil {
		return err
	}
	return changeEach(wire.ConvertAll(list, func(st *sweeps.SweepStatus) string { return string(st.ID) }), change)
}

// changeEach calls change for each name or ID, until one fails.
func changeEach(names []string, change func(sweep string) error) error {
	for _, name := range names {
		if err := change(name); err != nil {
			return err
		}
	}
	return nil
}

// confirmOtherOwners asks about all sweeps of a list if any of them belongs to another user.
func (a *commands) confirmOtherOwners(cl *home.Client, list []*sweeps.SweepStatus) error {
	hasOthers := slices.ContainsFunc(list, func(st *sweeps.SweepStatus) bool { return app.OtherOwnerSuffix(cl, st) != "" })
	if !hasOthers || cl.Role() == sweeps.RoleViewer { // the coordinator refuses a viewer
		return nil
	}
	var states []string
	for _, st := range list {
		states = append(states, fmt.Sprintf("%s, with %s", st.State, plural.Count(st.Counts.Running, "running trial")))
	}
	return a.ConfirmSweeps(list, "STATE", states, a.Command+" "+describeSweeps(cl, list)+"?", "nothing was changed")
}

// describeSweeps names the sweeps for a question. A table precedes the question, but the error in JSON has only this text.
func describeSweeps(cl *home.Client, list []*sweeps.SweepStatus) string {
	var names []string
	for _, st := range list {
		names = append(names, st.Name+app.OtherOwnerSuffix(cl, st))
	}
	return plural.List(names)
}

func anySweep(*sweeps.Sweep) bool { return true }
