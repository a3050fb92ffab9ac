package server

import (
	"cmp"
	"fmt"
	"time"

	"swath/cli/home"
	"swath/sweeps"
)

// CreateWorkerInvitation returns a token with which workers join a coordinator, and a sentence that says how. Both are empty if the coordinator needs no
// token. If the token must not be printed, none is created, and the sentence has a placeholder. isPrivate is as in printsTokens.
func (a *Host) CreateWorkerInvitation(s *home.Server, isPrivate bool) (token, how string, err error) {
	if s.Authority == nil {
		return "", "", nil
	}
	addr := cmp.Or(a.Advertise, ReachableAddress(s.Addr))
	if !a.printsTokens(isPrivate) {
		return "", fmt.Sprintf("other machines join with: swath worker --join %s/TOKEN (`swath token create%s` prints the command with a token)", addr, a.ConnFlags), nil
	}
	t, secret, err := s.Authority.CreateToken(sweeps.JoinToken{Role: sweeps.RoleWorker}, TokenLifetime)
	if err != nil {
		return "", "", err
	}
	token = addr + "/" + secret
	return token, fmt.Sprintf("other machines join until %s with: swath worker --join %s", t.Expires.Local().Format(time.DateTime), token), nil
}
