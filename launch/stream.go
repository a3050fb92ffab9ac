package launch

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
)

// This file turns the standard streams of an ssh command into a connection. That needs neither an open port nor port forwarding.

// greetingMark precedes the first message of the remote command. A shell's start-up files may print anything before it.
const greetingMark = outputMark + "greeting "

// WriteGreeting writes the first message of a command that [SSH.DialCommand] or [SSH.Call] has started.
func WriteGreeting(w io.Writer, greeting any) error {
	text, err := json.Marshal(greeting)
	if err == nil {
		_, err = fmt.Fprintf(w, "\n%s%s\n", greetingMark, text)
	}
	return err
}

// Call runs a binary on the host with a request as JSON on standard input, and decodes its greeting into reply.
func (s SSH) Call(ctx context.Context, remote string, request, reply any, args ...string) error {
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	out, err := s.Run(ctx, remote, text, args...)
	if err != nil {
		return err
	}
	return readGreeting(bufio.NewReader(strings.NewReader(out)), reply)
}

// DialCommand runs a binary on the host, decodes its greeting, and returns a connection to its standard input and output. ctx limits only the
// wait for the greeting. Closing the connection ends ssh.
func (s SSH) DialCommand(ctx context.Context, remote string, receivedGreeting any, args ...string) (net.Conn, error) {
	running, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, kill)()
	cmd := s.command(running, noForwardings, programLine(remote, args))
	var messages bytes.Buffer
	cmd.Stderr = &messages
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	err := cmp.Or(inErr, outErr)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, fmt.Errorf("run ssh: %w", err)
	}
	// The master of a shared connection also has the pipes, so the end of ssh does not close them.
	context.AfterFunc(running, func() { _, _ = in.Close(), out.Close() })
	output := bufio.NewReader(out)
	if err := readGreeting(output, receivedGreeting); err != nil {
		defer kill()
		_ = in.Close() // a command that waits for input must end
		failure := sshError(ctx, cmd.Wait(), "", messages.String())
		if errors.Is(err, ErrNoProgram) {
			return nil, err
		}
		return nil, cmp.Or(failure, err)
	}
	return StreamConn(output, in, func() {
		kill()
		go func() { _ = cmd.Wait() }() // it was killed
	}), nil
}

func readGreeting(r *bufio.Reader, greeting any) error {
	for {
		line, err := r.ReadString('\n')
		switch text, found := strings.CutPrefix(line, greetingMark); {
		case err != nil:
			return ErrNoCommands
		case found:
			return json.Unmarshal([]byte(text), greeting)
		case strings.HasSuffix(line, missingMark+"\n"):
			return ErrNoProgram
		}
	}
}

// StreamConn joins two streams into a connection with deadlines. It calls closed once, when either side has ended the connection.
func StreamConn(r io.Reader, w io.Writer, closed func()) net.Conn {
	near, far := net.Pipe()
	end := sync.OnceFunc(func() {
		_ = far.Close() // it returns nil
		closed()
	})
	// Users of the connection see the error of a stream as its end.
	go func() { defer end(); _, _ = io.Copy(far, r) }()
	go func() { defer end(); _, _ = io.Copy(w, far) }()
	return streamConn{near, end}
}

type streamConn struct {
	net.Conn
	end func()
}

// Close implements [net.Conn]. It does not wait for a blocked stream.
func (c streamConn) Close() error {
	c.end()
	return c.Conn.Close()
}
