package launch

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"swath/internal/lazyregexp"
)

// SSH reaches a host with the user's own ssh: its settings, keys, agent and jump hosts.
//
// The login shell on the other side may be any. So a command is one line for sh, in single quotes, and reads its data
// from standard input.
type SSH struct {
	Host    string
	Options []string // additional arguments of ssh
	Home    string   // the remote home, which must pass [CheckRemoteHome]; empty for ~/.swath

	SharingMode SharingMode
	Unattended  bool // ssh must not prompt
}

// CheckRemoteHome returns an error if a path cannot be the remote home. The path becomes part of command lines for any shell.
func CheckRemoteHome(dir string) error {
	if !path.IsAbs(dir) || path.Clean(dir) == "/" {
		return errors.New("expected the absolute path of a directory on the host, such as /workspace/swath")
	}
	if strings.ContainsAny(dir, "'\"`$!\\\r\n") {
		return errors.New("the path must not contain $, !, quotes, backslashes or line breaks")
	}
	return nil
}

// home returns the remote home, for sh to expand within double quotes.
func (s SSH) home() string { return cmp.Or(s.Home, "$HOME/.swath") }

// Path returns the path of a binary on the host, for sh to expand within double quotes.
func (s SSH) Path(p Program) string { return s.home() + "/bin/swath-" + p.digest }

// sshFailureCode is ssh's exit code for failures of its own.
const sshFailureCode = 255

// ErrUnreachable says that ssh did not get through to a machine.
var ErrUnreachable = errors.New("no ssh connection to the host")

// ErrRejected says that a machine refused the login, or that ssh refused its host key. Such an error is also an [ErrUnreachable].
var ErrRejected = errors.New("the login was rejected")

// rejection matches the messages of ssh that mean [ErrRejected]. Its exit code is the same for all failures.
var rejection = lazyregexp.New(`.*(Permission denied \(|Too many authentication failures|Authentication failed|Host key verification failed|[Aa]ccount (has expired|is locked)).*`)

// noForwardings disables the forwardings in the user's configuration, which are for interactive sessions.
var noForwardings = []string{"-o", "ClearAllForwardings=yes"}

func (s SSH) command(ctx context.Context, options []string, remote string) *exec.Cmd {
	if s.SharingMode == Dedicated {
		options = append([]string{"-o", "ControlPath=none"}, options...)
	}
	args := slices.Concat([]string{"-T", "-o", "RemoteCommand=none"}, options, s.Options, s.connectionOptions(ctx), []string{"--", s.Host, "sh -c '" + remote + "'"})
	cmd := exec.CommandContext(ctx, "ssh", args...)
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// run runs a line of sh on the host, and returns its output. An error of the line itself is an [EndedError].
func (s SSH) run(ctx context.Context, stdin io.Reader, line string) (string, error) {
	out, _, err := s.runWithStderr(ctx, stdin, line)
	return out, err
}

// runWithStderr is run, and also returns the last message on standard error.
func (s SSH) runWithStderr(ctx context.Context, stdin io.Reader, line string) (stdout, message string, err error) {
	cmd := s.command(ctx, noForwardings, line)
	var out, stderr bytes.Buffer
	cmd.Stdin = stdin
	cmd.Stdout = &out
	cmd.Stderr = &stderr
	err = cmd.Run()
	return out.String(), lastError(stderr.String()), sshError(ctx, err, out.String(), stderr.String())
}

// sshError tells the failures of ssh from those of the remote command. err is the result of running ssh.
func sshError(ctx context.Context, err error, stdout, stderr string) error {
	message := lastError(stderr)
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &exit) && exit.ExitCode() == sshFailureCode && (message != "" || stdout == ""):
		if reason := rejection().FindString(stderr); reason != "" {
			return fmt.Errorf("%w, because %w: %s", ErrUnreachable, ErrRejected, strings.TrimSpace(reason))
		}
		return fmt.Errorf("%w: %s", ErrUnreachable, cmp.Or(message, "the connection closed"))
	case exit != nil:
		return &EndedError{exit.ExitCode(), message}
	case err != nil && !errors.Is(err, exec.ErrWaitDelay): // the master of a shared connection may keep standard error open
		return fmt.Errorf("run ssh: %w", err)
	}
	return nil
}

