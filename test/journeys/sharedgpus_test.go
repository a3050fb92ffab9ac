//go:build system && linux

package journeys_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// A trial of this sweep fails if another one has its GPU. The driver lists none of them, as while they load their data.
const exclusiveSweep = `name: lr-search
command: [sh, -c, 'mkdir /tmp/gpu$CUDA_VISIBLE_DEVICES || exit; until test -e ~/go; do sleep 0.1; done; sleep 0.3; rmdir /tmp/gpu$CUDA_VISIBLE_DEVICES; echo val_acc=${x}']
method: grid
metric: {name: val_acc, goal: maximize}
parameters: {x: {min: 1, max: 16}}
retries: 0
`

func TestTwoAccountsShareFourGPUs(t *testing.T) {
	t.Parallel()
	anna := newLab(t).laptop
	anna.root().ok("echo 'ben:*:4322:4322::/home/ben:/bin/bash' >>/etc/passwd; install -d -o ben /home/ben")
	ben := anna.as("ben", "4322")
	ben.install(firstVersion)
	for _, m := range []*machine{anna, ben} {
		m.write("bin/nvidia-smi", strings.Replace(nvidiaSMI, "in 0 1;", "in 0 1 2 3;", 1))
		m.ok("chmod +x ~/bin/nvidia-smi")
		m.write("project/sweep.yaml", exclusiveSweep)
	}
	first := anna.start("swath run sweep.yaml --cpus 8")
	anna.await("test $(ls -d /tmp/gpu* | wc -l) = 4")
	second := ben.start("touch ~/go; swath run sweep.yaml --cpus 8")
	ben.await("swath status lr-search | grep 'claimed by a trial of another swath worker'")
	anna.write("go", "")
	for m, run := range map[*machine]*harness.Process{anna: first, ben: second} {
		run.Wait().Want(t, 0)
		m.ok(`swath results lr-search --format csv --group-by state,attempts --agg 'count()'`).WantStdout(t, "finished,1,16")
	}

	// A crash leaves no claim behind.
	anna.start("rm ~/go; swath run sweep.yaml --cpus 8 --name crashed")
	anna.await("test $(ls -d /tmp/gpu* | wc -l) = 4")
	anna.root().ok("pkill -KILL -u anna; rmdir /tmp/gpu*")
	ben.ok("swath run sweep.yaml --cpus 8 --name next --set x=17")

	// The colleague takes the port that swath has chosen for a stopped coordinator.
	for _, m := range []*machine{anna, ben} {
		m.ok("ln -s /bin/true ~/bin/sbatch; ln -s /bin/true ~/bin/squeue")
	}
	anna.ok("swath up --launch slurm --home ~/cluster && swath down --home ~/cluster").WantStderr(t, ":7420")
	ben.ok("swath up --launch slurm").WantStderr(t, ":7420")
	anna.ok("swath up --home ~/cluster").WantStderr(t, "7420 is in use", "coordinator ready")
	anna.run("swath down --home ~/cluster; swath up --home ~/cluster --listen 0.0.0.0:7420").WantStderr(t, "error: start a coordinator")
}
