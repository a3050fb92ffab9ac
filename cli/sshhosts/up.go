package sshhosts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/launch"
	"swath/sweeps"
)

// This file starts workers on machines that the user reaches with ssh. The command that runs on those machines is in
// here.go, and the list of machines is in hosts.go.

// upOptions are the flags of `swath up`.
type upOptions struct {
	status      bool
	binary      string
	remoteHome  string
	ssh         sshFlags
	workerFlags []string // the flags that are passed on to the workers
}

// UpCommand returns `swath up`.
func UpCommand(invocation *app.App) *cobra.Command {
	a := &commands{invocation}
	var opt upOptions
	cmd := &cobra.Command{
		Use:   "up [HOST...]",
		Short: "Start workers on other machines over SSH",
		Long: `Start a worker on each host, using your ssh command and its configuration. swath copies its binary to
the hosts, and starts a coordinator on this machine if none is running. The workers keep running after
the command exits. They connect to the coordinator directly if they can, or else through an SSH tunnel
in the background.

Run the command again to restart missing workers and to upgrade those of another version; their trials
keep running. Without HOST, it does this for all known hosts. While this machine is up, workers on
rebooted hosts are restarted automatically.

HOST may be the ssh command that a GPU provider prints. Its options apply to that host only. On a
container with a small root disk, put --remote-home on the volume; containers may share it.

A host keeps its ssh options, --remote-home, --idle-exit, --on-idle-exit and --shared-checkpoints until
you pass new ones, even after swath down. Clear them with --idle-exit 0, --shared-checkpoints '' or
swath down HOST --forget. With HOST, all other worker flags return to their defaults unless you pass them.`,
		Example: `  swath up gpu1 gpu2 gpu3 gpu4
  swath up anna@gpu5 --slots 2 --gpus device=0,1
  swath up ssh root@203.0.113.7 -p 22041 -i ~/.ssh/id_ed25519 --remote-home /workspace/swath
  swath up --status
  swath down`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.workerFlags = workerArgs(cmd.Flags())
			return a.upHosts(cmd.Context(), args, opt)
		},
	}
	addPassedFlags(cmd.Flags())
	opt.ssh.add(cmd.Flags())
	cmd.Flags().StringVar(&opt.remoteHome, "remote-home", "", "keep the binary, data, environments, checkpoints and temporary files in `DIR` on the hosts (default ~/.swath)")
	cmd.Flags().BoolVar(&opt.status, "status", false, "show the state of the workers instead of starting them")
	cmd.Flags().StringVar(&opt.binary, "binary", "", "`FILE` with the swath binary for hosts that cannot run this one (default swath-OS-ARCH next to this binary)")
	return a.WithJSON("one line per host", cmd)
}

// upHosts starts workers on the hosts in args, or on the recorded hosts, or prints their status.
func (a *commands) upHosts(ctx context.Context, args []string, opt upOptions) error {
	named, err := opt.ssh.hosts(args)
	if err != nil {
		return err
	}
	if opt.status {
		return a.upStatus(ctx, hostNames(named))
	}
	if err := opt.check(len(named) > 0); err != nil {
		return err
	}
	known, err := a.hosts()
	if err != nil {
		return err
	}
	stopped, err := a.stoppedHosts()
	if err != nil {
		return err
	}
	switch {
	case len(named) > 0:
	case len(known) > 0:
		return a.up(ctx, known)
	case len(stopped) > 0:
		return fmt.Errorf("swath up needs at least one SSH host\nhint: name the hosts again; these were stopped: %s", shellWords(hostNames(stopped)))
	default:
		return errors.New("swath up needs at least one SSH host\nhint: see `swath up --help`")
	}
	for i, h := range named {
		h.Binary, h.Args = opt.binary, opt.workerFlags
		if opt.remoteHome != "" {
			h.RemoteHome = path.Clean(opt.remoteHome)
		}
		h, dropped := h.completed(slices.Concat(known, stopped))
		if !exitsWhenIdle(h.Args) && flagValue(h.Args, "on-idle-exit") != "" {
			return ErrNoIdleExit
		}
		if len(dropped) > 0 {
			a.Note("note: %s: no longer using %s", h.Host, shellWords(dropped))
		}
		named[i] = h
	}
	return a.up(ctx, named)
}

// check returns an error for flags that would have no effect, or cannot work.
func (opt upOptions) check(hasHosts bool) error {
	idle := exitsWhenIdle(opt.workerFlags)
	switch {
	case !hasHosts && (idle || opt.remoteHome != ""):
		return errors.New("--remote-home and --idle-exit need a HOST")
	case !hasHosts && flagValue(opt.workerFlags, "on-idle-exit") != "":
		return ErrNoIdleExit
	case opt.remoteHome == "":
		return nil
	}
	if err := launch.CheckRemoteHome(opt.remoteHome); err != nil {
		return fmt.Errorf("--remote-home %s: %w", opt.remoteHome, err)
	}
	return nil
}

// addPassedFlags adds the flags that up passes on to the workers.
func addPassedFlags(f *pflag.FlagSet) {
	config.AddWorkerFlags(f)
	AddIdleFlags(f)
}

