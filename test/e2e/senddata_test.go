//go:build e2e && unix

package e2e_test

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"swath/internal/chunk"
	"swath/internal/testutil"
	"swath/test/harness"
)

// copiesOf returns the copies of data in a home.
func copiesOf(t *testing.T, home string) []string {
	t.Helper()
	list, err := filepath.Glob(filepath.Join(home, "code", "folder-*", "tree"))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// fetched is how many bytes of data workers took from others.
func fetched(t *testing.T, workers ...*harness.Process) (all int64) {
	t.Helper()
	for _, w := range workers {
		for _, m := range regexp.MustCompile(`fetched=(\d+)`).FindAllStringSubmatch(w.Stderr(), -1) {
			n, err := strconv.ParseInt(m[1], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			all += n
		}
	}
	return all
}

// sharedHome is a home of several workers.
func sharedHome(t *testing.T) string {
	t.Helper()
	home, err := os.MkdirTemp("", "swath-shared-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for end := time.Now().Add(testutil.Patience); chunk.Remove(home) != nil && time.Now().Before(end); {
			time.Sleep(10 * time.Millisecond)
		}
	})
	return home
}

// Data travels once to the coordinator, and once to a machine. An edited file costs its piece.
func TestDataIsCopiedToWorkers(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	first := p.MeasureLoss()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	mine := t.TempDir()
	submit := func(name string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--home", mine, "--name", name).Want(t, 0)
	}
	submit("first").WantStderr(t, `data in "faces": 41 files, 20.19 MiB; copying 20.19 MiB to the coordinator`)
	submit("second").WantStderr(t, "already on the coordinator")
	p.Write("exp/faces/1/1.png", harness.RandomBytes(t, 6000))
	second := p.MeasureLoss()
	if o := submit("third").WantStderr(t, "to the coordinator"); !regexp.MustCompile(`copying [0-9.]+ KiB`).MatchString(o.Err) {
		t.Errorf("a changed file costs more than its piece:\n%s", o.Err)
	}
	harness.RunInProcess(t, "pause", "third", "--coordinator", addr).Want(t, 0) // so that the versions come one after the other
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	home := sharedHome(t)
	var both []*harness.Process
	for range 2 {
		w := harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "1", "--workdir", t.TempDir())
		w.AwaitStdout(`worker \S+ ready`)
		both = append(both, w)
	}
	harness.WantLossInAllTrials(t, addr, "first", first)
	harness.WantLossInAllTrials(t, addr, "second", first)
	harness.RunInProcess(t, "resume", "third", "--coordinator", addr).Want(t, 0)
	harness.WantLossInAllTrials(t, addr, "third", second)
	if n := len(copiesOf(t, home)); n != 2 {
		t.Errorf("two versions of the data are there %d times", n)
	}
	if n := fetched(t, both...); n < 20<<20 || n > 22<<20 {
		t.Errorf("two workers on a machine fetched %d bytes for two versions of 20 MiB", n)
	}
	for _, name := range []string{"first", "second", "third"} {
		harness.RunInProcess(t, "rm", name, "--yes", "--coordinator", addr).Want(t, 0)
	}
}

// On one machine nothing is copied, and what is there already is recognised by its content.
func TestDataThatIsThereStays(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "")
	home := t.TempDir()
	harness.RunInProcess(t, "run", p.File, "--home", home).Want(t, 0)
	_, addr := harness.StartCoordinator(t, t.TempDir())
	w := harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "there").Want(t, 0).WantStderr(t, "which the coordinator reads in place")
	harness.WantLossInAllTrials(t, addr, "there", p.MeasureLoss())
	if strings.Contains(w.Stderr(), "the data was copied to") || len(copiesOf(t, home)) > 0 {
		t.Errorf("data was copied on its own machine:\n%s", w.Stderr())
	}
	// Another machine has the same content in its --data directory, with different timestamps.
	loss := p.MeasureLoss()
	elsewhere := t.TempDir()
	if err := os.CopyFS(filepath.Join(elsewhere, "faces"), os.DirFS(filepath.Join(p.Dir, "exp", "faces"))); err != nil {
		t.Fatal(err)
	}
	w.Stop()
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "elsewhere").Want(t, 0)
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	other := harness.StartWorker(t, addr, "--slots", "1", "--data", elsewhere, "--workdir", t.TempDir())
	harness.WantLossInAllTrials(t, addr, "elsewhere", loss)
	if said := other.Stderr(); strings.Contains(said, "the data was copied to") || !strings.Contains(said, "the data is already on this machine") {
		t.Errorf("data was copied to a machine that has it:\n%s", said)
	}
}

