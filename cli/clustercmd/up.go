package clustercmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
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

// This file starts workers on machines that the user reaches with ssh. The commands that run on those machines are in
// launch_ssh.go, and the list of machines is in hosts.go.

// upOptions are the flags of `swath up`.
type upOptions struct {
	status      bool
	binary      string
	workerFlags []string // the flags that are passed on to the workers
}

func (a *commands) upCommand() *cobra.Command {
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
rebooted hosts are restarted automatically.`,
		Example: `  swath up gpu1 gpu2 gpu3 gpu4
  swath up anna@gpu5 --slots 2 --gpus device=0,1
  swath up --status
  swath down`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.workerFlags = workerArgs(cmd.Flags())
			return a.upHosts(cmd.Context(), args, opt)
		},
	}
	config.AddWorkerFlags(cmd.Flags())
	cmd.Flags().BoolVar(&opt.status, "status", false, "show the state of the workers instead of starting them")
	cmd.Flags().StringVar(&opt.binary, "binary", "", "`FILE` with the swath binary for hosts of another OS or architecture (default swath-OS-ARCH next to this binary)")
	return a.withJSON("one line per host", cmd)
}

// upHosts starts workers on the hosts in args, or on the recorded hosts, or prints their status.
func (a *commands) upHosts(ctx context.Context, args []string, opt upOptions) error {
	if opt.status {
		return a.upStatus(ctx, args)
	}
	var hosts []upHost
	for _, host := range args {
		hosts = append(hosts, upHost{Host: host, Binary: opt.binary, Args: opt.workerFlags})
	}
	if len(args) == 0 {
		var err error
		if hosts, err = a.hosts(); err != nil {
			return err
		}
		if len(hosts) == 0 {
			return errors.New("swath up needs at least one SSH host\nhint: see `swath up --help`")
		}
	}
	return a.up(ctx, hosts)
}

// workerArgs returns the worker flags of the command line. Settings from other sources are left out, because they are
// for this machine.
func workerArgs(f *pflag.FlagSet) (args []string) {
	own := pflag.NewFlagSet("worker", pflag.ContinueOnError)
	config.AddWorkerFlags(own)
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
	ssh     launch.SSH
	cl      *home.Client
	name    string // of this home, on all machines
	program string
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
	name, err := nameOfHome(a.nameFile())
	if err != nil {
		return err
	}
	s := &upSession{a, launch.SSH{}, cl, name, program}
	var wg sync.WaitGroup
	failed := make([]error, len(hosts))
	for i, host := range hosts {
		wg.Go(func() {
			began := console.Now()
			said, err := s.start(ctx, host)
			if failed[i] = err; err != nil {
				a.hostFailed(host.Host, "cannot start a worker", err)
				return
			}
			_ = a.printResult(object{"host": host.Host, "worker": workerID(said), "state": "ready"}, // the exit code is about the workers
				"%s: %s (%s)", host.Host, said, console.Now().Sub(began).Round(100*time.Millisecond))
		})
	}
	wg.Wait()
	if err := ctx.Err(); err != nil {
		return app.ErrInterrupted
	}
	if slices.Contains(failed, nil) {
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
	said, err := b.Start(ctx, []string{program, "coordinator", "--home", a.Config.Home, "--listen", "127.0.0.1:0"}, nil, "coordinator ready")
	if err != nil {
		return fmt.Errorf("start a coordinator: %w", err)
	}
	a.Note("%s", said)
	if url := home.PageAddress(a.Config.Home); url != "" {
		a.Note("dashboard: %s", url)
	}
	return nil
}

// start starts a worker on a machine, and returns the message for the user.
func (s *upSession) start(ctx context.Context, h upHost) (string, error) {
	host := h.Host
	here := runtime.GOOS + "/" + runtime.GOARCH
	p, err := launch.ReadProgram(s.program)
	if err != nil {
		return "", err
	}
	m, err := s.ssh.Look(ctx, host, p)
	if err != nil {
		return "", err
	}
	if m.System != here {
		if p, err = s.other(h.Binary, m.System, here); err != nil {
			return "", err
		}
		if m, err = s.ssh.Look(ctx, host, p); err != nil {
			return "", err
		}
	}
	if !m.Has {
		if err := s.ssh.Copy(ctx, host, p); err != nil {
			return "", fmt.Errorf("copy swath to the host: %w", err)
		}
		s.Note("%s: copied the swath binary", host)
	}
	r := hereRequest{Name: s.name, Worker: append([]string{"--name", host}, h.Args...)}
	through := throughSSH
	var said string
	if addr := server.PublicAddress(s.cl); !server.IsLoopbackAddress(addr) {
		if said, err = s.ask(ctx, host, p, r, addr); err == nil {
			through = addr
		} else if ended := (*launch.EndedError)(nil); !errors.As(err, &ended) || ended.Code != app.ExitUnavailable {
			return "", err
		}
	}
	if through == throughSSH {
		socket := strings.Join([]string{m.Home, ".swath", "up", socketName(s.name, host)}, "/")
		if err := s.connectBack(ctx, host, socket); err != nil {
			return "", fmt.Errorf("open an SSH tunnel to the coordinator: %w", err)
		}
		if said, err = s.ask(ctx, host, p, r, "unix:"+socket); err != nil {
			return "", err
		}
	} else if _, err := s.link(host).Stop(ctx, syscall.SIGTERM); err != nil {
		return "", err
	}
	h.Worker, h.Through, h.Program = workerID(said), through, p.Remote()
	if err := s.keepHost(h); err != nil {
		return "", err
	}
	said, _, _ = strings.Cut(said, " for the coordinator")
	if through == throughSSH {
		return said + ", through ssh", nil
	}
	return said, nil
}

// workerID returns the ID in the line that a worker prints when it is ready.
func workerID(line string) string {
	id, _, _ := strings.Cut(strings.TrimPrefix(line, "worker "), " ")
	return id
}

// socketName names the socket through which the worker on a host reaches the coordinator. Machines may share the directory, so each
// host has its own. The path of a socket must be short, so the name has no host in it.
func socketName(home, host string) string {
	sum := sha256.Sum256([]byte(host))
	return fmt.Sprintf("%s-%x.socket", home, sum[:4])
}

// other finds the program for machines of another kind.
func (s *upSession) other(binary, system, here string) (launch.Program, error) {
	file := cmp.Or(binary, filepath.Join(filepath.Dir(s.program), "swath-"+strings.ReplaceAll(system, "/", "-")))
	p, err := launch.ReadProgram(file)
	if err != nil {
		return p, fmt.Errorf("the host is %s, but this binary is for %s (%[4]w)\nhint: put a swath binary for the host at %[3]s, or specify one with --binary FILE",
			system, here, file, console.WithoutPath(err))
	}
	return p, nil
}

// ask starts a worker on the machine for the coordinator at an address. It creates a token for the worker if the
// coordinator has members.
func (s *upSession) ask(ctx context.Context, host string, p launch.Program, r hereRequest, addr string) (string, error) {
	r.Coordinator = addr
	if s.cl.Member {
		_, secret, err := s.cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleWorker, Name: host, Uses: 1}, 10*time.Minute)
		if err != nil {
			return "", err
		}
		r.Join = addr + "/" + secret
	}
	text, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	said, err := s.ssh.Run(ctx, host, p.Remote(), text, "launch", "here")
	return strings.TrimSpace(said), err
}

// connectBack keeps a connection to the machine, through which its worker reaches the coordinator.
func (s *upSession) connectBack(ctx context.Context, host, socket string) error {
	command := []string{s.program, "launch", "link", host, socket, "--home", s.Config.Home}
	if s.cl.Addr != home.Address(s.Config.Home) {
		command = append(command, "--coordinator", s.cl.Addr)
	}
	return s.link(host).Keep(ctx, command, linkUp)
}
