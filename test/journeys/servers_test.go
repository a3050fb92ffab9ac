//go:build system && linux

package journeys_test

import (
	"testing"
)

// A sweep starts on a laptop and continues on the servers. The next one runs while the laptop is offline.
func TestFromALaptopToTheServers(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1", "gpu2")
	laptop, gpu1 := l.laptop, l.servers[0]

	// The laptop is too slow.
	l.allow(4)
	run := laptop.start("swath run sweep.yaml --slots 1")
	l.awaitStarted("lr-search", 5)
	laptop.pressCtrlC(run).Want(t, 130)

	// The same command continues on the servers.
	l.allow(allTrials)
	laptop.ok("swath up gpu1 gpu2 --slots 1").WantStderr(t, "this machine must stay connected", "lr-search").
		WantStdout(t, "Python: "+gpu1.home()+"/my envs/general/bin/python")
	laptop.ok("swath run sweep.yaml")
	l.checkResults("lr-search")
	if here := logged("trained", "lr-search", laptop); len(here) != 4 {
		t.Errorf("the laptop trained the trials %v, want the first four", here)
	}

	// One line sweeps a working command. Each server reads the data in its own home directory.
	laptop.write("project/scale.py", "import argparse\np = argparse.ArgumentParser()\np.add_argument('--data')\np.add_argument('--factor', type=int)\n"+
		"a = p.parse_args()\nprint('loss:', a.factor * int(open(a.data).read()))\n")
	laptop.write("base.txt", "1")
	for _, server := range l.servers {
		server.write("base.txt", "7")
	}
	laptop.ok("swath run --vary factor=2,3 -- python scale.py --data ~/base.txt --factor 9").WantStdout(t, "best trial: 0 (loss 14")

	// The coordinator moves to a server, and the lid closes during the next sweep.
	laptop.ok("swath up gpu1 gpu2 --slots 1 --on gpu1").WantStderr(t, "commands now use ssh://gpu1", "@reboot")
	l.allow(allTrials / 2) // more than the workers hold, because trials that wait for the same code may start in any order
	run = laptop.start("swath run sweep.yaml --name overnight")
	l.awaitStarted("overnight", 4)
	awaitMessage(t, run, "reading val_acc")
	laptop.unplug()
	l.allow(allTrials)
	gpu1.ok("~/.swath/bin/swath-* watch overnight")
	awaitMessage(t, run, "lost the connection")
	laptop.await("! pgrep -f '[s]sh: .*mux'") // commands would wait until the shared connection has timed out
	laptop.run("swath best lr-search").Want(t, 3).WantStderr(t, "ssh://gpu1", "--home "+laptop.home()+"/.swath")

	// In the morning.
	laptop.plugIn()
	run.Wait().Want(t, 0).WantStderr(t, "ssh://gpu1", "reconnected").WantStdout(t, "best trial")
	rows := l.checkResults("overnight")
	l.checkDashboard(l.laptop, "overnight", rows[0])
	laptop.ok("swath best").WantStderr(t, "overnight", "ssh://gpu1")
	laptop.ok("swath best lr-search").WantStderr(t, "on this machine")
	laptop.ok("swath tag sweep.yaml/best paper").WantStderr(t, "overnight", "ssh://gpu1")
	laptop.ok("swath run sweep.yaml --from sweep.yaml/best").WantStderr(t, "from trial overnight/")
	gpu1.ok("~/.swath/bin/swath-* checkpoints get lr-search-final/0 --out ~/final")
	laptop.run("swath doctor").WantStdout(t, "a coordinator responds at ssh://gpu1")
	laptop.ok("swath backup ~/all.tar && swath restore ~/all.tar --home ~/copy && swath ls --home ~/copy").WantStdout(t, "overnight", "asmith")

	// The results outlive the cluster.
	laptop.ok("swath down").WantStdout(t, "gpu1: stopped", "gpu2: stopped", "coordinator: stopped")
	l.checkResults("overnight")
	l.checkDashboard(l.laptop, "overnight", rows[0])
	laptop.run("swath run sweep.yaml").Want(t, 3).WantStderr(t, "`swath up --on gpu1`")
	laptop.ok("swath up --on gpu1 && swath down --forget").WantStderr(t, "`swath login ssh://gpu1`")
	laptop.ok("swath ls").WantStdout(t, "lr-search")
	laptop.ok("swath login ssh://gpu1 && swath ls").WantStdout(t, "overnight")
	for _, m := range l.machines() {
		m.await("! pgrep '^swath'")
	}
}

// The coordinator already runs on a login node behind a jump host, whose logins are slow.
func TestALoginNodeBehindAJumpHost(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gateway", "cluster")
	laptop, gateway, cluster := l.laptop, l.servers[0], l.servers[1]
	config := laptop.read(".ssh/config")
	laptop.ip("route add unreachable " + cluster.address)
	laptop.write(".ssh/config", config+"Host cluster\nProxyCommand sh -c 'sleep $(cat ~/delay); exec ssh -W %h:%p gateway'\n")
	laptop.write("delay", "30")
	cluster.install(firstVersion)
	cluster.start("swath coordinator --home ~/sweeps").AwaitStdout("ready")
	cluster.start("swath worker --home ~/sweeps --slots 1").AwaitStdout("ready")

	laptop.run("swath login ssh://cluster").Want(t, 3).WantStderr(t, "no coordinator is running on cluster", "--remote-home")
	laptop.ok("swath login ssh://cluster --remote-home "+cluster.home()+"/sweeps").WantStdout(t, "asmith is logged in")
	laptop.ok("swath run sweep.yaml").WantStderr(t, "ssh://cluster")
	l.checkDashboard(l.laptop, "lr-search", l.checkResults("lr-search")[0])
	if n := cluster.sshdLogged("Accepted publickey"); n != 1 {
		t.Errorf("the commands logged in %d times, want once", n)
	}

	// The key is withdrawn while a command watches a sweep.
	l.allow(1)
	laptop.write(".ssh/config", config+"Host cluster\nProxyJump gateway\n")
	laptop.ok("swath submit sweep.yaml --name second")
	watch := laptop.start("swath watch second --json")
	watch.AwaitStdout("event")
	gateway.ok("rm ~/.ssh/authorized_keys; pkill -u asmith sshd")
	watch.Wait().Want(t, 3).WantStderr(t, "the login was rejected")
	if n := gateway.sshdLogged("authenticating user asmith"); n > 1 {
		t.Errorf("the rejected login was tried %d times", n)
	}
	laptop.ok("swath logout && swath ls").WantStderr(t, "no sweeps yet")
}

