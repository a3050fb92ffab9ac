package device

import (
	"swath/trainer/device/wire"
	"swath/trainer/nn/kernel"
)

// A section holds a batch of the library's models with room to spare. Larger slices are copied in parts.
const (
	sectionSize = 16 << 20
	sharedSize  = wire.Marks * sectionSize
)

// staging is the memory that trainer and helper share. It has a section for each mark, and they take turns: the trainer fills one
// while the device works on the commands of the other. Marks are numbered in the order in which they are set.
type staging struct {
	sharedMemory    []byte
	marked, reached int                       // how many marks were set, and how many of them were awaited
	used            int                       // bytes of the section of the next mark
	reads           [wire.Marks][]pendingRead // of each section
}

// pendingRead is a part of the shared memory that await copies to its slice, because the device fills it only by then.
type pendingRead struct{ to, from []byte }

// write copies bytes into a buffer.
func (h *helper) write(id int, bytes []byte) error {
	return h.transferInParts(wire.Write, id, bytes, func(shared, part []byte) { copyInParallel(shared, part) })
}

// read copies a buffer into bytes. The copy is complete only after the next mark was awaited.
func (h *helper) read(id int, bytes []byte) error {
	return h.transferInParts(wire.Read, id, bytes, func(shared, part []byte) {
		reads := &h.reads[h.marked%wire.Marks]
		*reads = append(*reads, pendingRead{part, shared})
	})
}

// transferInParts copies bytes in parts: each command moves as much as the section has room for.
func (h *helper) transferInParts(opcode wire.Opcode, id int, bytes []byte, onPart func(shared, part []byte)) error {
	for at := 0; at < len(bytes); {
		if h.used == sectionSize {
			h.mark()
		}
		if err := h.await(h.marked - wire.Marks); err != nil { // the section's previous turn
			return err
		}
		from := h.marked%wire.Marks*sectionSize + h.used
		n := min(len(bytes)-at, sectionSize-h.used)
		onPart(h.sharedMemory[from:from+n], bytes[at:at+n])
		if err := h.send(&wire.Command{Verb: opcode, ID: id, At: at, From: from, Size: n}); err != nil {
			return err
		}
		at += n
		h.used = (h.used + n + 63) / 64 * 64 // aligned, for fast copies
	}
	return nil
}

// mark sets a mark behind all commands so far, sends them, and returns the mark's number.
func (h *helper) mark() int {
	// If the helper program has ended, await fails, too.
	if h.send(&wire.Command{Verb: wire.Mark, ID: h.marked % wire.Marks}) == nil {
		_ = h.flush()
	}
	h.used = 0
	h.marked++
	return h.marked - 1
}

// await waits until the device has reached a mark, and completes the reads before it.
func (h *helper) await(mark int) error {
	for ; h.reached <= mark; h.reached++ {
		section := h.reached % wire.Marks
		if _, err := h.call(&wire.Command{Verb: wire.Await, ID: section}); err != nil {
			return err
		}
		for _, r := range h.reads[section] {
			copyInParallel(r.to, r.from)
		}
		h.reads[section] = nil
	}
	return nil
}

// copyInParallel copies on several cores, because one takes as long for a batch of images as a large GPU for its step.
func copyInParallel(to, from []byte) {
	const grain = 512 << 10
	kernel.Parallel(len(from), grain, func(lo, hi int) { copy(to[lo:hi], from[lo:hi]) })
}
