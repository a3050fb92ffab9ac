package sshhosts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/retry"
	"swath/launch"
	"swath/sweeps"
)

// This file starts workers of swath up again whose machines were restarted.

// repairOptions are the flags of `swath repair`.
type repairOptions struct {
	every time.Duration
}

func (a *commands) repairCommand() *cobra.Command {
	var opt repairOptions
	cmd := &cobra.Command{
		Use: "repair", Short: "Restart lost workers of swath up", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.restartLostWorkers(cmd.Context(), opt) },
	}
	cmd.Flags().DurationVar(&opt.every, "every", 15*time.Second, "interval between checks")
	return cmd
}

// repairProcess is the process that starts workers again. It runs as long as a machine is on the list.
func (a *commands) repairProcess() launch.Background {
	return launch.Background{Dir: a.upDir(), Name: "repair"}
}

// ensureRepairProcess starts the repairer, unless it runs.
func (a *commands) ensureRepairProcess(ctx context.Context, program string) error {
	command := []string{program, "launch", "repair", "--home", a.Config.Home}
	if a.Config.Coordinator != "" {
		command = append(command, "--coordinator", a.Config.Coordinator)
	}
	return a.repairProcess().EnsureRunning(ctx, command)
}

// restartLostWorkers periodically checks which workers are disconnected, and restarts them. A worker may need a while to reconnect on its own, so it
// must be disconnected in two consecutive checks.
func (a *commands) restartLostWorkers(ctx context.Context, opt repairOptions) error {
	a.Config.Unattended = true
	log := a.Logger(a.Stderr, slog.LevelInfo)
	if err := a.PrintJSON(jsonObject{"event": launch.EventReady}); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	name, err := home.LoadOrCreateName(a.homeNameFile())
	if err != nil {
		return err
	}

	type absence struct {
		checks          int // consecutive checks that missed the worker, since the last restart attempt
		toleratedChecks int // it grows with each failed restart
	}
	absences := map[string]absence{}
	pause := opt.every
	var cl *home.Client
	disconnect := func() {
		if cl != nil {
			cl.Close()
		}
		cl = nil
	}
	defer disconnect()
	for {
		if !retry.Wait(ctx, pause) {
			return nil
		}
		list, err := a.listedHosts()
		if err != nil || len(list) == 0 {
			return err
		}
		if cl == nil {
			cl, err = a.connect(ctx)
		}
		switch {
		case errors.Is(err, launch.ErrRejected):
			return err // the next swath up starts another repairer
		case errors.Is(err, launch.ErrUnreachable), errors.Is(err, home.ErrStopped):
			pause = min(2*pause, 20*opt.every) // each try is a login
			continue
		case err != nil:
			continue // a coordinator that is away misses no worker
		}
		pause = opt.every
		for _, h := range list {
			if h.IdleExit != nil || !a.isWorkerLost(ctx, cl, h) {
				delete(absences, h.Host)
				continue
			}
			hostAbsence := absences[h.Host]
			hostAbsence.checks++
			if hostAbsence.checks > max(hostAbsence.toleratedChecks, 1) {
				s := &upSession{commands: a, cl: cl, name: name, program: program, hosts: list}
				began := time.Now()
				w, err := s.startWorker(ctx, h, true)
				switch {
				case errors.Is(err, launch.ErrRejected) && h.ForServer:
					hostAbsence = absence{toleratedChecks: math.MaxInt}
					log.Warn("cannot restart a lost worker, and will not repeat the login", "host", h.Host, "err", console.ErrorLine(err))
				case err != nil:
					hostAbsence = absence{toleratedChecks: min(2*hostAbsence.toleratedChecks+1, 20)}
					log.Warn("cannot restart a lost worker", "host", h.Host, "err", console.ErrorLine(err))
				case w.IdleExit != nil:
					log.Info("a worker has exited because it was idle", "host", h.Host)
				default:
					hostAbsence = absence{}
					log.Info("restarted a lost worker", "host", h.Host, "worker", w.Worker, "took", time.Since(began).Round(time.Millisecond))
				}
			}
			absences[h.Host] = hostAbsence
		}
		switch { // a working connection over SSH is kept, which saves a login for each check
		case cl.OverSSH() && errors.Is(cl.Link.Err(), launch.ErrRejected):
			return cl.Link.Err()
		case !cl.OverSSH(), cl.Link.Err() != nil:
			disconnect()
		}
	}
}

// isWorkerLost reports whether the worker of a machine is away. It asks again for each machine: while a worker was started on another one, the
// user may have started this one with other settings.
func (a *commands) isWorkerLost(ctx context.Context, cl *home.Client, h hostRecord) bool {
	list, err := a.listedHosts()
	if err != nil || !slices.ContainsFunc(list, func(now hostRecord) bool { return reflect.DeepEqual(now, h) }) {
		return false
	}
	workers, err := cl.Workers(ctx)
	i := slices.IndexFunc(workers, func(w sweeps.WorkerStatus) bool { return string(w.ID) == h.Worker })
	return err == nil && (i < 0 || !workers[i].Connected)
}
