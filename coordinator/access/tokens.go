package access

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// token is the stored record of a token.
type token struct {
	sweeps.JoinToken
	Digest string `json:"digest"` // SHA-256 of the secret
}

// CreateToken creates a token for a role, valid for a time. It returns the text that members join with. The text is not
// stored.
func (a *Authority) CreateToken(t sweeps.JoinToken, life time.Duration) (sweeps.JoinToken, string, error) {
	t.Role = t.Role.Canonical()
	switch {
	case !slices.Contains(sweeps.JoinRoles, t.Role):
		return t, "", fmt.Errorf("%w: unknown role %q: expected worker, viewer, researcher or admin", sweeps.ErrInvalid, t.Role)
	case life <= 0:
		return t, "", fmt.Errorf("%w: the lifetime of a token must be more than 0, not %v", sweeps.ErrInvalid, life)
	case t.MaxUses < 0:
		return t, "", fmt.Errorf("%w: the number of uses must be 0 (unlimited) or more, not %d", sweeps.ErrInvalid, t.MaxUses)
	}
	var secret [20]byte
	_, _ = rand.Read(secret[:]) // it never fails: it ends the program itself
	text := sweeps.EncodeBase32(secret[:])
	sum := sha256.Sum256([]byte(text))
	t.ID = "t-" + hex.EncodeToString(sum[:4])
	t.UseCount = 0
	t.CreatedAt = a.now().UTC().Truncate(time.Second)
	t.Expires = t.CreatedAt.Add(life)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.tokens.put(t.ID, &token{t, hex.EncodeToString(sum[:])}); err != nil {
		return t, "", err
	}
	return t, text + "." + sweeps.Fingerprint(a.cert.Raw), nil
}

// findValidToken returns the token with this secret, if the token is still valid.
func (a *Authority) findValidToken(secret string) (token, error) {
	secret, _, _ = strings.Cut(strings.TrimSpace(secret), ".")
	sum := sha256.Sum256([]byte(secret))
	digest := hex.EncodeToString(sum[:])
	var t token
	if known := a.tokens.byID["t-"+digest[:8]]; known != nil && subtle.ConstantTimeCompare([]byte(known.Digest), []byte(digest)) == 1 {
		t = *known
	}
	remedy := "for a new token, " + JoinHint(t.Role)
	switch {
	case t.ID == "":
		return t, fmt.Errorf("%w: the coordinator has no such token, or it was revoked\nhint: for a new token, %s", sweeps.ErrUnauthenticated, rejoinHint)
	case !a.now().Before(t.Expires):
		return t, fmt.Errorf("%w: the token %s expired on %s\nhint: %s", sweeps.ErrUnauthenticated, t.ID, t.Expires.Format(time.DateTime+" MST"), remedy)
	case t.IsUsedUp():
		return t, fmt.Errorf("%w: the token %s is used up (its limit was %d)\nhint: %s", sweeps.ErrUnauthenticated, t.ID, t.MaxUses, remedy)
	}
	return t, nil
}

// DiscardToken removes a single-use token that its holder does not need. The secret is enough, because its holder could also use it up.
// Other tokens stay, because others need them.
func (a *Authority) DiscardToken(secret string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.findValidToken(secret)
	if err != nil || t.MaxUses != 1 {
		return err
	}
	return a.tokens.remove(t.ID)
}

// countTokenUse counts a use of the token.
func (a *Authority) countTokenUse(t token) error {
	t.UseCount++
	return a.tokens.put(t.ID, &t)
}

// List returns all tokens and members, the latest last.
func (a *Authority) List() ([]sweeps.JoinToken, []sweeps.Member) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var tokens []sweeps.JoinToken
	for _, t := range a.tokens.byID {
		tokens = append(tokens, t.JoinToken)
	}
	var members []sweeps.Member
	for _, m := range a.members.byID {
		members = append(members, m.Member)
	}
	slices.SortFunc(tokens, func(x, y sweeps.JoinToken) int {
		return cmp.Or(x.CreatedAt.Compare(y.CreatedAt), cmp.Compare(x.ID, y.ID))
	})
	slices.SortFunc(members, func(x, y sweeps.Member) int { return cmp.Or(x.JoinedAt.Compare(y.JoinedAt), cmp.Compare(x.ID, y.ID)) })
	return tokens, members
}
