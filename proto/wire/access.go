package wire

import (
	"context"
	"time"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// CreateToken makes a token for the role, and returns the only copy of its secret.
func (c *Client) CreateToken(ctx context.Context, t sweeps.JoinToken, life time.Duration) (sweeps.JoinToken, string, error) {
	r, err := c.access.CreateToken(ctx, &pb.CreateTokenRequest{
		Role: string(t.Role), Name: t.Name, Seconds: int64(life / time.Second), Uses: int64(t.MaxUses),
	})
	if err != nil {
		return t, "", c.translateError(err)
	}
	return joinTokenFromProto(r.GetToken()), r.GetSecret(), nil
}

// TokensAndMembers lists tokens and members.
func (c *Client) TokensAndMembers(ctx context.Context) ([]sweeps.JoinToken, []sweeps.Member, error) {
	r, err := c.access.ListAccess(ctx, &pb.ListAccessRequest{})
	return ConvertAll(r.GetTokens(), joinTokenFromProto), ConvertAll(r.GetMembers(), memberFromProto), c.translateError(err)
}

// Revoke revokes tokens and members, by id or name, and returns them.
func (c *Client) Revoke(ctx context.Context, name string) ([]sweeps.JoinToken, []sweeps.Member, error) {
	r, err := c.access.Revoke(ctx, &pb.RevokeRequest{Name: name})
	return ConvertAll(r.GetTokens(), joinTokenFromProto), ConvertAll(r.GetMembers(), memberFromProto), c.translateError(err)
}

// Dashboard returns the dashboard's address, which is empty if there is none. If the dashboard listens on all interfaces, the address has
// the given host, or else a detected one.
func (c *Client) Dashboard(ctx context.Context, host string) (url string, acceptsCertificates bool, err error) {
	r, err := c.access.GetDashboard(ctx, &pb.GetDashboardRequest{Host: host})
	return r.GetUrl(), r.GetAcceptsCertificates(), c.translateError(err)
}

// ConvertAll converts every element of a list. An empty list becomes nil.
func ConvertAll[A, B any](list []A, convert func(A) B) []B {
	if len(list) == 0 {
		return nil
	}
	out := make([]B, 0, len(list))
	for _, x := range list {
		out = append(out, convert(x))
	}
	return out
}

// JoinTokenToProto converts a token's record.
func JoinTokenToProto(t sweeps.JoinToken) *pb.JoinToken {
	return &pb.JoinToken{
		Id: t.ID, Role: string(t.Role), Name: t.Name, Created: timeToProto(t.CreatedAt), Expires: timeToProto(t.Expires),
		Uses: int64(t.MaxUses), Used: int64(t.UseCount), By: t.CreatedBy,
	}
}

func joinTokenFromProto(p *pb.JoinToken) sweeps.JoinToken {
	return sweeps.JoinToken{
		ID: p.GetId(), Role: sweeps.Role(p.GetRole()), Name: p.GetName(), CreatedAt: timeFromProto(p.GetCreated()), Expires: timeFromProto(p.GetExpires()),
		MaxUses: int(p.GetUses()), UseCount: int(p.GetUsed()), CreatedBy: p.GetBy(),
	}
}

// MemberToProto converts a member's record.
func MemberToProto(m sweeps.Member) *pb.Member {
	return &pb.Member{
		Id: m.ID, Name: m.Name, Role: string(m.Role), Joined: timeToProto(m.JoinedAt), Expires: timeToProto(m.Expires), Revoked: timeToProto(m.RevokedAt),
		Workers: ConvertAll(m.Workers, func(w sweeps.WorkerID) string { return string(w) }), Token: m.Token,
	}
}

func memberFromProto(p *pb.Member) sweeps.Member {
	return sweeps.Member{
		ID: p.GetId(), Name: p.GetName(), Role: sweeps.Role(p.GetRole()), JoinedAt: timeFromProto(p.GetJoined()),
		Expires: timeFromProto(p.GetExpires()), RevokedAt: timeFromProto(p.GetRevoked()),
		Workers: ConvertAll(p.GetWorkers(), func(w string) sweeps.WorkerID { return sweeps.WorkerID(w) }), Token: p.GetToken(),
	}
}
