package worker

import (
	"maps"
	"slices"

	"swath/sweeps"
)

// An attempt claims its GPUs from when it arrives until it ends, so that workers of other coordinators leave them alone. A device on which
// a claim does not fit is withdrawn from the offer until it does.

// claimChecks is how often withdrawn devices are checked between two readings of the driver.
const claimChecks = 20

// usesClaims is false if the devices have no identity, or a scheduler has decided who gets them.
func (g *gpuTracker) usesClaims() bool { return g.set.Vendor != "" && !g.set.Assigned }

// claimGPUs claims the attempt's shares, and reports whether they fit. The claim lasts until releaseGPUs in either case.
func (at *attempt) claimGPUs() (fits bool) {
	g, shares := at.agent.gpus, at.start.GPUs
	if len(shares) == 0 || !g.usesClaims() {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	at.releaseClaim = g.claims.Acquire(shares)
	if !slices.ContainsFunc(shares, func(s sweeps.GPUShare) bool { return !g.claims.Fits(s.GPU, 0) }) {
		return true
	}
	g.withdrawDevicesWithoutRoom(shares[0].Part) // all such devices, or the trial would try each of them
	return false
}

// releaseGPUs ends the attempt's claim, if it has one.
func (at *attempt) releaseGPUs() {
	if at.releaseClaim != nil {
		at.agent.gpus.mu.Lock()
		defer at.agent.gpus.mu.Unlock()
		at.releaseClaim()
	}
}

// withdrawFullyClaimedDevices withdraws the devices that are fully claimed.
func (g *gpuTracker) withdrawFullyClaimedDevices() {
	if g.usesClaims() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.withdrawDevicesWithoutRoom(1) // the smallest share
	}
}

// withdrawDevicesWithoutRoom takes the devices out of the offer on which other workers leave no room for a share. The caller holds mu.
func (g *gpuTracker) withdrawDevicesWithoutRoom(part int) {
	for _, d := range g.set.Devices {
		if g.blockedShares[d.ID] == 0 && !g.claims.Fits(d.ID, part) {
			g.blockedShares[d.ID] = part
			wake(g.offerChanged)
		}
	}
}

// recheckClaims offers the withdrawn devices again that have room by now.
func (g *gpuTracker) recheckClaims() {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := len(g.blockedShares)
	maps.DeleteFunc(g.blockedShares, g.claims.Fits)
	if len(g.blockedShares) < before {
		wake(g.offerChanged)
	}
}