// NeedsPrompt reports whether ssh cannot log in without asking the user, as for a password.
func (s SSH) NeedsPrompt(ctx context.Context) bool {
	s.Unattended = true
	_, err := s.run(ctx, nil, "true")
	return errors.Is(err, ErrRejected)
}

// outputMark begins the lines that our commands print. A shell's start-up files may print lines, too.
const outputMark = "swath:"

// Copy copies the program to the host. If it fails, the host has no incomplete program.
func (s SSH) Copy(ctx context.Context, p Program) error {
	f, err := os.Open(p.File)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was read
	packed, w := io.Pipe()
	go func() {
		z, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
		if err == nil {
			_, err = io.Copy(z, f)
		}
		if err == nil {
			err = z.Close()
		}
		_ = w.CloseWithError(err) // it returns nil
	}()
	defer func() { _ = packed.Close() }() // ends the packing if ssh ended first
	// Hosts that share the remote home copy concurrently, and containers have equal PIDs. The link keeps a binary that another host
	// may already be running, which a network file system would take away from it.
	_, err = s.run(ctx, packed, `umask 077; f="`+s.Path(p)+`"; t="$f.`+rand.Text()+`"; mkdir -p "${f%/*}" && gzip -dc > "$t" && chmod 700 "$t" && `+
		`{ ln "$t" "$f" 2>/dev/null || test -x "$f" || mv -f "$t" "$f"; }; code=$?; rm -f "$t"; exit $code`)
	return err
}

// ErrNoProgram says that the host does not have the binary, for example because its disk was erased.
var ErrNoProgram = errors.New("the swath binary is missing on the host")

// Run runs a binary that is on the host already, and returns its output. The arguments are expanded within double quotes.
func (s SSH) Run(ctx context.Context, remote string, stdin []byte, args ...string) (string, error) {
	out, err := s.run(ctx, bytes.NewReader(stdin), programLine(remote, args))
	if strings.Contains(out, missingMark) {
		return "", ErrNoProgram
	}
	return out, err
}

const missingMark = outputMark + "missing"

// programLine returns the line of sh that runs a binary, or prints missingMark.
func programLine(remote string, args []string) string {
	return `test -e "` + remote + `" || { echo ` + missingMark + `; exit 1; }; exec "` + remote + `" "` + strings.Join(args, `" "`) + `"`
}

// Tunnel forwards a socket on the host to an address of this machine. Only the user can open the socket. Tunnel calls
// onReady once the socket works, and returns when the connection has ended.
//
// The user's settings may forward ports, too, and another session may have these already. That must not end the connection. So ssh does not
// decide whether it has what it needs (ExitOnForwardFailure), but the command on the other side, which looks for the socket.
func (s SSH) Tunnel(ctx context.Context, socket, address string, onReady func()) error {
	// The socket of a lost connection would be in the way.
	if _, err := s.run(ctx, strings.NewReader(socket+"\n"), `umask 077; read -r f && mkdir -p "${f%/*}" && rm -f "$f"`); err != nil {
		return err
	}
	cmd := s.command(ctx, []string{
		"-o", "BatchMode=yes", "-o", "ControlMaster=no", "-o", "ControlPath=none", "-o", "ExitOnForwardFailure=no",
		"-o", "ServerAliveInterval=10", "-o", "ServerAliveCountMax=3", "-R", socket + ":" + address,
	}, `read -r f && test -S "$f" && echo `+outputMark+`up && cat`)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	in, err := cmd.StdinPipe() // the command on the other side ends when this is closed
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // or was closed with the process
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("run ssh: %w", err)
	}
	_, _ = io.WriteString(in, socket+"\n") // if ssh has ended, its state is in the message
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if strings.HasSuffix(lines.Text(), outputMark+"up") { // a shell's start-up files may have left a line incomplete
			onReady()
		}
	}
	_ = cmd.Wait() // its state is in the message
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if text := lastError(stderr.String()); text != "" {
		return fmt.Errorf("%w: %s", ErrUnreachable, text)
	}
	return fmt.Errorf("%w: the connection ended (%s)", ErrUnreachable, cmd.ProcessState)
}
