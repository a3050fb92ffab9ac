package access

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// member is the stored record of a member.
type member struct {
	sweeps.Member
	Browser string `json:"browser,omitempty"` // SHA-256 of the secret that a browser sends; empty for a member with a certificate

	// DialedAddress is the coordinator's HOST:PORT at which the member's last connection arrived; empty for localhost.
	DialedAddress string `json:"dialed_address,omitempty"`
}

// Join makes a member of a caller with a token's secret, and returns the certificate for the caller's request.
func (a *Authority) Join(secret, name string, request []byte) (certificate []byte, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	csr, err := parseCertificateRequest(request)
	if err != nil {
		return nil, err
	}
	t, err := a.findValidToken(secret)
	if err != nil {
		return nil, err
	}
	m, err := a.newMember(t, name)
	if err != nil {
		return nil, err
	}
	if err := a.countTokenUse(t); err != nil {
		return nil, err
	}
	return a.issueCertificate(m, csr, certificateLifetime)
}

// newMember returns the member that joins with a token. It does not store the member.
func (a *Authority) newMember(t token, name string) (member, error) {
	if t.Name != "" {
		name = t.Name
	}
	name = strings.TrimSpace(name)
	if name == "" || len(name) > 200 {
		return member{}, fmt.Errorf("%w: a client needs a name of at most 200 bytes", sweeps.ErrInvalid)
	}
	var id [8]byte
	_, _ = rand.Read(id[:]) // it never fails: it ends the program itself
	if t.Role == sweeps.RoleResearcher && t.Name == "" {
		name += "-" + hex.EncodeToString(id[:3]) // a name owns sweeps, so nobody may choose that of another owner
	}
	return member{Member: sweeps.Member{ID: "m-" + hex.EncodeToString(id[:]), Name: name, Role: t.Role, JoinedAt: a.now().UTC().Truncate(time.Second), Token: t.ID}}, nil
}

// IssueOwnerCertificate creates the member for the processes with access to the home, which may do everything. It also returns the
// authority's certificate.
func (a *Authority) IssueOwnerCertificate(request []byte) (certificate, authority []byte, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	csr, err := parseCertificateRequest(request)
	if err != nil {
		return nil, nil, err
	}
	certificate, err = a.issueCertificate(member{Member: sweeps.Member{ID: "owner", Name: "owner", Role: sweeps.RoleOwner, JoinedAt: a.now().UTC().Truncate(time.Second)}}, csr, authorityLifetime/2)
	return certificate, a.cert.Raw, err
}

// Renew issues a certificate for a member's new key. The old certificate stays valid until it expires.
func (a *Authority) Renew(memberID string, request []byte) (certificate []byte, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	csr, err := parseCertificateRequest(request)
	if err != nil {
		return nil, err
	}
	m := a.members.byID[memberID]
	if m == nil || m.Role == sweeps.RoleOwner {
		return nil, fmt.Errorf("%w: %s has no certificate that can be renewed", sweeps.ErrInvalid, memberID)
	}
	return a.issueCertificate(*m, csr, certificateLifetime)
}

func parseCertificateRequest(request []byte) (*x509.CertificateRequest, error) {
	csr, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = csr.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: certificate request: %w", sweeps.ErrInvalid, err)
	}
	return csr, nil
}

