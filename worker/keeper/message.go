package keeper

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// protocol is the version of the protocol between agents and keepers. gob skips fields that
// one side does not know, so the version changes only if a field changes its meaning.
//
//	1  the first
const protocol = 1

// socketName is the keeper's socket in the place.
const socketName = "keeper.sock"

// request is a message from the agent. One field is set, and perhaps Forget beside it.
type request struct {
	Greet  *greetRequest
	Start  *startRequest
	Stop   *stopRequest
	Kill   string   // an attempt's key
	Forget []string // keys of attempts; a running one is forgotten when it has ended
	Quit   bool     // end, if nothing runs
}

// greetRequest is the agent's first request.
type greetRequest struct {
	Protocol int
	Env      []string // what trainers inherit
	// Brief says that the agent understands an exitedReply without a startedReply before it.
	Brief bool
}

type startRequest struct {
	Key     string
	Record  Record
	Command exec.Command
}

// Record is what the agent saves about an attempt for its successor, and the name of the
// record's file in the attempt's directory.
type Record struct {
	File    string
	Content []byte
}

type stopRequest struct {
	Key     string
	Class   sweeps.Class
	Cause   sweeps.Cause
	Message string
}

// reply is a message from the keeper. One field is set.
type reply struct {
	Welcome *welcomeReply
	Started *startedReply
	Refused *refusedReply
	Exited  *exitedReply
}

type welcomeReply struct {
	Protocol int
	Attempts []Attempt
}

// Attempt is an attempt that the keeper keeps, as an agent that connects sees it.
type Attempt struct {
	Key    string
	Dir    string // the attempt directory
	Record []byte // the content of its record
	PID    int
	Note   string
	Began  time.Time // zero from a keeper that did not tell
	// Outcome is nil if it ran when Connect asked.
	Outcome *sweeps.Outcome
	Ended   time.Time

	process *Process // of an attempt that ran; set by the client
}

// Process is the process of an attempt that ran when Connect asked; nil of one that had
// ended.
func (a Attempt) Process() *Process { return a.process }

type startedReply struct {
	Key   string
	PID   int
	Note  string
	How   string // see exec.Starter
	Began time.Time
}

// refusedReply says that an attempt was not started.
type refusedReply struct {
	Key     string
	Outcome sweeps.Outcome
}

type exitedReply struct {
	Key     string
	Outcome sweeps.Outcome
	Ended   time.Time
	Silent  bool
	Started *startedReply // if it was not sent before
}

// startError is the agent's copy of the keeper's error: exec.OutcomeOfStartError turns it back into
// the keeper's outcome.
type startError struct{ outcome sweeps.Outcome }

func (r startError) Error() string { return r.outcome.Message }

func (r startError) Is(target error) bool {
	return target == exec.ErrSpec && r.outcome.Class == sweeps.ClassSpec
}

// ErrGone says that the other side has closed the connection or died.
var ErrGone = errors.New("the connection to the keeper was closed")

// conn is the connection between agent and keeper, for sending. Both sides use it.
type conn struct {
	socket net.Conn
	mu     sync.Mutex
	buf    *bufio.Writer
	enc    *gob.Encoder
}

// bufferSize has room for a whole message. A smaller buffer would wake the other side before all of
// the message is sent.
const bufferSize = 64 << 10

func newConn(socket net.Conn) *conn {
	c := &conn{socket: socket, buf: bufio.NewWriterSize(socket, bufferSize)}
	c.enc = gob.NewEncoder(c.buf)
	return c
}

// send sends a message. It blocks as long as the other side does not read.
func (c *conn) send(m any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sendLocked(m)
}

// sendLocked is send. The caller holds mu.
func (c *conn) sendLocked(m any) error {
	err := c.enc.Encode(m)
	if err == nil {
		err = c.buf.Flush()
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrGone, err)
	}
	return nil
}
