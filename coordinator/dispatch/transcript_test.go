package dispatch

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// TestTranscripts plays the stories in testdata/*.txt and compares what the dispatcher says
// to each event with what stands there; -update writes it down. A story is a series of
//
//	EVENT
//	----
//	the records that changed, and the messages that go out
//
// with comments between them. The events are
//
//	submit SWEEP trials=N [excluded=I,…] [broken=I,…] [cap=N] [retries=N] [cpus=N] [name=NAME] [priority=N] [limit=SECONDS] [soft=SECONDS] [most=N] [after=SWEEP] [on=PATTERN] [machines=N] [train=SECONDS]
//	                                with reuse=1 it takes over results: found says which there are
//	found SWEEP [FIRST] [ORIGIN…]   the answer to a lookup: for each of the trials - or SWEEP/INDEX#ATTEMPT
//	                                with search=1 its trials are proposed: propose answers
//	propose SWEEP [none|wait]       the next trial of a search, that there is none left, or that it needs more results
//	enough SWEEP [WHY]              a trial reached the target
//	early ATTEMPT [WHY]             its metrics said enough
//	stop SWEEP INDEX…               a user stops some of its trials
//	cancel SWEEP, pause SWEEP [now=1], resume SWEEP
//	remove SWEEP                    if it has ended
//	rerun SWEEP [unbegun=1] [finished=INDEX]  its failed and cancelled trials, as the coordinator does
//	wake SWEEP
//	hello WORKER slots=N [prefetch=N] [burst=N] [cpus=N] [holds=ATTEMPT,…] [at=PLACE] [name=NAME]
//	                                at=coordinator is the coordinator's own machine
//	alive WORKER, gone WORKER, leaving WORKER  of its latest session, or of session=N
//	cordon WORKER, admit WORKER     a user's word on it
//	workers                         lists them, with the lost ones
//	hold WORKER [REASON]            it takes no more trials, or without a reason does again
//	halt [REASON]                   the coordinator hands out none, or does again
//	started WORKER ATTEMPT
//	exited WORKER ATTEMPT CLASS [ran=SECONDS] [MESSAGE]
//	returned WORKER ATTEMPT
//	wait DURATION [alive=WORKER,…]  with a tick whenever one is due, and heartbeats of these workers
//	stall DURATION                  in which nothing is done, and a tick
//	crash [dormant=SWEEP]           the coordinator begins anew from what was committed
//
// where ATTEMPT is SWEEP/INDEX#NUMBER. After every event the invariants hold.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			b, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			testutil.Golden(t, file, newStory(t).play(string(b)))
		})
	}
}

// story is a dispatcher with a clock and a disk.
type story struct {
	t       *testing.T
	cfg     Config
	begin   time.Time
	now     time.Time
	state   *State
	session uint64
	of      map[sweeps.WorkerID]uint64 // the sessions
	subs    map[sweeps.SweepID]Submit  // plans and policies

	// The disk: what was committed.
	sweeps   map[sweeps.SweepID]*sweeps.Sweep
	trials   map[sweeps.TrialKey]*sweeps.Trial
	cordoned map[sweeps.WorkerID]Cordon
	slotTime time.Duration // of all users
}

func newStory(t *testing.T) *story {
	s := &story{
		t: t, begin: time.Unix(1_700_000_000, 0), of: map[sweeps.WorkerID]uint64{}, subs: map[sweeps.SweepID]Submit{},
		sweeps: map[sweeps.SweepID]*sweeps.Sweep{}, trials: map[sweeps.TrialKey]*sweeps.Trial{}, cordoned: map[sweeps.WorkerID]Cordon{},
	}
	s.cfg = DefaultConfig()
	s.cfg.Host = "host-coordinator"
	s.now = s.begin
	s.state = New(s.cfg)
	return s
}

