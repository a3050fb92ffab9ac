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

// A user's action and its audit log entry are written in the same commit. The log is only a record for users, because it drops old
// entries. What a rule needs is in [sweeps.CommandHistory].

// withUserFrom returns the request with the user of the context.
func (r request) withUserFrom(ctx context.Context) request {
	r.user = userOf(ctx)
	r.reply = make(chan error, 1)
	return r
}

// RecordAuditEntry adds an audit log entry for an action that does not involve the dispatcher.
func (c *Coordinator) RecordAuditEntry(ctx context.Context, action, subject, detail string) error {
	return c.sendRequest(ctx, request{audit: &sweeps.AuditEntry{Command: action, Target: subject, Detail: detail}}.withUserFrom(ctx))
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
	list, readErr := c.store.AuditLog(func(a sweeps.AuditEntry) bool {
		if sw != nil {
			return a.Sweep == sw.ID
		}
		return a.Sweep != "" && (a.Target == nameOrID || string(a.Sweep) == nameOrID)
	}, limit)
	if len(list) > 0 {
		err = nil // the sweep was removed, but its entries remain
	}
	return list, errors.Join(readErr, err)
}

// MaxAuditEntries is the number of audit log entries that a store keeps. Older entries are dropped.
const MaxAuditEntries = 20_000

// maxAuditDetail is the maximum length of an audit log entry's detail, in bytes.
const maxAuditDetail = 300

// auditEntryForRequest returns the audit log entry for a request, or nil if the request needs none. It must be called before the event is
// applied.
func (c *Coordinator) auditEntryForRequest(state *dispatch.State, r request) *sweeps.AuditEntry {
	a := r.audit
	if a == nil {
		a = c.auditEntryForEvent(state, r.event)
	}
	if a == nil {
		return nil
	}
	a.By, a.At = r.user.name, c.cfg.Now()
	if a.Target == "" {
		a.Target = c.sweepIndex[a.Sweep].name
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

func (c *Coordinator) auditEntryForEvent(state *dispatch.State, ev dispatch.Event) *sweeps.AuditEntry {
	switch e := ev.(type) {
	case dispatch.Submit:
		if _, repeated := c.sweepIndex[e.Sweep.ID]; repeated {
			return nil
		}
		return &sweeps.AuditEntry{Command: "submit", Sweep: e.Sweep.ID, Target: e.Sweep.Name}
	case dispatch.Import:
		return &sweeps.AuditEntry{Command: "import", Sweep: e.Sweep.ID, Target: e.Sweep.Name}
	case dispatch.Cancel:
		return &sweeps.AuditEntry{Command: "cancel", Sweep: e.Sweep}
	case dispatch.Pause:
		return &sweeps.AuditEntry{Command: "pause", Sweep: e.Sweep}
	case dispatch.Resume:
		if e.AcceptsMixOf != nil {
			return &sweeps.AuditEntry{Command: "resume", Sweep: e.Sweep, Detail: "accepted the mixed results"}
		}
		return &sweeps.AuditEntry{Command: "resume", Sweep: e.Sweep}
	case dispatch.Remove:
		return &sweeps.AuditEntry{Command: "rm", Sweep: e.Sweep}
	case dispatch.StopTrials:
		return &sweeps.AuditEntry{Command: "stop", Sweep: e.Sweep, Detail: "trials " + strings.Trim(fmt.Sprint(e.Indices), "[]")}
	case dispatch.Discard:
		a := &sweeps.AuditEntry{Command: "discard", Sweep: e.Sweep.ID, Detail: "trials"}
		if e.Undo {
			a.Command = "discard --undo"
		}
		for _, m := range e.Updates {
			a.Detail += fmt.Sprintf(" %d", m.Ref.Index)
		}
		return a
	case dispatch.Rerun:
		if n := len(e.NewTrials); n > 0 {
			return &sweeps.AuditEntry{Command: "extend", Sweep: e.Submit.Sweep.ID, Detail: plural.Count(n, "new trial")}
		}
		detail := plural.Count(len(e.Trials), "trial")
		return &sweeps.AuditEntry{Command: "rerun", Sweep: e.Submit.Sweep.ID, Detail: detail}
	case dispatch.SetSeedName:
		return &sweeps.AuditEntry{Command: "extend", Sweep: e.Sweep.ID, Detail: "seed name: " + e.Name}
	case dispatch.Remeasure:
		return &sweeps.AuditEntry{Command: "reread", Sweep: e.Sweep.ID}
	case dispatch.Relabel:
		detail := "name: " + e.Name
		if e.By != "" {
			detail = "by: " + e.By
		}
		return &sweeps.AuditEntry{Command: "edit", Sweep: e.Sweep.ID, Detail: detail}
	case dispatch.Edit:
		return &sweeps.AuditEntry{Command: "edit", Sweep: e.Sweep.ID, Detail: describeEdit(e.Sweep.Source, e.Source)}
	case dispatch.AddOutputs:
		return &sweeps.AuditEntry{Command: "edit", Sweep: e.Sweep, Detail: fmt.Sprintf("added outputs: [%s]", strings.Join(e.Entries, ", "))}
	case dispatch.Admit:
		a := &sweeps.AuditEntry{Command: "drain", Target: string(e.Worker)}
		if e.Admit {
			a.Command = "drain --undo"
		}
		list := state.Workers()
		if i := slices.IndexFunc(list, func(w sweeps.WorkerStatus) bool { return w.ID == e.Worker }); i >= 0 {
			a.Target = list[i].Name
		}
		return a
	}
	return nil
}

// describeEdit names the keys that an edit changes, with their values.
func describeEdit(before, after []byte) string {
	var parts []string
	for _, d := range spec.Differences(before, after) {
		switch d = d.ForOthers(); {
		case d.OldValue == "":
			parts = append(parts, fmt.Sprintf("%s: %s", d.Key, d.NewValue))
		case d.NewValue == "":
			parts = append(parts, "without "+d.Key)
		default:
			parts = append(parts, fmt.Sprintf("%s: %s (was %s)", d.Key, d.NewValue, d.OldValue))
		}
	}
	return strings.Join(parts, "; ")
}
