package home

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/coordinator/access"
	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/proto/wire"
	"swath/sweeps"
)

// This file stores the identities of a home: its certificates as a member of coordinators. The directory "identities" has
// two files for each coordinator, named after its address: one for workers and one for users.

func identityFile(dir, addr string, role sweeps.Role) string {
	name := fileio.SafeName(addr)
	if role == sweeps.RoleWorker {
		name += ".worker"
	}
	return filepath.Join(dir, "identities", name+".pem")
}

// OwnerIdentityFile is the identity of the processes that can read the coordinator's home. It exists while an encrypted
// coordinator runs.
func OwnerIdentityFile(dir string) string { return filepath.Join(accessDir(dir), "owner.pem") }

// accessDir has the certificate authority, the tokens and the members of the home's coordinator.
func accessDir(dir string) string { return filepath.Join(dir, "access") }

// loadIdentity returns the home's identity for the coordinator at an address, and its file; nil if the home has not joined
// that coordinator. A worker prefers its own identity, and everybody else prefers the user's.
func loadIdentity(dir, addr string, role sweeps.Role) (_ *wire.Identity, path string, _ error) {
	roles := []sweeps.Role{sweeps.RoleResearcher, sweeps.RoleWorker}
	if role == sweeps.RoleWorker {
		roles = []sweeps.Role{sweeps.RoleWorker, sweeps.RoleResearcher}
	}
	var candidateFiles []string
	for _, role := range roles {
		candidateFiles = append(candidateFiles, identityFile(dir, addr, role))
	}
	own := IsOwnAddress(dir, addr)
	if own {
		candidateFiles = slices.Insert(candidateFiles, 0, OwnerIdentityFile(dir))
	} else { // addr may be another name of the home's coordinator
		candidateFiles = slices.Insert(candidateFiles, 1, OwnerIdentityFile(dir))
	}
	for _, file := range candidateFiles {
		text, err := os.ReadFile(file)
		isGuess := file == OwnerIdentityFile(dir) && !own
		if errors.Is(err, fs.ErrNotExist) || (err != nil && isGuess) {
			continue
		}
		if err != nil {
			return nil, "", fmt.Errorf("read this machine's certificate for the coordinator at %s: %w", addr, err)
		}
		i, err := wire.ParseIdentity(text)
		if isGuess && (err != nil || wire.FindIdentityFor(addr, []*wire.Identity{i}) < 0) {
			continue
		}
		if err != nil {
			return nil, "", fmt.Errorf("read this machine's certificate for the coordinator at %s: %s: %w\nhint: remove the file and join again", addr, file, err)
		}
		return i, file, nil
	}
	return identityForMovedCoordinator(dir, addr, roles)
}

// storedIdentity is an identity in the directory of a home.
type storedIdentity struct {
	*wire.Identity
	file string
}

// storedIdentities returns the identities of a home for a role that have not expired.
func storedIdentities(dir string, role sweeps.Role) (list []storedIdentity) {
	found, _ := fileio.Glob(dir, "identities", "*.pem") // the pattern has no mistake
	for _, file := range found {
		if strings.HasSuffix(file, ".worker.pem") != (role == sweeps.RoleWorker) {
			continue
		}
		if text, err := os.ReadFile(file); err == nil {
			if i, err := wire.ParseIdentity(text); err == nil && time.Now().Before(i.Expires()) {
				list = append(list, storedIdentity{i, file})
			}
		}
	}
	return list
}

// identityForMovedCoordinator returns the identity for a coordinator that the home joined at another address. The certificate of the coordinator
// shows which one it is. From then on, the home knows it at both addresses.
func identityForMovedCoordinator(dir, addr string, roles []sweeps.Role) (_ *wire.Identity, path string, _ error) {
	for _, role := range roles {
		list := storedIdentities(dir, role)
		identities := make([]*wire.Identity, len(list))
		for i, m := range list {
			identities[i] = m.Identity
		}
		if i := wire.FindIdentityFor(addr, identities); i >= 0 {
			file := identityFile(dir, addr, role)
			if err := saveIdentity(file, list[i].Identity); err != nil {
				return nil, "", err
			}
			return list[i].Identity, file, nil
		}
	}
	return nil, "", nil
}

