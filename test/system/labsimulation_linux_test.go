//go:build system

package system_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

var (
	labEvents = flag.Int("lab.events", 0, "TestLab: how many random machine events follow, about two per minute; needs root and -exec 'unshare --net'")
	labSeed   = flag.Uint64("lab.seed", 1, "TestLab: the seed of these events and of the users' actions")
)

// actionsPerEvent keeps each user busy for about as long as the machine events last.
const actionsPerEvent = 5

// labNetwork is the network of the long mode. The test's own process is on it, as the machine c.
func labNetwork(t *testing.T) (*network, *boxes) {
	t.Helper()
	cards, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(cards, func(c net.Interface) bool { return c.Flags&net.FlagUp != 0 }) {
		t.Fatal("this test changes its network: run it on a new one, with -exec 'unshare --net'")
	}
	t.Logf("lab.seed %d", *labSeed)
	n := newNetwork(t, *labSeed, "c")
	at := map[string]place{}
	for machine, cable := range cables {
		at[machine] = place{append([]string{"ip", "netns", "exec", n.ns(cable)}, named(machine)...), addresses[cable]}
	}
	return n, newBoxesAt(t, at)
}

// cables are the machines' names on the network.
var cables = map[string]string{"box": "a", "crate": "b"}

// hour simulates the lab after the scripted scenario: each user performs typical actions at random, and an operator triggers typical
// machine events. Each of them tracks the expected outcome.
type hour struct {
	*boxes
	n     *network
	home  string // of the coordinator
	port  string
	c     *harness.Process
	users map[string]string // their homes
	own   map[string]string // the homes for workers of their own
	dir   string
	nas   string // for backups

	ended atomic.Pointer[time.Time] // when the random events and actions ended; nil until then

	experiments atomic.Int64 // how many files were submitted

	// Who holds calm for writing is alone. So is who holds power, with the machines.
	calm, power sync.RWMutex

	mu     sync.Mutex
	sweeps []*labSweep
	acts   map[string]int    // how often the log must have them
	alive  map[int]string    // processes that nobody may end
	said   map[string]string // refusals, each with a command line
}

// labSweep is the expected outcome of a user's sweep.
type labSweep struct {
	sync.Mutex
	name, owner, id            string
	trials                     int
	constants                  string // lines of the file's parameters
	fails                      bool   // the trial with x=2
	paused, cancelled, removed bool
	whole                      bool // it was, when it had ended for the first time
}

// file writes a sweep file, whose trials report four steps within four seconds.
func (h *hour) file(name string, trials int, more string) string {
	script := `for i in 1 2 3 4; do echo "step=$i loss=0.$i"; sleep 1; done; [ "$x" != "$fails" ]`
	text := fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, '%s']\nparameters:\n  x: {distribution: int_uniform, min: 1, max: %d}\n%s", name, script, trials, more)
	f, err := os.CreateTemp(h.dir, "*.yaml")
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		h.t.Error(err)
	}
	return f.Name()
}

func (h *hour) say(who string, o harness.Outcome) {
	text := strings.TrimSpace(o.Err)
	if len(text) > 200 {
		text = text[:200] + "…"
	}
	h.t.Logf("%s %s: %s → %d %s", time.Now().Format("15:04:05"), who, strings.Join(o.Args, " "), o.Code, text)
}

// as runs a command line as a user.
func (h *hour) as(user string, args ...string) harness.Outcome {
	o := h.swath(append(args, "--home", h.users[user])...)
	o.Args = args
	h.say(user, o)
	return o
}

// did notes an act that the log must have.
func (h *hour) did(user, act, sweep string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.acts[user+" "+strings.Replace(act, "resume", "rerun", 1)+" "+sweep]++
}

// pick takes a sweep that is still there and that nobody else handles.
func (h *hour) pick(r *rand.Rand, ok func(*labSweep) bool) *labSweep {
	h.mu.Lock()
	list := slices.Clone(h.sweeps)
	h.mu.Unlock()
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	for _, s := range list {
		if !s.TryLock() {
			continue
		}
		if !s.removed && ok(s) {
			return s
		}
		s.Unlock()
	}
	return nil
}

