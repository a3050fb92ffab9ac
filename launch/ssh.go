package launch

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// SSH reaches other machines with the user's own ssh: its settings, keys, agent and jump hosts.
//
// The login shell on the other side may be any. So a command is one line for sh, in single quotes, and reads its data
// from standard input.
type SSH struct{}

// unreachable is ssh's exit code for failures of its own.
const unreachable = 255

// ErrUnreachable says that ssh did not get through to a machine.
var ErrUnreachable = errors.New("no ssh connection to the host")

// Machine is what ssh found out about a machine.
type Machine struct {
	System string // as Go names it: linux/amd64
	Home   string // the user's home directory
	Has    bool   // the program is there
}

func (s SSH) command(ctx context.Context, host string, options []string, remote string) *exec.Cmd {
	args := append([]string{"-T", "-o", "ConnectTimeout=15", "-o", "RemoteCommand=none"}, options...)
	args = append(args, "--", host)
	if remote != "" {
		args = append(args, "sh -c '"+remote+"'")
	}
	cmd := exec.CommandContext(ctx, "ssh", args...)
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// run runs a line of sh on the host. An error of the line itself is an [EndedError].
func (s SSH) run(ctx context.Context, host string, stdin io.Reader, line string) (string, error) {
	cmd := s.command(ctx, host, []string{"-o", "ClearAllForwardings=yes"}, line) // those in the user's settings are for her own sessions
	var out, complaints bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &out, &complaints
	err := cmd.Run()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case errors.As(err, &exit):
		text := lastError(complaints.String())
		if exit.ExitCode() == unreachable {
			return "", fmt.Errorf("%w: %s", ErrUnreachable, text)
		}
		return "", &EndedError{exit.ExitCode(), text}
	case err != nil:
		return "", fmt.Errorf("run ssh: %w", err)
	}
	return out.String(), nil
}

// programs is the directory on other machines that has the programs, each named by a digest of its content.
const programs = "$HOME/.swath/bin"

// Program is this program, or another, to be started on other machines.
type Program struct {
	File   string
	digest string
}

// ReadProgram returns the program in a file, with its digest.
func ReadProgram(file string) (Program, error) {
	f, err := os.Open(file)
	if err != nil {
		return Program{}, err
	}
	defer func() { _ = f.Close() }() // it was read
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return Program{}, err
	}
	return Program{File: file, digest: hex.EncodeToString(sum.Sum(nil))[:16]}, nil
}

// Remote is the program's path on other machines, for sh to expand.
func (p Program) Remote() string { return programs + "/swath-" + p.digest }

// mark begins the lines that our commands print. A shell's start-up files may print lines, too.
const mark = "swath:"

// Look finds out what machine the host is, and whether it has the program.
func (s SSH) Look(ctx context.Context, host string, p Program) (Machine, error) {
	out, err := s.run(ctx, host, nil, `echo "`+mark+`$(uname -s) $(uname -m) $HOME"; if test -x "`+p.Remote()+`"; then echo "`+mark+`has"; fi`)
	if err != nil {
		return Machine{}, err
	}
	var m Machine
	for line := range strings.Lines(out) {
		text, ours := strings.CutPrefix(strings.TrimRight(line, "\r\n"), mark)
		words := strings.SplitN(text, " ", 3)
		switch {
		case ours && text == "has":
			m.Has = true
		case ours && len(words) == 3:
			m.System, m.Home = system(words[0], words[1]), words[2]
		}
	}
	if m.Home == "" {
		return Machine{}, errors.New("the host did not report its operating system\nhint: check that `ssh " + host + " uname -s` works")
	}
	return m, nil
}

// system turns uname's words into Go's.
func system(name, processor string) string {
	switch processor {
	case "x86_64":
		processor = "amd64"
	case "aarch64":
		processor = "arm64"
	}
	return strings.ToLower(name) + "/" + processor
}

// Copy copies the program to the host. If it fails, the host has no incomplete program.
func (s SSH) Copy(ctx context.Context, host string, p Program) error {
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
	_, err = s.run(ctx, host, packed, `umask 077; f="`+p.Remote()+`"; mkdir -p "`+programs+`" && gzip -dc > "$f.$$" && chmod 700 "$f.$$" && mv -f "$f.$$" "$f" || { rm -f "$f.$$"; exit 1; }`)
	return err
}

// Run runs a program that is on the host already, and returns its output. The arguments are not quoted, so they must be plain words.
func (s SSH) Run(ctx context.Context, host, remote string, stdin []byte, args ...string) (string, error) {
	return s.run(ctx, host, bytes.NewReader(stdin), `exec "`+remote+`" `+strings.Join(args, " "))
}

// Tunnel forwards a socket on the host to an address of this machine. Only the user can open the socket. Tunnel calls
// up once the socket works, and returns when the connection has ended.
//
// The user's settings may forward ports, too, and another session may have these already. That must not end the connection. So ssh does not
// decide whether it has what it needs (ExitOnForwardFailure), but the command on the other side, which looks for the socket.
func (s SSH) Tunnel(ctx context.Context, host, socket, address string, up func()) error {
	// The socket of a lost connection would be in the way.
	if _, err := s.run(ctx, host, strings.NewReader(socket+"\n"), `umask 077; read -r f && mkdir -p "${f%/*}" && rm -f "$f"`); err != nil {
		return err
	}
	cmd := s.command(ctx, host, []string{
		"-o", "BatchMode=yes", "-o", "ControlMaster=no", "-o", "ControlPath=none", "-o", "ExitOnForwardFailure=no",
		"-o", "ServerAliveInterval=10", "-o", "ServerAliveCountMax=3", "-R", socket + ":" + address,
	}, `read -r f && test -S "$f" && echo `+mark+`up && cat`)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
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
		if lines.Text() == mark+"up" {
			up()
		}
	}
	_ = cmd.Wait() // its state is in the message
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if text := lastError(complaints.String()); text != "" {
		return fmt.Errorf("%w: %s", ErrUnreachable, text)
	}
	return fmt.Errorf("%w: the connection ended (%s)", ErrUnreachable, cmd.ProcessState)
}
