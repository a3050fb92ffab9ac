package api

import (
	"cmp"
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"swath/coordinator"
	"swath/coordinator/access"
	"swath/proto/wire"
	"swath/sweeps"
)

// memberCredentials is the transport credentials of a coordinator with members. It accepts unencrypted connections, too, so that
// their calls can be refused with a message that says what to do.
type memberCredentials struct {
	credentials.TransportCredentials
	access *access.Authority
}

func newMemberCredentials(a *access.Authority) memberCredentials {
	return memberCredentials{credentials.NewTLS(a.ServerTLS()), a}
}

// caller is the member behind a connection, or the error why the connection has none.
type caller struct {
	credentials.CommonAuthInfo
	sweeps.Member
	encrypted bool
	err       error
}

// AuthType is part of gRPC's interface.
func (caller) AuthType() string { return "swath" }

// tlsHandshakeByte is the first byte of a TLS connection.
const tlsHandshakeByte = 0x16

// ServerHandshake encrypts a connection, and identifies its member.
func (s memberCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	var first [1]byte
	if _, err := raw.Read(first[:]); err != nil {
		return nil, nil, err
	}
	conn := net.Conn(&peekedConn{Conn: raw, first: first[:]})
	if first[0] != tlsHandshakeByte {
		_, err := s.access.AuthenticateCertificate(nil)
		return conn, caller{err: fmt.Errorf("%w (this connection is not encrypted)", err)}, nil
	}
	conn, info, err := s.TransportCredentials.ServerHandshake(conn)
	if err != nil {
		return nil, nil, err
	}
	tls, ok := info.(credentials.TLSInfo)
	if !ok {
		return nil, nil, fmt.Errorf("unexpected transport %s", info.AuthType())
	}
	who := caller{CommonAuthInfo: tls.CommonAuthInfo, encrypted: true}
	who.Member, who.err = s.access.AuthenticateCertificate(tls.State.PeerCertificates)
	if who.err != nil {
		return conn, who, nil //nolint:nilerr // each call gets the reason; a closed connection would tell nothing
	}
	_ = s.access.RecordDialedAddress(who.ID, raw.LocalAddr()) // it only serves a warning, so a full disk must not lock members out
	attached := &memberConn{Conn: conn}
	attached.detach = s.access.RegisterConnection(who.ID, attached)
	return attached, who, nil
}

// Clone is part of gRPC's interface.
func (s memberCredentials) Clone() credentials.TransportCredentials {
	return memberCredentials{s.TransportCredentials.Clone(), s.access}
}

// accountCredentials is the transport credentials of a coordinator that answers one account of its machine. The account is looked up once for
// each connection.
type accountCredentials struct {
	credentials.TransportCredentials
}

// ServerHandshake finds whose program has connected.
func (accountCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return raw, caller{Member: sweeps.Member{Role: sweeps.RoleOwner}, err: access.PeerAccount(raw).CheckOwnOrRoot()}, nil
}

// Clone is part of gRPC's interface.
func (l accountCredentials) Clone() credentials.TransportCredentials { return l }

// peekedConn is a connection whose first byte was already read.
type peekedConn struct {
	net.Conn
	first []byte
}

func (b *peekedConn) Read(p []byte) (int, error) {
	if len(b.first) == 0 {
		return b.Conn.Read(p)
	}
	n := copy(p, b.first)
	b.first = b.first[n:]
	return n, nil
}

// memberConn is a connection that is closed when its member is revoked.
type memberConn struct {
	net.Conn
	detach func()
}

func (a *memberConn) Close() error {
	a.detach()
	return a.Conn.Close()
}

// callerMemberName returns the name of the member who calls; empty for a caller with access to the home, and on a coordinator without
// members.
func callerMemberName(ctx context.Context) string {
	if who := callerOf(ctx); who.err == nil && who.Role != sweeps.RoleOwner {
		return who.Name
	}
	return ""
}

// withCallingUser identifies the calling user, for the records. A non-member supplies its own name.
func withCallingUser(ctx context.Context) context.Context {
	role := cmp.Or(callerOf(ctx).Role, sweeps.RoleOwner) // a coordinator without members has no roles
	ctx = coordinator.WithUser(ctx, cmp.Or(callerMemberName(ctx), wire.UserOf(ctx)), role)
	if wire.WantsToConfirm(ctx) {
		return coordinator.WithConfirmation(ctx)
	}
	return ctx
}

// callerOf returns the caller of a method. On a coordinator without members, it returns a caller with an error.
func callerOf(ctx context.Context) caller {
	if p, ok := peer.FromContext(ctx); ok {
		if who, ok := p.AuthInfo.(caller); ok {
			return who
		}
	}
	return caller{err: fmt.Errorf("%w: the connection has no caller", sweeps.ErrUnauthenticated)}
}