// submit submits a sweep. The user may already have one with that name.
func (h *hour) submit(r *rand.Rand, user string) {
	base := []string{"lr", "width", "final", "test"}[r.IntN(4)]
	s := &labSweep{owner: user, trials: 2 + r.IntN(10), fails: r.IntN(4) == 0}
	if r.IntN(6) == 0 {
		s.trials *= 4
	}
	// Without a constant of its own, the file would continue the user's sweep of that name, if that has ended.
	s.constants = fmt.Sprintf("  fails: {value: %d}\n  experiment: {value: %d}\n", map[bool]int{true: 2}[s.fails], h.experiments.Add(1))
	more := s.constants
	if r.IntN(8) == 0 {
		more += "resources: {machines: 2}\n"
	}
	args := []string{"submit", h.file(base, s.trials, more)}
	o := h.as(user, args...)
	if o.Code == 2 && strings.Contains(o.Err, "choose another name") {
		base += fmt.Sprint(r.IntN(1_000_000))
		o = h.as(user, append(args, "--name", base)...)
	}
	s.name = strings.TrimSpace(o.Out)
	if o.Code != 0 || s.name != base && s.name != base+"-"+user {
		h.t.Errorf("%s submitted %s and got %d, %q: %s", user, base, o.Code, s.name, o.Err)
		return
	}
	h.mu.Lock()
	h.sweeps = append(h.sweeps, s)
	h.mu.Unlock()
	h.did(user, "submit", s.name)
}

func (h *hour) submitBad(r *rand.Rand, user string) {
	more := []string{"  x:\n", "method: gird\n", "resources: {gpus: -1}\n", "  y: {min: 3, max: 1}\n", "  - what\n", "timeout: soon\n"}[r.IntN(6)]
	if o := h.as(user, "submit", h.file("bad", 3, more)); o.Code != 2 {
		h.t.Errorf("%s submitted a bad file (%q) and got %d: %s", user, more, o.Code, o.Err)
	}
}

// change is what a user does to a sweep.
func (h *hour) change(r *rand.Rand, user string, s *labSweep) {
	command := []string{"cancel", "edit", "edit", "rerun", "rerun", "rm", "rm", "rm", "tag", "tag", "pause", "resume"}[r.IntN(12)]
	args := []string{command, s.name}
	grown := s.trials + r.IntN(3)
	switch command {
	case "edit":
		args = append(args, h.file(s.name, grown, s.constants))
	case "rerun":
		args = append(args, "--failed")
	case "tag":
		args = append(args, "--where", "x == 1", "keep")
	}
	yes := r.IntN(20) == 0 || s.owner == user && r.IntN(4) > 0
	if yes {
		args = append(args, "--yes")
	}
	o := h.as(user, args...)
	switch {
	case o.Code == 0 && strings.Contains(o.Out, "nothing to change"):
		return
	case o.Code == 0 && s.owner != user && !yes:
		h.t.Errorf("%s changed the sweep %s of %s without --yes: %v", user, s.name, s.owner, args)
	case o.Code == 0:
		h.did(user, command, s.name)
	case o.Code == 2:
		h.mu.Lock()
		h.said[command+": "+strings.ReplaceAll(strings.ReplaceAll(o.Err, s.name, "SWEEP"), s.owner, "OWNER")] = user + " " + strings.Join(args, " ")
		h.mu.Unlock()
		return
	default:
		h.t.Errorf("%s did %v and got %d: %s", user, args, o.Code, o.Err)
		return
	}
	switch command {
	case "cancel":
		s.cancelled, s.paused = true, false
	case "edit":
		s.trials = grown
	case "rm":
		s.removed = true
	case "pause":
		s.paused = true
	case "resume":
		s.paused, s.cancelled = false, false
	}
}

// look is a question. It must have an answer.
func (h *hour) look(r *rand.Rand, user string) {
	s := h.pick(r, func(*labSweep) bool { return true })
	if s == nil {
		return
	}
	defer s.Unlock()
	args := [][]string{
		{"ls"}, {"status", s.name}, {"results", s.name, "--where", "x > 2", "--sort", "loss"}, {"series", s.name, "--metric", "loss"},
		{"logs", s.name + "/0"}, {"explain", s.name + "/0"}, {"usage"}, {"workers"}, {"log"}, {"log", s.name}, {"watch", s.name},
	}[r.IntN(11)]
	if args[0] == "watch" {
		w := harness.Start(h.t, append(args, "--home", h.users[user])...)
		time.Sleep(time.Duration(r.IntN(5)) * time.Second)
		h.say(user, w.Stop())
		return
	}
	if o := h.as(user, args...); o.Code != 0 && !(args[0] == "logs" && o.Code == 2) {
		h.t.Errorf("%s asked %v and got %d: %s", user, args, o.Code, o.Err)
	}
}

