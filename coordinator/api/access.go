package api

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"math"
	"time"

	"google.golang.org/grpc/peer"

	"swath/coordinator"
	"swath/coordinator/access"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
)

// accessService lets machines and users join, and manages tokens and members.
type accessService struct {
	pb.UnimplementedAccessServiceServer
	c         *coordinator.Coordinator
	access    *access.Authority // nil if the coordinator serves only its own machine
	dashboard Dashboard         // nil if there is none
}

// Dashboard is the HTTP server of a coordinator.
type Dashboard interface {
	// Locate returns its address for a client that reaches this machine at host. An empty host is detected.
	Locate(host string) (url string, acceptsCertificates bool)
}

// requireAuthority returns the authority, or an error if the coordinator has no members.
func (s *accessService) requireAuthority() (*access.Authority, error) {
	if s.access == nil {
		return nil, fmt.Errorf("%w: this coordinator accepts only local connections, so it has no tokens\nhint: to let other machines join, start it with --listen 0.0.0.0:7420 --http 0.0.0.0:7421", sweeps.ErrConflict)
	}
	return s.access, nil
}

func (s *accessService) Join(ctx context.Context, r *pb.JoinRequest) (*pb.JoinResponse, error) {
	a, err := s.requireAuthority()
	if err != nil {
		return nil, err
	}
	if r.GetDiscard() {
		return &pb.JoinResponse{}, a.DiscardToken(r.GetSecret())
	}
	cert, err := a.Join(r.GetSecret(), r.GetName(), r.GetRequest())
	if err == nil {
		recordJoinAddress(ctx, a, cert)
	}
	return &pb.JoinResponse{Certificate: cert}, err
}

// recordJoinAddress stores the address that a new member dialed, because a login makes no second connection.
func recordJoinAddress(ctx context.Context, a *access.Authority, certificate []byte) {
	cert, err := x509.ParseCertificate(certificate)
	if p, ok := peer.FromContext(ctx); ok && err == nil {
		_ = a.RecordDialedAddress(cert.Subject.SerialNumber, p.LocalAddr) // the member has joined, and the next connection tries again
	}
}

func (s *accessService) Renew(ctx context.Context, r *pb.RenewRequest) (*pb.RenewResponse, error) {
	a, err := s.requireAuthority()
	if err != nil {
		return nil, err
	}
	cert, err := a.Renew(callerOf(ctx).ID, r.GetRequest())
	return &pb.RenewResponse{Certificate: cert}, err
}

func (s *accessService) CreateToken(ctx context.Context, r *pb.CreateTokenRequest) (*pb.CreateTokenResponse, error) {
	a, err := s.requireAuthority()
	if err != nil {
		return nil, err
	}
	if r.GetSeconds() > int64(math.MaxInt64/time.Second) || r.GetUses() > math.MaxInt32 {
		return nil, fmt.Errorf("%w: the token's lifetime (%d seconds) or number of uses (%d) is too large", sweeps.ErrInvalid, r.GetSeconds(), r.GetUses())
	}
	t, secret, err := a.CreateToken(sweeps.JoinToken{Role: sweeps.Role(r.GetRole()), Name: r.GetName(), MaxUses: int(r.GetUses()), CreatedBy: callerOf(ctx).ID}, time.Duration(r.GetSeconds())*time.Second)
	if err == nil {
		err = s.c.RecordAuditEntry(ctx, "token create", cmp.Or(t.Name, t.ID), "role "+string(t.Role))
	}
	return &pb.CreateTokenResponse{Token: wire.JoinTokenToProto(t), Secret: secret}, err
}

func (s *accessService) ListAccess(context.Context, *pb.ListAccessRequest) (*pb.ListAccessResponse, error) {
	a, err := s.requireAuthority()
	if err != nil {
		return nil, err
	}
	tokens, members := a.List()
	return &pb.ListAccessResponse{Tokens: wire.ConvertAll(tokens, wire.JoinTokenToProto), Members: wire.ConvertAll(members, wire.MemberToProto)}, nil
}

func (s *accessService) Revoke(ctx context.Context, r *pb.RevokeRequest) (*pb.RevokeResponse, error) {
	a, err := s.requireAuthority()
	if err != nil {
		return nil, err
	}
	tokens, members, err := a.Revoke(r.GetName())
	if err == nil {
		err = s.c.RecordAuditEntry(ctx, "token revoke", r.GetName(), "")
	}
	return &pb.RevokeResponse{Tokens: wire.ConvertAll(tokens, wire.JoinTokenToProto), Members: wire.ConvertAll(members, wire.MemberToProto)}, err
}

func (s *accessService) GetDashboard(_ context.Context, r *pb.GetDashboardRequest) (*pb.GetDashboardResponse, error) {
	var reply pb.GetDashboardResponse
	if s.dashboard != nil {
		reply.Url, reply.AcceptsCertificates = s.dashboard.Locate(r.GetHost())
	}
	return &reply, nil
}
