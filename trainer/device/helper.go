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

// sharedSize is the size of the memory that trainer and helper share. Larger slices are copied in parts.
const sharedSize = 8 << 20

// helper is the running helper program.
type helper struct {
	process      *exec.Cmd
	env          []string // in addition to this process's
	in           io.Closer
	writer       *bufio.Writer // to in
	commands     *gob.Encoder  // to writer
	answers      *gob.Decoder
	sharedMemory []byte
	used         int           // bytes of sharedMemory that are taken until the next waitForCommands
	reads        []pendingRead // which waitForCommands completes
	release      func()        // unmaps the shared memory
}

// pendingRead is a part of the shared memory that waitForCommands copies to its slice, because the device fills it only by then.
type pendingRead struct{ to, from []byte }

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

// waitForCommands waits until the helper has done all commands, and completes the reads.
func (h *helper) waitForCommands() error {
	_, err := h.call(&wire.Command{Verb: wire.Finish})
	for _, r := range h.reads {
		copy(r.to, r.from)
	}
	h.used, h.reads = 0, h.reads[:0]
	return err
}

// write copies bytes into a buffer.
func (h *helper) write(id int, bytes []byte) error {
	return h.transferInParts(wire.Write, id, bytes, func(shared, part []byte) { copy(shared, part) })
}

// read copies a buffer into bytes. The copy is complete only after waitForCommands.
func (h *helper) read(id int, bytes []byte) error {
	return h.transferInParts(wire.Read, id, bytes, func(shared, part []byte) { h.reads = append(h.reads, pendingRead{part, shared}) })
}

// transferInParts copies bytes in parts: each command moves as much as the shared memory has room for.
func (h *helper) transferInParts(opcode wire.Opcode, id int, bytes []byte, onPart func(shared, part []byte)) error {
	for at := 0; at < len(bytes); {
		if h.used == len(h.sharedMemory) {
			if err := h.waitForCommands(); err != nil {
				return err
			}
		}
		n := min(len(bytes)-at, len(h.sharedMemory)-h.used)
		onPart(h.sharedMemory[h.used:h.used+n], bytes[at:at+n])
		if err := h.send(&wire.Command{Verb: opcode, ID: id, At: at, From: h.used, Size: n}); err != nil {
			return err
		}
		at += n
		h.used = min(len(h.sharedMemory), (h.used+n+63)/64*64) // aligned, for fast copies
	}
	return nil
}

// close ends the program, which releases the device.
func (h *helper) close() (err error) {
	if h.process.ProcessState == nil { // otherwise it has already exited, and an earlier call returned the error
		err = errors.Join(h.in.Close(), h.process.Wait())
	}
	h.release()
	return err
}
