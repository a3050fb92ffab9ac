package access

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

const (
	certificateLifetime = 90 * 24 * time.Hour       // of a member's certificate
	authorityLifetime   = 50 * 365 * 24 * time.Hour // longer than any home lives, because otherwise all machines would have to join again
	clockSkew           = time.Hour                 // how far behind the clock of another machine may be
)

// Authority is a coordinator's certificate authority with its tokens and members.
type Authority struct {
	now  func() time.Time
	cert *x509.Certificate
	key  *ecdsa.PrivateKey

	mu            sync.Mutex
	tokens        recordDir[token]
	members       recordDir[member]
	serverCert    *tls.Certificate // shown to members
	dashboardCert *tls.Certificate // shown to browsers

	memberByWorker map[sweeps.WorkerID]string    // the member that acts for each worker, by id
	conns          map[string]map[io.Closer]bool // open connections, by the member's id
}

// Open reads the authority in the directory, or creates one if there is none.
func Open(dir string, now func() time.Time) (*Authority, error) {
	a := &Authority{now: now, conns: map[string]map[io.Closer]bool{}, memberByWorker: map[sweeps.WorkerID]string{}}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, storageError("make", dir, err)
	}
	if err := a.loadOrCreateKey(filepath.Join(dir, "authority.pem")); err != nil {
		return nil, err
	}
	var err error
	if a.tokens, err = readRecords[token](filepath.Join(dir, "tokens")); err != nil {
		return nil, err
	}
	if a.members, err = readRecords[member](filepath.Join(dir, "members")); err != nil {
		return nil, err
	}
	if err := a.removeExpired(); err != nil {
		return nil, err
	}
	for id, m := range a.members.byID {
		for _, worker := range m.Workers {
			if m.RevokedAt.IsZero() {
				a.memberByWorker[worker] = id
			}
		}
	}
	return a, nil
}

func storageError(action, path string, err error) error {
	return fmt.Errorf("%w: %s %s, which stores the coordinator's tokens and certificates: %w", sweeps.ErrStorage, action, path, err)
}

// loadOrCreateKey reads the file with the authority's certificate and key. It creates the file if there is none.
func (a *Authority) loadOrCreateKey(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if text, err = newAuthorityPEM(a.now()); err == nil {
			err = fileio.ReplacePrivateDurably(file, text)
		}
	}
	if err != nil {
		return storageError("read", file, err)
	}
	certBlock, rest := pem.Decode(text)
	keyBlock, _ := pem.Decode(rest)
	if certBlock == nil || keyBlock == nil {
		return storageError("read", file, errors.New("expected a PEM certificate and key"))
	}
	if a.cert, err = x509.ParseCertificate(certBlock.Bytes); err != nil {
		return storageError("read", file, err)
	}
	if a.key, err = x509.ParseECPrivateKey(keyBlock.Bytes); err != nil {
		return storageError("read", file, err)
	}
	return nil
}

func newAuthorityPEM(now time.Time) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &x509.Certificate{
		SerialNumber: randomSerialNumber(), Subject: pkix.Name{CommonName: "swath coordinator"},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(authorityLifetime),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	cert, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		return nil, err
	}
	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	return append(text, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret})...), nil
}

func randomSerialNumber() *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		panic(err) // crypto/rand never fails: it ends the program itself
	}
	return n
}

// sign issues a certificate of the authority.
func (a *Authority) sign(c *x509.Certificate, public any, life time.Duration) ([]byte, error) {
	now := a.now()
	c.SerialNumber = randomSerialNumber()
	c.NotBefore = now.Add(-clockSkew)
	c.NotAfter = now.Add(life)
	c.KeyUsage = x509.KeyUsageDigitalSignature
	return x509.CreateCertificate(rand.Reader, c, a.cert, public, a.key)
}

// ServerTLS is the coordinator's server configuration. It requests a client certificate, which [Authority.AuthenticateCertificate] verifies.
func (a *Authority) ServerTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		ClientAuth: tls.RequestClientCert,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return a.serverCertificate(&a.serverCert, []string{sweeps.CoordinatorName})
		},
	}
}

// serverCertificate returns a server certificate of the coordinator for some hosts. A new certificate is issued when half of
// the last one's lifetime is over, so that a coordinator can run for years.
func (a *Authority) serverCertificate(cached **tls.Certificate, hosts []string) (*tls.Certificate, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if *cached != nil && (*cached).Leaf.NotAfter.Sub(a.now()) > certificateLifetime/2 {
		return *cached, nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &x509.Certificate{Subject: pkix.Name{CommonName: sweeps.CoordinatorName}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	cert, err := a.sign(c, key.Public(), certificateLifetime)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(cert)
	if err != nil {
		return nil, err
	}
	*cached = &tls.Certificate{Certificate: [][]byte{cert, a.cert.Raw}, PrivateKey: key, Leaf: leaf}
	return *cached, nil
}
