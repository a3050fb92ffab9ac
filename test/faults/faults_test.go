//go:build linux && system

package faults_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// step is a fault with all of its random choices. They are drawn in advance, so that timing cannot change the later steps of a seed.
type step struct {
	fault  fault
	worker int
	trial  int
	pick   int           // selects among the variants of the fault
	rest   time.Duration // how long the cluster runs afterward
}

// seconds selects one of several durations.
func (s step) seconds(choices ...int) time.Duration {
	return time.Duration(choices[s.pick%len(choices)]) * time.Second
}

type fault struct {
	name   string
	weight int
	disk   bool // needs small disks
	apply  func(*run, step)
}

var faults = []fault{
	{"kill a worker", 2, false, func(r *run, s step) { r.restart(r.workers[s.worker], syscall.SIGKILL, s.seconds(0, 0, 1, 5)) }},
	{"terminate a worker", 2, false, func(r *run, s step) { r.restart(r.workers[s.worker], syscall.SIGTERM, s.seconds(0, 0, 1, 5)) }},
	{"kill the coordinator", 2, false, func(r *run, s step) { r.restart(r.coordinator, syscall.SIGKILL, s.seconds(0, 0, 2)) }},
	{"terminate the coordinator", 1, false, func(r *run, s step) { r.restart(r.coordinator, syscall.SIGTERM, s.seconds(0, 0, 2)) }},
	{"terminate a worker during an outage", 1, false, (*run).terminateDuringOutage},
	{"lose power", 2, false, (*run).losePower},
	{"freeze a worker", 2, false, (*run).freezeWorker},
	{"freeze the coordinator", 1, false, (*run).freezeCoordinator},
	{"thaw", 2, false, func(r *run, _ step) { r.thaw() }},
	{"fail over", 1, false, (*run).failOver},
	{"pause", 2, false, (*run).pause},
	{"change a trial", 3, false, (*run).changeTrial},
	{"change the sweep", 2, false, (*run).changeSweep},
	{"edit", 1, false, (*run).edit},
	{"remove and restore", 1, false, (*run).removeAndRestore},
	{"fill a disk", 4, true, (*run).fill},
	{"free the disks", 3, true, func(r *run, _ step) { r.freeDisks() }},
}

var unmountShared = fault{"unmount the shared directory", 3, false, func(r *run, s step) {
	r.hideShared()
	r.sleep(s.seconds(1, 2))
	if s.worker == 0 { // otherwise, it stays away for the next steps
		r.showShared()
	}
}}

func drawStep(rng *rand.Rand, l layout) step {
	var urn []fault
	for _, f := range faults {
		if !f.disk || l.smallDisks {
			urn = append(urn, slices.Repeat([]fault{f}, f.weight)...)
		}
	}
	if l.sharedBy != "" {
		urn = append(urn, slices.Repeat([]fault{unmountShared}, unmountShared.weight)...)
	}
	return step{
		fault: urn[rng.IntN(len(urn))], worker: rng.IntN(2), trial: rng.IntN(1 << 20), pick: rng.IntN(1 << 20),
		rest: time.Duration(200+rng.IntN(1800)) * time.Millisecond,
	}
}

func (r *run) apply(s step) {
	r.note("--- %s", s.fault.name)
	r.editUserFiles()
	s.fault.apply(r, s)
	r.sleep(s.rest)
	r.checkUserFiles()
}

func (r *run) restart(n *node, s syscall.Signal, downtime time.Duration) {
	r.stop(n, s)
	r.sleep(downtime)
	r.start(n)
}

// terminateDuringOutage stops a worker whose checkpoints cannot be uploaded.
func (r *run) terminateDuringOutage(s step) {
	r.stop(r.coordinator, syscall.SIGKILL)
	r.sleep(s.seconds(0, 1))
	r.restart(r.workers[s.worker], syscall.SIGTERM, 0)
	r.start(r.coordinator)
}

// losePower kills the agents, keepers and scripts of one machine or of both.
func (r *run) losePower(s step) {
	for i, w := range r.workers {
		if i == s.worker || s.pick%2 == 0 {
			r.note("power off the machine of %s", w.name)
			r.powerOff(w.machine)
		}
	}
	for _, w := range r.workers {
		r.start(w)
	}
}

// freezeWorker leaves the agent frozen for the next steps, while its script keeps running. The longer wait exceeds the lease.
func (r *run) freezeWorker(s step) {
	r.note("freeze %s", r.workers[s.worker].name)
	r.workers[s.worker].signal(syscall.SIGSTOP)
	r.sleep(s.seconds(1, 6))
}