// play returns the transcript with the answers as they are now.
func (s *story) play(text string) string {
	var out strings.Builder
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			if i < len(lines)-1 {
				out.WriteString(line + "\n")
			}
			continue
		}
		fmt.Fprintf(&out, "%s\n----\n%s", line, s.event(line))
		if i+1 < len(lines) && lines[i+1] == "----" {
			// The existing expected output extends to the next blank line.
			for i++; i+1 < len(lines) && strings.TrimSpace(lines[i+1]) != ""; {
				i++
			}
		}
	}
	return out.String()
}

// event plays one event and returns what came of it.
func (s *story) event(line string) string {
	words := strings.Fields(line)
	args := map[string]string{}
	var plain []string
	for _, w := range words[1:] {
		if k, v, ok := strings.Cut(w, "="); ok && (words[0] != "exited" || k == "ran") {
			args[k] = v
		} else {
			plain = append(plain, w)
		}
	}
	arg := func(i int) string {
		if i >= len(plain) {
			s.t.Fatalf("%q: too few words", line)
		}
		return plain[i]
	}
	var ev Event
	switch words[0] {
	case "submit":
		ev = s.submission(sweeps.SweepID(arg(0)), args)
	case "found":
		ev = s.found(sweeps.SweepID(arg(0)), s.number(arg(1)), plain[2:])
	case "propose":
		ev = s.proposed(sweeps.SweepID(arg(0)), map[string]error{"none": sweeps.ErrExcluded, "wait": sweeps.ErrNotYet}[strings.Join(plain[1:], "")])
	case "enough":
		ev = TargetReached{Sweep: sweeps.SweepID(arg(0)), Reason: strings.Join(plain[1:], " ")}
	case "early":
		ev = EndEarly{Ref: s.ref(arg(0)), Reason: strings.Join(plain[1:], " ")}
	case "stop":
		stop := StopTrials{Sweep: sweeps.SweepID(arg(0))}
		for _, i := range plain[1:] {
			stop.Indices = append(stop.Indices, s.number(i))
		}
		ev = stop
	case "cancel":
		ev = Cancel{sweeps.SweepID(arg(0))}
	case "pause":
		ev = Pause{Sweep: sweeps.SweepID(arg(0)), Now: args["now"] != ""}
	case "resume":
		ev = Resume{Sweep: sweeps.SweepID(arg(0))}
	case "remove":
		ev = Remove{sweeps.SweepID(arg(0))}
	case "rerun":
		ev = s.rerun(sweeps.SweepID(arg(0)), args)
	case "wake":
		ev = Wake{sweeps.SweepID(arg(0))}
	case "hello":
		ev = s.hello(sweeps.WorkerID(arg(0)), args)
	case "alive":
		ev = Heartbeat{sweeps.WorkerID(arg(0)), s.sessionOf(arg(0), args)}
	case "gone":
		ev = WorkerDisconnected{sweeps.WorkerID(arg(0)), s.sessionOf(arg(0), args)}
	case "hold":
		ev = Unschedulable{sweeps.WorkerID(arg(0)), s.sessionOf(arg(0), args), strings.Join(plain[1:], " ")}
	case "halt":
		ev = Halt{strings.Join(plain, " ")}
	case "leaving":
		ev = WorkerLeaving{sweeps.WorkerID(arg(0)), s.sessionOf(arg(0), args)}
	case "workers":
		return s.listWorkers()
	case "cordon":
		ev = Admit{sweeps.WorkerID(arg(0)), false}
	case "admit":
		ev = Admit{sweeps.WorkerID(arg(0)), true}
	case "started":
		ev = AttemptStarted{Worker: sweeps.WorkerID(arg(0)), Ref: s.ref(arg(1))}
	case "returned":
		ev = AttemptReturned{sweeps.WorkerID(arg(0)), s.ref(arg(1))}
	case "checkpoint":
		ev = CheckpointSaved{sweeps.WorkerID(arg(0)), s.ref(arg(1)), sweeps.Checkpoint{
			Step: s.number(args["step"]), Digest: arg(1) + "@" + args["step"], Value: float64(s.number(args["value"])),
		}, false}
	case "exited":
		class, err := sweeps.ParseClass(arg(2))
		if err != nil {
			s.t.Fatalf("%q: %v", line, err)
		}
		ev = AttemptExited{Worker: sweeps.WorkerID(arg(0)), Ref: s.ref(arg(1)), Outcome: sweeps.Outcome{Class: class, Message: strings.Join(plain[3:], " ")}, Ran: time.Duration(s.number(args["ran"])) * time.Second}
	case "wait":
		d, err := time.ParseDuration(arg(0))
		if err != nil {
			s.t.Fatalf("%q: %v", line, err)
		}
		return s.wait(d, strings.Split(args["alive"], ","))
	case "stall":
		d, err := time.ParseDuration(arg(0))
		if err != nil {
			s.t.Fatalf("%q: %v", line, err)
		}
		s.now = s.now.Add(d)
		ev = Tick{}
	case "crash":
		s.load(sweeps.SweepID(args["dormant"]))
		ev = Tick{}
	default:
		s.t.Fatalf("no event %q", words[0])
	}
	return s.step(ev)
}

