package home

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

// These files of a home have one line each, such as an address, with which processes find each other.

// addressFile has the address of the home's coordinator.
func addressFile(dir string) string { return filepath.Join(dir, "coordinator.addr") }

// machineFile has the name of the coordinator's machine, because machines may share the home.
func machineFile(dir string) string { return filepath.Join(dir, "coordinator.machine") }

// CoordinatorMachine returns the host name of the machine on which the home's last coordinator ran. If that is this machine, it returns the
// current name, because a laptop's name changes with its network.
func CoordinatorMachine(dir string) string {
	name := readLine(machineFile(dir))
	if name == "" || name == fileio.MachineName() {
		return name
	}
	if holder := fileio.LastHolder(dir); holder.IsLocal() && holder.Machine == name {
		return fileio.MachineName()
	}
	return name
}

// ReachableAddress returns an address at which this machine reaches the home's coordinator; empty if none has run. The error says that
// the coordinator runs on another machine, and answers only there.
func ReachableAddress(dir string) (string, error) {
	addr, err := addressFromThisMachine(Address(dir), CoordinatorMachine(dir))
	if err != nil {
		return "", fmt.Errorf("%w: the coordinator of the home %s %w", sweeps.ErrUnavailable, dir, err)
	}
	return addr, nil
}

// addressFromThisMachine returns the address at which this machine reaches a coordinator on another one.
func addressFromThisMachine(addr, machine string) (string, error) {
	if machine == "" || machine == fileio.MachineName() {
		return addr, nil
	}
	host, port, err := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	switch {
	case err != nil || ip == nil:
		return addr, nil //nolint:nilerr // whoever dials the address reports what is wrong
	case ip.IsUnspecified():
		return net.JoinHostPort(machine, port), nil
	case ip.IsLoopback():
		return "", fmt.Errorf("runs on the machine %s and accepts only local connections\nhint: use swath on %s, or start the coordinator with --listen 0.0.0.0:7420", machine, machine)
	}
	return addr, nil
}

// runAddressFile has the address of the home's coordinator if a `swath run` has it, which ends with its sweeps.
func runAddressFile(dir string) string { return filepath.Join(dir, "run.addr") }

// ServedByRun reports whether the home's coordinator is that of a `swath run`.
func ServedByRun(dir string) bool {
	return Address(dir) != "" && readLine(runAddressFile(dir)) == Address(dir)
}

// stopTimeFile has the time at which the home's coordinator was told to stop. It is removed when a coordinator starts.
func stopTimeFile(dir string) string { return filepath.Join(dir, "coordinator.stopped") }

// dashboardAddressFile has the address of the home's dashboard.
func dashboardAddressFile(dir string) string { return filepath.Join(dir, "page.addr") }

// peerDashboardAddressFile has the address at which the coordinator serves its dashboard to other machines that share the home.
func peerDashboardAddressFile(dir string) string { return filepath.Join(dir, "page.peers") }

// SavePeerDashboardAddress records that address.
func SavePeerDashboardAddress(dir, addr string) error {
	return writeLine(peerDashboardAddressFile(dir), addr, "write the dashboard's address for other machines")
}

// loginFile has the address at which commands look for a coordinator, after a login.
func loginFile(dir string) string { return filepath.Join(dir, "identities", "login") }

// Address returns the address of the home's coordinator; empty if none has run, or if it ended in order.
func Address(dir string) string { return readLine(addressFile(dir)) }

// DashboardAddress returns the address of the home's dashboard; empty if none has run, or if it ended in order.
func DashboardAddress(dir string) string { return readLine(dashboardAddressFile(dir)) }

// SaveLogin keeps the address at which commands look for a coordinator.
func SaveLogin(dir, addr string) error {
	return writeLine(loginFile(dir), addr, "save the coordinator's address")
}

// readLine reads a file that has one line; empty if there is none.
func readLine(file string) string {
	b, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}

func writeLine(file, line, doing string) error {
	if err := fileio.Replace(file, []byte(line+"\n")); err != nil {
		return fmt.Errorf("%w: %s: %w", sweeps.ErrStorage, doing, err)
	}
	return nil
}

// removeFileIfItHasLine removes the file, unless another process has written another line since.
func removeFileIfItHasLine(file, line string) {
	if readLine(file) == line {
		_ = os.Remove(file)
	}
}

// ExpectNoRestart records that the home's coordinator was stopped for good, so that commands do not wait for it.
func ExpectNoRestart(dir string) {
	_ = os.Remove(stopTimeFile(dir)) // otherwise, they wait for a few seconds
}
