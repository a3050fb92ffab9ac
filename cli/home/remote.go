package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/launch"
	"swath/sweeps"
)

// SSHScheme begins the address of a coordinator that is reached through ssh.
const SSHScheme = "ssh://"

// IsSSH reports whether a coordinator's address is reached through ssh.
func IsSSH(addr string) bool { return strings.HasPrefix(addr, SSHScheme) }

// Remote is the record of a swath home on another machine, which the user reaches through ssh.
type Remote struct {
	Host       string   `json:"host"`                  // as ssh takes it
	Options    []string `json:"ssh,omitempty"`         // additional arguments of ssh
	RemoteHome string   `json:"remote_home,omitempty"` // as the user named it; empty for that machine's default
	Binary     string   `json:"binary,omitempty"`      // the local file to copy there, if it was named
	Program    string   `json:"program"`               // the swath binary there

	// What that machine reported.
	Machine string `json:"machine"`
	Home    string `json:"home"`
}

// Address returns the address under which the user knows the coordinator.
func (m Remote) Address() string { return SSHScheme + strings.TrimPrefix(m.Host, SSHScheme) }

// SSH returns the way to the machine.
func (m Remote) SSH() launch.SSH {
	return launch.SSH{Host: m.Host, Options: m.Options, Home: m.RemoteHome, SharingMode: launch.Shared}
}

// SSHArgs returns what the user types after ssh to reach the machine.
func (m Remote) SSHArgs() string {
	return shell.Quote(append(slices.Clip(m.Options), m.Host)...)
}

// Args returns the arguments of a command that uses the home on that machine.
func (m Remote) Args(words ...string) []string {
	if m.RemoteHome != "" {
		return append(words, "--home", m.RemoteHome)
	}
	return words
}

// IsLocalHome reports whether the record describes a home on this machine. Machines that share a home also share its logins.
func (m Remote) IsLocalHome(dir string) bool {
	return m.Machine == fileio.MachineName() && m.Home == dir
}

func sshLoginFile(dir, addr string) string {
	return filepath.Join(dir, "identities", fileio.SafeName(strings.TrimPrefix(addr, SSHScheme))+".ssh")
}

// LoadRemote returns the record of an ssh:// address.
func (r Route) LoadRemote(addr string) (m Remote, err error) {
	const hint = "hint: log in with `swath login %[1]s`"
	err = fileio.ReadJSON(sshLoginFile(r.Home, addr), &m)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return m, fmt.Errorf("%[2]w: you have not logged in to %[1]s\n"+hint, addr, sweeps.ErrNotFound)
	case err != nil:
		return m, fmt.Errorf("read the login to %s: %w\n"+hint, addr, err)
	}
	return m, nil
}

// SaveSSHLogin makes commands use the coordinator of a remote home.
func SaveSSHLogin(dir string, m Remote) error {
	file := sshLoginFile(dir, m.Address())
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	if err == nil {
		err = fileio.ReplaceJSON(file, m)
	}
	if err != nil {
		return fmt.Errorf("%w: save the login: %w", sweeps.ErrStorage, err)
	}
	return SaveLogin(dir, m.Address())
}

// SSHLoginAddress returns the ssh:// address that the command uses, or "": the one that the user named, or else that of the last login.
func (r Route) SSHLoginAddress() string {
	addr := r.Coordinator
	if addr == "" {
		addr = r.LoginAddress()
	}
	if r.HomeFirst || !IsSSH(addr) {
		return ""
	}
	return addr
}
