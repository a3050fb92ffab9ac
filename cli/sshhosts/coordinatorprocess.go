package sshhosts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/launch"
	"swath/sweeps"
)

// coordinatorProcess is the coordinator that swath up has started, on this machine or on another one that shares the home.
type coordinatorProcess struct {
	background   launch.Background
	home         string
	isRunning    bool
	remoteHolder *fileio.Holder // nil unless it is running on another machine
}

// findCoordinator asks the home's lease about other machines, because each of them may have its own locks.
func (a *commands) findCoordinator() (c coordinatorProcess, err error) {
	c = coordinatorProcess{background: a.backgroundCoordinator(), home: a.Config.Home}
	if p, isElsewhere := c.background.RemoteProcess(); isElsewhere {
		isHolder := func(h fileio.Holder) bool { return h.PID == p.PID && h.Place == p.Boot }
		if !isHolder(fileio.LastHolder(c.home)) {
			return c, nil
		}
		if h, isAlive := fileio.LiveHolder(c.home); isAlive && isHolder(h) {
			c.isRunning, c.remoteHolder = true, &h
		}
		return c, nil
	}
	_, c.isRunning, err = c.background.RunningProcess()
	if elsewhere := (*launch.ElsewhereError)(nil); err == nil || errors.As(err, &elsewhere) {
		return c, nil
	}
	return c, fmt.Errorf("check for a running coordinator: %w", err)
}

// checkCanStop returns an error if stop cannot work. Callers ask before they cancel the coordinator's jobs.
func (c coordinatorProcess) checkCanStop() error {
	if c.remoteHolder == nil {
		return nil
	}
	return home.CheckStopFile(c.home, *c.remoteHolder)
}

// checkCanRestart returns an error if a running coordinator could be stopped, but not started again on this machine at an address.
func (c coordinatorProcess) checkCanRestart(addr string) error {
	if !c.isRunning {
		return nil
	}
	err := errors.Join(c.checkCanStop(), home.CheckSpace(c.home))
	if err == nil && c.remoteHolder != nil {
		sharesNetwork := freeAddress(net.JoinHostPort(c.remoteHolder.Machine, "0"), "") != "" // then it has the port itself, as in a container
		if !sharesNetwork && freeAddress(addr, "") == "" {
			err = fmt.Errorf("%w: this machine cannot listen on %s\nhint: repeat this command on %s, or with another --listen", sweeps.ErrInvalid, addr, c.remoteHolder.Machine)
		}
	}
	if err != nil {
		return fmt.Errorf("the coordinator continues as before: %w", err)
	}
	return nil
}

// stop ends the coordinator, if it is running, and waits for that.
func (c coordinatorProcess) stop(ctx context.Context) (err error) {
	switch {
	case c.remoteHolder != nil:
		err = home.StopOnOtherMachine(ctx, c.home, *c.remoteHolder)
	case c.isRunning:
		_, err = c.background.Stop(ctx, syscall.SIGTERM)
	}
	return err
}
