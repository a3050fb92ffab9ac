package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"swath/bench/load"
	"swath/cli/app"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker"
)

// agentsOptions are the flags of `swath bench agents`.
type agentsOptions struct {
	dispatchOptions
	addr string
}

func (a *commands) agentsCommand() *cobra.Command {
	var opt agentsOptions
	cmd := &cobra.Command{
		Use:   "agents",
		Short: "Run the agents of a benchmark",
		Args:  app.ExactArgs(0, "no arguments"),
		RunE:  func(cmd *cobra.Command, _ []string) error { return a.runAgents(cmd.Context(), opt) },
	}
	cmd.Flags().StringVar(&opt.addr, "addr", "", "address HOST:PORT of the coordinator")
	cmd.Flags().StringVar(&opt.identity, "identity", "", "identity file of the agents")
	cmd.Flags().IntVar(&opt.workers, "workers", 1, "number of agents")
	cmd.Flags().IntVar(&opt.slots, "slots", 1, "slots of each agent")
	cmd.Flags().IntVar(&opt.prefetch, "prefetch", 0, "trials that each agent holds beyond its slots")
	cmd.Flags().BoolVar(&opt.noSpawn, "no-spawn", false, "start no processes")
	return cmd
}

// runAgents runs worker agents until standard input is closed.
func (a *commands) runAgents(ctx context.Context, opt agentsOptions) error {
	stop, err := a.startInProcessAgents(ctx, opt.dispatchOptions, opt.addr, a.Config.Home, nil)
	if err != nil {
		return err
	}
	return errors.Join(a.serveUsageRequests("ready", nil), stop())
}

// startAgents starts agents in a process of their own.
func startAgents(opt dispatchOptions, addr, home string) (*benchProcess, error) {
	return startBenchProcess("the benchmark's agents", "agents", "--home", home, "--addr", addr, "--identity", opt.identity, fmt.Sprintf("--workers=%d", opt.workers),
		fmt.Sprintf("--slots=%d", opt.slots), fmt.Sprintf("--prefetch=%d", opt.prefetch), fmt.Sprintf("--no-spawn=%t", opt.noSpawn))
}

// startInProcessAgents runs agents in this process, each with a home of its own.
func (a *commands) startInProcessAgents(ctx context.Context, opt dispatchOptions, addr, home string, refills *load.Refills) (stop func() error, err error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the swath binary: %w", err)
	}
	owner, err := readIdentity(opt.identity)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var (
		wg      sync.WaitGroup
		clients []*wire.Client
		ready   = make(chan struct{}, opt.workers)
		ended   = make(chan error, opt.workers)
	)
	stop = func() error {
		cancel()
		wg.Wait()
		for _, c := range clients {
			_ = c.Close() // nobody uses it any more
		}
		close(ended)
		var errs []error
		for err := range ended {
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	}
	for i := range opt.workers {
		c, err := wire.DialAs(owner, addr)
		if err != nil {
			return nil, errors.Join(err, stop())
		}
		clients = append(clients, c)
		agent, err := worker.New(worker.Config{
			Home: filepath.Join(home, fmt.Sprint(i)), Name: fmt.Sprintf("bench-%d", i), Slots: opt.slots,
			Prefetch: opt.prefetch, NoSpawn: opt.noSpawn,
			Resources: a.Config.Resources(), WorkDir: home, Binary: binary, Grace: time.Second,
			Dial: func(ctx context.Context) (worker.Session, error) {
				s, err := c.Session(ctx)
				if err != nil || refills == nil {
					return s, err
				}
				return refills.WrapSession(s, opt.slots), nil
			},
			Log:     slog.New(slog.DiscardHandler),
			OnReady: func(sweeps.WorkerID) { ready <- struct{}{} },
			Version: a.Version,
		})
		if err != nil {
			return nil, errors.Join(err, stop())
		}
		wg.Go(func() { ended <- agent.Run(ctx) })
	}
	for range opt.workers {
		select {
		case <-ready:
		case <-ctx.Done():
			return nil, errors.Join(ctx.Err(), stop())
		}
	}
	return stop, nil
}
