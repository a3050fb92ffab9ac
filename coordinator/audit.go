package coordinator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/coordinator/dispatch"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A user's action and its audit log entry are written in the same commit.

type userKey struct{}

// As returns a context for calls by a user. The audit log records their actions under this name.
func As(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, userKey{}, name)
}

func userOf(ctx context.Context) string {
	name, _ := ctx.Value(userKey{}).(string)
	return name
}

type onlyOwnKey struct{}

// OnlyOwn returns a context for calls that change only the user's own sweeps. For the sweep of another user they return
// ErrNotOwner, and change nothing.
func OnlyOwn(ctx context.Context) context.Context { return context.WithValue(ctx, onlyOwnKey{}, true) }

// withUserFrom returns the request with the user of the context.
func (r request) withUserFrom(ctx context.Context) request {
	r.user, r.onlyOwn = userOf(ctx), ctx.Value(onlyOwnKey{}) != nil
	r.reply = make(chan error, 1)
	return r
}

// checkOwner returns an error if the request is restricted to its user's sweeps and would change another user's sweep.
func (c *Coordinator) checkOwner(r request, entry *sweeps.AuditEntry) error {
	if entry == nil {
		return nil
	}
	sw := c.reuseKeys[entry.Sweep]
	return r.checkOwner(sw.name, sw.owner)
}

// checkOwner is checkOwner for a sweep with this name and owner.
func (r request) checkOwner(sweep, owner string) error {
	if r.onlyOwn && owner != "" && owner != r.user {
		return fmt.Errorf("%w: sweep %s belongs to %s", sweeps.ErrNotOwner, sweep, owner)
	}
	return nil
}

// Note adds an audit log entry for an action that does not involve the dispatcher.
func (c *Coordinator) Note(ctx context.Context, action, subject, detail string) error {
	return c.sendRequest(ctx, request{audit: &sweeps.AuditEntry{Verb: action, Of: subject, Detail: detail}}.withUserFrom(ctx))
}

// AuditLog returns the audit log of a sweep, or the whole log if nameOrID is empty, newest first. It returns at most limit
// entries; 0 means no limit. A removed sweep can still be found by its name.
func (c *Coordinator) AuditLog(nameOrID string, limit int) ([]sweeps.AuditEntry, error) {
	if nameOrID == "" {
		return c.store.AuditLog(func(sweeps.AuditEntry) bool { return true }, limit)
	}
	sw, err := c.findSweep(nameOrID)
	if err != nil && !isNotFound(err) {
		return nil, err
	}
	list, e := c.store.AuditLog(func(a sweeps.AuditEntry) bool {
		if sw != nil {
			return a.Sweep == sw.ID
		}
		return a.Sweep != "" && (a.Of == nameOrID || string(a.Sweep) == nameOrID)
	}, limit)
	if len(list) > 0 {
		err = nil
	}
	return list, errors.Join(e, err)
}

// MaxAuditEntries is the number of audit log entries that a store keeps. Older entries are dropped.
const MaxAuditEntries = 20_000

// maxAuditDetail is the maximum length of an audit log entry's detail, in bytes.
const maxAuditDetail = 300

// auditEntry returns the audit log entry for a request, or nil if the request needs none. It must be called before the event is
// applied.
func (c *Coordinator) auditEntry(state *dispatch.State, r request) *sweeps.AuditEntry {
	a := r.audit
	if a == nil {
		a = c.auditEntryOf(state, r.event)
	}
	if a == nil {
		return nil
	}
	a.By, a.At = r.user, c.cfg.Now()
	if a.Of == "" {
		a.Of = c.reuseKeys[a.Sweep].name
	}
	if len(a.Detail) > maxAuditDetail {
		cut := maxAuditDetail
		for !utf8.RuneStart(a.Detail[cut]) {
			cut--
		}
		a.Detail = a.Detail[:cut] + "…"
	}
	return a
}

func (c *Coordinator) auditEntryOf(state *dispatch.State, ev dispatch.Event) *sweeps.AuditEntry {
	switch e := ev.(type) {
	case dispatch.Submit:
		if _, repeated := c.reuseKeys[e.Sweep.ID]; repeated {
			return nil
		}
		return &sweeps.AuditEntry{Verb: "submit", Sweep: e.Sweep.ID, Of: e.Sweep.Name}
	case dispatch.Import:
		return &sweeps.AuditEntry{Verb: "import", Sweep: e.Sweep.ID, Of: e.Sweep.Name}
	case dispatch.Cancel:
		return &sweeps.AuditEntry{Verb: "cancel", Sweep: e.Sweep}
	case dispatch.Pause:
		return &sweeps.AuditEntry{Verb: "pause", Sweep: e.Sweep}
	case dispatch.Resume:
		return &sweeps.AuditEntry{Verb: "resume", Sweep: e.Sweep}
	case dispatch.Remove:
		return &sweeps.AuditEntry{Verb: "rm", Sweep: e.Sweep}
	case dispatch.StopTrials:
		return &sweeps.AuditEntry{Verb: "stop", Sweep: e.Sweep, Detail: "trials " + strings.Trim(fmt.Sprint(e.Indices), "[]")}
	case dispatch.Discard:
		a := &sweeps.AuditEntry{Verb: "discard", Sweep: e.Sweep.ID, Detail: "trials"}
		if e.Undo {
			a.Verb = "discard --undo"
		}
		for _, m := range e.Of {
			a.Detail += fmt.Sprintf(" %d", m.Ref.Index) // prunerHistory reads these
		}
		return a
	case dispatch.Rerun:
		if n := len(e.Further); n > 0 {
			return &sweeps.AuditEntry{Verb: "extend", Sweep: e.Submit.Sweep.ID, Detail: plural.Count(n, "new trial")}
		}
		detail := plural.Count(len(e.Trials), "trial")
		return &sweeps.AuditEntry{Verb: "rerun", Sweep: e.Submit.Sweep.ID, Detail: detail}
	case dispatch.Remeasure:
		return &sweeps.AuditEntry{Verb: "reread", Sweep: e.Sweep.ID}
	case dispatch.Relabel:
		detail := "name: " + e.Name
		if e.By != "" {
			detail = "by: " + e.By
		}
		return &sweeps.AuditEntry{Verb: "edit", Sweep: e.Sweep.ID, Detail: detail}
	case dispatch.Edit:
		return &sweeps.AuditEntry{Verb: "edit", Sweep: e.Sweep.ID, Detail: describeEdit(e.Sweep.Source, e.Source)}
	case dispatch.Admit:
		a := &sweeps.AuditEntry{Verb: "drain", Of: string(e.Worker)}
		if e.Admit {
			a.Verb = "drain --undo"
		}
		list := state.Workers()
		if i := slices.IndexFunc(list, func(w sweeps.WorkerStatus) bool { return w.ID == e.Worker }); i >= 0 {
			a.Of = list[i].Name
		}
		return a
	}
	return nil
}

// describeEdit names the keys that an edit changes, with their values.
func describeEdit(before, after []byte) string {
	var parts []string
	for _, d := range spec.Differences(before, after) {
		switch {
		case d.Before == "":
			parts = append(parts, fmt.Sprintf("%s: %s", d.Key, d.After))
		case d.After == "":
			parts = append(parts, "without "+d.Key)
		default:
			parts = append(parts, fmt.Sprintf("%s: %s (was %s)", d.Key, d.After, d.Before))
		}
	}
	return strings.Join(parts, "; ")
}
