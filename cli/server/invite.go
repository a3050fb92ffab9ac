package server

import (
	"cmp"
	"fmt"
	"time"

	"swath/cli/home"
	"swath/sweeps"
)

// CreateWorkerInvitation returns a token with which workers join a coordinator, and a sentence that says how. Both are empty if the coordinator needs no
// token. The token is also empty if it must not be printed.
func (a *Host) CreateWorkerInvitation(s *home.Server) (token, how string, err error) {
	switch {
	case s.Authority == nil:
		return "", "", nil
	case !a.PrintsTokens():
		return "", "other machines join with the command that `swath token create` prints", nil
	}
	t, secret, err := s.Authority.CreateToken(sweeps.JoinToken{Role: sweeps.RoleWorker}, TokenLifetime)
	if err != nil {
		return "", "", err
	}
	token = cmp.Or(a.Advertise, ReachableAddress(s.Addr)) + "/" + secret
	return token, fmt.Sprintf("other machines join until %s with: swath worker --join %s", t.Expires.Local().Format(time.DateTime), token), nil
}
