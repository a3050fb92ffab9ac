package sshhosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/launch"
	"swath/sweeps"
)

// This file manages the server: the host on which `swath up --on` runs the coordinator.

// serverFile has the record of the server, from swath up to swath down.
func (a *commands) serverFile() string { return filepath.Join(a.upDir(), "server") }

// recordedServer returns the record of the server, or nil.
func (a *commands) recordedServer() (*home.Remote, error) {
	var m home.Remote
	switch err := fileio.ReadJSON(a.serverFile(), &m); {
	case errors.Is(err, os.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", a.serverFile(), console.WithoutPath(err))
	}
	return &m, nil
}

// connect returns a client of the coordinator that the hosts work for.
func (a *commands) connect(ctx context.Context) (*home.Client, error) {
	switch m, err := a.recordedServer(); {
	case err != nil:
		return nil, err
	case m != nil:
		return a.Config.DialSSH(ctx, *m, home.ServiceAPI)
	}
	route := a.Config.Route
	if route.SSHLoginAddress() != "" { // the hosts were started before that login
		route.HomeFirst = true
	}
	return route.Connect(ctx, home.ToChange)
}

// chooseServer returns the server for swath up, or nil: the host of --on, the recorded one, or that of an SSH login. named are the hosts
// of the command line, and known the recorded ones.
func (a *commands) chooseServer(opt upOptions, named, known []hostRecord) (*home.Remote, error) {
	current, err := a.recordedServer()
	if err != nil {
		return nil, err
	}
	if other := a.Config.Coordinator; other != "" && !home.IsSSH(other) && (opt.on != "" || current != nil) {
		return nil, fmt.Errorf("the hosts cannot use both the coordinator of --on and the one at %s\nhint: omit --coordinator, and remove it from the environment and the config file", other)
	}
	if opt.on == "" {
		login := a.Config.SSHLoginAddress()
		switch {
		case current != nil, login == "":
			return current, nil
		case len(known) > 0:
			a.Note("note: the hosts do not work for %s, which your other commands use\nhint: to move them there, add --on %[1]s", login)
			return nil, nil
		}
		m, err := a.Config.LoadRemote(login)
		return &m, err
	}
	h, err := serverHost(opt.on, slices.Concat(named, known))
	if err != nil {
		return nil, err
	}
	if _, err := a.Config.LoadRemote(home.Remote{Host: h.Host}.Address()); err == nil || opt.remoteHome != "" {
		h.RemoteHome = opt.remoteHome // the sweeps stay where they are, even if the host's worker has moved
	}
	m := a.remoteOf(h)
	if h.Binary != "" {
		m.Binary = h.Binary
	}
	if current != nil && (current.Host != m.Host || current.RemoteHome != m.RemoteHome) {
		return nil, fmt.Errorf("%w: the coordinator is already on %s (home %s), and its sweeps cannot move\nhint: omit --on, or stop it first with `swath down`",
			sweeps.ErrConflict, current.Host, current.Home)
	}
	return &m, nil
}

// serverHost returns the host that --on names. It may omit the user and the port of one of the hosts.
func serverHost(on string, hosts []hostRecord) (hostRecord, error) {
	h, err := parseHost(on, sshFlags{})
	if err != nil {
		return h, fmt.Errorf("--on: %w", err)
	}
	if h.SSH != nil {
		return h, nil
	}
	var similar []hostRecord
	for _, other := range hosts {
		switch {
		case strings.TrimPrefix(other.Host, sshScheme) == strings.TrimPrefix(h.Host, sshScheme):
			return other, nil
		case abbreviatesHost(h.Host, other.Host) && !slices.Contains(hostNames(similar), other.Host):
			similar = append(similar, other)
		}
	}
	switch len(similar) {
	case 0:
		return h, nil
	case 1:
		return similar[0], nil
	}
	return h, fmt.Errorf("--on %s matches several hosts\nhint: name one of %s", on, quoteArgs(hostNames(similar)))
}

// abbreviatesHost reports whether name is a host without its port, its user or both.
func abbreviatesHost(name, host string) bool {
	host, isURL := strings.CutPrefix(host, sshScheme)
	if i := strings.LastIndex(host, ":"); isURL && i >= 0 {
		host = host[:i]
	}
	return name == host || strings.HasSuffix(host, "@"+name)
}

// logoutDelay is the time that a server gets to end the processes of a login that has closed.
const logoutDelay = 2 * time.Second

// ensureServerCoordinator starts or upgrades the coordinator on the server, logs in to it, and returns a client.
func (a *commands) ensureServerCoordinator(ctx context.Context, m home.Remote, opt upOptions) (cl *home.Client, reply coordinatorReply, err error) {
	if listen := opt.coordinatorFlags.value("listen"); listen != "" && !opt.coordinatorFlags.servesOtherMachines(listen) {
		return nil, reply, fmt.Errorf("--listen %s: workers cannot reach that address on %s\nhint: use an address such as 0.0.0.0:7420", listen, m.Host)
	}
	if m, err = a.installOn(ctx, m, opt.binary); err != nil {
		return nil, reply, err
	}
	ssh := m.SSH()
	ssh.SharingMode = launch.Dedicated // a connection that stays open would hide what happens at logout
	request := coordinatorRequest{Server: true, Flags: opt.coordinatorFlags}
	if err := ssh.Call(ctx, m.Program, request, &reply, m.Args("launch", "coordinator")...); err != nil {
		return nil, reply, fmt.Errorf("%s: %w", m.Host, err)
	}
	if reply.Program != "" && launch.CheckRemoteHome(reply.Program) == nil {
		m.Program = reply.Program // if it is newer than ours, only it may be able to read the home
	}
	if reply.Change != "" {
		time.Sleep(logoutDelay)
	}
	cl, err = a.Config.DialSSH(ctx, m, home.ServiceAPI)
	if errors.Is(err, home.ErrStopped) && reply.Change != "" {
		err = fmt.Errorf("%w: the coordinator on %s did not survive the logout, so that machine probably ends the processes of closed logins\n"+
			"hint: choose another host with --on, or ask its administrator to add you to KillExcludeUsers in logind.conf; "+
			"on Slurm, the coordinator can run as a job", sweeps.ErrUnavailable, m.Host)
	}
	if err != nil {
		return nil, reply, err
	}
	if !cl.Member {
		cl.Close()
		return nil, reply, fmt.Errorf("%w: a coordinator is already running on %s, and does not accept workers over TLS\n"+
			"hint: stop that process and its workers, and repeat this command with all hosts that should have a worker",
			sweeps.ErrConflict, m.Host)
	}
	a.reportCoordinatorChange(reply, cl.Addr, cl.Link.Greeting().Home)
	if err := a.recordServer(m, cl.Link.Greeting()); err != nil {
		cl.Close()
		return nil, reply, err
	}
	return cl, reply, nil
}

// recordServer makes the hosts and all commands use a coordinator.
func (a *commands) recordServer(m home.Remote, g home.Greeting) error {
	m.Machine, m.Home = g.Machine, g.Home
	if err := fileio.ReplaceJSON(a.serverFile(), m); err != nil {
		return fmt.Errorf("%w: record the coordinator's host: %w", sweeps.ErrStorage, err)
	}
	if a.Config.LoginAddress() != m.Address() && !m.IsLocalHome(a.Config.Home) {
		a.reportNewLogin(m)
	}
	return home.SaveSSHLogin(a.Config.Home, m)
}

// retireLocalCoordinator stops the local coordinator once all of its workers have moved to the server, and names the sweeps that stay behind.
func (a *commands) retireLocalCoordinator(ctx context.Context, g home.Greeting) error {
	hosts, err := a.listedHosts()
	sharesHome := g.Home == a.Config.Home && g.Machine == home.CoordinatorMachine(a.Config.Home)
	if err != nil || sharesHome || slices.ContainsFunc(hosts, func(h hostRecord) bool { return !h.ForServer }) {
		return err
	}
	if _, err := a.stopCoordinator(ctx, coordinatorRequest{}); err != nil {
		return fmt.Errorf("stop the coordinator on this machine: %w", err)
	}
	own, err := a.Config.ConnectToHome(ctx, home.ToRead)
	if own == nil {
		return err
	}
	defer own.Close()
	all, err := own.Sweeps(ctx)
	for _, sw := range all {
		if own.Offline && !sw.State.Terminal() {
			a.Note("note: %s is unfinished (%s trials ended), and stays on this machine\nhint: finish it here with `swath resume %s --home %s`",
				sw.Name, console.EndedOfTotal(sw), shell.Quote(sw.Name), shell.Quote(a.Config.Home))
		}
	}
	return err
}

// stopServerCoordinator stops the coordinator on the server. Its home stays, and so does the login, unless the server is to be forgotten.
func (a *commands) stopServerCoordinator(ctx context.Context, m home.Remote, request coordinatorRequest, forget bool) error {
	var reply coordinatorReply
	err := m.SSH().Call(ctx, m.Program, request, &reply, m.Args("launch", "coordinator")...)
	unreachable := errors.Is(err, launch.ErrUnreachable)
	a.reportCanceledJobs(reply)
	switch {
	case reply.Launches && request.UnlessLaunches:
		return nil
	case unreachable && forget:
		err = a.PrintResult(jsonObject{"coordinator": "forgotten"}, "coordinator: forgotten; %s is unreachable, so it may still be running", m.Host)
	case unreachable:
		return fmt.Errorf("%w: cannot stop the coordinator on %s: %w\nhint: add --forget to stop using that host", sweeps.ErrUnavailable, m.Host, err)
	case errors.Is(err, launch.ErrNoProgram): // the machine was reset
		err = nil
	case err != nil:
		return fmt.Errorf("cannot stop the coordinator on %s: %w", m.Host, err)
	case reply.Change == coordinatorStopped:
		err = a.PrintResult(jsonObject{"coordinator": "stopped"}, "coordinator: stopped; its sweeps stay in %s on %s, and resume at the next %s --on %[2]s",
			m.Home, m.Host, reply.restartCommand())
	default:
		a.Note("no coordinator that swath up started is running on %s", m.Host)
	}
	if forget && a.Config.LoginAddress() == m.Address() {
		err = errors.Join(err, a.forgetLogin())
	}
	return errors.Join(err, os.Remove(a.serverFile()))
}

// forgetLogin ends a login over SSH.
func (a *commands) forgetLogin() error {
	a.Note("commands now use this machine\nhint: to read the server's sweeps again, run `swath login %s`", a.Config.LoginAddress())
	return a.Config.Logout()
}
