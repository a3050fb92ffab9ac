//go:build system && linux

package journeys_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// nightSweep has trials that take until the file NAME.go is there. They record what their jobs have inherited from the coordinator.
const nightSweep = `method: grid
metric: {name: loss}
parameters: {x: {values: [1, 2, 3]}}
command: [sh, -c, 'echo $PROJECT $(umask) $SLURM_JOB_PARTITION >>%[1]s.started; until test -e %[1]s.go; do sleep 0.1; done; echo loss=1']
`

// startNight starts an attached run of a new sweep, and waits until it has submitted that.
func startNight(login *machine, name string) *harness.Process {
	login.write(name+".yaml", fmt.Sprintf(nightSweep, name))
	run := login.start("swath run " + name + ".yaml")
	login.await("swath status " + name)
	return run
}

// The variable and the umask exist only in the shell of swath up.
const (
	upForTheNight = "umask 027; PROJECT=night swath up --launch slurm --max 2 --idle-exit 1s -- -p gpu"
	inherited     = "night 0027 gpu\n"
)

// killCoordinator sends a signal to the coordinator on the login node that has it.
func killCoordinator(signal string, logins ...*machine) {
	for _, m := range logins {
		if strings.Contains(m.read(".swath/up/coordinator.json"), `"machine":"`+m.name+`"`) {
			m.ok("kill -" + signal + ` $(grep -o '"pid":[0-9]*' ~/.swath/up/coordinator.json | cut -d: -f2)`)
			return
		}
	}
	logins[0].t.Fatal("no login node has the coordinator")
}

func TestAttachedRunsRestartTheSlurmCoordinator(t *testing.T) {
	t.Parallel()
	l, _, logins := newCluster(t, "login2")
	laptop, first, second := l.laptop, l.servers[0], logins[0]
	first.install(firstVersion)

	// Two runs on different nodes lose the coordinator. Jobs that its successor submits are like the earlier ones.
	first.ok(upForTheNight)
	a, b := startNight(first, "a"), startNight(second, "b")
	first.await("test -s a.started")
	killCoordinator("KILL", first)
	first.ok("scancel --me && touch a.go b.go")
	restarts := a.Wait().Want(t, 0).WantStdout(t, "3 finished").Err + b.Wait().Want(t, 0).WantStdout(t, "3 finished").Err
	if !strings.Contains(restarts, "restarting it (1 of") || strings.Contains(restarts, "(2 of") || strings.Contains(restarts, "cannot restart") {
		t.Errorf("want one restart without a failure:\n%s", restarts)
	}
	if started := first.read("a.started") + first.read("b.started"); strings.ReplaceAll(started, inherited, "") != "" {
		t.Errorf("the trials inherited\n%swant %s", started, inherited)
	}

	// A pause outlasts the restart.
	paused := startNight(first, "p")
	first.await("test -s p.started") // a run ends at once if its sweep is paused without a running trial
	first.ok("swath pause p")
	killCoordinator("KILL", first, second) // either run may have restarted it
	testutil.WaitUntil(t, "the run to follow its paused sweep again", func() bool {
		_, later, _ := strings.Cut(paused.Stderr(), "restarting it")
		return strings.Contains(later, "paused")
	})
	first.ok("swath resume p && touch p.go") // in this order, because a run ends with the last running trial of a paused sweep
	paused.Wait().Want(t, 0).WantStdout(t, "3 finished")

	// swath down on the other node is final.
	run := startNight(first, "c")
	second.ok("swath down")
	if o := run.Wait().Want(t, 3); strings.Contains(o.Err, "restarting it") {
		t.Errorf("the run undid swath down:\n%s", o.Err)
	}
	first.ok("touch c.go")

	// A run on the laptop restarts it over SSH.
	laptop.write("project/sweep.yaml", laptop.read("project/sweep.yaml")+"setup: conda activate proj\n")
	l.allow(0)
	laptop.ok("swath up --on login")
	run = laptop.start("swath run sweep.yaml")
	l.awaitStarted("lr-search", 2)
	killCoordinator("KILL", first)
	l.allow(allTrials)
	run.Wait().Want(t, 0).WantStderr(t, "restarting it (1 of")
	l.checkResults("lr-search")
	laptop.ok("swath down")
}

// isolateCron hides the jobs and the PAM modules of the real machine from cron.
const isolateCron = `set -e
for dir in /var/spool/cron/crontabs /etc/cron.d /etc/pam.d; do mount -t tmpfs -o mode=755 none $dir; done
chgrp crontab /var/spool/cron/crontabs; chmod 1730 /var/spool/cron/crontabs
mount --bind /dev/null /etc/crontab
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/cron`

func TestCronRestartsTheSlurmCoordinator(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/usr/sbin/cron"); err != nil {
		t.Skip("no cron here: Debian has it in cron")
	}
	l, _, logins := newCluster(t, "login2")
	first, second := l.servers[0], logins[0]
	first.install(firstVersion)
	line := guideBlock(t, "slurm.md", "* * *")
	first.write("crontab", line)
	asCron := `env -i HOME=$HOME PATH=/usr/bin:/bin sh -c "$(cut -d' ' -f6- crontab)"`

	// The line leaves a running coordinator alone, on either node.
	first.ok(upForTheNight)
	before := first.read(".swath/up/coordinator.json")
	for _, m := range []*machine{first, second} {
		if o := m.ok(asCron); o.Out+o.Err != "" || first.read(".swath/up/coordinator.json") != before {
			t.Errorf("on %s, the line replaced the coordinator, or printed %q", m.name, o.Out+o.Err)
		}
	}

	// An attached run gives up after three restarts.
	run := startNight(first, "s")
	first.await("test -s s.started")
	for i, signal := range []string{"KILL", "TERM", "KILL"} {
		killCoordinator(signal, first)
		awaitMessage(t, run, fmt.Sprintf("restarting it (%d of", i+1))
		first.await(`swath status s --json | grep -v '"interrupted":true'`)
	}
	killCoordinator("KILL", first)
	run.Wait().Want(t, 3).WantStderr(t, "`swath up`")
	status := first.ok("swath status s").WantStdout(t, "in an unknown state").Out
	if !strings.Contains(strings.Split(status, "\n")[1], "no coordinator runs") || strings.Contains(status, "running") || strings.Contains(status, "TRIAL") {
		t.Errorf("the status must begin with the missing coordinator, and show no running trials:\n%s", status)
	}
	first.ok("swath status s --json").WantStdout(t, `"state":"running"`, `"interrupted":true`)

	// Cron brings it back on the other node, and new jobs finish the sweep.
	first.ok("scancel --me && touch s.go")
	second.root().ok(isolateCron)
	second.ok("crontab crontab")
	second.root().ok("/usr/sbin/cron") // afterward, because it overlooks a change in the second of its start
	first.await("swath status s | grep '3 finished'")
	if started := first.read("s.started"); strings.ReplaceAll(started, inherited, "") != "" {
		t.Errorf("the trials inherited\n%swant %s", started, inherited)
	}

	// The line does nothing after swath down, even if the coordinator was already dead.
	second.ok("crontab -r")
	killCoordinator("KILL", second)
	first.ok("swath down")
	if o := second.ok(asCron); o.Out+o.Err != "" {
		t.Errorf("after swath down, the line printed %q", o.Out+o.Err)
	}
	second.ok("! pgrep -f '[s]wath coordinator'")
}
