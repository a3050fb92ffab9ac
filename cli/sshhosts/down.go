package sshhosts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/launch"
	"swath/sweeps"
)

// downOptions are the flags of `swath down`.
type downOptions struct {
	forget bool
	ssh    sshFlags
}

// DownCommand returns `swath down`.
func DownCommand(invocation *app.App) *cobra.Command {
	a := &commands{invocation}
	var opt downOptions
	cmd := &cobra.Command{
		Use:   "down [HOST...]",
		Short: "Stop the workers that swath up started",
		Long: `Stop the workers on the given hosts, or all workers that swath up started. Their trials are requeued,
which does not count as a retry. If swath up started the coordinator, it stops with the last worker.
Without HOST, the jobs of --launch are cancelled too.
The swath home is never deleted. After swath up --on, commands still read the sweeps on that server,
unless you pass --forget or run swath logout.

To resume the sweeps, name the hosts again: swath up HOST. They keep their settings, unless you pass --forget.`,
		Example: `  swath down
  swath down gpu3
  swath down gpu3 --forget`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return a.runDown(cmd.Context(), args, opt) },
	}
	cmd.Flags().BoolVar(&opt.forget, "forget", false, "remove hosts from the list even if they are unreachable, and discard their settings")
	opt.ssh.addFlags(cmd.Flags())
	return a.WithJSONFlag("one line per host, and one for the coordinator", cmd)
}

func (a *commands) runDown(ctx context.Context, args []string, opt downOptions) error {
	named, err := opt.ssh.parseHosts(args)
	if err != nil {
		return err
	}
	names := hostNames(named)
	listed, stopped, err := a.listedAndStoppedHosts()
	if err != nil {
		return err
	}
	server, err := a.recordedServer()
	if err != nil {
		return err
	}
	for _, name := range names {
		if server != nil && name == server.Host && len(listed) == 0 {
			continue
		}
		if !slices.Contains(hostNames(listed), name) && (!opt.forget || !slices.Contains(hostNames(stopped), name)) {
			return a.unknownHostError(name, listed)
		}
	}
	for _, h := range stopped {
		if opt.forget && (len(names) == 0 || slices.Contains(names, h.Host)) {
			if err := a.discardHost(h, a.stoppedHostFile(h.Host)); err != nil {
				return err
			}
		}
	}

	// Stop the workers. A host remains if it was not named, or cannot be stopped.
	hadRepairProcess, err := a.repairProcess().Stop(ctx, syscall.SIGTERM) // or it starts the workers again
	if err != nil {
		return err
	}
	var toStop []hostRecord
	var remainingHosts sync.Map
	rented := false
	promptLock := passwordPromptLock{hosts: len(listed)}
	for _, h := range listed {
		if len(names) > 0 && !slices.Contains(names, h.Host) {
			remainingHosts.Store(h.Host, true)
			continue
		}
		if i := slices.Index(names, h.Host); i >= 0 && named[i].SSH != nil {
			h.SSH = named[i].SSH
		}
		rented = rented || h.RemoteHome != "" || exitsWhenIdle(h.Args)
		toStop = append(toStop, h)
	}
	forEachHost(toStop, func(_ int, h hostRecord) {
		release := promptLock.acquire(ctx, h)
		defer release()
		reached, err := a.stopHost(ctx, h, opt.forget)
		switch {
		case err != nil:
			remainingHosts.Store(h.Host, true)
			a.reportHostError(h, "cannot stop the worker", err)
		case reached:
			_ = a.PrintResult(jsonObject{"host": h.Host, "state": "stopped"}, "%s: stopped", h.Host) // the exit code is about the workers
		default:
			_ = a.PrintResult(jsonObject{"host": h.Host, "state": "forgotten"}, "%s: forgotten; it is unreachable, so its worker may still be running", h.Host)
		}
	})
	if rented {
		a.Note("note: a rented machine is billed until you stop it at its provider")
	}

	remainingCount := 0
	remainingHosts.Range(func(_, _ any) bool { remainingCount++; return true })
	if program, err := os.Executable(); err == nil && hadRepairProcess && remainingCount > 0 {
		if err := a.ensureRepairProcess(ctx, program); err != nil {
			return err
		}
	}
	switch {
	case ctx.Err() != nil:
		return app.ErrInterrupted
	case remainingCount == 0: // the coordinator stops with its last worker
		namesServer := server != nil && slices.Contains(names, server.Host)
		all := len(names) == 0 || namesServer
		request := coordinatorRequest{Stop: true, UnlessLaunches: !all}
		if server != nil {
			err = a.stopServerCoordinator(ctx, *server, request, opt.forget && all)
		} else if wasDown := len(listed) == 0 && len(names) == 0; wasDown && opt.forget && home.IsSSH(a.Config.LoginAddress()) {
			err = a.forgetLogin()
		}
		if err != nil {
			return err
		}
		reply, err := a.stopCoordinator(ctx, request)
		a.reportCanceledJobs(reply)
		if reply.Change == coordinatorStopped {
			err = errors.Join(err, a.PrintResult(jsonObject{"coordinator": "stopped"}, "coordinator: stopped; its sweeps resume at the next %s", reply.restartCommand()))
		} else if len(listed) == 0 && server == nil && err == nil && reply.CanceledJobs == 0 {
			a.Note("nothing that swath up started is running")
		}
		return err
	case len(names) == 0 || slices.ContainsFunc(names, func(n string) bool { _, ok := remainingHosts.Load(n); return ok }): // a host could not be stopped
		return app.ExitCode(app.ExitFailed)
	}
	return nil
}