// flagValue returns the value of a flag in arguments such as those of workerArgs, or "".
func flagValue(args []string, name string) string {
	if i := slices.Index(args, "--"+name); i >= 0 && i+1 < len(args) {
		return args[i+1]
	}
	return ""
}

// workerArgs returns the worker flags of the command line. Settings from other sources are left out, because they are
// for this machine.
func workerArgs(f *pflag.FlagSet) (args []string) {
	own := pflag.NewFlagSet("worker", pflag.ContinueOnError)
	addPassedFlags(own)
	f.Visit(func(flag *pflag.Flag) {
		if own.Lookup(flag.Name) == nil {
			return
		}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			for _, v := range list.GetSlice() {
				args = append(args, "--"+flag.Name, v)
			}
			return
		}
		args = append(args, "--"+flag.Name, flag.Value.String())
	})
	return args
}

// upCoordinator is the coordinator that up starts if none runs.
func (a *commands) upCoordinator() launch.Background {
	return launch.Background{Dir: a.upDir(), Name: "coordinator"}
}

// upSession is the state of one call of up.
type upSession struct {
	*commands
	cl      *home.Client
	name    string // of this home, on all machines
	program string
	hosts   []upHost // the recorded hosts, and those that are being added
}

func (a *commands) up(ctx context.Context, hosts []upHost) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	if err := os.MkdirAll(a.upDir(), 0o700); err != nil {
		return fmt.Errorf("%w: create the directory for the list of hosts: %w", sweeps.ErrStorage, err)
	}
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if errors.Is(err, sweeps.ErrUnavailable) && a.Config.Coordinator == "" {
		if err := a.startCoordinator(ctx, program); err != nil {
			return err
		}
		cl, err = a.Config.Connect(ctx, home.ToChange)
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	name, err := home.Name(a.nameFile())
	if err != nil {
		return err
	}
	known, err := a.hosts()
	if err != nil {
		return err
	}
	s := &upSession{a, cl, name, program, slices.Concat(known, hosts)}
	var wg sync.WaitGroup
	failed := make([]error, len(hosts))
	for i, host := range hosts {
		wg.Go(func() {
			began := console.Now()
			started, err := s.start(ctx, host, false)
			if failed[i] = err; err != nil {
				a.hostFailed(host, "cannot start a worker", err)
				return
			}
			through := ""
			if started.through == throughSSH {
				through = ", through ssh"
			}
			_ = a.PrintResult(object{"host": host.Host, "worker": started.Worker, "state": "ready"}, // the exit code is about the workers
				"%s: worker %s ready: %d slots%s (%s)", host.Host, started.Worker, started.Slots, through, console.Now().Sub(began).Round(100*time.Millisecond))
			if kept := host.keptSettings(); len(kept) > 0 {
				a.Note("%s: using %s", host.Host, shellWords(kept))
			}
		})
	}
	wg.Wait()
	if err := ctx.Err(); err != nil {
		return app.ErrInterrupted
	}
	if slices.Contains(failed, nil) {
		if slices.ContainsFunc(hosts, func(h upHost) bool { return exitsWhenIdle(h.Args) && flagValue(h.Args, "on-idle-exit") == "" }) {
			a.Note("note: --idle-exit stops only the worker; a rented machine is billed until you stop it\nhint: pass the provider's stop command with --on-idle-exit")
		}
		if err := a.keepRepairing(ctx, program); err != nil {
			return err
		}
	}
	if errors.Join(failed...) != nil {
		return app.ExitCode(app.ExitFailed)
	}
	return nil
}

// startCoordinator starts a coordinator on this home, in the background. Workers reach it through ssh, so it listens
// only on loopback.
func (a *commands) startCoordinator(ctx context.Context, program string) error {
	b := a.upCoordinator()
	event, err := b.Start(ctx, []string{program, "coordinator", "--home", a.Config.Home, "--listen", "127.0.0.1:0", "--json"}, nil)
	var ready struct{ Address string }
	if err == nil {
		err = json.Unmarshal(event, &ready)
	}
	if err != nil {
		return fmt.Errorf("start a coordinator: %w", err)
	}
	a.Note("coordinator ready at %s (home %s)", ready.Address, a.Config.Home)
	if url := home.PageAddress(a.Config.Home); url != "" {
		a.Note("dashboard: %s", url)
	}
	return nil
}

// startedWorker is the outcome of starting a worker.
type startedWorker struct {
	hereReply
	through string // as in upHost
}

