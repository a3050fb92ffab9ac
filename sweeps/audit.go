package sweeps

import "time"

// AuditEntry is an entry of the audit log: a user's action on a sweep, a worker or the members of a coordinator.
type AuditEntry struct {
	At      time.Time `json:"at"`               // set by the coordinator
	By      string    `json:"by,omitempty"`     // as in Sweep; empty if the user is unknown
	Command string    `json:"verb"`             // the command, such as pause
	Sweep   SweepID   `json:"sweep,omitempty"`  // empty if the action was not on a sweep
	Target  string    `json:"of,omitempty"`     // the name of the sweep, worker, token or member
	Detail  string    `json:"detail,omitempty"` // free text; may be empty
}
