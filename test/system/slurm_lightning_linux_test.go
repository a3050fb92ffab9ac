//go:build system

package system_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// lightningPython has PyTorch and Lightning. It is read before TestMain clears swath's variables.
var lightningPython = os.Getenv("SWATH_FRAMEWORKS")

// countsSamples trains with DDP on CPUs, and prints how many of the 64 samples its processes have seen together.
const countsSamples = `import os
import lightning
import torch

class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer = torch.nn.Linear(1, 1)
        self.seen = torch.zeros(64)

    def training_step(self, batch):
        self.seen[batch] = 1
        return self.layer(batch.float()[:, None]).mean()

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), lr=0.01)

    def on_train_end(self):
        torch.distributed.all_reduce(self.seen)
        self.print(f"samples={self.seen.count_nonzero()}")

lightning.Trainer(
    accelerator="cpu", strategy="ddp", devices=int(os.environ["PET_NPROC_PER_NODE"]), num_nodes=int(os.environ.get("NNODES", 1)),
    max_epochs=1, logger=False, enable_checkpointing=False, enable_progress_bar=False,
).fit(Model(), torch.utils.data.DataLoader(range(64), batch_size=4))
`

// twoGPUs simulates nvidia-smi.
const twoGPUs = `#!/bin/sh
for g in 0 1; do case $1 in
--query-gpu=index*) echo "$g, GPU-lightning-$g, 00000000:1$g:00.0, NVIDIA A100, 40960, 3";;
--query-gpu=uuid*) echo "GPU-lightning-$g, Default, 570.86.15, Disabled, 0, 60.5";;
esac; done
`

// rerunOnLoopback runs the test again in a network namespace that has only loopback. It returns false in that second run.
func rerunOnLoopback(t *testing.T) bool {
	t.Helper()
	const marker = "TEST_ON_LOOPBACK"
	if os.Getenv(marker) != "" {
		return false
	}
	if exec.Command("unshare", "--net", "true").Run() != nil {
		t.Skip("network namespaces need root")
	}
	// Slurm resolves addresses with AI_ADDRCONFIG, which fails if 127.0.0.1 is the only one.
	const script = `ip link set lo up && ip address add 127.0.0.2/8 dev lo && exec "$@"`
	cmd := exec.Command("unshare", "--net", "sh", "-c", script, "sh", harness.TestBinary(t), "-test.run=^"+t.Name()+"$", "-test.timeout=10m")
	cmd.Env = append(os.Environ(), marker+"=1", harness.AsProgram+"=")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return true
}

// Lightning starts no processes if it finds SLURM_NTASKS. It then trains on half of the data with two GPUs, and fails with two machines.
func TestLightningInSlurmJobs(t *testing.T) {
	t.Parallel()
	if lightningPython == "" {
		t.Skip("no Python with PyTorch and Lightning: set SWATH_FRAMEWORKS to one")
	}
	if _, err := exec.LookPath("slurmd"); err != nil {
		t.Skip("no Slurm here: Debian has it in slurm-wlm and munge")
	}
	if rerunOnLoopback(t) {
		return
	}
	dir, bin := t.TempDir(), t.TempDir()
	s := harness.Slurm{T: t, Env: []string{startSlurm(t), harness.AsProgram + "=1", "OMP_NUM_THREADS=1", "PYTHONDONTWRITEBYTECODE=1",
		"PATH=" + strings.Join([]string{bin, filepath.Dir(lightningPython), os.Getenv("PATH")}, ":")}}
	write := func(dir, name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		return file
	}
	write(bin, "nvidia-smi", twoGPUs)
	write(dir, "train.py", countsSamples)
	const sweep = "program: train.py\nmethod: grid\nmetric: {name: samples, goal: minimize}\nretries: 0\ntimeout: 3m\nparameters: {x: {value: 1}}\n"
	sawAll := func(name, home string) {
		t.Helper()
		o := harness.RunInProcess(t, "results", name, "--home", home, "--columns", "state,samples", "--format", "csv").Want(t, 0)
		if !strings.Contains(o.Out, "finished,64") {
			t.Errorf("the trial of %s did not finish with all 64 samples:\n%s%s", name, o.Out, harness.RunInProcess(t, "logs", name+"/0", "--home", home).Out)
		}
	}

	// The whole sweep runs in a job with one task. Both jobs get an address, because the names of the simulated machines do not resolve.
	home := harness.WorkerHome(t)
	file := write(dir, "gpus.yaml", sweep+"resources: {gpus: 2}\nsetup: [export PREPARED=1]\n")
	s.Run("srun", "--ntasks=1", "--job-name=sweep", "env", "CUDA_VISIBLE_DEVICES=0,1", "MASTER_ADDR=127.0.0.1",
		harness.TestBinary(t), "run", file, "--home", home, "--http", "off")
	sawAll("gpus", home)

	// Each task of a job is a worker.
	home = t.TempDir()
	_, addr := harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "submit", write(dir, "machines.yaml", sweep+"resources: {machines: 2, gpus: 0}\n"), "--home", home).Want(t, 0)
	job := fmt.Sprintf("exec srun %s worker --coordinator %s --home %s --slots 1 --address 127.0.0.1", harness.TestBinary(t), addr, harness.WorkerHome(t))
	s.Run("sbatch", "--nodes=2", "--ntasks=2", "--output=/dev/null", "--wrap", job)
	harness.RunInProcess(t, "watch", "machines", "--home", home)
	sawAll("machines", home)
}