// lend starts, replaces, kills or stops a user's own workers on the shared machines.
func (h *hour) lend(r *rand.Rand, user string) {
	h.power.RLock()
	defer h.power.RUnlock()
	home := h.own[user]
	h.forget(func(what string) bool { return strings.HasPrefix(what, user+"'s ") })
	var o harness.Outcome
	switch r.IntN(5) {
	case 0, 1:
		o = h.swath("up", "box", "crate", "--slots", fmt.Sprint(1+r.IntN(2)), "--gpus", "none", "--home", home)
	case 2:
		o = h.swath("up", "box", "--slots", "1", "--gpus", "none", "--home", home)
	case 3:
		o = h.swath("down", "--home", home)
	case 4:
		for _, pid := range h.workers(home) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the process belongs to the user
			testutil.WaitUntil(h.t, "the worker's end", func() bool { return !living(pid) })
		}
	}
	h.say(user, o)
	if o.Code != 0 {
		h.t.Errorf("%s did %v with workers of their own and got %d: %s%s", user, o.Args, o.Code, o.Out, o.Err)
	}
	h.keep(user+"'s worker", h.workers(home)...)
}

// workers are the living workers that up has started from a home, on any machine.
func (h *hour) workers(home string) (pids []int) {
	name, err := os.ReadFile(filepath.Join(home, "up", "name"))
	if err != nil {
		return nil // none yet
	}
	records, _ := filepath.Glob(filepath.Join(h.boxes.home, ".swath/up", strings.TrimSpace(string(name)), "on/*/worker.json"))
	for _, record := range records {
		worker := struct{ PID int }{}
		if text, err := os.ReadFile(record); err == nil && json.Unmarshal(text, &worker) == nil && living(worker.PID) {
			pids = append(pids, worker.PID)
		}
	}
	return pids
}

func living(pid int) bool {
	state, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !strings.Contains(string(state), ") Z ")
}

func (h *hour) keep(what string, pids ...int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, pid := range pids {
		h.alive[pid] = what
	}
}

func (h *hour) forget(which func(what string) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.alive, func(_ int, what string) bool { return which(what) })
}

// live simulates one user's activity in the lab.
func (h *hour) live(user string, r *rand.Rand) {
	for range *labEvents * actionsPerEvent {
		time.Sleep(time.Duration(r.IntN(10_000)) * time.Millisecond)
		h.calm.RLock()
		func() {
			defer h.calm.RUnlock()
			waiting := 0
			h.mu.Lock()
			for _, s := range h.sweeps {
				if s.owner == user && s.TryLock() {
					if !s.removed {
						waiting++
					}
					s.Unlock()
				}
			}
			h.mu.Unlock()
			switch p := r.IntN(100); {
			case p < 30 && waiting < 8:
				h.submit(r, user)
			case p < 33:
				h.submitBad(r, user)
			case p < 38:
				h.lend(r, user)
			case p < 60:
				if s := h.pick(r, func(s *labSweep) bool { return s.owner == user }); s != nil {
					h.change(r, user, s)
					s.Unlock()
				}
			case p < 70:
				if s := h.pick(r, func(s *labSweep) bool { return s.owner != user }); s != nil {
					h.change(r, user, s)
					s.Unlock()
				}
			default:
				h.look(r, user)
			}
		}()
	}
}

