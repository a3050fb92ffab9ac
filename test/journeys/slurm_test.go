//go:build system && linux

package journeys_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

const slurmConf = `ClusterName=lab
SlurmctldHost=login
AuthInfo=socket=/run/munge.socket
SlurmUser=root
StateSaveLocation=/run/state
SlurmdSpoolDir=/run/spool
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,batch_sched_delay=0
NodeName=node CPUs=2 RealMemory=8000
PartitionName=cpu Nodes=node Default=YES
PartitionName=gpu Nodes=node
`

const startMunge = `set -e; export SLURM_CONF=/run/etc/slurm.conf PATH=$PATH:/usr/sbin; mkdir /run/state /run/spool
mount --bind /run/etc/conda /mnt
(umask 077; seq 100 >/run/key)
munged --force --key-file=/run/key --socket=/run/munge.socket --pid-file=/run/munge.pid --log-file=/run/munge.log --seed-file=/run/munge.seed
`

// Only an interactive login finds Slurm and Conda, and only the Conda environment has the framework.
const prepareAccount = `set -e
printf '%s\n' 'export SLURM_CONF=/run/etc/slurm.conf DATASETS=~/datasets' '. /mnt/etc/profile.d/conda.sh' >.interactive
. ./.interactive
conda create --yes --quiet --offline --name proj
/mnt/bin/python -m venv --without-pip .conda/envs/proj
cp 'my envs'/project/lib/*/site-packages/* .conda/envs/proj/lib/*/site-packages
echo 'import os; assert os.uname().nodename == "node"' >>$(echo .conda/envs/proj/lib/*/site-packages/framework.py)
rm -r 'my envs'`

// newCluster returns a lab with a login node, a compute node and perhaps more login nodes, which all share /home.
func newCluster(t *testing.T, moreLogins ...string) (l *lab, node *machine, logins []*machine) {
	conda := os.Getenv("JOURNEYS_CONDA")
	if _, err := exec.LookPath("slurmctld"); err != nil || conda == "" {
		t.Skip("no Slurm here, or no Conda for the prefix /mnt in JOURNEYS_CONDA")
	}
	l = newLab(t, append([]string{"login", "node"}, moreLogins...)...)
	all := l.servers
	login := all[0]
	l.servers = all[:1]
	for _, m := range all[1:] {
		m.powerOff()
		must(t, os.RemoveAll(filepath.Join(m.dir, "home")))
		must(t, os.Symlink(filepath.Join(login.dir, "home"), filepath.Join(m.dir, "home")))
		m.boot()
	}
	daemons := map[string]string{"login": "slurmctld", "node": "slurmd"}
	for _, m := range all {
		must(t, os.WriteFile(filepath.Join(m.dir, "etc", "slurm.conf"), []byte(slurmConf), 0o644))
		harness.Output(t, "sh", "-c", `cp -al "$0" "$1" || cp -aT "$0" "$1"`, conda, filepath.Join(m.dir, "etc", "conda"))
		m.root().ok(startMunge + daemons[m.name])
	}
	login.ok(prepareAccount)
	login.await("sinfo | grep idle")
	return l, all[1], all[2:]
}

// guideBlock returns the code block of a guide that has a text.
func guideBlock(t *testing.T, guide, text string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/" + guide)
	must(t, err)
	for i, block := range strings.Split(string(page), "```") {
		if _, code, _ := strings.Cut(block, "\n"); i%2 == 1 && strings.Contains(code, text) {
			return code
		}
	}
	t.Fatalf("%s has no code with %q", guide, text)
	return ""
}

const emptyQueue = `jobs=$(squeue --noheader) && test -z "$jobs"`

