//go:build linux && system

package faults_test

import (
	"math/rand/v2"
	"syscall"
)

// rollout is an upgrade from the newest release to the current build. The zero value runs the current build from the start.
type rollout struct {
	binary  string
	starts  map[string]int  // by node, how many more starts use the release
	running map[string]bool // the nodes whose last start used the release
}

// drawRollout starts the coordinator, the workers or all of them from the release, depending on the seed.
func drawRollout(seed uint64, binary string, j job) *rollout {
	rng := rand.New(rand.NewPCG(seed, 1)) // a separate stream leaves the seed's faults unchanged
	o := &rollout{binary: binary, starts: map[string]int{}, running: map[string]bool{}}
	for _, name := range [][]string{{"coordinator"}, {"w1", "w2"}, {"coordinator", "w1", "w2"}}[seed%3] {
		o.starts[name] = 1 + rng.IntN(3)
		if name == "coordinator" || name == j.node() {
			o.starts[name]++ // the end of the first job restarts these before any other fault
		}
	}
	return o
}

// over returns programs that use the release for a node's first starts, and current afterward.
func (o *rollout) over(current programs) programs {
	return func(name string) program {
		if o.starts[name] == 0 {
			delete(o.running, name)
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