// happen lets one thing happen to the machines.
func (h *hour) happen(r *rand.Rand) {
	machine := []string{"box", "crate"}[r.IntN(2)]
	cable := cables[machine]
	note := func(format string, args ...any) {
		h.t.Logf("%s === %s", time.Now().Format("15:04:05"), fmt.Sprintf(format, args...))
	}
	switch r.IntN(11) {
	case 0:
		note("a worker of the lab is killed")
		h.power.Lock()
		defer h.power.Unlock()
		if pids := h.workers(h.home); len(pids) > 0 {
			_ = syscall.Kill(pids[r.IntN(len(pids))], syscall.SIGKILL)
		}
	case 1:
		note("%s is restarted", machine)
		h.power.Lock()
		defer h.power.Unlock()
		h.mu.Lock()
		for _, pid := range h.n.processes(cable) {
			delete(h.alive, pid)
		}
		h.mu.Unlock()
		h.n.halt(cable)
		h.boot(machine)
		testutil.WaitUntil(h.t, machine+"'s sshd to answer", func() bool { return h.answers(machine) })
	case 2, 3:
		away := time.Duration(1+r.IntN(12)) * time.Second
		note("%s is unplugged for %s", machine, away)
		h.power.Lock()
		defer h.power.Unlock()
		h.n.set(cable, cut)
		time.Sleep(away)
		h.n.set(cable, fine)
	case 4:
		note("the network of %s is poor for a while", machine)
		h.n.set(cable, poor)
		time.Sleep(time.Duration(r.IntN(20)) * time.Second)
		h.n.set(cable, fine)
	case 5:
		note("the machines' disk is full")
		h.power.Lock()
		defer h.power.Unlock()
		fillDisk(h.t, h.boxes.home, func() { time.Sleep(time.Duration(1+r.IntN(5)) * time.Second) })
	case 6:
		note("the coordinator is killed and started again")
		h.calm.Lock()
		defer h.calm.Unlock()
		h.c.Kill()
		h.serve()
	case 7:
		note("the coordinator moves to another port")
		h.calm.Lock()
		defer h.calm.Unlock()
		h.c.Stop()
		h.move()
	case 8:
		note("the coordinator's machine is lost, and a backup restored")
		h.calm.Lock()
		defer h.calm.Unlock()
		file := filepath.Join(h.t.TempDir(), "backup.tar")
		harness.RunInProcess(h.t, "backup", file, "--home", h.home).Want(h.t, 0)
		h.lose()
		harness.RunInProcess(h.t, "restore", file, "--home", h.home).Want(h.t, 0)
		h.serve()
		h.swath("up", "--home", h.home).Want(h.t, 0)
	case 9:
		note("the coordinator's machine is lost, and a standby takes over")
		h.calm.Lock()
		defer h.calm.Unlock()
		began := time.Now().UTC().Add(time.Second).Format("2006-01-02T15-04-05Z")
		testutil.WaitUntil(h.t, "a backup of all acts", func() bool {
			backups, _ := filepath.Glob(filepath.Join(h.nas, "*.backup"))
			return len(backups) > 0 && filepath.Base(backups[len(backups)-1]) > began
		})
		h.lose()
		h.move("--restore", h.nas)
	case 10:
		note("%s is drained for a while", machine)
		h.calm.RLock()
		defer h.calm.RUnlock()
		harness.RunInProcess(h.t, "drain", machine, "--home", h.home).Want(h.t, 0)
		time.Sleep(time.Duration(r.IntN(10)) * time.Second)
		harness.RunInProcess(h.t, "drain", machine, "--undo", "--home", h.home).Want(h.t, 0)
	}
}

// lose ends all that ran on the coordinator's home, which nobody sees again.
func (h *hour) lose() {
	h.c.Kill()
	records, _ := filepath.Glob(filepath.Join(h.home, "up", "*.json"))
	for _, record := range records {
		if pid := recorded(h.t, record); living(pid) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it has just lived
		}
	}
	h.home = filepath.Join(h.t.TempDir(), "home")
}

// move starts the coordinator at another address, and tells everybody.
func (h *hour) move(args ...string) {
	h.port = fmt.Sprint(freePort(h.t))
	h.serve(args...)
	for _, home := range h.users {
		harness.RunInProcess(h.t, "login", "127.0.0.1:"+h.port, "--home", home).Want(h.t, 0)
	}
	h.swath("up", "--home", h.home).Want(h.t, 0)
}

func (h *hour) serve(args ...string) {
	h.c = harness.Start(h.t, append([]string{"coordinator", "--home", h.home, "--listen", "0.0.0.0:" + h.port, "--http", "off", "--lease", "5s", "--backup-to", h.nas, "--backup-every", "20s"}, args...)...)
	h.c.AwaitStdout("coordinator ready")
}

