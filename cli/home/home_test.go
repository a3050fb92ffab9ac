package home_test

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"swath/cli/home"
	"swath/sweeps"
)

// find returns who works on a home; nil for nobody.
func find(t *testing.T, dir string, to home.Purpose, sweep ...string) *home.Client {
	t.Helper()
	c, err := home.Route{Home: dir}.ConnectToHome(t.Context(), to, sweep...)
	if err != nil {
		t.Fatal(err)
	}
	if c != nil {
		t.Cleanup(c.Close)
	}
	return c
}

func serve(t *testing.T, dir string) (*home.Server, error) {
	t.Helper()
	return home.Serve(dir, home.Options{Listen: "127.0.0.1:0", Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1})
}

func TestWhoWorksOnAHome(t *testing.T) {
	dir := t.TempDir()
	if c := find(t, dir, home.ToRead); c != nil {
		t.Error("an empty folder was opened as a home")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("a command that only reads left %v, %v in the folder", left, err)
	}

	s, err := serve(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	if c := find(t, dir, home.ToChange); c == nil || c.Offline || c.Addr != s.Addr || !home.InUse(dir) {
		t.Errorf("got %+v, want the coordinator that runs at %s", c, s.Addr)
	}
	if _, err := serve(t, dir); !errors.Is(err, sweeps.ErrConflict) {
		t.Errorf("a second coordinator on the home: %v", err)
	}
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
	if addr := home.Address(dir); addr != "" || home.InUse(dir) {
		t.Errorf("the coordinator has ended, but its address is still %q", addr)
	}

	if c := find(t, dir, home.ToChange); c != nil {
		t.Error("nobody runs on the home, but something that could change it was found")
	}
	if c := find(t, dir, home.ToEnd, "missing"); c != nil {
		t.Error("the home was opened for a sweep that it does not have")
	}
	if c := find(t, dir, home.ToRead); c == nil || !c.Offline {
		t.Errorf("got %+v, want the home's files", c)
	}
}

// Machines may share the home. Its owner is the coordinator's owner on each of them.
func TestTheOwnerOnAnotherMachine(t *testing.T) {
	dir := t.TempDir()
	s, err := home.Serve(dir, home.Options{Listen: "0.0.0.0:0", MembersOnly: true, Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Stop() })
	if err := os.WriteFile(filepath.Join(dir, "coordinator.machine"), []byte("localhost\n"), 0o600); err != nil { // reaches this machine, and is not its name
		t.Fatal(err)
	}
	c := find(t, dir, home.ToChange)
	if c == nil || !c.Member || !strings.HasPrefix(c.Addr, "localhost:") {
		t.Fatalf("got %+v, want the coordinator at localhost", c)
	}
	if _, err := c.Sweeps(t.Context()); err != nil {
		t.Error(err)
	}
}

// A coordinator that somebody has joined and that is away is not mistaken for no coordinator at all.
func TestTheCoordinatorOfTheLastLogin(t *testing.T) {
	dir := t.TempDir()
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := closed.Addr().String()
	if err := errors.Join(closed.Close(), os.Mkdir(filepath.Join(dir, "identities"), 0o700), os.WriteFile(filepath.Join(dir, "identities", "login"), []byte(addr+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err = home.Route{Home: dir}.Connect(home.WithoutRetry(t.Context()), home.ToRead)
	if !errors.Is(err, sweeps.ErrUnavailable) || !strings.Contains(err.Error(), "last swath login, "+addr) {
		t.Errorf("got %v, want that the coordinator at %s does not answer", err, addr)
	}
}

// A killed coordinator leaves its address behind, and another program may listen there by now.
func TestAnAddressLeftBehind(t *testing.T) {
	dir, other := t.TempDir(), t.TempDir()
	s, err := serve(t, other)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	}()
	c, err := home.Route{Home: dir, HomeFirst: true}.Connect(t.Context(), home.ToAdd)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	if err := os.WriteFile(filepath.Join(dir, "coordinator.addr"), []byte(s.Addr+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if c := find(t, dir, home.ToRead); c == nil || !c.Offline {
		t.Errorf("got %+v, want the home's own files, not the coordinator at the address", c)
	}
}

// Jobs of a cluster that share a machine begin at the same time, and share a home. It becomes one member.
func TestWorkersOfAHomeJoinOnce(t *testing.T) {
	dir, box := t.TempDir(), t.TempDir()
	s, err := home.Serve(dir, home.Options{Listen: "127.0.0.1:0", MembersOnly: true, Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Stop() }() // the test has what it wants
	cl := find(t, dir, home.ToChange)
	_, secret, err := cl.CreateToken(t.Context(), sweeps.JoinToken{Role: sweeps.RoleWorker}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	// A token of another role is refused, and does not keep the home from joining with the right one.
	_, ofUser, _ := cl.CreateToken(t.Context(), sweeps.JoinToken{Role: sweeps.RoleResearcher}, time.Hour)
	if _, _, err := (home.Route{Home: box}).JoinWithToken(t.Context(), s.Addr+"/"+ofUser, sweeps.RoleWorker, "box"); err == nil {
		t.Error("a worker has joined with a user's token")
	}
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if _, _, err := (home.Route{Home: box}).JoinWithToken(t.Context(), s.Addr+"/"+secret, sweeps.RoleWorker, strconv.Itoa(i)); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	_, members, err := cl.TokensAndMembers(t.Context())
	members = slices.DeleteFunc(members, func(m sweeps.Member) bool { return m.Role != sweeps.RoleWorker })
	if err != nil || len(members) != 1 {
		t.Errorf("eight workers of a home are the members %+v, %v; want one", members, err)
	}
}
