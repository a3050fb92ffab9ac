package results

import (
	"time"

	"swath/sweeps"
)

// AuditEntry is what a person did, for programs.
type AuditEntry struct {
	Time   time.Time `json:"time"`
	By     string    `json:"by"`
	Act    string    `json:"act"`
	Sweep  string    `json:"sweep,omitempty"` // the id
	Of     string    `json:"of"`              // the name of the sweep, worker, token or member
	Detail string    `json:"detail,omitempty"`
}

// FromAuditEntry returns an act for programs.
func FromAuditEntry(a sweeps.AuditEntry) AuditEntry {
	return AuditEntry{a.At, a.By, a.Verb, string(a.Sweep), a.Of, a.Detail}
}