// check compares what there is with what must be.
func (h *hour) check() {
	h.calm.Lock()
	defer h.calm.Unlock()
	h.power.Lock()
	defer h.power.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	for pid, what := range h.alive {
		if !living(pid) {
			h.t.Errorf("%s: %s, process %d, was ended", time.Now().Format("15:04:05"), what, pid)
			delete(h.alive, pid)
		}
	}
	there := map[string]labListed{}
	for _, l := range h.list() {
		there[l.Name] = l
	}
	for _, s := range h.sweeps {
		l, ok := there[s.name]
		if s.removed {
			continue
		}
		if s.id == "" {
			s.id = l.ID
		}
		cancelled := l.State == "cancelled" || l.State == "cancelling"
		where := time.Now().Format("15:04:05") + ": the sweep " + s.name
		if !ok {
			h.t.Errorf("%s is missing, want it listed", where)
			continue
		}
		if l.ID != s.id || l.By != s.owner {
			h.t.Errorf("%s has the ID %s and the owner %s, want %s and %s", where, l.ID, l.By, s.id, s.owner)
		}
		if l.Total != s.trials && !s.cancelled {
			h.t.Errorf("%s has %d trials, want %d", where, l.Total, s.trials)
		}
		if cancelled && !s.cancelled {
			h.t.Errorf("%s is %s, want that only after a user cancels it", where, l.State)
		}
		if l.State == "paused" && !s.paused {
			h.t.Errorf("%s is paused, want that only after a user pauses it", where)
		}
		if l.State == "finished" && !s.whole {
			h.whole(s)
			s.whole = true
		}
	}
}

// list is the sweeps that there are.
func (h *hour) list() (list []labListed) {
	for line := range strings.Lines(harness.RunInProcess(h.t, "ls", "--json", "--home", h.home).Want(h.t, 0).Out) {
		var l labListed
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			h.t.Error(err)
		}
		list = append(list, l)
	}
	return list
}

type labListed struct {
	Name, ID, State, By                         string
	Total, Finished, Failed, Cancelled, Running int
}

// unfair monitors how users share the slots. Trials take four seconds, so no user should hold more slots for long than another user who
// always has queued trials.
func (h *hour) unfair(stop chan struct{}) {
	since := map[[2]string]time.Time{}
	for {
		select {
		case <-stop:
			return
		case <-time.After(2 * time.Second):
		}
		slots, waits := map[string]int{}, map[string]int{}
		h.calm.RLock()
		usage, list := harness.RunInProcess(h.t, "usage", "--json", "--home", h.home), h.list()
		h.calm.RUnlock()
		for line := range strings.Lines(usage.Out) {
			u := struct {
				Name  string
				Slots int
			}{}
			_ = json.Unmarshal([]byte(line), &u) // check reads the same
			slots[u.Name] = u.Slots
		}
		for _, l := range list {
			if l.State == "running" {
				waits[l.By] += l.Total - l.Finished - l.Failed - l.Cancelled - l.Running
			}
		}
		for poor := range h.users {
			for rich := range h.users {
				pair := [2]string{poor, rich}
				// All machines are back a while after the last one failed. Then also trials on two of them get their turn.
				ended := h.ended.Load()
				starves := ended != nil && time.Since(*ended) > 2*time.Minute && slots[poor] == 0 && slots[rich] > 0
				if waits[poor] < 3 || slots[poor]+1 >= slots[rich] && !starves {
					delete(since, pair)
				} else if since[pair].IsZero() {
					since[pair] = time.Now()
				} else if time.Since(since[pair]) > 30*time.Second {
					h.t.Errorf("%s: %s has %d slots and %s %d, for half a minute, and %d trials of %s wait", time.Now().Format("15:04:05"),
						poor, slots[poor], rich, slots[rich], waits[poor], poor)
					delete(since, pair)
				}
			}
		}
	}
}