// JoinWithToken makes the home a member of a coordinator, as a user or a worker, with the text HOST:PORT/TOKEN. A name in the
// token has precedence over name. A worker that is already a member keeps its certificate. So a service needs the token
// only at its first start, and can be restarted with the same command line. If the coordinator rejects the token, the
// address is returned with the error.
func (r Route) JoinWithToken(ctx context.Context, text string, role sweeps.Role, name string) (addr string, i *wire.Identity, err error) {
	addr, token, err := splitAddressAndToken(text)
	if err != nil {
		return "", nil, err
	}
	file := identityFile(r.Home, addr, role)
	if role == sweeps.RoleWorker {
		lock, err := r.lockJoining(ctx)
		if err != nil {
			return "", nil, err
		}
		defer func() { _ = lock.Close() }() // the lock goes with it
		for _, m := range storedIdentities(r.Home, role) {
			// Releases up to 4cfcc04f saved the certificate of any role here.
			if !strings.HasSuffix(token, "."+m.Fingerprint()) || m.Role() != sweeps.RoleWorker {
				continue
			}
			if m.file != file { // the coordinator has a new address
				err = saveIdentity(file, m.Identity)
			}
			return addr, m.Identity, err
		}
	}
	i, err = wire.Join(ctx, addr, token, name, r.dialOptions()...)
	if err != nil {
		return addr, nil, err
	}
	isWorkerToken, joinsAsWorker := i.Role() == sweeps.RoleWorker, role == sweeps.RoleWorker
	if isWorkerToken != joinsAsWorker { // it must not replace a certificate that works
		return addr, nil, fmt.Errorf("%w: the token is for %ss\nhint: for the right one, %s", sweeps.ErrInvalid, i.Role(), access.JoinHint(role))
	}
	return addr, i, saveIdentity(file, i)
}

// DiscardToken invalidates the single-use token in HOST:PORT/TOKEN, which JoinWithToken leaves unused if the home is already a member.
func (r Route) DiscardToken(ctx context.Context, text string) error {
	addr, token, err := splitAddressAndToken(text)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return wire.DiscardToken(ctx, addr, token, r.dialOptions()...)
}

// lockJoining makes the workers of a home join one at a time. The first one makes the home a member, and the others reuse that identity.
// If each joined separately, a later worker could be a different member from the one that owns its directory.
func (r Route) lockJoining(ctx context.Context) (*os.File, error) {
	dir := filepath.Join(r.Home, "identities")
	err := os.MkdirAll(dir, 0o700)
	var f *os.File
	if err == nil {
		f, err = os.OpenFile(filepath.Join(dir, "joining"), os.O_CREATE|os.O_RDWR, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: join a coordinator with the home %s: %w", sweeps.ErrStorage, r.Home, err)
	}
	for errors.Is(fileio.TryLock(f), fileio.ErrLocked) { // some file systems have no locks
		if !retry.Wait(ctx, 20*time.Millisecond) {
			return nil, errors.Join(ctx.Err(), f.Close())
		}
	}
	return f, nil
}

func saveIdentity(file string, i *wire.Identity) error {
	text, err := i.PEM()
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o700)
	}
	if err == nil {
		err = fileio.ReplacePrivateDurably(file, text)
	}
	if err != nil {
		return fmt.Errorf("%w: save this machine's certificate for the coordinator: %w", sweeps.ErrStorage, err)
	}
	return nil
}

// OpenAuthority opens the home's authority for a dashboard without a coordinator.
func OpenAuthority(dir string) (*access.Authority, error) {
	return access.Open(accessDir(dir), time.Now)
}

// HasAuthority reports whether the home can have members, without creating its authority.
func HasAuthority(dir string) bool { return fileio.IsDir(accessDir(dir)) }

// OpenAuthorityAsOwner opens the home's authority for a coordinator that other machines can reach, and makes the identity of
// the home's own processes.
func OpenAuthorityAsOwner(dir string) (*access.Authority, error) {
	authority, err := OpenAuthority(dir)
	if err != nil {
		return nil, err
	}
	i, err := wire.MakeIdentity(authority.IssueOwnerCertificate)
	if err != nil {
		return nil, err
	}
	return authority, saveIdentity(OwnerIdentityFile(dir), i)
}
