//go:build system && linux

package journeys_test

import (
	"regexp"
	"testing"

	"swath/test/harness"
)

// rename changes the host name, as a new network does on a Mac.
func (m *machine) rename(name string) {
	m.t.Helper()
	harness.Output(m.t, "nsenter", "--target", m.pid, "--uts", "hostname", name)
}

// A laptop gets a new host name during a local sweep, and again while it has a worker on a server. CI also runs this journey with the
// files for macOS.
func TestALaptopChangesNetworks(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1")
	laptop, gpu1 := l.laptop, l.servers[0]
	laptop.write("project/sweep.yaml", laptop.read("project/sweep.yaml")+"resources: {memory: 100MB}\n")

	l.allow(4)
	run := laptop.start("echo $$ >~/run.pid; exec swath run sweep.yaml --slots 1")
	l.awaitStarted("lr-search", 5)
	laptop.rename("dhcp-17.campus.example")
	laptop.ok("swath status lr-search").WantStdout(t, "running")

	// swath is killed. The next run gets the home immediately, and adopts the trial that is still running. A soft time limit lets that
	// trial finish, and a higher one continues the sweep.
	laptop.ok("kill -KILL $(cat ~/run.pid)")
	run.Wait()
	l.allow(allTrials)
	file := laptop.read("project/sweep.yaml")
	laptop.write("project/sweep.yaml", file+"time_limit: {soft: 1ms}\n")
	o := laptop.ok("swath run sweep.yaml --slots 1").WantStderr(t, "it reached its soft time limit")
	if regexp.MustCompile("lock to expire|keeper").MatchString(o.Err) {
		t.Errorf("the run did not resume cleanly:\n%s", o.Err)
	}
	laptop.write("project/sweep.yaml", file+"time_limit: {soft: 1h}\n")
	laptop.ok("swath run sweep.yaml --slots 1")
	l.checkResults("lr-search")

	// On macOS the dashboard needs its key, which swath up prints only on a terminal.
	laptop.ok("swath up gpu1 --slots 1 --binary ~/bin/swath").WantStderr(t, "dashboard: ")
	laptop.write("browser.py", browser)
	link := laptop.start("swath ui --no-browser").AwaitStdout(`http://\S+`)
	laptop.ok("python3 ~/browser.py "+link+" /api/sweeps").WantStdout(t, "200 ", "lr-search")

	laptop.rename("laptop.local")
	gpu1.rename("gpu1.lab.example")
	laptop.ok("swath up --status").WantStdout(t, "idle")
	laptop.ok("swath down").WantStdout(t, "gpu1: stopped", "coordinator: stopped")
	for _, m := range l.machines() {
		m.await("! pgrep '^swath'")
	}
}
