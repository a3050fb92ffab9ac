//go:build system && linux

package journeys_test

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
)

// nvidiaSMI stands in for the driver of two GPUs with 40 GiB each.
const nvidiaSMI = `#!/bin/sh
for i in 0 1; do case "$1" in
--query-gpu=index,*) echo "$i, GPU-000$i, 00000000:0$i:00.0, A100, 40960, 3";;
--query-gpu=uuid,*) echo "GPU-000$i, Default, 570.86.15, Disabled, 0, 60.5";;
-L) echo "GPU $i: A100 (UUID: GPU-000$i)";;
esac; done
`

// newWorkstation returns a machine with two GPUs, and a sweep over models and three learning rates.
func newWorkstation(t *testing.T, models, resources string) *machine {
	t.Helper()
	m := newLab(t).laptop
	script, err := os.ReadFile("testdata/sizes.py")
	must(t, err)
	m.write("project/train.py", string(script))
	m.write("project/sweep.yaml", fmt.Sprintf(`name: lr-search
program: train.py
method: grid
metric: {name: val_acc, goal: maximize}
metrics: [used, threads, device]
parameters:
  model: {values: [%s]}
  lr: {values: [0.01, 0.02, 0.04]}
resources: %s
`, models, resources))
	m.write("bin/nvidia-smi", nvidiaSMI)
	m.ok("chmod +x ~/bin/nvidia-smi")
	return m
}

func TestASweepOverModelSizes(t *testing.T) {
	t.Parallel()
	m := newWorkstation(t, "small, base, huge, large", `
  gpu_memory: {expr: '{small: 4, base: 10, large: 35, huge: 70}[model] * GiB'}
  cpus: {expr: 'model == "large" ? 2 : 1'}`)

	m.ok("swath plan sweep.yaml").WantStdout(t, "resources.gpu_memory", "4 GiB", "70 GiB")
	m.ok("swath plan sweep.yaml --json --set model=large").WantStdout(t, `"resources":{"cpus":2,"gpu_memory":37580963840}`)
	m.run("swath run sweep.yaml --set model=tiny").Want(t, 2).WantStderr(t, "sweep.yaml:10:", "model = tiny")
	m.run("swath run sweep.yaml --set model=huge").Want(t, 2).WantStderr(t, "needs gpu_memory 70 GiB")

	m.run("swath run sweep.yaml --cpus 16").Want(t, 1).WantStderr(t, "some configurations cannot run here", "it requests gpu_memory 70 GiB")
	rows := m.trials()
	if len(rows) != 12 {
		t.Fatalf("the sweep has %d trials, want 12", len(rows))
	}
	devices := m.ok("swath results lr-search --format csv --columns index,gpu")
	for _, row := range rows {
		if row.Params["model"] == "huge" {
			if row.State != "failed" || row.Attempts != 0 {
				t.Errorf("a trial that fits nowhere did not fail without an attempt: %+v", row)
			}
			continue
		}
		threads := 1
		if row.Params["model"] == "large" {
			threads = 2
		}
		if threads >= runtime.NumCPU() {
			threads = 0 // a trial with the whole machine gets no limit
		}
		if used, ran := row.Metrics["used"].(float64); !ran || used > 40 || row.Metrics["threads"] != float64(threads) {
			t.Errorf("got %+v, want at most 40 GiB in use, and %d threads", row, threads)
		}
		devices.WantStdout(t, fmt.Sprintf("\n%d,A100 (GPU-000%v)\n", row.Index, row.Metrics["device"]))
	}
	if best := m.winner().Params; best["model"] != "large" || best["lr"] != 0.02 {
		t.Errorf("the winner is %v", best)
	}
	m.ok("swath checkpoints get lr-search/best --out ~/best && cat ~/best/model.json").WantStdout(t, `{"model": "large", "lr": 0.02}`)

	// The script's own gpu takes precedence over the column, even if the sweep file does not list it.
	m.write("project/own.yaml", "command: [echo, 'loss=${x} gpu=0.75']\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1]}}\n")
	m.ok("swath run own.yaml")
	m.ok("swath results own --format csv --columns gpu").WantStdout(t, "gpu\n0.75\n")
}

func TestOneBrokenGPU(t *testing.T) {
	t.Parallel()
	m := newWorkstation(t, "small, base, large", "{gpus: 1}")
	m.write("gpu1/broken", "")
	m.start("swath coordinator").AwaitStdout(`coordinator ready at (\S+)`)
	m.start("swath worker --name box --cpus 8").AwaitStdout(`worker \S+ ready`)

	m.ok("swath run sweep.yaml").WantStderr(t, "GPU 1 of worker box was taken out of service", "ECC error")
	m.ok(`swath results lr-search --format csv --where 'state == "finished"' --group-by gpu --agg 'count()'`).WantStdout(t, "A100 (GPU-0000),9")
	m.ok("swath workers").WantStdout(t, "GPU 1 is unavailable", "`swath drain box --undo`")

	m.ok("rm ~/gpu1/broken && swath drain box --undo")
	if listed := m.ok("swath workers").Out; strings.Contains(listed, "out of service") {
		t.Errorf("the repaired GPU is still out of service:\n%s", listed)
	}
	m.ok("swath run sweep.yaml --name repaired --set model=small")
	m.ok(`swath results repaired --format csv --where 'gpu contains "GPU-0001"' --where 'state == "finished"' --columns state,device`).WantStdout(t, "finished,1")
}
