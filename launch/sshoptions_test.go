//go:build unix

package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestSharedConnectionsRespectTheUsersSettings(t *testing.T) {
	if _, err := exec.LookPath("ssh"); err != nil {
		t.Skip("no sshd here, and no ssh")
	}
	options := func(setting string) string {
		s := SSH{Host: "gpu1", Options: []string{"-F", os.DevNull, "-o", setting}, SharingMode: Shared}
		return strings.Join(s.connectionOptions(t.Context()), " ")
	}
	if one, other := options("ProxyJump=a"), options("ProxyJump=b"); one == other || !strings.Contains(one, "ControlPath=") {
		t.Errorf("hosts behind different jump hosts get %s and %s", one, other)
	}
	for _, setting := range []string{"ControlPath=/own", "ConnectTimeout=3"} {
		if name, _, _ := strings.Cut(setting, "="); strings.Contains(options(setting), name) {
			t.Errorf("%s is overridden by %s", setting, options(setting))
		}
	}
}

func TestSocketsAreOnlyInAPrivateDirectory(t *testing.T) {
	dir, link := filepath.Join(t.TempDir(), "dir"), filepath.Join(t.TempDir(), "link")
	if makePrivateDir(dir) != dir {
		t.Error("a new directory is not used")
	}
	if err := os.Symlink(dir, link); err != nil || makePrivateDir(link) != "" {
		t.Errorf("a link is used: %v", err)
	}
	if err := os.Chmod(dir, 0o777); err != nil || makePrivateDir(dir) != "" {
		t.Errorf("a directory that others can write to is used: %v", err)
	}
}
