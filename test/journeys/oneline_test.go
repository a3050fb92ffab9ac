//go:build system && linux

package journeys_test

import (
	"slices"
	"strings"
	"testing"
)

// twoScores has its best val_acc at a rate of 0.03, and its best agreement at 0.00002.
const twoScores = `import argparse, math, os
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=1e-3)
p.add_argument("--width", type=int, default=64)
a = p.parse_args()
with open(os.path.expanduser("~/trained"), "a") as log:
    print(a.lr, a.width, file=log)
score = lambda best: 1 / (1 + abs(math.log10(a.lr / best)) + a.width / 1000)
print(f"epoch=1 val_acc={score(0.03):.6f} agreement={score(2e-5):.6f}")
os.makedirs("out", exist_ok=True)
with open("out/model.pt", "w") as model:
    model.write(f"{score(2e-5):.6f}")
`

// The README's line runs on a laptop, then with a wider range and another objective, and then on two workers of the same home.
func TestOneLineBuildsOnEarlierWork(t *testing.T) {
	t.Parallel()
	l := newLab(t, "gpu1", "gpu2")
	laptop := l.laptop
	laptop.write("project/train.py", twoScores)
	laptop.write("grow.py", largeProject)
	laptop.ok("python3 ~/grow.py && git init -q && git add .")
	line := func(start string, replacements ...string) string {
		return strings.NewReplacer(append(replacements, "python ", "python3 ", " -- ", " --run-cap 6 -- ")...).Replace(readmeCommand(t, start))
	}

	laptop.ok(line("run --maximize")).WantStdout(t, "train: 6 trials")
	laptop.ok(line("run --maximize", "1e-4..", "1e-5..")).WantStderr(t, "train continues after its 6 trials").WantStdout(t, "train: 12 trials")
	laptop.ok(line("run --maximize", "1e-4..", "1e-5..", "val_acc", "agreement")).WantStdout(t, "train: 18 trials", "agreement")

	coordinator := laptop.start("swath coordinator --listen 0.0.0.0:7420 --advertise " + laptop.address + ":7420")
	join := coordinator.AwaitStdout(`(swath worker --join \S+)`)
	for _, m := range l.servers {
		m.install(firstVersion)
		m.start(join + " --slots 1").AwaitStdout(`worker \S+ ready`)
	}
	laptop.ok(line("submit --maximize", "1e-4..", "1e-6..", "--maximize val_acc ", "")).
		WantStderr(t, "the objective is to maximize agreement, as in train", "train continues after its 18 trials").WantStdout(t, "train\n")
	laptop.ok(readmeCommand(t, "watch train")).WantStdout(t, "24 finished")

	var trained []string
	for _, m := range l.machines() {
		own := slices.Collect(strings.Lines(m.read("trained")))
		if len(own) == 0 {
			t.Errorf("%s has trained nothing", m.name)
		}
		trained = append(trained, own...)
	}
	slices.Sort(trained)
	if count := len(trained); count != 24 || len(slices.Compact(trained)) != count {
		t.Errorf("%d trainings have these configurations, want 24 different ones: %q", count, trained)
	}
	model := laptop.ok(readmeCommand(t, "checkpoints get") + " >&2 && cat best/out/model.pt").Out
	laptop.ok("swath results train --limit 1 --columns best.agreement --format csv").WantStdout(t, "\n"+strings.TrimRight(model, "0")+"\n")
}
