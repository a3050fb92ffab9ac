package device

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os/exec"

	"swath/trainer/device/wire"
)

// helper is the running helper program.
type helper struct {
	process  *exec.Cmd
	env      []string // in addition to this process's
	in       io.Closer
	writer   *bufio.Writer // to in
	commands *gob.Encoder  // to writer
	answers  *gob.Decoder
	staging
	release func() // unmaps the shared memory
}

// send buffers a command that has no answer. The next call or flush sends it.
func (h *helper) send(c *wire.Command) error {
	if err := h.commands.Encode(c); err != nil {
		return h.exitError(err)
	}
	return nil
}

// flush sends the buffered commands, so that the helper begins with them.
func (h *helper) flush() error {
	if err := h.writer.Flush(); err != nil {
		return h.exitError(err)
	}
	return nil
}

// call sends a command and waits for its answer. The answer also reports errors of earlier commands.
func (h *helper) call(c *wire.Command) (wire.Answer, error) {
	var a wire.Answer
	if err := errors.Join(h.send(c), h.flush()); err != nil {
		return a, err
	}
	if err := h.answers.Decode(&a); err != nil {
		return a, h.exitError(err)
	}
	if a.OutOfMemory {
		return a, outOfMemoryError(a.Error)
	}
	if a.Error != "" {
		return a, errors.New(a.Error)
	}
	return a, nil
}

// exitError returns the error for a helper program that no longer reads or writes. How the program exited says more than err.
func (h *helper) exitError(err error) error {
	_ = h.in.Close() // it has ended
	if ended := h.process.Wait(); ended != nil {
		err = ended
	}
	return fmt.Errorf("the GPU's helper program ended, probably because the driver crashed: %w", err)
}

// outOfMemoryError is [ErrOutOfMemory] in the driver's words.
type outOfMemoryError string

func (e outOfMemoryError) Error() string        { return string(e) }
func (e outOfMemoryError) Is(target error) bool { return target == ErrOutOfMemory }

// close ends the program, which releases the device.
func (h *helper) close() (err error) {
	if h.process.ProcessState == nil { // otherwise it has already exited, and an earlier call returned the error
		err = errors.Join(h.in.Close(), h.process.Wait())
	}
	h.release()
	return err
}