// The coordinator's server fails during a sweep. The user works on the other one, until the first is repaired.
func TestTheCoordinatorsServerFails(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1", "gpu2")
	laptop, gpu1 := l.laptop, l.servers[0]
	l.allow(2)
	laptop.ok("swath up gpu2 --slots 1 --on gpu1 && swath submit sweep.yaml")
	l.awaitStarted("lr-search", 3)
	gpu1.powerOff()
	laptop.ok("swath down --forget").WantStdout(t, "gpu2: stopped", "coordinator: forgotten")

	l.allow(allTrials)
	laptop.ok("swath up gpu2 --on gpu2 && swath run sweep.yaml --name meanwhile")
	l.checkResults("meanwhile")
	laptop.ok("swath down && swath down --forget && swath logout").WantStdout(t, "not logged in")

	gpu1.boot()
	laptop.ok("swath up gpu2 --on gpu1 && swath watch lr-search").WantStderr(t, "resuming the interrupted sweep lr-search")
	l.checkResults("lr-search")
}

// One server ends processes at logout, and one is behind a firewall. An unfinished sweep is on the laptop, and the machines are rented.
func TestServersWithRestrictions(t *testing.T) {
	t.Parallel()
	l := newLab(t, "strict", "gpu1", "gpu2")
	laptop, strict, gpu1, gpu2 := l.laptop, l.servers[0], l.servers[1], l.servers[2]
	l.allow(2)
	run := laptop.start("swath run sweep.yaml --slots 1")
	l.awaitStarted("lr-search", 3)
	laptop.pressCtrlC(run)

	// This stands in for logind, which needs systemd.
	strict.write(".ssh/authorized_keys", `command="eval \"$SSH_ORIGINAL_COMMAND\"; pkill '^swath'; while pgrep '^swath' >/dev/null; do sleep 0.1; done" `+laptop.read(".ssh/id_ed25519.pub"))
	laptop.run("swath up gpu1 --on strict").Want(t, 3).WantStderr(t, "did not survive the logout")
	laptop.ok("swath ls").WantStdout(t, "lr-search")

	gpu2.ip("route add unreachable " + gpu1.address)
	laptop.run("swath up gpu1 gpu2 --on gpu1").Want(t, 1).WantStdout(t, "gpu1: worker").
		WantStderr(t, "gpu2: cannot start a worker", "port 7420 of gpu1", "`swath resume lr-search --home "+laptop.home()+"/.swath`")
	laptop.run("swath up --on gpu2").Want(t, 2).WantStderr(t, "already on gpu1", "`swath down`")

	l.allow(allTrials)
	laptop.ok("swath run sweep.yaml").WantStderr(t, "began on this machine")
	laptop.ok("swath ls").WantStderr(t, "no sweeps yet")
	laptop.ok("swath resume lr-search --home " + laptop.home() + "/.swath")
	l.checkResults("lr-search")

	gpu2.ip("route delete unreachable " + gpu1.address)
	laptop.ok("swath up "+gpu1.address+" gpu2 --idle-exit 2s --on-idle-exit 'touch ~/stopped$POD_ID'").
		WantStderr(t, "gpu2: --on-idle-exit reads $POD_ID", "--on-idle-exit does not apply to this host")
	gpu2.await("test -e ~/stopped")
	gpu1.await("ls ~/.swath/up/*/on/*/idle-exit.json && ! pgrep -f 'swath.* [w]orker '")
	gpu1.ok("test ! -e ~/stopped")
	laptop.ok("swath workers")
}

// The setup fails on one server, and hangs on another.
func TestUnevenServers(t *testing.T) {
	t.Parallel()
	l := newLab(t, "good", "failing", "hanging")
	l.servers[0].write("install.sh", `cp ~/"my envs"/project/lib/*/site-packages/* "$VIRTUAL_ENV"/lib/*/site-packages/`)
	l.servers[1].write("install.sh", "echo run >>~/runs; echo 'ERROR: no matching distribution' >&2; exit 1\n")
	l.servers[2].write("install.sh", "sleep 3600\n")
	laptop := l.laptop
	laptop.write("project/sweep.yaml", laptop.read("project/sweep.yaml")+"\nsetup: sh ~/install.sh\n")
	laptop.ok("swath up good failing hanging --slots 1")

	l.allow(0)
	run := laptop.start("swath run sweep.yaml")
	awaitMessage(t, run, "failed to start there")
	for _, command := range []string{"swath status lr-search 2>&1", "swath workers", "cat ~/.swath/up/coordinator.log"} {
		laptop.ok(command).WantStdout(t, "worker failing", "no matching distribution", "swath resume lr-search")
	}
	if runs := l.servers[1].read("runs"); runs != "run\nrun\n" {
		t.Errorf("the failing setup logged %q, want two runs before the exclusion", runs)
	}
	l.allow(allTrials)
	run.Wait().Want(t, 0)
	l.checkResults("lr-search")
}