// wait lets time pass, and says what came of it.
func (s *story) wait(d time.Duration, alive []string) string {
	var out strings.Builder
	for end := s.now.Add(d); s.now.Before(end); {
		s.now = s.now.Add(min(s.cfg.tickInterval(), end.Sub(s.now)))
		var events []Event
		for _, id := range alive {
			events = append(events, Heartbeat{sweeps.WorkerID(id), s.sessionOf(id, nil)})
		}
		for _, ev := range append(events, Tick{}) {
			if said := s.step(ev); said != nothing {
				out.WriteString(said)
			}
		}
	}
	if out.Len() == 0 {
		return nothing
	}
	return out.String()
}

const nothing = "nothing\n"

// step applies an event, as the coordinator's loop does, and says what came of it.
func (s *story) step(ev Event) string {
	var out strings.Builder
	if err := s.state.Step(s.now, ev); err != nil {
		fmt.Fprintf(&out, "refused: %v\n", err)
	}
	s.state.Assign(s.now)
	changes, effects := s.state.TakeChanges(), s.state.TakeEffects()
	for _, sw := range changes.Sweeps {
		s.sweeps[sw.ID] = sw.Clone()
		fmt.Fprintf(&out, "sweep %s\n", describeSweep(sw))
	}
	for _, t := range changes.Trials {
		clone := *t
		s.trials[t.TrialKey] = &clone
		fmt.Fprintf(&out, "trial %s %s\n", t.TrialKey, s.describe(t))
	}
	for _, a := range changes.Cordons {
		if s.cordoned[a.Worker] = a; a.Reason == "" {
			delete(s.cordoned, a.Worker)
			fmt.Fprintf(&out, "worker %s takes trials again\n", a.Worker)
			continue
		}
		fmt.Fprintf(&out, "worker %s is cordoned: %s%s\n", a.Worker, a.Reason, s.describeLoss(a.Lost))
	}
	for _, u := range changes.Usage {
		s.slotTime += u.Slots
	}
	for _, id := range changes.RemovedSweeps {
		delete(s.sweeps, id)
		maps.DeleteFunc(s.trials, func(key sweeps.TrialKey, _ *sweeps.Trial) bool { return key.Sweep == id })
		fmt.Fprintf(&out, "sweep %s is gone\n", id)
	}
	for _, e := range effects {
		fmt.Fprintf(&out, "-> %s\n", describeEffect(e))
	}
	if err := s.state.Check(); err != nil {
		fmt.Fprintf(&out, "BROKEN: %v\n", err)
		s.t.Error(err)
	}
	if out.Len() == 0 {
		return nothing
	}
	return out.String()
}

func (s *story) listWorkers() string {
	var out strings.Builder
	for _, w := range slices.Concat(s.state.Workers(), s.state.LostWorkers(s.now)) {
		fmt.Fprintf(&out, "%s: connected=%t drained=%t%s\n", w.Name, w.Connected, w.NoTrials != "", s.describeLoss(w.Lost))
	}
	return cmp.Or(out.String(), nothing)
}

