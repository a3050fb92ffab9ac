package wire

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// AuditEntryToProto converts an audit log entry.
func AuditEntryToProto(a sweeps.AuditEntry) *pb.Act {
	return &pb.Act{At: timestamppb.New(a.At), By: a.By, Verb: a.Command, Sweep: string(a.Sweep), Of: a.Target, Detail: a.Detail}
}

// AuditEntryFromProto is the inverse of AuditEntryToProto.
func AuditEntryFromProto(p *pb.Act) sweeps.AuditEntry {
	return sweeps.AuditEntry{
		At: p.GetAt().AsTime(), By: p.GetBy(), Command: p.GetVerb(), Sweep: sweeps.SweepID(p.GetSweep()), Target: p.GetOf(),
		Detail: p.GetDetail(),
	}
}

// AuditLog returns the audit log of a sweep, or the whole log if the name is empty, newest first.
func (c *Client) AuditLog(ctx context.Context, nameOrID string, limit int) ([]sweeps.AuditEntry, error) {
	r, err := c.sweeps.ListActs(ctx, &pb.ListActsRequest{Sweep: nameOrID, Most: int32(limit)})
	return ConvertAll(r.GetActs(), AuditEntryFromProto), c.translateError(err)
}

// userKey is the metadata in which a client names its user. The suffix lets the name have letters of any script.
const userKey = "swath-user-bin"

// userCredentials is the name of a client's user.
type userCredentials string

// WithUserName is an option of [Dial]: the client names its user. A coordinator believes it only of callers who are no members.
func WithUserName(name string) grpc.DialOption {
	return grpc.WithPerRPCCredentials(userCredentials(name))
}

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (u userCredentials) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{userKey: string(u)}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials.
func (userCredentials) RequireTransportSecurity() bool { return false }

// UserOf returns the name that the client of a call gave its user; empty if it gave none.
func UserOf(ctx context.Context) string {
	if names := metadata.ValueFromIncomingContext(ctx, userKey); len(names) > 0 {
		return names[0]
	}
	return ""
}