func (r *run) freezeCoordinator(s step) {
	r.coordinator.signal(syscall.SIGSTOP)
	r.sleep(s.seconds(1, 6))
	r.coordinator.signal(syscall.SIGCONT)
}

func (r *run) fill(s step) {
	if len(r.mounts) > 0 {
		r.fillDisk(r.mounts[s.trial%len(r.mounts)])
		r.sleep(s.seconds(1, 3))
	}
}

func (r *run) pause(s step) {
	r.try([]string{"pause s --yes", "pause s --now --yes"}[s.worker])
	r.sleep(s.seconds(0, 1))
	if s.pick%10 < 7 {
		r.try("resume s")
	}
}

func (r *run) changeSweep(s step) {
	lines := []string{
		"resume s", "resume s", "rerun s --failed", "extend s --best 1 epochs=10", "extend s --best 2 --seeds 3",
		"extend s --settle --within 30 --max-seeds 4",
	}
	line := lines[s.pick%len(lines)]
	if strings.HasSuffix(line, "epochs=10") {
		r.extensions++
	}
	r.try(line + " --yes")
}

// changeTrial applies a command to one of the trials that it can affect.
func (r *run) changeTrial(s step) {
	commands := []struct {
		line    string
		applies func(trial) bool
	}{
		{"rerun", trial.ended},
		{"rerun --fresh", trial.ended},
		{"discard", func(t trial) bool { return t.State == "finished" }},
		{"discard --undo", func(t trial) bool { return t.State == "cancelled" && t.hasResult() }},
		{"stop", func(t trial) bool { return !t.ended() }},
	}
	command := commands[s.pick%len(commands)]
	trials, l := r.trials(), r.ledger()
	indices := slices.DeleteFunc(slices.Sorted(maps.Keys(trials)), func(i int) bool { return !command.applies(trials[i]) })
	if len(indices) == 0 {
		return
	}
	target := trials[indices[s.trial%len(indices)]]
	if r.try(fmt.Sprintf("%s s/%d --yes", command.line, target.Index)).Code != 0 {
		return
	}
	rerun := strings.HasPrefix(command.line, "rerun")
	if target.State == "finished" && (rerun || command.line == "discard") {
		r.releaseBeatenBy(target)
	}
	// A rerun of a trial that has a result trains from the beginning, as with --fresh.
	if rerun && target.hasResult() || command.line == "rerun --fresh" {
		r.release(l, target.Index)
	}
}

func (r *run) edit(s step) {
	r.sweep.grow(s.pick)
	r.writeSweep()
	r.try("edit s s.json --yes")
}

// backUp writes backup.tar, and reports whether it could.
func (r *run) backUp() bool {
	os.Remove(r.path("project", "backup.tar"))
	return r.try("backup backup.tar").Code == 0
}

// restoreTo restores backup.tar to a new home directory, and returns the checkpoints that its trials refer to. A checkpoint that
// arrived during the backup may be in the archive without a record, and is then not restored.
func (r *run) restoreTo(home string) []checkpoint {
	r.client("restore", "backup.tar", "--home", home).Want(r.t, 0)
	type record struct{ SHA256 string }
	recorded := parseLines[record](r.cluster, r.client("checkpoints", "s", "--json", "--home", home).Want(r.t, 0).Out)
	return storedCopies(home, func(digest string) bool { return slices.Contains(recorded, record{digest}) })
}

// failOver replaces the coordinator with one that starts from an older backup.
func (r *run) failOver(s step) {
	if !r.backUp() {
		return
	}
	r.sleep(s.seconds(0, 2, 4))
	r.checkRetention()
	r.stop(r.coordinator, syscall.SIGKILL)
	r.freeDisks()
	r.showShared() // the backup may not show that the directory was ever used
	r.coordinator.home += "+"
	restored := r.restoreTo(r.coordinator.home)
	r.heal()
	r.rollBack(restored)
}

func (r *run) removeAndRestore(step) {
	if !r.backUp() {
		return
	}
	r.stopChanges()
	r.try("cancel s --yes")
	for range 4 { // rm refuses a sweep whose trials are still stopping
		r.checkRetention()
		if r.try("rm s --yes").Code == 0 {
			r.releaseUserFiles()
			r.heal()
			r.check(os.RemoveAll(r.path("backup")))
			r.rollBack(r.restoreTo(r.path("backup")))
			r.mustWithSpace("restore backup.tar --sweep s")
			break
		}
		r.sleep(time.Second)
	}
	r.try("resume s")
}
