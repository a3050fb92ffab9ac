package sshhosts

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"swath/cli/home"
)

// This file chooses the address of a coordinator. Throughout, last describes the previous start, and next the planned one.
// Port 0 means that no port has been chosen yet.

// withFreePort is withListenAddress, but gives up a port that swath itself had chosen if someone has taken it while the coordinator was down.
func (a *commands) withFreePort(r coordinatorRequest, last, next home.StartRecord, process coordinatorProcess) (_ home.StartRecord, problem string) {
	recordFile := filepath.Join(a.upDir(), "automatic-address")
	automaticAddr, _ := os.ReadFile(recordFile) // there is none if the user has named the port
	listen := flagValues(next.Flags).value("listen")
	wasAutomatic := r.Flags.value("listen") == "" && listen == string(automaticAddr)

	next = a.withListenAddress(last, next, r.Server, process.isRunning)
	flags := flagValues(next.Flags)
	addr := flags.value("listen")
	isUsersChoice := addr == listen && !wasAutomatic
	if addr == "" || isUsersChoice {
		_ = os.Remove(recordFile)
		return next, ""
	}

	if !process.isRunning && freeAddress(addr, "") == "" {
		host, _, _ := net.SplitHostPort(addr) // the coordinator reports a malformed address
		next.Address = freeAddress(net.JoinHostPort(host, "0"), addr)
		problem = fmt.Sprintf("%s is in use, so the coordinator moves to %s; workers that were started by hand need the new port", addr, next.Address)
		addr = next.Address
		next.Flags = flags.withOverrides(flagValues{"listen": {addr}})
	}
	if os.MkdirAll(a.upDir(), 0o700) == nil {
		_ = os.WriteFile(recordFile, []byte(addr), 0o600) // without it, the port counts as the user's choice
	}
	return next, problem
}

// withListenAddress chooses where the next coordinator listens. With isServer, other machines must reach it.
// A port that workers dial stays the same.
func (a *commands) withListenAddress(last, next home.StartRecord, isServer, running bool) home.StartRecord {
	flags := flagValues(next.Flags)
	addr := cmp.Or(flags.value("listen"), a.Config.Listen, "127.0.0.1:0")
	wasExposed := flagValues(last.Flags).servesOtherMachines(last.Address)
	if isServer && (flags.value("listen") == "" || !flags.servesOtherMachines(addr)) {
		addr = "0.0.0.0:0"
		if !wasExposed {
			addr = freeAddress(withPortOf(addr, home.DefaultAddress), addr)
		}
	}
	if isExposed := flags.servesOtherMachines(addr); isExposed == wasExposed && (isExposed || running) {
		addr = withPortOf(addr, last.Address)
	}
	next.Address = addr
	isExposedByFlag := flags.value("listen") != "" && flags.servesOtherMachines(addr)
	if isServer || isExposedByFlag {
		// The flag has the final port from the start, so that the next request finds nothing to change.
		next.Flags = flags.withOverrides(flagValues{"listen": {freeAddress(addr, addr)}})
	}
	return next
}

// freeAddress returns addr with a port on which a process can listen, or else the fallback.
func freeAddress(addr, fallback string) string {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return fallback
	}
	defer func() { _ = l.Close() }() // nobody was served
	return withPortOf(addr, l.Addr().String())
}
