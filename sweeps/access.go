package sweeps

import (
	"crypto/sha256"
	"encoding/base32"
	"strings"
	"time"
)

// CoordinatorName is the server name in the certificate of every coordinator. Members verify the certificate
// authority, not the address, so a coordinator can move to another address.
const CoordinatorName = "coordinator.swath"

// EncodeBase32 encodes secrets and digests in lower-case base32, which has no special characters for a shell.
func EncodeBase32(b []byte) string {
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(b))
}

// Fingerprint identifies a coordinator's certificate authority by a digest of the authority's certificate.
func Fingerprint(certificate []byte) string {
	sum := sha256.Sum256(certificate)
	return EncodeBase32(sum[:20])
}

// Role says what a member of a coordinator may do.
type Role string

// The roles. Whoever can read the coordinator's home has RoleOwner.
const (
	RoleWorker     Role = "worker"     // runs trials
	RoleViewer     Role = "viewer"     // reads sweeps, results and logs
	RoleResearcher Role = "researcher" // does what a viewer does, submits sweeps, and changes its own
	RoleUser       Role = "user"       // another name of RoleResearcher; see [Role.Canonical]
	RoleAdmin      Role = "admin"      // does what a researcher does, changes every sweep, and decides about workers and members
	RoleOwner      Role = "owner"      // does everything
)

// Canonical returns the role that a name means. Every name from a request, a record or a certificate passes through it, so no other code
// has to know RoleUser.
func (r Role) Canonical() Role {
	if r == RoleUser {
		return RoleResearcher
	}
	return r
}

// UnmarshalText reads the role of a stored token or member.
func (r *Role) UnmarshalText(name []byte) error {
	*r = Role(name).Canonical()
	return nil
}

// JoinRoles are the roles that a token can give.
var JoinRoles = []Role{RoleWorker, RoleViewer, RoleResearcher, RoleAdmin}

// JoinToken is the record of a token with which machines or users join a coordinator.
type JoinToken struct {
	ID        string    `json:"id"`
	Role      Role      `json:"role"`
	Name      string    `json:"name,omitempty"` // of the members that join with the token; empty if each member names itself
	CreatedAt time.Time `json:"created"`
	Expires   time.Time `json:"expires"`
	MaxUses   int       `json:"uses,omitempty"` // how many members may join with it; 0 for any number
	UseCount  int       `json:"used"`
	CreatedBy string    `json:"by,omitempty"` // the id of the member who made it
}

// IsUsedUp reports whether no further member may join with the token.
func (t JoinToken) IsUsedUp() bool { return t.MaxUses > 0 && t.UseCount >= t.MaxUses }

// Member is a machine or a user that joined a coordinator.
type Member struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Role      Role      `json:"role"`
	JoinedAt  time.Time `json:"joined"`
	Expires   time.Time `json:"expires"`          // when its latest certificate expires
	RevokedAt time.Time `json:"revoked,omitzero"` // zero if it was not revoked
	Token     string    `json:"token,omitempty"`  // the id of the token that it joined with; empty if that is not known
	// Workers are the workers that the member speaks for. No other member may speak for them.
	Workers []WorkerID `json:"workers,omitempty"`
}