// road is a connection to a server that can be cut.
type road struct {
	net.Listener
	mu   sync.Mutex
	open []net.Conn
	slow time.Duration // between two packets
}

// newRoad forwards connections to addr.
func newRoad(t *testing.T, addr string, slow time.Duration) *road {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &road{Listener: l, slow: slow}
	t.Cleanup(func() { _ = l.Close(); r.cut() })
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", addr)
			if err != nil {
				_ = near.Close()
				continue
			}
			r.mu.Lock()
			r.open = append(r.open, near, far)
			r.mu.Unlock()
			go r.copy(far, near, slow)
			go r.copy(near, far, slow)
		}
	}()
	return r
}

func (r *road) copy(to io.WriteCloser, from io.Reader, slow time.Duration) {
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if _, e := to.Write(buf[:n]); err != nil || e != nil {
			_ = to.Close()
			return
		}
		time.Sleep(slow)
	}
}

func (r *road) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.open {
		_ = c.Close()
	}
	r.open = nil
}

// A copy resumes after the connection is cut, and after the worker is killed. Meanwhile users see what the trial is waiting for.
func TestDataArrivesOverABrokenConnection(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	loss := p.MeasureLoss()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr)
	home := sharedHome(t)
	r := newRoad(t, addr, 4*time.Millisecond)
	begin := func() *harness.Process {
		w := harness.Start(t, "worker", "--home", home, "--coordinator", r.Addr().String(), "--slots", "1", "--workdir", t.TempDir())
		w.AwaitStdout(`worker \S+ ready`)
		return w
	}
	arrived := func(least int) {
		t.Helper()
		testutil.WaitUntil(t, "the data to arrive in part", func() bool {
			o := harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0)
			m := regexp.MustCompile(`is copying the data faces: (\d+)% of 20`).FindStringSubmatch(o.Out)
			if m == nil {
				return false
			}
			var n int
			_, err := fmt.Sscan(m[1], &n)
			return err == nil && n >= least
		})
	}
	w := begin()
	arrived(1)
	r.cut()
	arrived(20)
	harness.RunInProcess(t, "status", "travels", "--coordinator", addr).Want(t, 0).WantStdout(t, "is copying the data faces")
	w.Kill()
	w = begin()
	harness.WantLossInAllTrials(t, addr, "travels", loss)
	if n := fetched(t, w); n == 0 || n > 18<<20 {
		t.Errorf("the second worker fetched %d of 20 MiB", n)
	}
}

// A worker gives others what it has, if all of them have joined. The coordinator sends each piece once.
func TestWorkersGiveEachOtherData(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	loss := p.MeasureLoss()
	home := t.TempDir()
	_, addr, secret := harness.StartTLSCoordinator(t, home)
	harness.RunInProcess(t, "submit", p.File, "--home", home, "--name", "first").Want(t, 0)
	harness.RunInProcess(t, "submit", p.File, "--home", home, "--name", "second").Want(t, 0)
	harness.RunInProcess(t, "pause", "second", "--home", home).Want(t, 0)
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	join := func(name string) *harness.Process {
		w := harness.Start(t, "worker", "--join", addr+"/"+secret, "--home", sharedHome(t), "--name", name, "--address", "127.0.0.1", "--slots", "1", "--workdir", t.TempDir())
		w.AwaitStdout(`worker \S+ ready`)
		return w
	}
	one := join("one")
	harness.RunInProcess(t, "watch", "first", "--home", home).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	harness.RunInProcess(t, "drain", "one", "--home", home).Want(t, 0)
	two := join("two")
	harness.RunInProcess(t, "resume", "second", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "watch", "second", "--home", home).Want(t, 0).WantStdout(t, "4 trials: 4 finished", loss[:4])
	if m := regexp.MustCompile(`fetched=(\d+) from_workers=(\d+)`).FindStringSubmatch(two.Stderr()); m == nil || m[1] != m[2] || fetched(t, one) != fetched(t, two) {
		t.Errorf("the second worker did not get all data from the first:\n%s", two.Stderr())
	}
	// Who did not join gets nothing.
	if served := regexp.MustCompile(`serving data to other workers.*at=(\S+)`).FindStringSubmatch(one.Stderr()); served == nil {
		t.Errorf("the first worker does not say where it serves:\n%s", one.Stderr())
	} else if conn, err := tls.Dial("tcp", served[1], &tls.Config{InsecureSkipVerify: true}); err == nil {
		defer func() { _ = conn.Close() }()
		_, _ = conn.Write([]byte("GET / HTTP/1.0\r\n\r\n"))
		if answer, err := io.ReadAll(conn); err == nil || len(answer) > 0 {
			t.Errorf("a stranger got the answer %q, %v", answer, err)
		}
	}
}

