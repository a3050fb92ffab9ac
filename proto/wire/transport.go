package wire

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"swath/sweeps"
)

// serverName returns the TLS server name (SNI) for an address. Routers that pass TLS through choose the backend by this name, so it is
// the dialed host. SNI cannot carry an IP address.
func serverName(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	_, parseErr := netip.ParseAddr(host)
	isIP := parseErr == nil
	if err != nil || isIP || host == "" || host == "unix" {
		return sweeps.CoordinatorName
	}
	return host
}

// clientTLS returns a client configuration that checks the coordinator's certificate chain with verify. The standard check does not
// apply, because the certificate is issued for [sweeps.CoordinatorName], whatever name was dialed.
func clientTLS(verify func(chain []*x509.Certificate) error) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection replaces the standard check
		VerifyConnection: func(s tls.ConnectionState) error {
			if err := verify(s.PeerCertificates); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
			}
			return nil
		},
	}
}

// verifyIssuedBy returns an error unless the chain starts with a valid coordinator certificate of the authority.
func verifyIssuedBy(authority *x509.Certificate, chain []*x509.Certificate) error {
	if len(chain) == 0 {
		return errors.New("the coordinator presented no certificate")
	}
	roots := x509.NewCertPool()
	roots.AddCert(authority)
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: sweeps.CoordinatorName})
	return err
}

// withTLS is an option of [Dial] that encrypts the connection.
func withTLS(c *tls.Config) grpc.DialOption {
	return grpc.WithTransportCredentials(sniCredentials{credentials.NewTLS(c)})
}

// sniCredentials is TLS with the [serverName] of the address that a connection goes to.
type sniCredentials struct {
	credentials.TransportCredentials
}

// ClientHandshake is part of gRPC's interface.
func (d sniCredentials) ClientHandshake(ctx context.Context, addr string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if moved, ok := conn.(movedConn); ok {
		addr = moved.addr
	}
	return d.TransportCredentials.ClientHandshake(ctx, serverName(addr), conn)
}

// Clone is part of gRPC's interface.
func (d sniCredentials) Clone() credentials.TransportCredentials {
	return sniCredentials{d.TransportCredentials.Clone()}
}

// movedConn is a connection to another address than the one given to [Dial].
type movedConn struct {
	net.Conn
	addr string
}
