package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// user is who makes a call. The zero value is the coordinator itself, which may change every sweep, but shows no secrets.
type user struct {
	name           string
	role           sweeps.Role
	wantsToConfirm bool // before another user's sweep is changed
	isAutomatic    bool
	isSharing      bool // the answer is shown to others, as in a report
}

type userKey struct{}

func userOf(ctx context.Context) user {
	u, _ := ctx.Value(userKey{}).(user)
	return u
}

// WithUser returns a context for calls by a user. The audit log records their actions under this name. The role decides which
// sweeps they may change, and whose secrets they see.
func WithUser(ctx context.Context, name string, role sweeps.Role) context.Context {
	return context.WithValue(ctx, userKey{}, user{name: name, role: role})
}

// swathItself makes the changes that no user has asked for. Its name is for the audit log.
var swathItself = user{name: "swath", role: sweeps.RoleOwner, isAutomatic: true}

func asSwath(ctx context.Context) context.Context {
	return context.WithValue(ctx, userKey{}, swathItself)
}

// WithConfirmation returns a context for the same user, whose changes of another user's sweep give ErrNotOwner, and change nothing.
func WithConfirmation(ctx context.Context) context.Context {
	u := userOf(ctx)
	u.wantsToConfirm = true
	return context.WithValue(ctx, userKey{}, u)
}

// checkChange is the only rule about who may change a sweep. A researcher gets ErrForbidden, which no confirmation overrides.
func (u user) checkChange(sweep, owner string) error {
	switch {
	case owner == u.name:
		return nil
	case u.role == sweeps.RoleResearcher:
		return fmt.Errorf("%w: sweep %s belongs to %s, and %s joined as researcher, a role that changes only its own sweeps\nhint: ask its owner or an admin",
			sweeps.ErrForbidden, sweep, cmp.Or(owner, "nobody"), u.name)
	case u.wantsToConfirm && owner != "":
		return fmt.Errorf("%w: sweep %s belongs to %s", sweeps.ErrNotOwner, sweep, owner)
	}
	return nil
}

// checkOwner applies the rule in the loop, to a request with this audit log entry. The sweep may have changed hands since the command began.
func (r request) checkOwner(known sweepIndex, entry *sweeps.AuditEntry) error {
	if entry == nil {
		return nil
	}
	sw, exists := known[entry.Sweep]
	if !exists {
		return nil
	}
	relabel, _ := r.event.(dispatch.Relabel)
	changesOwner := relabel.By != "" && relabel.By != sw.owner
	if changesOwner && r.user.role == sweeps.RoleResearcher {
		return fmt.Errorf("%w: a researcher cannot change the owner of sweep %s\nhint: ask an admin", sweeps.ErrForbidden, sw.name)
	}
	return r.user.checkChange(sw.name, sw.owner)
}

// findSweepToChange begins every command that changes a sweep, so that a refused one touches no file or cache. It also returns the sweep
// with a refusal.
func (c *Coordinator) findSweepToChange(ctx context.Context, nameOrID string) (*sweeps.Sweep, error) {
	sw, err := c.findSweep(nameOrID)
	if err != nil {
		return nil, err
	}
	return sw, userOf(ctx).checkChange(sw.Name, sw.By)
}

// CheckSweepID returns an error if a submission or an upload has the ID of a sweep that the user's role may not change.
func (c *Coordinator) CheckSweepID(ctx context.Context, id sweeps.SweepID) error {
	if sw, err := c.findSweepToChange(ctx, string(id)); sw != nil && !errors.Is(err, sweeps.ErrNotOwner) {
		return err
	}
	return nil
}