// When the quota is reached, the data goes that no trial uses.
func TestOldDataIsRemoved(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	submit := func(name string) string {
		t.Helper()
		harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", name).Want(t, 0)
		harness.RunInProcess(t, "pause", name, "--coordinator", addr).Want(t, 0)
		return p.MeasureLoss()
	}
	first := submit("first")
	submit("again")
	p.Write("exp/faces/large.bin", harness.RandomBytes(t, 20<<20))
	second := submit("second")
	p.Write("exp/faces/large.bin", harness.RandomBytes(t, 20<<20))
	p.Write("exp/trial.sh", "touch '"+p.Meet+"/began'; while [ ! -e '"+p.Meet+"/go' ]; do sleep 0.02; done; cat faces/large.bin > /dev/null && echo loss=0.5")
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "long", "--run-cap", "1").Want(t, 0)
	harness.RunInProcess(t, "pause", "long", "--coordinator", addr).Want(t, 0)
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	home := sharedHome(t)
	w := harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "2", "--data-quota", "30MiB", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	run := func(name, loss string) {
		t.Helper()
		harness.RunInProcess(t, "resume", name, "--coordinator", addr).Want(t, 0)
		harness.WantLossInAllTrials(t, addr, name, loss)
	}
	run("first", first)
	was := copiesOf(t, home)
	run("second", second)
	if now := copiesOf(t, home); len(was) != 1 || len(now) != 1 || was[0] == now[0] {
		t.Errorf("the quota has room for one copy: the first were %q, then %q", was, now)
	}
	harness.RunInProcess(t, "resume", "long", "--coordinator", addr).Want(t, 0)
	testutil.WaitUntil(t, "a long trial", func() bool { _, err := os.Stat(p.Meet + "/began"); return err == nil })
	run("again", first)
	if err := os.WriteFile(p.Meet+"/go", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "long", "--coordinator", addr).Want(t, 0).WantStdout(t, "1 trial: 1 finished")
}

// A submission resumes after the connection is cut, and after the coordinator restarts.
func TestASubmissionResumes(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	p.Write("exp/faces/more.bin", harness.RandomBytes(t, 40<<20))
	loss := p.MeasureLoss()
	home := t.TempDir()
	c, addr := harness.StartCoordinator(t, home)
	r := newRoad(t, addr, 4*time.Millisecond)
	s := harness.Start(t, "submit", p.File, "--coordinator", r.Addr().String(), "--home", t.TempDir())
	arrived := func(least int) {
		t.Helper()
		testutil.WaitUntil(t, "a part of the data", func() bool {
			files, err := os.ReadDir(filepath.Join(home, "checkpoints"))
			return err == nil && len(files) >= least
		})
	}
	arrived(3)
	r.cut()
	arrived(5)
	c.Kill()
	again := harness.Start(t, "coordinator", "--home", home, "--listen", addr)
	again.AwaitStdout("coordinator ready")
	s.Wait().Want(t, 0)
	harness.StartWorker(t, addr, "--slots", "1")
	harness.WantLossInAllTrials(t, addr, "travels", loss)
}