func TestSlurmFromALaptop(t *testing.T) {
	t.Parallel()
	l, node, _ := newCluster(t)
	laptop, login := l.laptop, l.servers[0]
	laptop.write("project/sweep.yaml", laptop.read("project/sweep.yaml")+"setup: conda activate proj\n")

	// Two commands, and a logout.
	l.allow(0)
	laptop.ok("swath up --on login --launch slurm --max 3 --idle-exit 3s -- -p gpu").WantStderr(t, "submits Slurm jobs", "-- -p gpu")
	run := laptop.start("swath run sweep.yaml")
	l.awaitStarted("lr-search", 2)
	awaitMessage(t, run, "requests no GPU")
	laptop.await("swath status lr-search | grep 'is waiting: Resources (partition gpu)'")
	laptop.pressCtrlC(run)
	laptop.ok("pkill -f '[s]sh: .*mux'")

	// The coordinator is killed. The jobs finish their trials and end, and their disk is erased.
	login.ok("pkill -KILL -f '[s]wath-.* coordinator'")
	l.allow(allTrials)
	login.await(emptyQueue)
	node.ok("chmod -R u+w /tmp/swath-* && rm -r /tmp/swath-*")
	login.ok("ls ~/.swath/worker/job-*/attempts/*/checkpoint/model.json")
	login.ok("~/.swath/bin/swath-* status lr-search").WantStdout(t, "`swath up`")
	login.run("~/.swath/bin/swath-* resume lr-search").Want(t, 3).WantStderr(t, "`swath up`")
	laptop.run("swath run sweep.yaml").Want(t, 3).WantStderr(t, "`swath up --on login`")

	// The next morning. The collected trials have their models.
	l.allow(len(logged("trained", "lr-search", login)))
	laptop.ok("swath up --on login").WantStderr(t, "-- -p gpu")
	login.await("! ls ~/.swath/worker/job-*")
	laptop.ok("swath checkpoints get lr-search/best --out ~/early && grep width ~/early/model.json")
	l.allow(allTrials)
	laptop.ok("swath run sweep.yaml")
	l.checkResults("lr-search")

	// down cancels running and pending jobs.
	l.allow(0)
	laptop.ok("swath submit sweep.yaml --name second")
	l.awaitStarted("second", 2)
	laptop.ok("swath down").WantStderr(t, "Slurm jobs; any trials in them are requeued").WantStdout(t, "next swath up --on login")
	login.ok(emptyQueue)

	// The guide's job runs the coordinator instead.
	l.allow(allTrials)
	login.install(firstVersion)
	login.write("coordinator.sh", guideBlock(t, "slurm.md", "#SBATCH"))
	login.ok("sbatch coordinator.sh")
	login.await("grep 'coordinator ready' slurm-*.out")
	laptop.ok("swath login ssh://login && swath watch second")
	l.checkResults("second")
}

// A load balancer sends the user to either of two login nodes.
func TestSlurmWithTwoLoginNodes(t *testing.T) {
	t.Parallel()
	l, _, logins := newCluster(t, "login2")
	laptop, first, second := l.laptop, l.servers[0], logins[0]
	const bothBusy = `test $(swath workers --json | grep -o '"state":"busy"' | wc -l) = 2`
	laptop.write("project/sweep.yaml", laptop.read("project/sweep.yaml")+"setup: conda activate proj\n")
	first.install(firstVersion)
	first.write(".interactive", first.read(".interactive")+"export SQUEUE_PARTITION=cpu\n")

	l.allow(0)
	first.ok("swath up --launch slurm --max 2 -- -p gpu")
	laptop.ok("swath login ssh://login && swath submit sweep.yaml")
	l.awaitStarted("lr-search", 2)

	// The coordinator is killed during long trials, and comes back on the other node.
	first.ok("pkill -KILL -f '[s]wath coordinator'")
	second.ok("swath up").WantStderr(t, "coordinator ready")
	second.await(bothBusy)

	// An address that this node does not have must not cost the coordinator.
	first.run("swath up --listen login2:7420").Want(t, 2).WantStderr(t, "continues as before", "repeat this command on login2")

	// New options move it back, and then there again.
	first.ok("swath up --launch slurm --max 3 -- -p gpu").WantStderr(t, "restarted with the new flags")
	first.await(bothBusy)
	second.ok("swath up --launch slurm --max 2 -- -p gpu").WantStderr(t, "restarted with the new flags")
	second.await(bothBusy)
	first.ok("! pgrep -f '[s]wath coordinator'")
	l.allow(allTrials)
	laptop.ok("swath watch lr-search")
	winner := l.checkResults("lr-search")[0]
	if started := logged("started", "lr-search", first); len(started) != allTrials {
		t.Errorf("the trials %v have started, want each of %d once", started, allTrials)
	}

	// The dashboard is there for the laptop, and on the node that does not have the coordinator.
	l.checkDashboard(laptop, "lr-search", winner)
	l.checkDashboard(first, "lr-search", winner)

	// If each node has its own locks, the coordinator's record seems to be free. So does a copy of it.
	l.allow(0)
	laptop.ok("swath submit sweep.yaml --name second")
	l.awaitStarted("second", 2)
	first.ok("cd ~/.swath/up && cp coordinator.json copy && mv copy coordinator.json")
	first.ok("swath down").WantStderr(t, "Slurm jobs; any trials in them are requeued").WantStdout(t, "coordinator: stopped")
	first.ok("unset SQUEUE_PARTITION; " + emptyQueue)
	second.await("! pgrep -f '[s]wath coordinator'")
}
