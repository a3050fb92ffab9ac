//go:build linux && system

package faults_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
)

// rollout is an upgrade from release 1d76eb96 to the current build. The zero value runs the current build from the start.
//
// That release has these known faults. The run tolerates the first, and avoids the others:
//   - Its worker deletes an attempt's checkpoint even if it was not uploaded.
//   - It loses checkpoints on a full disk, so no disk is filled.
//   - It does not upload checkpoints with symbolic links or a growing log, so the script writes neither.
//   - Its worker ignores SIGTERM while it cannot upload, so it is killed instead if the coordinator is down.
type rollout struct {
	binary  string
	starts  map[string]int  // by node, how many more starts use the release
	running map[string]bool // the nodes whose last start used the release
	// beforeUpgrade is called while the node still counts as running the release.
	beforeUpgrade func()
}

// drawRollout starts the coordinator, the workers or all of them from the release, depending on the seed.
func drawRollout(seed uint64, binary string, sw *sweep, l *layout) *rollout {
	rng := rand.New(rand.NewPCG(seed, 1)) // a separate stream leaves the seed's faults unchanged
	o := &rollout{binary: binary, starts: map[string]int{}, running: map[string]bool{}}
	for _, name := range [][]string{{"coordinator"}, {"w1", "w2"}, {"coordinator", "w1", "w2"}}[seed%3] {
		o.starts[name] = 1 + rng.IntN(3)
	}
	l.smallDisks = false
	if sw.style == "link" || sw.style == "log" {
		sw.style = "directory"
	}
	return o
}

// over returns programs that use the release for a node's first starts, and current afterward.
func (o *rollout) over(current programs) programs {
	return func(name string) program {
		if o.starts[name] == 0 {
			if o.running[name] {
				o.beforeUpgrade()
				delete(o.running, name)
			}
			return current(name)
		}
		o.starts[name]--
		o.running[name] = true
		return program{path: o.binary}
	}
}

// completeRollout upgrades the nodes that still run the release.
func (r *run) completeRollout() {
	clear(r.rollout.starts)
	for _, n := range r.nodes() {
		if r.rollout.running[n.name] {
			r.note("--- upgrade %s", n.name)
			r.restart(n, syscall.SIGTERM, 0)
		}
	}
}

// onReleasedWorker reports whether the attempt that saved a checkpoint belongs to a worker that runs the release.
func (r *run) onReleasedWorker(c checkpoint) bool {
	attempt := fmt.Appendf(nil, " index=%d attempt=%d ", c.index, c.attempt)
	return slices.ContainsFunc(r.workers, func(w *node) bool { return r.rollout.running[w.name] && bytes.Contains(r.log(w), attempt) })
}