func (s *story) describeLoss(since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return fmt.Sprintf("; lost at %s", since.Sub(s.begin))
}

func describeSweep(sw *sweeps.Sweep) string {
	c := sw.Counts
	text := fmt.Sprintf("%s is %s: %d of the indices considered, %d running", sw.ID, sw.State, sw.Next, c.Running)
	for _, n := range []struct {
		n    int64
		what string
	}{{c.Retrying, "waiting again"}, {c.Unstarted, "waiting unstarted"}, {c.Finished, "finished"}, {c.Failed, "failed"}, {c.Cancelled, "cancelled"}, {sw.ExcludedTrials, "excluded"}} {
		if n.n > 0 {
			text += fmt.Sprintf(", %d %s", n.n, n.what)
		}
	}
	for _, x := range sw.Exclusions {
		text += ", not on " + string(x.Worker)
	}
	if sw.Reason != "" {
		text += " (" + sw.Reason + ")"
	}
	return text
}

func (s *story) describe(t *sweeps.Trial) string {
	text := string(t.State)
	if t.State == sweeps.TrialRunning {
		text += " on"
		for _, m := range machinesOf(t) {
			if text += " " + string(m.Worker); !m.Ended.IsZero() {
				text += fmt.Sprintf(" (ended: %s)", m.Outcome.Class)
			}
		}
		text += fmt.Sprintf(", attempt %d", t.Attempt)
		if t.Started.IsZero() {
			text += ", not yet started"
		}
		return text + savedSteps(t)
	}
	if t.Attempt == 0 && t.State == sweeps.TrialPending {
		return text + ", to go on" + savedSteps(t)
	}
	text += fmt.Sprintf(" after attempt %d: %s", t.Attempt, t.Outcome.Class)
	if t.IsReused() {
		text += ", as " + t.ReusedFrom.String()
	}
	if t.Outcome.Message != "" {
		text += " (" + t.Outcome.Message + ")"
	}
	if t.Charged > 0 {
		text += fmt.Sprintf(", charged %d", t.Charged)
	}
	if t.Losses > 0 {
		text += fmt.Sprintf(", lost %d in a row", t.Losses)
	}
	if t.State == sweeps.TrialPending && !t.NotBefore.IsZero() {
		text += fmt.Sprintf(", again at %s", t.NotBefore.Sub(s.begin))
	}
	return text + savedSteps(t)
}

// savedSteps are the steps of a trial's checkpoints, in words.
func savedSteps(t *sweeps.Trial) string {
	text := ""
	for i, c := range t.Checkpoints {
		text += []string{", with the checkpoint of step ", " and "}[min(i, 1)] + fmt.Sprint(c.Step)
	}
	return text
}

func describeEffect(e Effect) string {
	switch e := e.(type) {
	case Start:
		text := fmt.Sprintf("%s: start %s", e.Worker, e.Ref)
		if e.From.Digest != "" {
			text += fmt.Sprintf(" from step %d", e.From.Step)
		}
		if e.Finishes {
			text += fmt.Sprintf(", which has finished after %s", e.Timeout)
		}
		return text
	case Stop:
		if e.Class == sweeps.ClassStopped {
			return fmt.Sprintf("%s: stop %s early, %s", e.Worker, e.Ref, e.Message)
		}
		return fmt.Sprintf("%s: stop %s", e.Worker, e.Ref)
	case Recall:
		return fmt.Sprintf("%s: give back %s", e.Worker, e.Ref)
	case Forget:
		return fmt.Sprintf("%s: forget %s", e.Worker, e.Ref)
	case Propose:
		return fmt.Sprintf("propose %s/%d", e.Sweep, e.Index)
	case Lookup:
		return fmt.Sprintf("look up %d trials of %s from %d on", len(e.IDs), e.Sweep, e.First)
	case Disconnect:
		return fmt.Sprintf("%s: disconnect, %s", e.Worker, e.Reason)
	}
	return fmt.Sprintf("%T", e)
}

