package coordinator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Every act of a person is recorded in the commit that carries it out.

type personKey struct{}

// As returns a context for calls of a person. The coordinator records their acts under this name.
func As(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, personKey{}, name)
}

func personOf(ctx context.Context) string {
	name, _ := ctx.Value(personKey{}).(string)
	return name
}

type ownKey struct{}

// OnlyOwn returns a context for calls that change only the person's own sweeps. For the sweep of another person they return
// ErrNotOwner, and change nothing.
func OnlyOwn(ctx context.Context) context.Context { return context.WithValue(ctx, ownKey{}, true) }

// personal returns the request with the person of the context.
func (r request) personal(ctx context.Context) request {
	r.by, r.onlyOwn = personOf(ctx), ctx.Value(ownKey{}) != nil
	r.reply = make(chan error, 1)
	return r
}

// checkOwner returns an error if the request may change only sweeps of its person, and acts on the sweep of another person.
func (c *Coordinator) checkOwner(r request, act *sweeps.AuditEntry) error {
	if !r.onlyOwn || act == nil {
		return nil
	}
	if sw := c.reuseKeys[act.Sweep]; sw.by != "" && sw.by != r.by {
		return fmt.Errorf("%w: sweep %s belongs to %s", sweeps.ErrNotOwner, sw.name, sw.by)
	}
	return nil
}

// Note records an act that changes nothing in the dispatcher.
func (c *Coordinator) Note(ctx context.Context, verb, of, detail string) error {
	return c.request(ctx, request{act: &sweeps.AuditEntry{Verb: verb, Of: of, Detail: detail}}.personal(ctx))
}

// AuditLog returns the latest acts on a sweep, or all acts if the name is empty, the latest first, at most most of them; 0 for no
// bound. A removed sweep is still found by its name.
func (c *Coordinator) AuditLog(nameOrID string, most int) ([]sweeps.AuditEntry, error) {
	if nameOrID == "" {
		return c.store.AuditLog(func(sweeps.AuditEntry) bool { return true }, most)
	}
	sw, err := c.find(nameOrID)
	if err != nil && !isNotFound(err) {
		return nil, err
	}
	list, e := c.store.AuditLog(func(a sweeps.AuditEntry) bool {
		if sw != nil {
			return a.Sweep == sw.ID
		}
		return a.Sweep != "" && (a.Of == nameOrID || string(a.Sweep) == nameOrID)
	}, most)
	if len(list) > 0 {
		err = nil
	}
	return list, errors.Join(e, err)
}

// MaxActs is how many acts a store keeps, the latest ones.
const MaxActs = 20_000

// maxDetail bounds the details of an act, in bytes.
const maxDetail = 300

// act returns the act that a request carries out; nil if it is none. It is called before the event is applied.
func (c *Coordinator) act(state *dispatch.State, r request) *sweeps.AuditEntry {
	a := r.act
	if a == nil {
		a = c.actOf(state, r.event)
	}
	if a == nil {
		return nil
	}
	a.By, a.At = r.by, c.cfg.Now()
	if a.Of == "" {
		a.Of = c.reuseKeys[a.Sweep].name
	}
	if len(a.Detail) > maxDetail {
		cut := maxDetail
		for !utf8.RuneStart(a.Detail[cut]) {
			cut--
		}
		a.Detail = a.Detail[:cut] + "…"
	}
	return a
}

func (c *Coordinator) actOf(state *dispatch.State, ev dispatch.Event) *sweeps.AuditEntry {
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
			a.Detail += fmt.Sprintf(" %d", m.Ref.Index)
		}
		return a
	case dispatch.Rerun:
		detail := fmt.Sprintf("%d trials", len(e.Trials))
		if n := len(e.Further); n > 0 {
			detail = fmt.Sprintf("%d trials trained on", n)
		}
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
			parts = append(parts, fmt.Sprintf("%s: %s, before that %s", d.Key, d.After, d.Before))
		}
	}
	return strings.Join(parts, "; ")
}