// start starts a worker on a host, and records the host. With repair, a worker that has exited because it was idle is not restarted.
func (s *upSession) start(ctx context.Context, h upHost, repair bool) (w startedWorker, err error) {
	p, m, err := s.install(ctx, h)
	if err != nil {
		return w, err
	}
	r := hereRequest{Name: s.name, Key: h.Key, Worker: append([]string{"--name", h.Host}, h.Args...), Repair: repair, JSON: true}
	for _, other := range s.hosts {
		r.Listed = append(r.Listed, other.owner())
	}
	r.Owner, w.through = h.owner(), throughSSH
	if addr := server.PublicAddress(s.cl); !server.IsLoopbackAddress(addr) {
		if w.hereReply, err = s.ask(ctx, h, p, r, addr); err == nil {
			w.through = addr
		} else if ended := (*launch.EndedError)(nil); !errors.As(err, &ended) || ended.Code != app.ExitUnavailable {
			return w, err
		}
	}
	if w.through == throughSSH {
		// The socket is never in the remote home, because many network volumes do not support sockets.
		socket := strings.Join([]string{m.Home, ".swath", "up", socketName(s.name, h.Host)}, "/")
		if err := s.connectBack(ctx, h, socket); err != nil {
			return w, fmt.Errorf("open an SSH tunnel to the coordinator: %w", err)
		}
		if w.hereReply, err = s.ask(ctx, h, p, r, "unix:"+socket); err != nil {
			return w, err
		}
	}
	for _, warning := range w.Problems {
		s.Warn("%s: %s", h.Host, warning)
	}
	if w.through != throughSSH || w.Exited != nil {
		if _, err := s.link(h.Host).Stop(ctx, syscall.SIGTERM); err != nil {
			return w, err
		}
	}
	h.Worker, h.Exited, h.Through, h.Program = cmp.Or(w.Worker, h.Worker), w.Exited, w.through, h.ssh().Path(p)
	return w, s.keepHost(h)
}

// install copies a binary to the host, after checking that it can run there.
func (s *upSession) install(ctx context.Context, h upHost) (p launch.Program, m launch.Machine, err error) {
	ssh := h.ssh()
	if p, err = launch.ReadProgram(s.program); err != nil {
		return p, m, err
	}
	if m, err = ssh.Inspect(ctx, p); err != nil {
		return p, m, err
	}
	unfit := p.CheckMachine(m)
	if here := runtime.GOOS + "/" + runtime.GOARCH; m.System != here {
		unfit = fmt.Errorf("the host is %s, but this binary is for %s", m.System, here)
	}
	if unfit != nil {
		file := cmp.Or(h.Binary, filepath.Join(filepath.Dir(s.program), "swath-"+strings.ReplaceAll(m.System, "/", "-")))
		if p, err = launch.ReadProgram(file); err != nil {
			return p, m, fmt.Errorf("%w (%s: %w)\nhint: for %s, %s", unfit, file, console.WithoutPath(err), m.System, launch.StaticBinaryHint)
		}
		if m, err = ssh.Inspect(ctx, p); err != nil {
			return p, m, err
		}
		if err := p.CheckMachine(m); err != nil {
			return p, m, fmt.Errorf("%w\nhint: for %s, %s", err, m.System, launch.StaticBinaryHint)
		}
	}
	if err := ssh.CheckHome(m, p); err != nil || m.Has {
		return p, m, err
	}
	if h.RemoteHome != "" && m.OnRootDisk {
		s.Note("note: %s: %s is on the root disk, which a provider may erase when the machine stops", h.Host, h.RemoteHome)
	}
	if err := ssh.Copy(ctx, p); err != nil {
		return p, m, fmt.Errorf("copy swath to the host: %w", err)
	}
	s.Note("%s: copied the swath binary", h.Host)
	return p, m, nil
}

// socketName names the socket through which the worker on a host reaches the coordinator. Machines may share the directory, so each
// host has its own. The path of a socket must be short, so the name has no host in it.
func socketName(home, host string) string {
	return home + "-" + hostDigest(host) + ".socket"
}

// ask starts a worker on the host for the coordinator at an address. It creates a token for the worker if the
// coordinator has members.
func (s *upSession) ask(ctx context.Context, h upHost, p launch.Program, r hereRequest, addr string) (hereReply, error) {
	r.Coordinator = addr
	if s.cl.Member {
		_, secret, err := s.cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleWorker, Name: h.Host, Uses: 1}, 10*time.Minute)
		if err != nil {
			return hereReply{}, err
		}
		r.Join = addr + "/" + secret
	}
	text, err := json.Marshal(r)
	if err != nil {
		return hereReply{}, err
	}
	args := []string{"launch", "here"}
	if h.RemoteHome != "" { // an older binary refuses the flag, whereas it would ignore a field of the request
		args = append(args, "--remote-home", h.RemoteHome)
	}
	out, err := h.ssh().Run(ctx, h.ssh().Path(p), text, args...)
	if err != nil {
		return hereReply{}, err
	}
	reply, released, err := parseHereReply(out)
	if released && exitsWhenIdle(h.Args) {
		reply.Problems = append(reply.Problems, p.File+" is an older version of swath, so its worker is restarted after --idle-exit")
	}
	return reply, err
}

// connectBack keeps a connection to the host, through which its worker reaches the coordinator.
func (s *upSession) connectBack(ctx context.Context, h upHost, socket string) error {
	command := []string{s.program, "launch", "link", h.Host, socket, "--home", s.Config.Home}
	if s.cl.Addr != home.Address(s.Config.Home) {
		command = append(command, "--coordinator", s.cl.Addr)
	}
	for _, option := range h.SSH {
		command = append(command, "--ssh-arg="+option)
	}
	return s.link(h.Host).Keep(ctx, command)
}