// issueCertificate signs the member's key, and stores the member.
func (a *Authority) issueCertificate(m member, csr *x509.CertificateRequest, life time.Duration) ([]byte, error) {
	cert, err := a.sign(&x509.Certificate{
		// The certificate has all fields of the member's record. So a coordinator restored from a backup knows members
		// that joined after the backup.
		Subject:     pkix.Name{SerialNumber: m.ID, CommonName: m.Name, OrganizationalUnit: []string{string(m.Role)}},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, csr.PublicKey, life)
	if err != nil {
		return nil, fmt.Errorf("%w: sign the certificate of %s: %w", sweeps.ErrInvalid, m.Name, err)
	}
	m.Expires = a.now().Add(life).UTC().Truncate(time.Second)
	return cert, a.members.put(m.ID, &m)
}

// AuthenticateCertificate returns the member whose certificates were presented on a new connection. The error says why they are not
// accepted.
func (a *Authority) AuthenticateCertificate(chain []*x509.Certificate) (sweeps.Member, error) {
	if len(chain) == 0 {
		return sweeps.Member{}, fmt.Errorf("%w: the coordinator requires authentication\nhint: %s", sweeps.ErrUnauthenticated, rejoinHint)
	}
	cert := chain[0]
	name := cert.Subject.CommonName
	roots := x509.NewCertPool()
	roots.AddCert(a.cert)
	_, err := cert.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: a.now(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return sweeps.Member{}, expiredCertificateError(name, cert.NotAfter)
	case err != nil:
		return sweeps.Member{}, fmt.Errorf("%w: the certificate of %s is from another coordinator\nhint: %s", sweeps.ErrUnauthenticated, name, rejoinHint)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	id := cert.Subject.SerialNumber
	m := a.members.byID[id]
	if m == nil {
		if m, err = a.restoreMember(cert); err != nil {
			return sweeps.Member{}, err
		}
	}
	if !m.RevokedAt.IsZero() {
		return sweeps.Member{}, a.checkNotRevokedOrExpired(m)
	}
	return m.Member, nil
}

// RegisterConnection registers a connection of a member, which Revoke closes. The caller calls detach once the connection is
// closed.
func (a *Authority) RegisterConnection(memberID string, conn io.Closer) (detach func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conns[memberID] == nil {
		a.conns[memberID] = map[io.Closer]bool{}
	}
	a.conns[memberID][conn] = true
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.conns[memberID], conn)
		if len(a.conns[memberID]) == 0 {
			delete(a.conns, memberID)
		}
	}
}

// restoreMember recreates the record of a member from its certificate: the home was restored from a backup that is older than
// the member.
func (a *Authority) restoreMember(cert *x509.Certificate) (*member, error) {
	s := cert.Subject
	if !isValidMemberID(s.SerialNumber) || len(s.OrganizationalUnit) != 1 {
		return nil, fmt.Errorf("%w: the certificate of %q does not identify a client", sweeps.ErrUnauthenticated, s.CommonName)
	}
	m := &member{Member: sweeps.Member{ID: s.SerialNumber, Name: s.CommonName, Role: sweeps.Role(s.OrganizationalUnit[0]).Canonical(), JoinedAt: cert.NotBefore.Add(clockSkew), Expires: cert.NotAfter}}
	return m, a.members.put(m.ID, m)
}

func isValidMemberID(id string) bool {
	rest, ok := strings.CutPrefix(id, "m-")
	_, err := hex.DecodeString(rest)
	return id == "owner" || (ok && err == nil && rest != "")
}

// AuthorizeWorker returns an error if the member may not act for a worker. The first member that acts for a worker is the only
// one that may.
func (a *Authority) AuthorizeWorker(memberID string, worker sweeps.WorkerID) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	m := a.members.byID[memberID]
	if m == nil {
		return fmt.Errorf("%w: %s", sweeps.ErrUnauthenticated, memberID)
	}
	if m.Role == sweeps.RoleOwner || a.memberByWorker[worker] == memberID {
		return nil
	}
	if other := a.members.byID[a.memberByWorker[worker]]; other != nil && a.checkNotRevokedOrExpired(other) == nil {
		return fmt.Errorf("%w: %s cannot act for the worker %s, which joined as %s\nhint: if the machine joined again, revoke %s first",
			sweeps.ErrForbidden, m.Name, worker, other.Name, other.ID)
	}
	changed := *m
	changed.Workers = append(slices.Clone(m.Workers), worker)
	a.memberByWorker[worker] = memberID
	return a.members.put(memberID, &changed)
}

// CheckMembership returns an error if a caller with an open connection is no longer a member.
func (a *Authority) CheckMembership(c sweeps.Member) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m := a.members.byID[c.ID]; m != nil {
		return a.checkNotRevokedOrExpired(m)
	}
	return fmt.Errorf("%w: %s: %s", sweeps.ErrUnauthenticated, c.Name, rejoinHint)
}

// rejoinHint is [JoinHint] for a caller whose role is unknown.
const rejoinHint = "run `swath token create --role researcher --name NAME` on the coordinator's machine, or `swath token create` if this machine is a worker, then run the printed command here"

// JoinHint says how a machine gets a token for a role.
func JoinHint(role sweeps.Role) string {
	return "run `" + tokenCommand(role) + "` on the coordinator's machine, then run the printed command here"
}