// storyPlan is a plan with points that are excluded, or cannot be computed.
type storyPlan struct {
	n                int64
	excluded, broken []int64
	chain            int64 // this many consecutive indices continue from each other
}

func (p storyPlan) Size() int64 { return p.n }

func (p storyPlan) NextCandidateIndex(i int64) int64 { return i }
func (p storyPlan) ChainPrev(i int64) (int64, bool)  { return i - 1, i%p.chain > 0 }
func (p storyPlan) ChainNext(i int64) (int64, bool) {
	return i + 1, (i+1)%p.chain > 0 && i+1 < p.n
}

func (p storyPlan) At(i int64) (sweeps.PlannedTrial, error) {
	planned := sweeps.PlannedTrial{Index: i, ID: sweeps.TrialID(fmt.Sprintf("%016x", i)), Params: sweeps.Params{"x": i}}
	switch {
	case slices.Contains(p.excluded, i):
		return planned, fmt.Errorf("%w by a constraint", sweeps.ErrExcluded)
	case slices.Contains(p.broken, i):
		return planned, fmt.Errorf("%w: division by zero", sweeps.ErrInvalid)
	}
	return planned, nil
}

func (s *story) submission(id sweeps.SweepID, args map[string]string) Event {
	var retryOn []*regexp.Regexp
	for _, pattern := range strings.Fields(args["on"]) {
		retryOn = append(retryOn, regexp.MustCompile(pattern))
	}
	name := args["name"]
	if name == "" {
		name = "name-" + string(id)
	}
	sub := Submit{
		Sweep: &sweeps.Sweep{ID: id, Name: name, Reuse: args["reuse"] != ""},
		Plan:  storyPlan{n: s.number(args["trials"]), excluded: s.numbers(args["excluded"]), broken: s.numbers(args["broken"]), chain: s.number(args["chain"])},
		Policy: Policy{Searches: args["search"] != "", Chained: args["chain"] != "", CheckpointRetention: sweeps.Retention{Last: int(s.number(args["keep"]))}, After: strings.Fields(args["after"]), RetryOn: retryOn, RunCap: s.number(args["cap"]), MaxConcurrentTrials: int(s.number(args["most"])), Retries: int(s.number(args["retries"])), Resources: sweeps.Resources{CPUs: float64(s.number(args["cpus"])), Machines: int(s.number(args["machines"]))},
			SoftTimeLimit: time.Duration(s.number(args["soft"])) * time.Second,
			RetryDelay:    time.Duration(s.number(args["delay"])) * time.Second,
			Priority:      int(s.number(args["priority"])), TimeLimit: time.Duration(s.number(args["limit"])) * time.Second, TrainTime: time.Duration(s.number(args["train"])) * time.Second},
	}
	if _, known := s.subs[id]; !known {
		s.subs[id] = sub
	}
	return sub
}

// proposed is the answer to the last question of a sweep: the next trial, or why there is none.
func (s *story) proposed(id sweeps.SweepID, none error) Event {
	ev := TrialProposed{Sweep: id, Question: s.state.lastQuestion}
	if sw := s.state.sweeps[id]; sw != nil {
		ev.Index = sw.Next
	}
	ev.Trial, ev.Err = s.subs[id].Plan.At(ev.Index)
	ev.Err = cmp.Or(none, ev.Err)
	return ev
}

// found is the answer to a lookup: rows on the disk.
func (s *story) found(id sweeps.SweepID, first int64, origins []string) Event {
	ev := LookupResult{Sweep: id, First: first}
	for _, text := range origins {
		var t *sweeps.Trial
		if text != "-" {
			ref := s.ref(text)
			clone := *s.trials[ref.TrialKey]
			clone.ReusedFrom = sweeps.Origin{AttemptRef: ref, SweepName: "name-" + string(ref.Sweep)}
			t = &clone
		}
		ev.Origins = append(ev.Origins, t)
	}
	return ev
}