// Nothing is copied for a cancelled sweep. The next sweep resumes the copy where it stopped.
func TestACopyStopsWithItsSweep(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	for i := range 10 { // more pieces than are on their way at a time
		p.Write(fmt.Sprintf("exp/faces/%d.bin", i), harness.RandomBytes(t, 5<<20))
	}
	loss := p.MeasureLoss()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "next").Want(t, 0)
	harness.RunInProcess(t, "pause", "next", "--coordinator", addr).Want(t, 0)
	p.SubmitAndMoveAway(addr)
	w := harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", newRoad(t, addr, 4*time.Millisecond).Addr().String(), "--slots", "1", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	testutil.WaitUntil(t, "a part of the data", func() bool {
		return regexp.MustCompile(`is copying the data faces: [1-9]`).MatchString(harness.RunInProcess(t, "explain", "travels/0", "--coordinator", addr).Want(t, 0).Out)
	})
	harness.RunInProcess(t, "cancel", "travels", "--coordinator", addr).Want(t, 0)
	testutil.WaitUntil(t, "the copy to stop", func() bool { return strings.Contains(w.Stderr(), "a data transfer was interrupted") })
	harness.RunInProcess(t, "resume", "next", "--coordinator", addr).Want(t, 0)
	harness.WantLossInAllTrials(t, addr, "next", loss)
}

// Data may be a single file, and may be outside of the program's directory and its repository.
func TestDataBesideTheProgram(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "code: snapshot\ndata: [labels.csv, ../lists/, ../../shared/deep]\n")
	p.Write("exp/labels.csv", "0.1\n")
	p.Write("lists/a", "0.2\n")
	p.Write("../shared/deep/b", "0.3\n")
	p.Write("exp/trial.sh", `. ../lib/say.sh; say "$(cat labels.csv ../lists/a ../../shared/deep/b | awk '{n += $1} END {print n}')"`)
	_, addr := harness.StartCoordinator(t, t.TempDir())
	p.SubmitAndMoveAway(addr).WantStderr(t, `data in "labels.csv": 1 file, 4 bytes`)
	if err := os.Rename(filepath.Join(p.Dir, "..", "shared"), filepath.Join(p.Dir, "..", "away")); err != nil {
		t.Fatal(err)
	}
	w := harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", addr, "--slots", "1", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	harness.WantLossInAllTrials(t, addr, "travels", "0.6")
}

// Who may write everywhere can damage a copy. The next trial gets the right data.
func TestDamagedDataIsRepaired(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	loss := p.MeasureLoss()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	for _, name := range []string{"first", "second"} {
		harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", name).Want(t, 0)
		harness.RunInProcess(t, "pause", name, "--coordinator", addr).Want(t, 0)
	}
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	home := sharedHome(t)
	w := harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "1", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	harness.RunInProcess(t, "resume", "first", "--coordinator", addr).Want(t, 0)
	harness.WantLossInAllTrials(t, addr, "first", loss)
	victim := filepath.Join(copiesOf(t, home)[0], "1", "1.png")
	if st, err := os.Stat(victim); err != nil || st.Mode()&0o222 != 0 {
		t.Errorf("a file of the copy can be written: %v, %v", st, err)
	}
	if err := errors.Join(os.Chmod(victim, 0o644), os.WriteFile(victim, []byte("damaged"), 0o644)); err != nil {
		t.Fatal(err)
	}
	testutil.WaitUntil(t, "a trial to find the damage", func() bool { // the worker checks a copy at most once a second
		harness.RunInProcess(t, "rerun", "first/0", "--coordinator", addr).Want(t, 0)
		harness.RunInProcess(t, "watch", "first", "--coordinator", addr).Want(t, 0)
		content, err := os.ReadFile(victim)
		return err == nil && string(content) != "damaged"
	})
	harness.RunInProcess(t, "resume", "second", "--coordinator", addr).Want(t, 0)
	harness.WantLossInAllTrials(t, addr, "second", loss)
}

