package sshhosts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/internal/shell"
)

// This file restarts a coordinator for Slurm after its login node has killed it. An attached swath run and cron both do that with one
// script in the home, so that swath down disables it from any node.

// restartScript takes a umask, a request and a command. The variables in the request may be secrets, so they are passed on standard input,
// which ps does not show.
const restartScript = `# Restarts the coordinator if it has died. swath down removes this file.
umask %s
printf '%%s\n' %s | %s
`

// saveRestartScript records what Slurm jobs inherit from the coordinator, and its start record lacks: the variables and the umask.
func (a *commands) saveRestartScript(ctx context.Context, r coordinatorRequest, program string) error {
	request, jsonErr := json.Marshal(coordinatorRequest{Restart: &restartRequest{Env: os.Environ(), Remote: r.remote}})
	umask, err := exec.CommandContext(ctx, "/bin/sh", "-c", "umask").Output()
	if err := errors.Join(jsonErr, err); err != nil {
		return err
	}
	script := fmt.Sprintf(restartScript, umask, shell.Quote(string(request)), shell.Quote(program, "launch", "coordinator", "--home", a.Config.Home))
	return fileio.ReplacePrivateDurably(home.RestartScriptPath(a.Config.Home), []byte(script))
}

// restartRequest describes the process that started the coordinator.
type restartRequest struct {
	Env    []string `json:"env"`
	Remote bool     `json:"remote,omitempty"` // as in coordinatorRequest
}

// restartDeadCoordinator starts the coordinator as swath up did. It does nothing if one is running.
func (a *commands) restartDeadCoordinator(ctx context.Context, r restartRequest) error {
	dir := a.Config.Home
	lease, err := fileio.AcquireLease(a.upDir(), nil)
	for errors.As(err, new(*fileio.HeldError)) && retry.Wait(ctx, time.Second) { // another run, or cron, is restarting it
		lease, err = fileio.AcquireLease(a.upDir(), nil)
	}
	if err != nil {
		return err
	}
	defer lease.Release()

	a.Config.Retry(ctx, a.Config.JustStopped) // swath up may be replacing it
	if hasLiveHolder(dir) || home.RestartScript(dir) == "" {
		return nil
	}
	os.Clearenv()
	setEnv(r.Env)
	_ = os.Chdir(home.LastStart(dir).Dir) // it may have been removed since
	request := coordinatorRequest{Restart: &r, remote: r.Remote}
	_, err = a.ensureCoordinator(ctx, request)
	if err == nil && !fileio.Exists(home.RestartScriptPath(dir)) { // swath down ran meanwhile, and found nothing to stop
		_, err = a.stopCoordinator(ctx, request)
	}
	return err
}
