//go:build unix

package keeper

import (
	"encoding/gob"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	osexec "os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/internal/testutil"
	"swath/sweeps"
	"swath/worker/exec"
)

// The test binary is its own keeper: it links this package.
func self(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func spawn(t *testing.T, place string) *Client {
	t.Helper()
	c, err := Spawn(place, self(t), false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Quit(); err != nil && !t.Failed() {
			t.Error(err)
		}
	})
	return c
}

func connect(t *testing.T, place string) (*Client, map[string]Attempt) {
	t.Helper()
	c, list, err := Connect(place)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Disconnect)
	attempts := map[string]Attempt{}
	for _, a := range list {
		attempts[a.Key] = a
	}
	return c, attempts
}

func shell(t *testing.T, script string) exec.Command {
	t.Helper()
	cmd, err := exec.Prepare(exec.Spec{
		Argv: []string{"sh", "-c", script}, AttemptDir: t.TempDir(), Sweep: "s", Trial: "t", Attempt: 1, Grace: 100 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	return cmd
}

var record = Record{File: "record", Content: []byte("what the agent wrote")}

func begin(t *testing.T, c *Client, key, script string) *Process {
	t.Helper()
	p, err := c.Start(key, record, shell(t, script))
	if err == nil {
		err = p.AwaitStart()
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func alive(pid int) bool {
	if err := syscall.Kill(pid, 0); errors.Is(err, syscall.ESRCH) {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || !strings.Contains(string(stat), ") Z ")
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestWhatPackageExecSaysComesThrough(t *testing.T) {
	t.Setenv("FROM_THE_AGENT", "yes")
	c := spawn(t, t.TempDir())
	p := begin(t, c, "exits", "echo $FROM_THE_AGENT $SWATH_SWEEP [$"+EnvPlace+"]; exit 7")
	if o, ended := p.Wait(); o.Class != sweeps.ClassExit || o.ExitCode != 7 || time.Since(ended) > time.Hour || p.Pid() <= 0 {
		t.Errorf("outcome %+v at %v", o, ended)
	}
	if got := read(t, filepath.Join(p.dir, "stdout")); got != "yes s []\n" {
		t.Errorf("it printed %q", got)
	}
	if _, err := exec.LoadEnd(p.dir); err == nil {
		t.Error("the end is on disk, though the agent knows it")
	}
	if o, _ := begin(t, c, "well", "true").Wait(); !o.OK() {
		t.Errorf("outcome %+v", o)
	}
	p = begin(t, c, "stopped", "sleep 1000")
	p.Stop(sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "because"})
	if o, _ := p.Wait(); o.Class != sweeps.ClassPreempted || o.Message != "because" {
		t.Errorf("outcome %+v", o)
	}
	p = begin(t, c, "killed", "trap '' TERM; sleep 1000")
	p.Kill()
	if o, _ := p.Wait(); o.Class != sweeps.ClassPreempted {
		t.Errorf("outcome %+v", o)
	}
	cmd := shell(t, "true")
	cmd.Path = filepath.Join(cmd.AttemptDir, "nothing")
	p, err := c.Start("refused", record, cmd)
	if err == nil {
		err = p.AwaitStart()
	}
	if o := exec.OutcomeOfStartError(err); err == nil || o.Class != sweeps.ClassSpec || !strings.Contains(o.Message, "nothing") {
		t.Errorf("error %v", err)
	}
	for range 100 {
		c.Forget("well")
	}
}

func TestTheNextAgentIsTold(t *testing.T) {
	place := t.TempDir()
	if _, _, err := Connect(place); !errors.Is(err, ErrNone) {
		t.Errorf("without a keeper: %v", err)
	}
	first := spawn(t, place)
	gate := filepath.Join(t.TempDir(), "gate")
	runs := begin(t, first, "runs", "while [ ! -e "+gate+" ]; do sleep 0.01; done; exit 3")
	ended, forgotten := begin(t, first, "ended", "exit 4"), begin(t, first, "forgotten", "exit 5")
	meanwhile := begin(t, first, "meanwhile", "while [ ! -e "+gate+".2 ]; do sleep 0.01; done; exit 6")
	stranger := begin(t, first, "stranger", "sleep 1000")
	ended.Wait()
	forgotten.Wait()
	first.Forget("forgotten")
	first.Forget("nobody")
	stranger.Stop(sweeps.Outcome{Class: sweeps.ClassCancelled}) // which takes what is to be forgotten along
	stranger.Wait()
	stranger = begin(t, first, "stranger 2", "sleep 1000")
	first.Disconnect()
	if err := os.WriteFile(gate+".2", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	testutil.WaitUntil(t, "the end on disk", func() bool { _, err := exec.LoadEnd(meanwhile.dir); return err == nil })

	second, attempts := connect(t, place)
	if got := read(t, filepath.Join(runs.dir, record.File)); got != string(record.Content) {
		t.Errorf("the record is %q", got)
	}
	if len(attempts) != 5 {
		t.Errorf("the keeper keeps %v", attempts)
	}
	for key, code := range map[string]int{"ended": 4, "meanwhile": 6} {
		if a := attempts[key]; a.Outcome == nil || a.Outcome.ExitCode != code || a.Process() != nil {
			t.Errorf("%s: %+v", key, a)
		}
	}
	a := attempts["runs"]
	if a.Outcome != nil || a.PID != runs.Pid() || string(a.Record) != string(record.Content) || a.Dir != runs.dir {
		t.Fatalf("runs: %+v", a)
	}
	second.KillAndForget("stranger 2")
	testutil.WaitUntil(t, "the end of the stranger", func() bool { return !alive(stranger.Pid()) })
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if o, _ := a.Process().Wait(); o.ExitCode != 3 {
		t.Errorf("outcome %+v", o)
	}
	if err := second.Quit(); err != nil {
		t.Error(err)
	}
	if _, _, err := Connect(place); !errors.Is(err, ErrNone) {
		t.Errorf("after the end: %v", err)
	}
	spawn(t, place) // in the same place, where a socket is left
}

func TestALongPath(t *testing.T) {
	place := filepath.Join(t.TempDir(), strings.Repeat("long", 40))
	if err := os.Mkdir(place, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Connect(place); !errors.Is(err, ErrNone) {
		t.Errorf("without a keeper: %v", err)
	}
	c := spawn(t, place)
	if o, _ := begin(t, c, "x", "exit 9").Wait(); o.ExitCode != 9 {
		t.Errorf("outcome %+v", o)
	}
}

func TestOnlyItsUserMayConnect(t *testing.T) {
	place := t.TempDir()
	spawn(t, place)
	st, err := os.Stat(filepath.Join(place, socketName))
	if err != nil || st.Mode().Perm()&0o077 != 0 {
		t.Errorf("the socket is %v, %v", st.Mode(), err)
	}
}

func TestSignalsAreTheAgents(t *testing.T) {
	place := t.TempDir()
	c := spawn(t, place)
	p := begin(t, c, "x", "exec sleep 1000")
	pid := keeperPid(t, p.Pid())
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2} {
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
	}
	if o, _ := begin(t, c, "y", "exit 2").Wait(); o.ExitCode != 2 {
		t.Errorf("outcome %+v", o)
	}
	if !alive(p.Pid()) {
		t.Error("the trainer was ended")
	}
	c.Disconnect()
	testutil.WaitUntil(t, "the keeper to see that the agent left", func() bool {
		_, err := os.Stat(filepath.Join(p.dir, record.File))
		return err == nil
	})
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-c.keeperReaped
	if o, err := exec.LoadEnd(p.dir); err != nil || o.Class != sweeps.ClassPreempted {
		t.Errorf("outcome %+v, %v", o, err)
	}
}

// Without an agent, the keeper itself must react to a scheduler's warning, and must not pass a later signal on to a saving script.
func TestSchedulerWarnsKeeperWithoutAgent(t *testing.T) {
	c := spawn(t, t.TempDir())
	dir := t.TempDir()
	p := begin(t, c, "x", "cd '"+dir+"'; trap 'echo TERM >> signals' TERM; : > started; until [ -e saved ]; do sleep 0.02; done; exit 143")
	exists := func(path string) func() bool {
		return func() bool { _, err := os.Stat(path); return err == nil }
	}
	testutil.WaitUntil(t, "the script to start", exists(filepath.Join(dir, "started")))
	pid := keeperPid(t, p.Pid())
	c.Disconnect()
	testutil.WaitUntil(t, "the keeper to see that the agent left", exists(filepath.Join(p.dir, record.File)))
	for _, s := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGTERM} {
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
		testutil.WaitUntil(t, "the script to be stopped", exists(filepath.Join(dir, "signals")))
	}
	if err := os.WriteFile(filepath.Join(dir, "saved"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	<-c.keeperReaped
	if o, err := exec.LoadEnd(p.dir); err != nil || o.Class != sweeps.ClassPreempted {
		t.Errorf("outcome %+v, %v", o, err)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "signals")); string(got) != "TERM\n" {
		t.Errorf("the script received %q, want one SIGTERM (error %v)", got, err)
	}
}

// A service manager signals the keeper of a dead agent, and starts the next agent while a script still saves its checkpoint.
func TestAgentThatFollowsASignalLearnsAllOutcomes(t *testing.T) {
	place, dir := t.TempDir(), t.TempDir()
	first := spawn(t, place)
	cmd := shell(t, "cd '"+dir+"'; trap ': > stopped' TERM; : > started; until [ -e saved ]; do sleep 0.02; done; exit 143")
	cmd.Grace = time.Hour
	p, err := first.Start("saving", record, cmd)
	if err == nil {
		err = p.AwaitStart()
	}
	if err != nil {
		t.Fatal(err)
	}
	awaitFile := func(path string) {
		t.Helper()
		testutil.WaitUntil(t, path, func() bool { return fileio.Exists(path) })
	}
	awaitFile(filepath.Join(dir, "started"))
	first.Disconnect()
	awaitFile(filepath.Join(p.dir, record.File))
	if err := syscall.Kill(keeperPid(t, p.Pid()), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	awaitFile(filepath.Join(dir, "stopped"))

	next, attempts := connect(t, place)
	if err := os.WriteFile(filepath.Join(dir, "saved"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	saving := attempts["saving"]
	if o, _ := saving.Process().Wait(); o.Class != sweeps.ClassPreempted {
		t.Errorf("the stopped attempt has the outcome %+v, want preempted", o)
	}
	if o, _ := begin(t, next, "new", "true").Wait(); !o.OK() {
		t.Errorf("the new attempt has the outcome %+v, want success", o)
	}
	if err := next.Quit(); err != nil {
		t.Error(err)
	}
	<-first.keeperReaped
}

// keeperPid is the trainer's parent.
func keeperPid(t *testing.T, trainer int) int {
	t.Helper()
	_, parent := stat(t, trainer)
	return parent
}

// stat returns the state and the parent of a process.
func stat(t *testing.T, pid int) (state string, parent int) {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if runtime.GOOS != "linux" {
		b, err = osexec.Command("ps", "-o", "state=", "-o", "ppid=", "-p", fmt.Sprint(pid)).Output()
	}
	if err != nil {
		t.Fatal(err)
	}
	rest := string(b[strings.LastIndexByte(string(b), ')')+1:])
	if _, err := fmt.Sscan(rest, &state, &parent); err != nil {
		t.Fatal(err)
	}
	return state, parent
}

func TestItEndsWhenNobodyComes(t *testing.T) {
	t.Setenv(envLinger, "2s")
	c := spawn(t, t.TempDir())
	begin(t, c, "x", "true").Wait()
	c.Disconnect()
	<-c.keeperReaped
}

// An agent may die between its greeting and the welcome, which then cannot be sent. The keeper
// is deserted then, as by any other.
func TestAnAgentThatDiesGreetingDesertsTheKeeper(t *testing.T) {
	k := &keeper{log: slog.New(slog.DiscardHandler), attempts: map[string]*keptAttempt{}}
	ours, theirs := net.Pipe()
	attended := make(chan struct{})
	go func() { k.serveAgent(theirs); close(attended) }()
	if err := newConn(ours).send(request{Greet: &greetRequest{Protocol: protocol}}); err != nil {
		t.Fatal(err)
	}
	if err := ours.Close(); err != nil {
		t.Fatal(err)
	}
	<-attended
	if k.agent != nil || k.lastSeen.IsZero() {
		t.Error("the keeper takes the agent for one that is there")
	}
}

func TestAKeeperThatHangsIsReplaced(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("swath kills orphans only on Linux")
	}
	place := t.TempDir()
	c := spawn(t, place)
	p := begin(t, c, "x", "exec sleep 1000")
	pid := keeperPid(t, p.Pid())
	before := timeout
	timeout = 50 * time.Millisecond
	defer func() { timeout = before }()
	c.Disconnect()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for state := ""; state != "T"; state, _ = stat(t, pid) { // until then its threads may still answer
		time.Sleep(time.Millisecond)
	}
	if _, _, err := Connect(place); err == nil || errors.Is(err, ErrNone) {
		t.Errorf("error %v", err)
	}
	timeout = before
	second := spawn(t, place)
	<-c.keeperReaped
	if o, _ := begin(t, second, "y", "exit 8").Wait(); o.ExitCode != 8 {
		t.Errorf("outcome %+v", o)
	}
	if killed, err := exec.KillOrphan(p.dir); !killed || err != nil {
		t.Errorf("the trainer of the first: killed %v, %v", killed, err)
	}
}

func TestWhatIsNoKeeperIsNotTakenForOne(t *testing.T) {
	for _, binary := range []string{"/bin/echo", "/no/such/program"} {
		if _, err := Spawn(t.TempDir(), binary, false); err == nil || !strings.Contains(err.Error(), "start a keeper: ") {
			t.Errorf("%s: %v", binary, err)
		}
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Spawn(file, self(t), false); err == nil {
		t.Error("a place that is none")
	}
}

// An attempt that is over in a moment takes one message, to agents that know of it.
func TestTheEndOfAMomentaryAttemptTellsOfItsBeginning(t *testing.T) {
	defer func(d time.Duration) { startReportDelay = d }(startReportDelay)
	startReportDelay = time.Hour
	for _, c := range []struct {
		brief bool
		want  []string
	}{{true, []string{"both"}}, {false, []string{"began", "ended"}}} {
		k := &keeper{log: slog.New(slog.DiscardHandler), attempts: map[string]*keptAttempt{}}
		ours, theirs := net.Pipe()
		attended := make(chan struct{})
		go func() { k.serveAgent(theirs); close(attended) }()
		agent, answers := newConn(ours), gob.NewDecoder(ours)
		for _, m := range []request{
			{Greet: &greetRequest{Protocol: protocol, Env: exec.BaseEnv(), Brief: c.brief}},
			{Start: &startRequest{Key: "x", Record: record, Command: shell(t, "true")}},
		} {
			go func() { _ = agent.send(m) }()
			var welcome reply
			if m.Greet != nil && answers.Decode(&welcome) != nil {
				t.Fatal("no welcome")
			}
		}
		var got []string
		for range c.want {
			var m reply
			if err := answers.Decode(&m); err != nil {
				t.Fatal(err)
			}
			switch {
			case m.Started != nil:
				got = append(got, "began")
			case m.Exited != nil && m.Exited.Started == nil:
				got = append(got, "ended")
			case m.Exited != nil && m.Exited.Started.PID > 0 && !m.Exited.Started.Began.IsZero():
				got = append(got, "both")
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("an agent whose brief is %t was told %v, want %v", c.brief, got, c.want)
		}
		_ = ours.Close()
		<-attended
	}
}

// Trainers inherit no ignored signals from the keeper.
func TestTrainersIgnoreNoRealTimeSignals(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only /proc tells of the signals of a process")
	}
	p := begin(t, spawn(t, t.TempDir()), "x", "grep SigIgn /proc/self/status")
	if o, _ := p.Wait(); !o.OK() {
		t.Fatalf("outcome %+v", o)
	}
	if got := read(t, filepath.Join(p.dir, "stdout")); !strings.HasPrefix(got, "SigIgn:\t00000000") { // 64 to 33
		t.Errorf("it ignores %q", got)
	}
}

func TestSilence(t *testing.T) {
	c := spawn(t, t.TempDir())
	for script, want := range map[string]bool{
		"true": true, "exit 3": true, "echo x": false, "echo x >&2": false, "echo '{\"loss\": 1}' > $SWATH_REPORT": false,
	} {
		p := begin(t, c, script, script)
		if got := p.WasSilent(); got != want && !(want && runtime.GOOS != "linux") {
			t.Errorf("%q: silent is %t", script, got)
		}
	}
}