// unknownHostError returns the error for a host that is not in the list.
func (a *commands) unknownHostError(name string, list []hostRecord) error {
	for _, h := range list {
		if rest, ok := strings.CutPrefix(h.Host, sshScheme); ok && (rest == name || strings.HasPrefix(rest, name+":")) {
			return fmt.Errorf("%w: %s is listed as %s\nhint: use that name, or pass the port with -p", sweeps.ErrNotFound, name, h.Host)
		}
	}
	return fmt.Errorf("%w: no worker on %s was started from the home %s\nhint: `swath up --status` lists the hosts", sweeps.ErrNotFound, name, a.Config.Home)
}

// stopHost stops the worker of a host, and removes the host from the list.
func (a *commands) stopHost(ctx context.Context, h hostRecord, forget bool) (reached bool, err error) {
	name, err := home.LoadOrCreateName(a.homeNameFile())
	if err != nil {
		return false, err
	}
	text, err := json.Marshal(workerRequest{Name: name, Key: h.Key, Stop: true})
	if err != nil {
		return false, err
	}
	_, err = h.ssh().Run(ctx, h.Program, text, "launch", "here")
	reached = !errors.Is(err, launch.ErrUnreachable)
	switch {
	case errors.Is(err, launch.ErrNoProgram): // the machine was reset, which also ended its worker
	case !reached && !forget:
		return false, fmt.Errorf("%w; its worker may still be running\nhint: add --forget to remove the host from the list", err)
	case reached && err != nil:
		return true, err
	}
	if _, err := a.tunnelProcess(h.Host).Stop(ctx, syscall.SIGTERM); err != nil {
		return reached, err
	}
	hasNoSettings := h.SSH == nil && h.RemoteHome == "" && len(h.Args) == 0 // the next up names the flags that it drops
	if forget || hasNoSettings {
		err = a.discardHost(h, a.hostFile(h.Host))
	} else {
		err = os.Rename(a.hostFile(h.Host), a.stoppedHostFile(h.Host))
	}
	return reached, errors.Join(err, a.tunnelProcess(h.Host).RemoveFiles())
}

// discardHost removes a record of a host, and says where its files are.
func (a *commands) discardHost(h hostRecord, record string) error {
	if h.RemoteHome != "" {
		a.Note("note: %s: its files stay on the volume; to use them again, pass %s", h.Host, quoteArgs([]string{"--remote-home", h.RemoteHome}))
	}
	return os.Remove(record)
}