func TestDataThatCannotTravel(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "")
	home := t.TempDir()
	_, addr := harness.StartCoordinator(t, home)
	for _, c := range []struct{ data, want string }{
		{"./faecs", "data ./faecs: no such file or directory in"},
		{"/srv/faces", "ln -s /srv/faces faces"},
		{"..", "the program runs in this directory"},
		{"odd", "is neither a file nor a directory"},
		{"broken", "which does not exist"},
	} {
		p.Write("exp/broken/x", "")
		_ = os.Symlink("/no/such/place", filepath.Join(p.Dir, "exp", "broken", "y")) // the second time it is there
		if l, err := net.Listen("unix", filepath.Join(p.Dir, "exp", "odd-socket")); err == nil {
			_ = os.MkdirAll(filepath.Join(p.Dir, "exp", "odd"), 0o755)
			_ = os.Rename(filepath.Join(p.Dir, "exp", "odd-socket"), filepath.Join(p.Dir, "exp", "odd", "s"))
			defer func() { _ = l.Close() }()
		}
		text, err := os.ReadFile(p.File)
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(p.Dir, "exp", "bad.yaml")
		if err := os.WriteFile(file, bytes.Replace(text, []byte("./faces"), []byte(c.data), 1), 0o644); err != nil {
			t.Fatal(err)
		}
		harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 2).WantStderr(t, c.want)
		harness.RunInProcess(t, "plan", file).Want(t, 0).WantStderr(t, c.want)
	}
	harness.RunInProcess(t, "plan", p.File).Want(t, 0).WantStderr(t, `data in "faces": 41 files, 20.19 MiB`)
}

// Trials may add files to their data, and other sweeps do not see them.
func TestFilesAddedToDataStayWithTheirSweep(t *testing.T) {
	t.Parallel()
	p := harness.DataProject(t, "code: snapshot\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	losses := map[string]string{"first": "0.9", "second": "0.5"}
	for name, loss := range losses {
		p.Write("exp/trial.sh", `. ../lib/say.sh; [ -e faces/1/cache ] || echo `+loss+` > faces/1/cache; say "$(cat faces/1/cache)"`)
		harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", name).Want(t, 0)
	}
	if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	w := harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", addr, "--slots", "1", "--workdir", t.TempDir())
	w.AwaitStdout(`worker \S+ ready`)
	for name, loss := range losses {
		harness.WantLossInAllTrials(t, addr, name, loss)
	}
}

func TestRewrittenDataStaysWithItsSweep(t *testing.T) {
	t.Parallel()
	for _, data := range []string{"./images", "./images/cache"} {
		p := harness.NewProject(t, "code: snapshot\ndata: "+data+"\n")
		p.Write(".gitignore", "data\nimages\n")
		p.Write("exp/images/cache", "")
		p.Write("exp/trial.sh", "echo >> images/cache && echo loss=$(wc -l < images/cache)")
		_, addr := harness.StartCoordinator(t, t.TempDir())
		sweeps := []string{"first", "second"}
		for _, name := range sweeps {
			harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", name).Want(t, 0)
		}
		if err := os.Rename(p.Dir, p.Dir+"-away"); err != nil {
			t.Fatal(err)
		}
		home := sharedHome(t)
		harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "1", "--workdir", t.TempDir())
		for _, name := range sweeps {
			harness.RunInProcess(t, "watch", name, "--coordinator", addr).Want(t, 0)
			o := harness.RunInProcess(t, "results", name, "--coordinator", addr, "--format", "csv", "--columns", "loss").Want(t, 0)
			if got := strings.Join(strings.Fields(o.Out), " "); got != "loss 1 2 3 4" {
				t.Errorf("%s: the trials of %s found %s, want only the lines that they wrote", data, name, got)
			}
		}
		if content, err := os.ReadFile(filepath.Join(copiesOf(t, home)[0], "cache")); err != nil || len(content) > 0 {
			t.Errorf("%s: the machine's copy has %q (%v), want the submitted content", data, content, err)
		}
	}
}

