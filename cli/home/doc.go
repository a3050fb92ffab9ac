// Package home connects to the coordinator of a home: the directory in which swath keeps sweeps, results and logs. A command calls
// [Route.Connect] and gets a [Client], whoever is behind it: a coordinator on another machine, the coordinator that
// runs on the home, or the home's files, which this process then opens alone.
//
// Local and remote commands use the same gRPC services. If no coordinator runs, a command serves the home to itself, over a listener in memory
// (embeddedcoordinator.go). After a login over SSH, the connection passes through ssh to a relay, which authenticates on the server (ssh.go).
//
// One process at a time works on a home, even across machines. The lock on its stores says whether a process does. Not every file system shares
// locks between machines, so that process also renews a lease file (fileio.DirLease), and checks it before each commit. Other machines learn from
// the lease whether the coordinator is alive, and stop it through a file (stopfile.go).
//
// The file coordinator.addr says where that process listens; it may be left by a process that was killed, so it counts only beside the lock. The
// directory identities has the certificates with which this home is a member of other coordinators, and the records of the homes
// that it reaches through ssh.
//
// The package joins the stores, the coordinator and the wire. It is beside the package coordinator and not in it,
// because a home also belongs to workers, and to users whose coordinator is elsewhere. It reads no flags and prints
// nothing: callers get facts and errors.
package home