func tokenCommand(role sweeps.Role) string {
	create := "swath token create"
	if role != sweeps.RoleWorker {
		create += " --role " + string(role)
	}
	if role == sweeps.RoleResearcher {
		create += " --name NAME"
	}
	return create
}

// RoleError is the refusal of a member whose action requires another role.
func RoleError(m sweeps.Member, required sweeps.Role) error {
	return fmt.Errorf("%w: %s joined as %s, but this action requires the role %s\n"+
		"hint: run `%s` on the coordinator's machine, and join with that token", sweeps.ErrForbidden, m.Name, m.Role, required, tokenCommand(required))
}

// checkNotRevokedOrExpired says why the record of a member no longer gives access; nil if it does.
func (a *Authority) checkNotRevokedOrExpired(m *member) error {
	if !m.RevokedAt.IsZero() {
		return fmt.Errorf("%w: the access of %s was revoked on %s", sweeps.ErrUnauthenticated, m.Name, m.RevokedAt.Format(time.DateTime+" MST"))
	}
	if a.now().After(m.Expires) {
		return expiredCertificateError(m.Name, m.Expires)
	}
	return nil
}

func expiredCertificateError(name string, end time.Time) error {
	return fmt.Errorf("%w: the certificate of %s expired on %s\nhint: %s", sweeps.ErrUnauthenticated, name, end.UTC().Format(time.DateTime+" MST"), rejoinHint)
}

// Revoke revokes a token by its id, or members by id or name. Their connections are closed immediately. Revoking a user also revokes
// the token they joined with, tokens for their name, and tokens they created. A machine's token stays, because pools share it.
func (a *Authority) Revoke(name string) (tokens []sweeps.JoinToken, members []sweeps.Member, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.members.byID {
		isNamed := m.ID == name || m.Name == name
		if !isNamed || !m.RevokedAt.IsZero() || m.Role == sweeps.RoleOwner {
			continue
		}
		if err := a.revokeMember(m); err != nil {
			return tokens, members, err
		}
		members = append(members, a.members.byID[m.ID].Member)
	}
	for id, t := range a.tokens.byID {
		isHeldBy := func(m sweeps.Member) bool {
			userJoinedWithIt := m.Role != sweeps.RoleWorker && m.Token == id
			return userJoinedWithIt || m.ID == t.CreatedBy
		}
		if t.ID != name && t.Name != name && !slices.ContainsFunc(members, isHeldBy) {
			continue
		}
		if err := a.tokens.remove(id); err != nil {
			return tokens, members, err
		}
		tokens = append(tokens, t.JoinToken)
	}
	if len(tokens)+len(members) == 0 {
		return nil, nil, fmt.Errorf("%w: there is no token, user or worker %q\nhint: `swath token ls` lists them", sweeps.ErrNotFound, name)
	}
	return tokens, members, nil
}

// EndMembership ends the access of a member that asks for it. The token that the member joined with stays valid.
func (a *Authority) EndMembership(id string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m := a.members.byID[id]; m != nil && m.RevokedAt.IsZero() && m.Role != sweeps.RoleOwner {
		return a.revokeMember(m)
	}
	return nil
}

// revokeMember revokes a member and closes its connections.
func (a *Authority) revokeMember(m *member) error {
	changed := *m
	changed.RevokedAt = a.now().UTC().Truncate(time.Second)
	if err := a.members.put(m.ID, &changed); err != nil {
		return err
	}
	for conn := range a.conns[m.ID] {
		go func() { _ = conn.Close() }() // Close calls detach, which needs the lock
	}
	return nil
}

// removeExpired removes expired tokens and members. A revoked member with a certificate stays. Otherwise the certificate would give access
// again if the clock was wrong, and is put right.
func (a *Authority) removeExpired() error {
	for id, t := range a.tokens.byID {
		if a.now().After(t.Expires) {
			if err := a.tokens.remove(id); err != nil {
				return err
			}
		}
	}
	for id, m := range a.members.byID {
		if a.now().After(m.Expires) && (m.RevokedAt.IsZero() || m.Browser != "") {
			if err := a.members.remove(id); err != nil {
				return err
			}
		}
	}
	return nil
}
