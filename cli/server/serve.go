package server

import (
	"log/slog"
	"os"
	"strings"
	"time"

	"swath/cli/app"
	"swath/cli/home"
	"swath/coordinator"
	"swath/internal/fileio"
	"swath/sweeps"
)

// DefaultLease is the default duration of a worker's lease.
var DefaultLease = coordinator.DefaultDispatch().Lease

// TokenLifetime is the default lifetime of a token. It is short, because machines usually join at once.
const TokenLifetime = 24 * time.Hour

// printsTokens reports whether a server may print a token when it starts. isPrivate says that the token goes to a private stream, or to a
// program that asked for JSON.
func (a *Host) printsTokens(isPrivate bool) bool {
	return isPrivate && !a.HideTokens && !logsToJournal()
}

// logsToJournal reports whether systemd records this process's output. Many users may be able to read the journal, so
// it gets no token, not even inside JSON.
func logsToJournal() bool {
	_, inode, _ := strings.Cut(os.Getenv("JOURNAL_STREAM"), ":")
	to, _ := os.Readlink("/proc/self/fd/2") // empty on other systems
	stderrIsJournal := inode != "" && to == "socket:["+inode+"]"
	return os.Getenv("NOTIFY_SOCKET") != "" || stderrIsJournal
}

// makeHomePrivate makes an earlier version's home inaccessible to other accounts, unless users work in the directory itself.
// Compatibility: needed for data of releases up to 72a3007f.
func (a *Host) makeHomePrivate() {
	if dir, _ := os.Getwd(); dir == a.Config.Home {
		return
	}
	wasOpen, err := fileio.RestrictToOwner(a.Config.Home)
	switch {
	case wasOpen && err == nil:
		a.Note("other local users could read the home %[1]s, so it is now private (to undo this permanently, run `chmod 755 %[1]s`)", a.Config.Home)
	case wasOpen:
		a.Warn("other local users can read the home %s, and swath cannot make it private: %v", a.Config.Home, err)
	}
}

// Serve starts a coordinator on the home directory, with a dashboard unless it is disabled. If membersOnly is true, it uses
// TLS and requires authentication. dormant, if not nil, selects the sweeps that it does not run.
func (a *Host) Serve(listen string, membersOnly bool, log *slog.Logger, dormant func(*sweeps.Sweep) bool) (*home.Server, *Dashboard, error) {
	app.GCBallast()
	o := home.Options{
		Listen: listen, Advertise: a.Advertise, MembersOnly: membersOnly, Insecure: a.Insecure, Lease: a.Config.Lease, Log: log, Dormant: dormant, DiskFull: a.DiskReserveCheck(),
		BackupTo: a.Config.BackupTo, BackupEvery: a.Config.BackupEvery, RestoreSource: a.RestoreSource, Standalone: a.Standalone, DrainReason: a.DrainReason,
		Channels: a.Config.Channels, Quotas: a.Config.Quotas, SharedPriorities: a.Config.SharedPriorities, CheckpointQuota: a.Config.CheckpointQuota,
		ArtifactQuota: a.Config.ArtifactQuota, LogQuota: a.Config.LogQuota, SharedCheckpoints: a.Config.SharedCheckpoints,
	}
	var p *Dashboard
	if a.Config.HTTP != NoDashboard {
		p = a.newDashboard(log)
		o.Dashboard = p
	}
	s, err := home.Serve(a.Config.Home, o)
	if err == nil {
		a.makeHomePrivate()
	}
	return s, p, err
}
