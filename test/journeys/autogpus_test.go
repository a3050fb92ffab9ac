//go:build system && linux

package journeys_test

import (
	"strings"
	"testing"
)

// listingSMI stands in for the driver of one GPU with 40 GiB, of which each process in ~/gpu has 8.
const listingSMI = `#!/bin/sh
pids=$(ls ~/gpu)
case "$1" in
--query-gpu=index,*) echo "0, GPU-0000, 00000000:00:00.0, A100, 40960, $((3 + 8192 * $(echo $pids | wc -w)))";;
--query-gpu=uuid,*) echo "GPU-0000, Default, 570.86.15, Disabled, 10, 60.5";;
--query-compute-apps=*) for pid in $pids; do echo "GPU-0000, $pid, python3, 8192"; done;;
-L) echo "GPU 0: A100 (UUID: GPU-0000)";;
esac
`

// sharingScript is as fast beside others as alone. Trial 9 halves its batch if it has a neighbor, and would then win.
const sharingScript = `import argparse, os, time
p = argparse.ArgumentParser()
p.add_argument("--x", type=int)
x = p.parse_args().x
gpu = os.path.expanduser("~/gpu")
open(f"{gpu}/{os.getpid()}", "w").close()
most = 0
for epoch in range(8):
    time.sleep(0.4)
    most = max(most, len(os.listdir(gpu)))
    is_spoiled = x == 9 and most > 1
    if is_spoiled:
        print("CUDA out of memory, so the batch is now 16")
    print(f"epoch={epoch} val_acc={100 if is_spoiled else x} most={most}")
os.remove(f"{gpu}/{os.getpid()}")
`

func TestSmallTrialsShareAGPU(t *testing.T) {
	t.Parallel()
	m := newLab(t).laptop
	m.write("bin/nvidia-smi", listingSMI)
	m.ok("chmod +x ~/bin/nvidia-smi; mkdir ~/gpu")
	m.write("project/train.py", sharingScript)
	m.write("project/sweep.yaml", `name: lr-search
program: train.py
method: grid
metric: {name: val_acc, goal: maximize}
metrics: [most]
parameters: {x: {min: 0, max: 13}}
resources: {gpus: auto}
retries: 0
`)
	const run = "swath run sweep.yaml --cpus 16"
	m.start(run)
	m.await("test $(ls ~/gpu | wc -l) -gt 1")
	m.ok(`pkill -KILL -f '^swath run'`)
	m.ok(run).WantStderr(t, "GPU sharing: ", "got another attempt alone")

	peak := 0.0
	for _, row := range m.trials() {
		most, _ := row.Metrics["most"].(float64)
		peak = max(peak, most)
		if mustBeAlone := row.Index == 0 || row.Index == 9; row.State != "finished" || (mustBeAlone && most != 1) {
			t.Errorf("got %+v", row)
		}
	}
	if best := m.winner(); peak < 2 || peak > 4 || best.Params["x"] != 13.0 {
		t.Errorf("at most %v trials shared the GPU, want 2 to 4; the winner is %+v", peak, best)
	}

	m.write("project/sweep.yaml", strings.Replace(m.read("project/sweep.yaml"), "max: 13", "max: 1", 1)+"timeout: 1h\n")
	m.ok(run+" --name timed").WantStderr(t, "each trial has its own GPU, because timeout")
}
