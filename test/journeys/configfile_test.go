//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// yearOfUse gives a project 20,000 files, with 500 old runs. Git ignores its config.
const yearOfUse = `import os
def put(name):
    os.makedirs(os.path.dirname(name) or ".", exist_ok=True)
    os.link("faces/download.sh", name)
for i in range(12000): put(f"data/train/c{i % 100}/{i}.jpg")
for i in range(3000): put(f".venv/lib/p{i // 20}/{i}.py")
for i in range(2500): put(f"wandb/run-{i // 10}/files/{i % 10}.log")
for i in range(500):
    for name in "log.txt", "args.json", "model.pt", f"events.out.tfevents.{i}.host": put(f"runs/exp{i}/{name}")
    put(f"slurm-{i}.out")
for name in "faces/cat/a.png", "faces/dog/b.png": put(name)
open(".gitignore", "w").write("data\n.venv\nwandb\nruns\nslurm-*\ncheckpoints\nconfig\n")
for name in ["faces/download.sh", *(d for d, _, _ in os.walk("."))]: os.utime(name, (1e9, 1e9))
`

// The first sweep of an old project, whose script has a config at a fixed path. The user first leaves out the README's last two lines.
func TestAConfigAtAFixedPath(t *testing.T) {
	t.Parallel()
	laptop := newLab(t, "gpu1").laptop
	script, err := os.ReadFile("testdata/configured.py")
	must(t, err)
	const config = "lr: 0.5\nwidth: 8\n"
	for name, text := range map[string]string{
		"project/train.py": string(script), "project/config/train.yaml": config, "project/faces/download.sh": "# by hand\n", "clutter.py": yearOfUse,
	} {
		laptop.write(name, text)
	}
	laptop.ok("python3 ~/clutter.py && git init -q")
	laptop.ok("swath plan sweep.yaml").WantStderr(t, "seems not to read lr, width", `settings: ["config/train.yaml"]`)
	laptop.run("swath run sweep.yaml --run-cap 2").Want(t, 2).WantStderr(t, `settings: ["config/train.yaml"]`)

	const counted = "strace -f --seccomp-bpf -c -e trace=%%stat -o ~/calls swath run sweep.yaml --run-cap 2 --slots 1 --name "
	laptop.ok(counted+"plain --no-check").WantStderr(t, "next:       if the script reads lr, width from config/train.yaml")
	laptop.checkStatCalls(40_000) // with the backup of about 2,000 files

	left := laptop.read("project/checkpoints/model.pt")
	laptop.write("project/sweep.yaml", strings.Replace(readmeFile(t), "# settings:", "settings:", 1))
	laptop.ok("swath plan sweep.yaml").WantStderr(t, "its copy of config/train.yaml sets lr, width")
	laptop.ok(counted + "local")
	laptop.checkStatCalls(100_000)
	laptop.ok("swath up gpu1 --slots 2 && swath run sweep.yaml --run-cap 4")
	for _, sweep := range []string{"local", "lr-search"} {
		results := laptop.ok("swath results " + sweep + " --format jsonl")
		rows := harness.ParseRows(t, results)
		for _, r := range rows {
			if want := accuracy(r.Params, 1); math.Abs(r.Metrics["val_acc"].(float64)-want) > 1e-8 || strings.Contains(results.Err, "warning") {
				t.Errorf("trial %+v, want the accuracy %v without a warning: %s", r, want, results.Err)
			}
		}
		laptop.ok(fmt.Sprintf("swath checkpoints get %s/best --out ~/%[1]s", sweep))
		var model map[string]any
		must(t, json.Unmarshal([]byte(laptop.read(sweep+"/checkpoints/model.pt")), &model))
		if model["lr"] != rows[0].Params["lr"] || model["width"] != rows[0].Params["width"] {
			t.Errorf("the model is %v, want that of %+v", model, rows[0])
		}
	}
	laptop.ok("git add -f config && swath run sweep.yaml --run-cap 1 --name tracked")
	same := "swath results --sweeps '*' --all-metrics --format jsonl --where 'config.lr == lr'"
	if rows := harness.ParseRows(t, laptop.ok(same)); len(rows) != 1 {
		t.Errorf("%d trials have config values, want only the one whose config git does not ignore", len(rows))
	}
	if laptop.read("project/config/train.yaml") != config || laptop.read("project/checkpoints/model.pt") != left {
		t.Error("the user's config or model has changed")
	}
	laptop.ok("swath down")
}

func (m *machine) checkStatCalls(most int) {
	m.t.Helper()
	calls, err := strconv.Atoi(strings.TrimSpace(m.ok(`awk '$NF == "total" { print $4 }' ~/calls`).Out))
	if must(m.t, err); calls > most {
		m.t.Errorf("two trials caused %d stat calls, want at most %d", calls, most)
	}
}
