//go:build unix

package launch

import (
	"fmt"
	"os"
	"syscall"
)

// controlDir returns a private directory for the sockets of shared connections, or "". It is in /tmp, because the path of a socket must be
// short, and a home directory may be on a file system without sockets.
func controlDir() string { return makePrivateDir(fmt.Sprintf("/tmp/swath-ssh-%d", os.Geteuid())) }

// makePrivateDir creates a directory and returns it. It returns "" if another account could put a socket there.
func makePrivateDir(dir string) string {
	_ = os.Mkdir(dir, 0o700) // it usually exists
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() || info.Mode().Perm() != 0o700 {
		return ""
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || int(stat.Uid) != os.Geteuid() {
		return ""
	}
	return dir
}