// A worker that has the user's directory, or identical data, reads it in place, even with code: snapshot.
func TestDataEditedInPlaceGetsAWarning(t *testing.T) {
	t.Parallel()
	const snapshot = "code: snapshot\n"
	for _, c := range []struct {
		keys, edited                       string
		hasCache, isElsewhere, wantWarning bool
	}{
		{edited: "label", wantWarning: true},
		{edited: "cache"},
		{edited: "label", hasCache: true, wantWarning: true},
		{edited: "cache", hasCache: true},
		{keys: snapshot, edited: "label", wantWarning: true},
		{keys: snapshot, edited: "cache"},
		{keys: snapshot, edited: "label", isElsewhere: true, wantWarning: true},
		{keys: snapshot, edited: "cache", isElsewhere: true},
	} {
		p := harness.NewProject(t, c.keys+"data: ./images\n")
		p.Write("exp/images/label", "0.5")
		p.Write("exp/trial.sh", "(cd '"+p.Meet+"'; echo >> starts; while [ $(wc -l < starts) = 4 ] && [ ! -e go ]; do touch began; sleep 0.02; done); echo loss=$(cat images/label)")
		_, addr := harness.StartCoordinator(t, t.TempDir())
		harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "s").Want(t, 0)
		images := "exp/images/"
		if c.hasCache {
			p.Write(images+"cache", "of another worker")
		}
		if c.isElsewhere {
			p.Write(images+"label", "another version")
			images = "data/images/"
			p.Write(images+"label", "0.5")
		}
		harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", addr, "--slots", "1", "--data", filepath.Join(p.Dir, "data"))
		testutil.WaitUntil(t, "the last trial", func() bool { _, err := os.Stat(p.Meet + "/began"); return err == nil })
		testutil.WaitUntil(t, "the other results", func() bool {
			return strings.Contains(harness.RunInProcess(t, "status", "s", "--coordinator", addr).Out, "3 finished")
		})
		p.Write(images+c.edited, "0.75")
		if err := os.WriteFile(p.Meet+"/go", nil, 0o644); err != nil {
			t.Fatal(err)
		}
		harness.RunInProcess(t, "watch", "s", "--coordinator", addr).Want(t, 0)
		best := harness.RunInProcess(t, "best", "s", "--coordinator", addr).Want(t, map[bool]int{true: 2}[c.wantWarning])
		if got := strings.Contains(best.Err, "mix versions of the data"); got != c.wantWarning {
			t.Errorf("%+v: the warning is %v\n%s", c, got, best.Transcript())
		}
		hint := map[string]string{"": "start a new sweep", snapshot: "repeat the trial with"}[c.keys]
		if c.wantWarning && !strings.Contains(best.Err, hint) {
			t.Errorf("%+v: want the hint %s\n%s", c, hint, best.Transcript())
		}
	}
}

// The trials agree with each other, so only the sweep's record shows that none has read the submitted data.
func TestDataEditedBeforeTheFirstTrialGetsAWarning(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "data: ./images\n")
	p.Write("exp/images/label", "0.5")
	p.Write("exp/trial.sh", "echo loss=$(cat images/label)")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "s").Want(t, 0)
	p.Write("exp/images/label", "0.75")
	harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", addr, "--slots", "1")
	harness.RunInProcess(t, "watch", "s", "--coordinator", addr).Want(t, 0)
	status := harness.RunInProcess(t, "status", "s", "--coordinator", addr).Want(t, 0).Out
	if !strings.Contains(status, "images/label changed, so trials 0-3 read another version") || strings.Contains(status, "mix versions") {
		t.Errorf("the status is:\n%s", status)
	}
}

// The worker's own directory has the coordinator's inodes but other data, and its --data directory has the submitted files and one more.
func TestAWorkersOwnCopyIsUsedWithANoteOnItsOtherFiles(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "data: ./images\n")
	p.Write("exp/images/label", "0.5")
	p.Write("exp/trial.sh", "echo loss=$(cat images/label)")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr, "--name", "s").Want(t, 0)
	p.Write("exp/images/label", "0.75")
	p.Write("data/images/label", "0.5")
	p.Write("data/images/leaked", "1")
	harness.Start(t, "worker", "--home", sharedHome(t), "--coordinator", addr, "--slots", "1", "--data", filepath.Join(p.Dir, "data"))
	harness.RunInProcess(t, "watch", "s", "--coordinator", addr).Want(t, 0)
	table := harness.RunInProcess(t, "results", "s", "--coordinator", addr, "--columns", "loss", "--format", "csv").Want(t, 0)
	if want := "loss\n" + strings.Repeat("0.5\n", 4); table.Out != want {
		t.Errorf("want the submitted data in all trials:\n%s", table.Transcript())
	}
	if status := harness.RunInProcess(t, "status", "s", "--coordinator", addr); strings.Count(status.Out, "files that were not submitted: leaked") != 1 {
		t.Errorf("want one note on the other file:\n%s", status.Out)
	}
}