// play is the hour, and what is left of it.
func (h *hour) play() {
	h.alive, h.said, h.own = map[int]string{}, map[string]string{}, map[string]string{}
	h.dir, h.nas = h.t.TempDir(), h.t.TempDir()
	h.c.Stop()
	h.serve() // with backups
	h.acts = h.logged()
	for _, l := range h.list() {
		harness.RunInProcess(h.t, "rm", l.Name, "--yes", "--home", h.home).Want(h.t, 0)
		h.acts["root rm "+l.Name]++
	}
	var users sync.WaitGroup
	for i, user := range slices.Sorted(maps.Keys(h.users)) {
		h.own[user] = h.t.TempDir()
		users.Go(func() { h.live(user, rand.New(rand.NewPCG(*labSeed, uint64(i)))) })
	}
	defer func() { // while ssh reaches the machines
		for _, home := range append(slices.Collect(maps.Values(h.own)), h.home) {
			h.swath("down", "--home", home)
		}
	}()
	stop := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() { h.unfair(stop) })
	r := rand.New(rand.NewPCG(*labSeed, 99))
	for range *labEvents {
		time.Sleep(time.Duration(10+r.IntN(30)) * time.Second)
		h.happen(r)
		h.check()
	}
	users.Wait()
	h.ended.Store(new(time.Now()))
	h.t.Log("=== all go home, and wait for their trials")
	for _, s := range h.sweeps {
		if s.paused && !s.removed {
			s.paused = false
			h.did(s.owner, "resume", s.name)
			h.as(s.owner, "resume", s.name).Want(h.t, 0)
		}
	}
	h.settle()
	close(stop)
	watch.Wait()
	h.check()
	for _, s := range h.sweeps {
		if !s.removed {
			h.whole(s)
		}
	}
	logged := h.logged()
	for act := range logged {
		h.acts[act] += 0
	}
	for act, times := range h.acts {
		if logged[act] != times {
			h.t.Errorf("%s: it happened %d times, and the log has it %d times", act, times, logged[act])
		}
	}
	for refusal, line := range h.said {
		h.t.Logf("refused: %s\n    %s", line, refusal)
	}
}

// settle waits until all trials have ended, as long as some do.
func (h *hour) settle() {
	ended, last := int64(-1), time.Now()
	for time.Since(last) < testutil.Patience {
		now, goes := int64(0), false
		for _, l := range h.list() {
			now += int64(l.Finished + l.Failed + l.Cancelled)
			goes = goes || l.State == "running" || l.State == "cancelling"
		}
		if !goes {
			return
		}
		if now > ended {
			ended, last = now, time.Now()
		}
		time.Sleep(time.Second)
	}
	h.t.Error("no trial ends any more")
}

// logged counts what the log has about sweeps: who did what to which. A cancelled sweep is resumed by a rerun.
func (h *hour) logged() map[string]int {
	acts := map[string]int{}
	for line := range strings.Lines(harness.RunInProcess(h.t, "log", "--json", "--limit", "0", "--home", h.home).Want(h.t, 0).Out) {
		a := struct{ By, Act, Sweep, Of string }{}
		if err := json.Unmarshal([]byte(line), &a); err != nil {
			h.t.Error(err)
		}
		if a.Sweep != "" {
			acts[a.By+" "+strings.Replace(a.Act, "resume", "rerun", 1)+" "+a.Of]++
		}
	}
	return acts
}

// whole checks that each trial of a sweep has ended once, with all that it reported.
func (h *hour) whole(s *labSweep) {
	rows := harness.ParseRows(h.t, h.as(s.owner, "results", s.name, "--format", "jsonl").Want(h.t, 0))
	points := map[string][]string{}
	for i, line := range strings.Split(strings.TrimSpace(h.as(s.owner, "series", s.name, "--metric", "loss", "--format", "csv").Out), "\n") {
		if fields := strings.Split(line, ","); i > 0 && len(fields) > 3 { // trial,index,metric,step,value,time
			points[fields[1]] = append(points[fields[1]], fields[3])
		}
	}
	seen := map[int]bool{}
	for _, row := range rows {
		want := "finished"
		if s.fails && row.Params["x"] == 2.0 {
			want = "failed"
		}
		if seen[row.Index] || row.State != want && !(s.cancelled && row.State == "cancelled") {
			h.t.Errorf("trial %d of %s is %s, want %s: %+v", row.Index, s.name, row.State, want, row)
		}
		seen[row.Index] = true
		if got := points[fmt.Sprint(row.Index)]; row.State == "finished" && !slices.Equal(got, []string{"1", "2", "3", "4"}) {
			h.t.Errorf("trial %d of %s has the steps %v: %+v", row.Index, s.name, got, row)
		}
	}
	if len(rows) != s.trials && !s.cancelled {
		h.t.Errorf("%s has %d trials, want %d", s.name, len(rows), s.trials)
	}
}
