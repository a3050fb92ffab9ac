//go:build system && linux

package journeys_test

import (
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// During one sweep, the user upgrades swath and changes the coordinator's flags, and the servers reboot while the laptop is offline.
func TestUpgradesAndReboots(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1", "gpu2")
	laptop, gpu1 := l.laptop, l.servers[0]
	const coordinator = "$(pgrep -f 'swath.* [c]oordinator --home')"
	runs := func(m *machine, version string, flags ...string) {
		t.Helper()
		m.ok("/proc/"+coordinator+"/exe version; ps ww "+coordinator).WantStdout(t, version).WantStdout(t, flags...)
	}

	l.allow(2)
	crontab := laptop.ok("swath up gpu1 gpu2 --slots 1 --on gpu1 --listen 0.0.0.0:0 --backup-to backups --channel 'chat=true secret'").Err
	laptop.ok("swath submit sweep.yaml")
	l.awaitStarted("lr-search", 4)
	watch := laptop.start("swath watch lr-search")
	before := gpu1.ok("echo " + coordinator).Out
	if laptop.ok("swath up"); gpu1.ok("echo "+coordinator).Out != before || strings.Contains(crontab, "secret") {
		t.Errorf("up restarted a coordinator that needed no change, or printed a secret:\n%s", crontab)
	}

	laptop.install(nextVersion)
	laptop.run("swath doctor").WantStdout(t, "but runs version "+firstVersion)
	laptop.ok("swath up").WantStderr(t, "upgraded")
	runs(gpu1, nextVersion, "--backup-to="+gpu1.home()+"/backups", "--channel=chat")

	laptop.install(firstVersion)
	laptop.ok("swath up --channel '' --log-quota 1GiB --http 0.0.0.0:7421").WantStderr(t, "keeps version "+nextVersion)
	laptop.run("swath up --listen 0.0.0.0:22").Want(t, 2).WantStderr(t, "continues as before", "cannot listen")
	runs(gpu1, nextVersion, "backups --http", "--log-quota=1GiB")
	if started := logged("started", "lr-search", l.servers...); len(started) != 4 {
		t.Errorf("the trials %v were started, want no interruption", started)
	}

	laptop.unplug()
	_, line, _ := strings.Cut(crontab, "@reboot ")
	var cron []*harness.Process
	for _, m := range l.servers {
		m.powerOff()
	}
	for _, m := range slices.Backward(l.servers) {
		m.boot()
		cron = append(cron, m.start(strings.Split(line, "\n")[0]))
	}
	for _, p := range cron {
		p.Wait().Want(t, 0)
	}
	l.awaitStarted("lr-search", 6)
	runs(gpu1, nextVersion, "--backup-to="+gpu1.home()+"/backups")
	l.allow(allTrials)
	laptop.plugIn()
	watch.Wait().Want(t, 0)
	l.checkDashboard(l.laptop, "lr-search", l.checkResults("lr-search")[0])

	// The same holds for a coordinator on the laptop.
	laptop.ok("swath down --forget && swath up gpu2 --slots 1 --log-quota 2GiB")
	l.allow(0)
	laptop.ok("swath submit sweep.yaml --name local")
	l.awaitStarted("local", 1)
	laptop.install(nextVersion)
	laptop.ok("swath up").WantStderr(t, "upgraded")
	laptop.install(firstVersion)
	laptop.ok("swath up").WantStderr(t, "keeps version "+nextVersion)
	runs(laptop, nextVersion, "--log-quota=2GiB")
	l.allow(allTrials)
	laptop.ok("swath watch local")
	if attempts := harness.AttemptCounts(t, l.checkResults("local")); slices.Max(attempts) != 1 {
		t.Errorf("the trials took %v attempts", attempts)
	}
}
