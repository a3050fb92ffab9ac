package worker

import (
	"errors"
	"log/slog"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"swath/worker/exec"
	"swath/worker/keeper"
)

// launcher starts the processes of attempts: through the worker's keeper, so that they
// outlive the agent, or as the agent's own children if there is no keeper.
type launcher struct {
	agentDir      string
	binary        string // the keeper's program; empty for no keeper
	endsWithAgent bool   // attempts end with the agent; see job.go
	log           *slog.Logger

	mu       sync.Mutex
	client   *keeper.Client // nil until a keeper was found or started
	failedAt time.Time      // when no keeper could be started
}

// keeperRetryDelay is how long trials run without a keeper after one could not be started. A machine that was busy or
// suspended can start one later.
const keeperRetryDelay = 10 * time.Minute

// keeperSupported is false on Windows, where attempts always end with the agent.
const keeperSupported = runtime.GOOS != "windows"

// reconnect looks for a keeper that an earlier agent started, and returns the keeper's attempts by key.
func (l *launcher) reconnect() map[string]keeper.Attempt {
	if !keeperSupported {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.endsWithAgent { // a keeper here is another job's, with that job's environment and cgroup
		if _, err := exec.KillOrphan(l.agentDir); err != nil {
			l.log.Error("the keeper of an earlier job may still be running", "err", err)
		}
		return nil
	}
	client, list, err := keeper.Connect(l.agentDir)
	if err != nil {
		if !errors.Is(err, keeper.ErrNone) {
			l.log.Error("the previous worker's keeper does not respond; its attempts count as lost, and their trials will be retried", "err", err)
		}
		return nil
	}
	l.log.Info("found the previous worker's keeper", "attempts", len(list))
	l.client = client
	attempts := map[string]keeper.Attempt{}
	for _, a := range list {
		attempts[a.Key] = a
	}
	return attempts
}

// key names an attempt to the keeper.
func (at *attempt) key() string { return filepath.Base(at.dir) }

// start starts the attempt's process. The record is for the next agent, if this one dies.
func (l *launcher) start(at *attempt, cmd exec.Command, record []byte) (process, error) {
	for {
		client := l.ensureKeeper()
		if client == nil {
			p, err := cmd.Start(exec.BaseEnv())
			if err != nil {
				return nil, err
			}
			return childProcess{p}, nil
		}
		p, err := client.Start(at.key(), keeper.Record{File: attemptFile, Content: record}, cmd)
		if errors.Is(err, keeper.ErrGone) {
			<-client.Done() // it died this moment, and what it ran is being ended
			continue
		}
		if err != nil {
			return nil, err
		}
		return p, nil
	}
}

// ensureKeeper returns the connection to the keeper, and starts a keeper if necessary. It returns nil if there is
// none.
func (l *launcher) ensureKeeper() *keeper.Client {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.client != nil {
		select {
		case <-l.client.Done():
			l.log.Error("the keeper died; its attempts count as lost, and a new keeper is starting")
			l.client = nil
		default:
			return l.client
		}
	}
	if !keeperSupported || l.binary == "" || time.Since(l.failedAt) < keeperRetryDelay {
		return nil
	}
	if stack := keeper.LastPanic(l.agentDir); stack != "" { // the next keeper overwrites the log
		l.log.Error("the previous keeper crashed", "stack", stack)
	}
	client, err := keeper.Spawn(l.agentDir, l.binary, l.endsWithAgent)
	if err != nil {
		l.failedAt = time.Now()
		l.log.Warn("cannot start a keeper; running scripts are lost if this worker is killed", "err", err)
		return nil
	}
	l.client = client
	return client
}

// childProcess is a process that the agent started itself: it has begun.
type childProcess struct{ *exec.Process }

func (childProcess) AwaitStart() error { return nil }

// forget lets the keeper forget the attempt.
func (l *launcher) forget(at *attempt) {
	if client := l.currentKeeper(); client != nil {
		client.Forget(at.key())
	}
}

// killUnknownAttempt kills an attempt in the keeper that this agent does not know.
func (l *launcher) killUnknownAttempt(key string) {
	if client := l.currentKeeper(); client != nil {
		client.KillAndForget(key)
	}
}

func (l *launcher) currentKeeper() *keeper.Client {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.client
}

// stopKeeper ends the keeper, when nothing runs any more.
func (l *launcher) stopKeeper() {
	client := l.currentKeeper()
	if client == nil {
		return
	}
	if err := client.Quit(); err != nil {
		l.log.Warn("cannot stop the keeper", "err", err)
	}
}
