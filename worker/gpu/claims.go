package gpu

import (
	"fmt"
	"math/bits"
	"slices"

	"swath/sweeps"
)

// The driver lists a trial only once it has allocated memory, which may take minutes. So workers, of any home or account, claim the
// shares of their trials. A claim binds the socket name of a free slot on the device, and a further name for each set bit of its size.
// Sizes are in parts, of which a device has [sweeps.WholeGPU]. So 5 parts in slot 0 bind swath-claim-ID-0, and that name with .0 and .2.
//
// A worker publishes its claim before it adds up those of the others. Of two concurrent claims, at least one therefore sees the other,
// without a lock.

// maxClaimSlots is the number of claims that a device can have.
const maxClaimSlots = 128

type claimSlot struct {
	gpu    string
	number int
}

func (s claimSlot) socketName() string           { return fmt.Sprintf("swath-claim-%s-%d", s.gpu, s.number) }
func (s claimSlot) bitSocketName(bit int) string { return fmt.Sprintf("%s.%d", s.socketName(), bit) }

// Claims are the claims of one worker. The zero value is ready to use. It is not safe for concurrent use.
type Claims struct {
	partsBySlot map[claimSlot]int // the size of each, in parts of a device
}

// Acquire publishes a claim. The caller then checks [Claims.Fits], unless its trial is running already.
func (c *Claims) Acquire(shares []sweeps.GPUShare) (release func()) {
	if c.partsBySlot == nil {
		c.partsBySlot = map[claimSlot]int{}
	}
	var undo []func()
	tryBind := func(name string) bool {
		release, ok := holdSocketName(name)
		if ok {
			undo = append(undo, release)
		}
		return ok
	}
	for _, share := range shares {
		slot := claimSlot{gpu: share.GPU}
		for slot.number < maxClaimSlots && (c.partsBySlot[slot] > 0 || !tryBind(slot.socketName())) {
			slot.number++
		}
		c.partsBySlot[slot] = share.Part
		undo = append(undo, func() { delete(c.partsBySlot, slot) })
		for bit := range bits.Len(sweeps.WholeGPU) {
			if share.Part>>bit&1 == 1 {
				tryBind(slot.bitSocketName(bit))
			}
		}
	}
	return func() {
		for _, step := range slices.Backward(undo) { // a slot is free only after its bits
			step()
		}
		undo = nil
	}
}

// PartsClaimedByOthers returns how many parts of a device other workers have claimed.
func (c *Claims) PartsClaimedByOthers(id string) (parts int) {
	isHeld, done := newSocketProbe()
	defer done()
	for s := (claimSlot{gpu: id}); s.number < maxClaimSlots; s.number++ {
		if c.partsBySlot[s] > 0 || !isHeld(s.socketName()) {
			continue
		}
		for bit := range bits.Len(sweeps.WholeGPU) {
			if isHeld(s.bitSocketName(bit)) {
				parts += 1 << bit
			}
		}
	}
	return parts
}

// Fits reports whether the claims of other workers leave room on a device for this worker's claims, and for more parts.
func (c *Claims) Fits(id string, extraParts int) bool {
	own := extraParts
	for s, parts := range c.partsBySlot {
		if s.gpu == id {
			own += parts
		}
	}
	others := c.PartsClaimedByOthers(id)
	return others == 0 || others+own <= sweeps.WholeGPU
}
