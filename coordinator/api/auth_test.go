package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"swath/coordinator"
	"swath/coordinator/access"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/proto/wire"
	"swath/sweeps"
)

func newServer(o Options) *grpc.Server {
	log := slog.New(slog.DiscardHandler)
	c := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{Dispatch: dispatch.DefaultConfig(), Log: log})
	return NewServer(c, log, o)
}

// Somebody has decided for every method who may call it.
func TestEveryMethodHasCallers(t *testing.T) {
	known := maps.Clone(allowedRoles)
	for service, info := range newServer(Options{}).GetServiceInfo() {
		for _, m := range info.Methods {
			name := "/" + service + "/" + m.Name
			if known[name] == 0 {
				t.Errorf("%s has no roles: say in auth.go who may call it", name)
			}
			delete(known, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(known)) {
		t.Errorf("%s is in auth.go, and the server does not have it", name)
	}
}

// member makes a connection of a member with the role; edit may change what it has before it calls.
func joined(t *testing.T, addr string, a *access.Authority, role sweeps.Role) *wire.Identity {
	t.Helper()
	_, secret, err := a.CreateToken(sweeps.JoinToken{Role: role}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	i, err := wire.Join(t.Context(), addr, secret, "somebody", grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	return i
}

func served(t *testing.T, o Options) (*grpc.Server, string) {
	t.Helper()
	server := newServer(o)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	t.Cleanup(func() { server.Stop(); <-ended })
	return server, listener.Addr().String()
}

func authority(t *testing.T, dir string, clock func() time.Time) *access.Authority {
	t.Helper()
	a, err := access.Open(dir, clock)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// A member whose clock is far behind the coordinator's learns that, and does not look for the coordinator elsewhere.
func TestClocksDiffer(t *testing.T) {
	dir := t.TempDir()
	a := authority(t, dir, time.Now)
	_, addr := served(t, Options{Access: a})
	member := joined(t, addr, a, sweeps.RoleResearcher)
	ahead := authority(t, dir, func() time.Time { return time.Now().Add(3 * time.Hour) })
	_, addr = served(t, Options{Access: ahead})
	c, err := wire.DialAs(member, addr, grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }() // nothing is in flight any more
	if _, err := c.Workers(t.Context()); !errors.Is(err, wire.ErrClockSkew) || !errors.Is(err, sweeps.ErrUnavailable) || !strings.Contains(err.Error(), "on this machine (current time ") {
		t.Errorf("the error is %v", err)
	}
}

// Every method of every service refuses whoever may not call it.
func TestEveryMethodRefuses(t *testing.T) {
	dir := t.TempDir()
	longAgo := func() time.Time { return time.Now().AddDate(-1, 0, 0) }
	old := authority(t, dir, longAgo)
	key, request, err := wire.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	_, secret, err := old.CreateToken(sweeps.JoinToken{Role: sweeps.RoleAdmin}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := old.Join(secret, "late", request)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = old.IssueOwnerCertificate(request)
	if err != nil {
		t.Fatal(err)
	}
	_, ca, err := old.IssueOwnerCertificate(request)
	if err != nil {
		t.Fatal(err)
	}
	expired, err := wire.NewIdentity(key, cert, ca)
	if err != nil {
		t.Fatal(err)
	}

	a := authority(t, dir, time.Now)
	server, addr := served(t, Options{Access: a})
	revoked := joined(t, addr, a, sweeps.RoleAdmin)
	if _, _, err := a.Revoke("somebody"); err != nil {
		t.Fatal(err)
	}
	elsewhere := authority(t, t.TempDir(), time.Now)
	_, there := served(t, Options{Access: elsewhere})
	foreign := joined(t, there, elsewhere, sweeps.RoleAdmin)

	var plain []grpc.DialOption
	for name, try := range map[string]struct {
		opts   []grpc.DialOption
		role   Roles // what it has all the same
		code   codes.Code
		phrase string
	}{
		"not encrypted":       {append(plain, grpc.WithTransportCredentials(insecure.NewCredentials())), 0, codes.Unauthenticated, "swath token create"},
		"without":             {append(plain, withoutCertificate(ca)), Unenrolled, codes.Unauthenticated, "swath token create"},
		"expired":             {append(plain, wire.WithIdentity(expired)), Unenrolled, codes.Unauthenticated, "expired on"},
		"revoked":             {append(plain, wire.WithIdentity(revoked)), Unenrolled, codes.Unauthenticated, "revoked"},
		"another authority's": {append(plain, presenting(foreign, ca)), Unenrolled, codes.Unauthenticated, "from another coordinator"},
		"a viewer":            {append(plain, wire.WithIdentity(joined(t, addr, a, sweeps.RoleViewer))), Unenrolled | Viewer, codes.PermissionDenied, "joined as viewer"},
		"a user":              {append(plain, wire.WithIdentity(joined(t, addr, a, sweeps.RoleResearcher))), Unenrolled | User, codes.PermissionDenied, "joined as researcher"},
		"an admin":            {append(plain, wire.WithIdentity(joined(t, addr, a, sweeps.RoleAdmin))), Unenrolled | Admin, codes.PermissionDenied, "joined as admin"},
		"a worker":            {append(plain, wire.WithIdentity(joined(t, addr, a, sweeps.RoleWorker))), Unenrolled | Worker, codes.PermissionDenied, "joined as worker"},
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := grpc.NewClient("passthrough:///"+addr, append(try.opts, grpc.WithNoProxy())...)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }() // nothing is in flight any more
			refused := 0
			for service, info := range server.GetServiceInfo() {
				for _, m := range info.Methods {
					method := "/" + service + "/" + m.Name
					err := call(t.Context(), conn, method)
					got := status.Convert(err)
					if allowedRoles[method]&try.role != 0 || method == "/grpc.health.v1.Health/Check" {
						if got.Code() == codes.Unauthenticated || got.Code() == codes.PermissionDenied {
							t.Errorf("%s is refused: %v", method, err)
						}
						continue
					}
					refused++
					if got.Code() != try.code || !strings.Contains(got.Message(), try.phrase) {
						t.Errorf("%s: got %v, want %v and %q", method, err, try.code, try.phrase)
					}
				}
			}
			if refused == 0 {
				t.Error("nothing was refused")
			}
		})
	}
}

// call calls a method with an empty message, and returns how that ended.
func call(ctx context.Context, conn *grpc.ClientConn, method string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	if err := stream.SendMsg(&emptypb.Empty{}); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	return stream.RecvMsg(&emptypb.Empty{})
}

func withoutCertificate(ca []byte) grpc.DialOption { return presenting(nil, ca) }

// presenting trusts an authority, and shows a certificate that another one may have made.
func presenting(i *wire.Identity, ca []byte) grpc.DialOption {
	roots := x509.NewCertPool()
	authority, err := x509.ParseCertificate(ca)
	if err != nil {
		panic(err) // the test made it
	}
	roots.AddCert(authority)
	c := &tls.Config{MinVersion: tls.VersionTLS13, ServerName: sweeps.CoordinatorName, RootCAs: roots}
	if i != nil {
		text, err := i.PEM()
		if err != nil {
			panic(err) // the test made it
		}
		pair, err := tls.X509KeyPair(text, text)
		if err != nil {
			panic(err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return grpc.WithTransportCredentials(credentials.NewTLS(c))
}

// A worker speaks for itself alone, and is cut off when it is revoked.
func TestWorkersSpeakForThemselves(t *testing.T) {
	a := authority(t, t.TempDir(), time.Now)
	_, addr := served(t, Options{Access: a})
	session := func(i *wire.Identity, id sweeps.WorkerID) (*wire.Session, error) {
		c, err := wire.Dial(addr, wire.WithIdentity(i))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		s, err := c.Session(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		// Who is refused at once cannot send any more, and is told why as it receives.
		if err := s.Send(wire.Hello{Protocol: wire.Protocol, Worker: sweeps.Worker{ID: id, Name: "w", Slots: 1}}); err != nil && !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		_, err = s.Recv()
		return s, err
	}
	first, second := joined(t, addr, a, sweeps.RoleWorker), joined(t, addr, a, sweeps.RoleWorker)
	open, err := session(first, "w1")
	if err != nil && !errors.Is(err, sweeps.ErrUnavailable) {
		t.Fatalf("a worker's own session: %v", err)
	}
	if _, err := session(second, "w1"); !errors.Is(err, sweeps.ErrForbidden) {
		t.Errorf("another machine speaks for the worker w1: %v", err)
	}
	if _, _, err := a.Revoke("somebody"); err != nil {
		t.Fatal(err)
	}
	if _, err := open.Recv(); err == nil {
		t.Error("the session of a revoked worker goes on")
	}
	if _, err := session(first, "w1"); !errors.Is(err, sweeps.ErrUnauthenticated) {
		t.Errorf("a revoked worker connects again: %v", err)
	}
}