// rerun is the event that the coordinator makes of a user's rerun.
func (s *story) rerun(id sweeps.SweepID, args map[string]string) Event {
	sub := s.subs[id]
	sub.Sweep = s.sweeps[id].Clone()
	ev := Rerun{Submit: sub, IncludesUnstarted: args["unbegun"] != ""}
	for _, t := range s.rows(id) {
		switch {
		case t.State == sweeps.TrialFailed, t.State == sweeps.TrialCancelled, args["finished"] == fmt.Sprint(t.Index):
			ev.Trials = append(ev.Trials, t)
		case sub.Policy.Chained && t.State.Terminal() && !t.Continued:
			ev.EndedTrials = append(ev.EndedTrials, t)
		}
	}
	return ev
}

func (s *story) hello(id sweeps.WorkerID, args map[string]string) Event {
	s.session++
	s.of[id] = s.session
	ev := Hello{Session: s.session, Worker: sweeps.Worker{
		ID: id, Name: "host-" + string(id), Slots: int(s.number(args["slots"])), Prefetch: int(s.number(args["prefetch"])), Burst: int(s.number(args["burst"])),
		Total: sweeps.Resources{CPUs: float64(s.number(args["cpus"]))}, Address: "host-" + string(id),
	}}
	if name := args["name"]; name != "" {
		ev.Worker.Name = name
	}
	if place := args["at"]; place != "" {
		ev.Worker.Agent = sweeps.Agent{Place: place, File: "/" + place + "/id", Host: "host-" + place, PID: int(s.session)}
	}
	if held := args["holds"]; held != "" {
		for _, ref := range strings.Split(held, ",") {
			ev.Attempts = append(ev.Attempts, s.ref(ref))
		}
	}
	return ev
}

// sessionOf is the session that an event belongs to; they are numbered from 1.
func (s *story) sessionOf(id string, args map[string]string) uint64 {
	if n := args["session"]; n != "" {
		return uint64(s.number(n))
	}
	return s.of[sweeps.WorkerID(id)]
}

// load is the beginning of a coordinator on the disk.
func (s *story) load(dormant sweeps.SweepID) {
	s.state = New(s.cfg)
	s.state.RestoreCordons(slices.Collect(maps.Values(s.cordoned)))
	for _, id := range slices.Sorted(maps.Keys(s.sweeps)) {
		sw := s.sweeps[id]
		s.state.RegisterName(id, sw.Name)
		if sw.State.Terminal() {
			continue
		}
		sub := s.subs[id]
		sub.Sweep, sub.Policy.Dormant = sw.Clone(), id == dormant
		var live []*sweeps.Trial
		for _, t := range s.rows(id) {
			if !t.State.Terminal() {
				live = append(live, t)
			}
		}
		s.state.Restore(s.now, sub, live)
	}
}

// rows are copies of the trials of a sweep that were committed.
func (s *story) rows(id sweeps.SweepID) []*sweeps.Trial {
	var list []*sweeps.Trial
	for _, t := range s.trials {
		if t.Sweep == id {
			clone := *t
			list = append(list, &clone)
		}
	}
	slices.SortFunc(list, func(a, b *sweeps.Trial) int { return int(a.Index - b.Index) })
	return list
}

func (s *story) number(text string) int64 {
	if text == "" {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *story) numbers(text string) []int64 {
	if text == "" {
		return nil
	}
	var list []int64
	for _, x := range strings.Split(text, ",") {
		list = append(list, s.number(x))
	}
	return list
}

func (s *story) ref(text string) sweeps.AttemptRef {
	sweep, rest, ok := strings.Cut(text, "/")
	index, attempt, ok2 := strings.Cut(rest, "#")
	if !ok || !ok2 {
		s.t.Fatalf("%q is no SWEEP/INDEX#ATTEMPT", text)
	}
	return sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: sweeps.SweepID(sweep), Index: s.number(index)}, Attempt: int(s.number(attempt))}
}
