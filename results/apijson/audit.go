package apijson

import (
	"time"

	"swath/sweeps"
)

// AuditEntry is an entry of the audit log.
type AuditEntry struct {
	Time   time.Time `json:"time"`
	By     string    `json:"by"`
	Action string    `json:"act"`
	Sweep  string    `json:"sweep,omitempty"` // the sweep ID
	Target string    `json:"of"`              // the name of the sweep, worker, token or member
	Detail string    `json:"detail,omitempty"`
}

// FromAuditEntry converts an audit log entry to its JSON form.
func FromAuditEntry(e sweeps.AuditEntry) AuditEntry {
	return AuditEntry{e.At, e.By, e.Command, string(e.Sweep), e.Target, e.Detail}
}
