package sweeps

import "time"

// AuditEntry is what a person did to a sweep, to a worker, or to the members of a coordinator.
type AuditEntry struct {
	At     time.Time `json:"at"`               // set by the coordinator
	By     string    `json:"by,omitempty"`     // as in Sweep; empty if the person is not known
	Verb   string    `json:"verb"`             // such as pause
	Sweep  SweepID   `json:"sweep,omitempty"`  // empty if it was no sweep
	Of     string    `json:"of,omitempty"`     // the name of the sweep, worker, token or member
	Detail string    `json:"detail,omitempty"` // for people; may be empty
}
