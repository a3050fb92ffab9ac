package environ

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// FromLogin is set for a worker whose variables all come from the shell's start-up files, so nobody has chosen an environment for it.
const FromLogin = "SWATH_FROM_LOGIN"

// loginTimeout is long enough for Conda's initialization on a network file system.
const loginTimeout = 20 * time.Second

// LoginShellVariables returns the variables of a login shell that starts with env. Most ~/.bashrc files return early unless it is interactive.
func LoginShellVariables(ctx context.Context, env []string, interactive bool) ([]string, error) {
	dir, err := os.MkdirTemp("", "swath-login-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // only this user can read what is left
	ctx, cancel := context.WithTimeoutCause(ctx, loginTimeout, fmt.Errorf("its start-up files did not finish within %s", loginTimeout))
	defer cancel()

	const fileVariable = "SWATH_LOGIN_FILE"
	shell, file := cmp.Or(Get(env, "SHELL"), "/bin/sh"), filepath.Join(dir, "variables")
	cmd := exec.CommandContext(ctx, shell)
	if strings.HasSuffix(shell, "csh") { // it accepts -l only as its sole argument
		cmd.Args[0] = "-" + filepath.Base(shell)
	} else {
		cmd.Args = append(cmd.Args, "-l")
	}
	if interactive {
		cmd.Args = append(cmd.Args, "-i")
	}
	cmd.Args = append(cmd.Args, "-c", "exec "+Dump+` >"$`+fileVariable+`"`)
	// Some start-up files replace the shell with tmux or screen, unless it already runs in one.
	cmd.Env = slices.Concat(env, []string{fileVariable + "=" + file, "TMUX=" + filepath.Join(dir, "none"), "STY=none"})
	detach(cmd)
	err = cmd.Run()
	if cmd.Process == nil || ctx.Err() != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	login, err := ReadFile(file)
	if err != nil || len(login) == 0 {
		return nil, errors.New("its start-up files exit, or start another shell")
	}
	return Without(login, fileVariable, "TMUX", "STY"), nil
}
